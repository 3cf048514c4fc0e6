// `slotlab find`: finds a run that violates a property or reaches a goal. An exhaustive search
// returns a shortest witness or proves the goal unreachable; a random search tries many seeds.
// Random counterexamples and saved traces are shrunk. A goal is negated and checked as an
// invariant, so goals and violations share the same search and shrinking code.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "models/analysis/fuzz/seed_search.h"
#include "models/analysis/fuzz/shrink.h"
#include "cli/interrupt.h"
#include "cli/report/assumptions.h"
#include "cli/report/colour.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "cli/report/progress.h"
#include "sim/base/quantities.h"
#include "models/analysis/check/make_trace.h"
#include "cli/mpi_context.h"
#include "models/analysis/check/trace_replay.h"
#include "cli/commands/options.h"
#include "cli/commands/command.h"
#include "models/analysis/check/check.h"
#include "sim/base/input_error.h"
#include "sim/behaviour/concretize.h"

namespace slotlab::cli {
namespace {

struct FindOptions {
  std::string file;  // A scenario file or a trace file.
  // See models/properties/goal.h. If unset, search for a violation.
  std::optional<std::string> goal;
  std::optional<std::string> property;  // If unset, check all properties.
  std::optional<std::string> dialect;
  std::optional<std::string> trace;  // Path of the output trace.
  SearchOptions search;
  SeedOptions seeds;
  bool by_seeds = false;  // A random-search flag was given.
  bool json = false;
};

struct Found {
  // At most one of `search` and `seed_search` is set; neither when shrinking a saved trace.
  std::optional<sim::ExploreResult> search;
  std::optional<Hunt> hunt;
  std::optional<Smaller> smaller;
  std::optional<std::size_t> property;  // The violated property; unset if no run was found.
  Timeline timeline;
  bool shrink_stopped = false;  // The budget or an interrupt ended shrinking early.

  bool unreachable() const {
    return search && search->properties.front().verdict == sim::Verdict::holds;
  }
};

void take(const Subject& subject, const sim::Run& run, std::size_t property, Found& found) {
  found.property = property;
  found.timeline = subject.system ? tell(subject.system, run) : tell(*subject.full_space(), run);
}

void find_by_search(const Subject& subject, const FindOptions& options, ProgressLine& line,
                    Found& found) {
  sim::ExploreOptions how = explore_options(options.search);
  how.stop_when_decided = true;
  how.ranks = together();
  how.progress = [&](const sim::Progress& progress) { line.show(progress); };
  found.search = sim::explore(*subject.space, how);
  require_coverage(subject, *found.search);
  concretize(*subject.space, *subject.full_space(), *found.search);
  const std::optional<sim::Run>& run = found.search->properties.front().run;
  if (run) take(subject, *run, 0, found);
}

void make_found_smaller(const Subject& subject, const sim::Run& run, std::size_t property,
                        const sim::Budget& budget, ProgressLine& line, Found& found) {
  found.smaller = make_smaller(subject, run, property, budget, line);
  found.shrink_stopped = !found.smaller->smallest && budget.spent() != nullptr;
  take(subject, found.smaller->run, property, found);
}

// Returns the goal, such as "A.owner(7) = B", or the name of the violated property.
std::string sought(const Subject& subject, const FindOptions& options, const Found& found) {
  if (options.goal) return *options.goal;
  return found.property ? subject.space->property_name(*found.property) : "Search for violations";
}

std::string again(const FindOptions& options, std::uint64_t seed) {
  std::string text =
      fmt::format("slotlab find {} --first-seed {} --seeds 1 --steps {} --driver {}",
                  shell_word(options.file), seed, options.seeds.steps, options.seeds.driver);
  if (options.goal) text += " --goal " + shell_word(*options.goal);
  if (options.property) text += " --property " + shell_word(*options.property);
  if (options.dialect) text += " --dialect " + shell_word(*options.dialect);
  return text;
}

std::string cost_text(const sim::RunCost& cost) {
  return fmt::format("{}, {}, {}", counted(cost.faults, "fault"),
                     counted(cost.events, "event"), counted(cost.switches, "actor change"));
}

std::string hunt_text(const Subject& subject, const Hunt& hunt) {
  std::string text =
      fmt::format("Explored:   {}, {}\n", counted(hunt.seeds, "seed"), counted(hunt.events, "event"));
  bool any_planned = false, any_fired = false;
  for (std::size_t rule = 0; rule < hunt.faults.size(); ++rule) {
    const auto& [planned, fired] = hunt.faults[rule];
    text += fmt::format("{:<12}{}: planned {}, injected {}{}\n", rule == 0 ? "Faults:" : "",
                        subject.system->spec().faults[rule].name, counted(planned, "time"),
                        grouped(fired), planned > 0 && fired == 0 ? "  NEVER INJECTED" : "");
    any_planned = any_planned || planned > 0;
    any_fired = any_fired || fired > 0;
  }
  if (any_planned && !any_fired) {
    text += "Warning:    no planned fault was injected, so the result does not cover faults\n";
  }
  return text;
}

// Explains why no run was found.
std::string nothing_text(const Found& found) {
  const std::string by = found.search ? found.search->stopped_by : found.hunt->stopped_by;
  const std::string ended = by == "interrupt" ? "Ctrl-C" : "the limit on " + by;
  if (found.hunt) {
    return fmt::format("{} in {} (stopped by {})\n", yellow("NOT FOUND"),
                       counted(found.hunt->seeds, "run"), ended);
  }
  const std::string size = fmt::format("{}, {}", counted(found.search->states, "state"),
                                       counted(found.search->transitions, "transition"));
  if (!found.search->complete) {
    return fmt::format("{} in {} (stopped by {})\n", yellow("NOT FOUND"), size,
                       ended);
  }
  if (!found.unreachable()) {
    return fmt::format("{} in {}, but {}\n", yellow("NOT FOUND"), size,
                       found.search->properties.front().explanation);
  }
  std::vector<std::string> bounds;
  for (const sim::Bound& bound : found.search->bounds) {
    bounds.push_back(bound.name + (bound.hit ? "*" : ""));
  }
  return fmt::format("{}: no state satisfies the goal\nExplored:   {}\nBounds:     {}\n", green("UNREACHABLE"), size,
                     fmt::join(bounds, ", "));
}

std::string text_of(const Subject& subject, const FindOptions& options, const Found& found) {
  std::string text = fmt::format("{}{}\n{}\n\n", subject.title,
                                 subject.dialect.empty() ? "" : ", " + subject.dialect,
                                 sought(subject, options, found));
  if (!found.property) {
    text += nothing_text(found) + format_assumptions(subject.assumptions);
  } else {
    const std::size_t events = found.timeline.events.size();
    text += fmt::format("{} {}{}\n", options.goal ? green("FOUND") : red("FOUND"),
                        events == 0 ? "in the initial state" : "after " + counted(events, "event"),
                        found.search ? " (shortest witness)" : "");
    text += "\n" + timeline_text(found.timeline);
  }
  text += "\n";
  if (found.smaller) {
    text += fmt::format(
        "Original:   {}\nShrunk:     {}\n{:12}{}\n", cost_text(found.smaller->before),
        cost_text(found.smaller->after), "",
        found.smaller->smallest ? "minimal: fewest faults, then fewest events"
        : found.shrink_stopped  ? "shrinking stopped early; a smaller run may exist"
                                : "locally minimal under removing and reordering events");
  }
  if (found.hunt) text += hunt_text(subject, *found.hunt);
  if (found.hunt && found.hunt->found) {
    text += fmt::format("Reproduce:  {}\n", again(options, found.hunt->found->seed));
  }
  if (options.trace && found.property) {
    text += fmt::format("Replay:     slotlab show {0}; slotlab check --explain {0}\n",
                        shell_word(*options.trace));
  }
  return text;
}

const char* answer(const Found& found) {
  if (found.property) return "found";
  return found.unreachable() ? "unreachable" : "not found";
}

Json cost_json(const sim::RunCost& cost) {
  return {{"faults", cost.faults}, {"events", cost.events}, {"switches", cost.switches}};
}

Json hunt_json(const Subject& subject, const FindOptions& options, const Hunt& hunt) {
  Json json;
  json["driver"] = options.seeds.driver;
  json["first_seed"] = options.seeds.first_seed;
  json["steps"] = options.seeds.steps;
  json["runs"] = hunt.seeds;
  json["events"] = hunt.events;
  json["found_seed"] = hunt.found ? Json(hunt.found->seed) : Json();
  json["faults"] = Json::array();
  for (std::size_t rule = 0; rule < hunt.faults.size(); ++rule) {
    json["faults"].push_back({{"name", subject.system->spec().faults[rule].name},
                              {"planned", hunt.faults[rule].planned},
                              {"injected", hunt.faults[rule].fired}});
  }
  json["reproduce"] = hunt.found ? Json(again(options, hunt.found->seed)) : Json();
  return json;
}

Json search_json(const sim::ExploreResult& search) {
  Json json{{"states", search.states},
            {"transitions", search.transitions},
            {"complete", search.complete},
            {"bounds", Json::array()}};
  for (const sim::Bound& bound : search.bounds) {
    json["bounds"].push_back({{"name", bound.name}, {"hit", bound.hit}});
  }
  return json;
}

Json json_of(const Subject& subject, const FindOptions& options, const Found& found) {
  Json json = json_about(subject, "slotlab-find/2");
  json["goal"] = options.goal ? Json(*options.goal) : Json();
  json["property"] = found.property && !options.goal
                         ? Json(subject.space->property_name(*found.property))
                         : Json();
  json["result"] = answer(found);
  json["assumptions"] = assumptions_to_json(subject.assumptions);
  json["search"] = found.search ? search_json(*found.search) : Json();
  json["seeds"] = found.hunt ? hunt_json(subject, options, *found.hunt) : Json();
  json["original"] = found.smaller ? cost_json(found.smaller->before) : Json();
  json["shrunk"] = found.smaller ? cost_json(found.smaller->after) : Json();
  json["minimal"] = found.smaller ? Json(found.smaller->smallest) : Json();
  json["cycle_start"] = found.timeline.cycle_start ? Json(*found.timeline.cycle_start) : Json();
  json["events"] = found.property ? timeline_json(found.timeline) : Json();
  return json;
}

void save(const Subject& subject, const FindOptions& options, const Found& found,
          const std::optional<sim::Trace>& given) {
  if (!found.property) {
    write_err(fmt::format("slotlab: no run was found, so '{}' was not written\n", *options.trace));
    return;
  }
  sim::Trace trace = trace_of(subject, found.search ? "exhaustive" : "replay", found.timeline);
  if (options.goal) {
    trace.settings.emplace_back(kGoal, *options.goal);
  } else {
    trace.property = subject.space->property_name(*found.property);
  }
  if (given) {
    trace.scenario_path = given->scenario_path;
    trace.settings.emplace_back(
        "shrunk-from",
        given->seed ? fmt::format("{}, seed {}", given->driver, *given->seed) : given->driver);
  } else if (found.hunt) {
    const std::uint64_t seed = found.hunt->found->seed;
    trace.settings.emplace_back("shrunk-from",
                                fmt::format("{}, seed {}", driver_of(options.seeds, seed), seed));
  }
  sim::write_trace(trace, *options.trace);
}

ExitStatus finish(const Subject& subject, const FindOptions& options, const Found& found,
                  const std::optional<sim::Trace>& given) {
  if (options.trace) save(subject, options, found, given);
  write_out(options.json ? json_text(json_of(subject, options, found))
                         : text_of(subject, options, found));
  // Deciding a goal or shrinking a trace is a success. Only a newly found violation is a failure.
  const bool answered = found.property || found.unreachable();
  if (!answered || (given && found.shrink_stopped)) return ExitStatus::inconclusive;
  return found.hunt && !options.goal ? ExitStatus::violated : ExitStatus::as_expected;
}

// Shrinks the trace in options.file.
ExitStatus find_smaller(FindOptions options) {
  if (options.goal || options.by_seeds || options.dialect) {
    throw InputError(
        fmt::format("find: '{}' is a trace, which can only be shrunk; --goal, --dialect and "
                    "the random search options require a scenario file",
                    options.file));
  }
  sim::Trace trace = read_trace_file(options.file);
  Subject subject = slotlab::subject_of(trace, SearchKind::exact);
  for (const auto& [name, value] : trace.settings) {
    if (name == kGoal) options.goal = value;
  }
  if (options.goal) look_for(*options.goal, subject);
  if (options.property) trace.property = *options.property;
  const std::unique_ptr<sim::Space> full = subject.full_space();
  const sim::Run run = run_of(*full, trace, options.file);
  const std::size_t property = property_of(*full, run, trace, options.file);
  Found found;
  {
    const Interrupt interrupt;
    ProgressLine line(true);
    make_found_smaller(subject, run, property, options.search.budget, line, found);
  }
  return finish(subject, options, found, trace);
}

ExitStatus find(const FindOptions& options) {
  if (options.trace) require_writable("--trace", *options.trace);
  if (is_trace_file(options.file)) return find_smaller(options);
  if (is_textbook(options.file)) {
    throw InputError(
        fmt::format("find: '{}' is a textbook model, expected a scenario file", options.file));
  }
  Subject subject = load_subject(options.file, options.dialect, SearchKind::exact);
  if (options.goal) look_for(*options.goal, subject);
  SeedOptions seeds = options.seeds;
  seeds.threads = options.search.threads;
  if (options.property) {
    seeds.property = property_named(*subject.space, *options.property, "--property");
  }
  const sim::Budget& budget = options.search.budget;
  Found found;
  {
    const Interrupt interrupt;
    ProgressLine line(true);
    if (options.goal && !options.by_seeds) {
      find_by_search(subject, options, line, found);
    } else {
      found.hunt = hunt(subject, seeds, budget, line);
      if (const auto& hit = found.hunt->found) {
        make_found_smaller(subject, hit->run, hit->property, budget, line, found);
      }
    }
  }
  return finish(subject, options, found, std::nullopt);
}

void declare(CLI::App& verb, FindOptions& options) {
  verb.add_option("FILE", options.file, "Scenario file to search, or trace file to shrink")
      ->required();
  CLI::Option* const goal =
      verb.add_option("--goal", options.goal,
                      "State to search for, such as 'A.owner(7) = B and B.state = down' "
                      "(default: random search for any violation)")
          ->type_name("GOAL");
  add_property(verb, "--property", options.property, "Check only this property");
  verb.get_option("--property")->excludes(goal);
  add_dialect(verb, options.dialect);
  add_trace(verb, options.trace);
  add_json(verb, options.json);
  add_threads(verb, options.search.threads);
  add_limits(verb, options.search);

  const char* const kSeeds = "Random search";
  SeedOptions& seeds = options.seeds;
  const std::vector<CLI::Option*> by_seeds = {
      verb.add_option("--seeds", seeds.seeds, "Maximum number of seeds (default: 10000)")
          ->type_name("N")
          ->transform(count_from(1, 1'000'000'000'000)),
      verb.add_option("--first-seed", seeds.first_seed, "First seed (default: 1)")
          ->type_name("N")
          ->transform(count_from(0)),
      verb.add_option("--steps", seeds.steps, "Maximum events per run (default: 300)")
          ->type_name("N")
          ->transform(count_from(1, 1'000'000)),
      verb.add_option("--driver", seeds.driver, "Event scheduler (default: both, alternating)")
          ->type_name("NAME")
          ->check(CLI::IsMember({"random", "pct", "both"}))};
  for (CLI::Option* const option : by_seeds) {
    option->group(kSeeds);
    option->each([&options](const std::string&) { options.by_seeds = true; });
  }
  for (const char* const limit : {"--max-depth", "--max-states", "--max-memory"}) {
    verb.get_option(limit)->needs(goal);
    for (CLI::Option* const option : by_seeds) verb.get_option(limit)->excludes(option);
  }
}

}  // namespace

void add_find(Program& program) {
  program.add({.name = "find",
               .group = kAsk,
               .question = "Find a run that violates a property or reaches a goal",
               .examples = "  slotlab find scenarios/manual/wrong-order.yaml\n"
                           "  slotlab find scenarios/manual/wrong-order.yaml --goal 'A.owner(7) = "
                           "B'\n"
                           "  slotlab find big.trace --trace small.trace"},
              declare, find);
}

}  // namespace slotlab::cli
