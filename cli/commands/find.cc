// `slotlab find`: show me a run in which something is violated, or in which a goal is met. By a
// search, which finds a shortest run or proves that there is none; or by chance, from many seeds.
// What chance finds, and any saved run, is made smaller. A goal is looked for as something that
// must never happen, so that whatever finds and shrinks violations does it for goals too.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "models/analysis/fuzz/seeds.h"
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
  std::string file;                     // a scenario, or a saved run
  std::optional<std::string> goal;      // models/properties/goal.h; none: a violation
  std::optional<std::string> property;  // whose violation; none: any
  std::optional<std::string> dialect;
  std::optional<std::string> trace;  // where to save the run
  SearchOptions search;
  SeedOptions seeds;
  bool by_seeds = false;  // something was said of seeds
  bool json = false;
};

struct Found {
  std::optional<sim::ExploreResult> search;  // what was done, one of the first two or neither
  std::optional<Hunt> hunt;
  std::optional<Smaller> smaller;
  std::optional<std::size_t> property;  // violated by the run; none: there is no run
  Timeline timeline;
  bool shrink_stopped = false;  // by the budget or an interrupt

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

// "A.owner(7) = B", or the name of the property.
std::string sought(const Subject& subject, const FindOptions& options, const Found& found) {
  if (options.goal) return *options.goal;
  return found.property ? subject.space->property_name(*found.property) : "a violation";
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
  return fmt::format("{}, {}, {} of actor", counted(cost.faults, "fault"),
                     counted(cost.events, "event"), counted(cost.switches, "change"));
}

std::string hunt_text(const Subject& subject, const Hunt& hunt) {
  std::string text =
      fmt::format("tried     {}, {}\n", counted(hunt.seeds, "seed"), counted(hunt.events, "event"));
  bool any_planned = false, any_fired = false;
  for (std::size_t rule = 0; rule < hunt.faults.size(); ++rule) {
    const auto& [planned, fired] = hunt.faults[rule];
    text += fmt::format("{:<10}{}: planned {}, fired {}{}\n", rule == 0 ? "faults" : "",
                        subject.system->spec().faults[rule].name, counted(planned, "time"),
                        grouped(fired), planned > 0 && fired == 0 ? "  NEVER FIRED" : "");
    any_planned = any_planned || planned > 0;
    any_fired = any_fired || fired > 0;
  }
  if (any_planned && !any_fired) {
    text += "          none of the planned faults ever fired: this says nothing about faults\n";
  }
  return text;
}

// Why there is no run.
std::string nothing_text(const Found& found) {
  const std::string by = found.search ? found.search->stopped_by : found.hunt->stopped_by;
  const std::string ended = by == "interrupt" ? "Ctrl-C" : "the budget of " + by;
  if (found.hunt) {
    return fmt::format("{} in {}, ended by {}\n", yellow("NOT FOUND"),
                       counted(found.hunt->seeds, "run"), ended);
  }
  const std::string size = fmt::format("{}, {}", counted(found.search->states, "state"),
                                       counted(found.search->transitions, "transition"));
  if (!found.search->complete) {
    return fmt::format("{} in {}, where the search was ended by {}\n", yellow("NOT FOUND"), size,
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
  return fmt::format("{}: in none of {}\nwithin {}\n", green("THERE IS NONE"), size,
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
                        events == 0 ? "at the start" : "after " + counted(events, "event"),
                        found.search ? ", by a shortest run" : "");
    text += "\n" + timeline_text(found.timeline);
  }
  text += "\n";
  if (found.smaller) {
    text += fmt::format(
        "given     {}\nnow       {}\n{:10}{}\n", cost_text(found.smaller->before),
        cost_text(found.smaller->after), "",
        found.smaller->smallest ? "no such run has fewer faults, or as few and fewer events"
        : found.shrink_stopped  ? "shrinking stopped early; a smaller run may exist"
                                : "the smallest that leaving out and moving events leads to");
  }
  if (found.hunt) text += hunt_text(subject, *found.hunt);
  if (found.hunt && found.hunt->found) {
    text += fmt::format("again     {}\n", again(options, found.hunt->found->seed));
  }
  if (options.trace && found.property) {
    text += fmt::format("show      slotlab show {0}; slotlab explain {0}\n",
                        shell_word(*options.trace));
  }
  return text;
}

const char* answer(const Found& found) {
  if (found.property) return "found";
  return found.unreachable() ? "there is none" : "not found";
}

Json cost_json(const sim::RunCost& cost) {
  return {{"faults", cost.faults}, {"events", cost.events}, {"switches", cost.switches}};
}

Json hunt_json(const Subject& subject, const FindOptions& options, const Hunt& hunt) {
  Json json;
  json["driver"] = options.seeds.driver;
  json["first_seed"] = options.seeds.first_seed;
  json["steps"] = options.seeds.steps;
  json["tried"] = hunt.seeds;
  json["events"] = hunt.events;
  json["found"] = hunt.found ? Json(hunt.found->seed) : Json();
  json["faults"] = Json::array();
  for (std::size_t rule = 0; rule < hunt.faults.size(); ++rule) {
    json["faults"].push_back({{"name", subject.system->spec().faults[rule].name},
                              {"planned", hunt.faults[rule].planned},
                              {"fired", hunt.faults[rule].fired}});
  }
  json["again"] = hunt.found ? Json(again(options, hunt.found->seed)) : Json();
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
  Json json = json_about(subject, "slotlab-find/1");
  json["goal"] = options.goal ? Json(*options.goal) : Json();
  json["property"] = found.property && !options.goal
                         ? Json(subject.space->property_name(*found.property))
                         : Json();
  json["answer"] = answer(found);
  json["assumptions"] = assumptions_to_json(subject.assumptions);
  json["search"] = found.search ? search_json(*found.search) : Json();
  json["seeds"] = found.hunt ? hunt_json(subject, options, *found.hunt) : Json();
  json["before"] = found.smaller ? cost_json(found.smaller->before) : Json();
  json["after"] = found.smaller ? cost_json(found.smaller->after) : Json();
  json["smallest"] = found.smaller ? Json(found.smaller->smallest) : Json();
  json["cycle_start"] = found.timeline.cycle_start ? Json(*found.timeline.cycle_start) : Json();
  json["events"] = found.property ? timeline_json(found.timeline) : Json();
  return json;
}

void save(const Subject& subject, const FindOptions& options, const Found& found,
          const std::optional<sim::Trace>& given) {
  if (!found.property) {
    write_err(fmt::format("slotlab: there is no run, so none was saved to '{}'\n", *options.trace));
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
        "made-from",
        given->seed ? fmt::format("{}, seed {}", given->driver, *given->seed) : given->driver);
  } else if (found.hunt) {
    const std::uint64_t seed = found.hunt->found->seed;
    trace.settings.emplace_back("made-from",
                                fmt::format("{}, seed {}", driver_of(options.seeds, seed), seed));
  }
  save_trace(trace, *options.trace);
}

ExitStatus finish(const Subject& subject, const FindOptions& options, const Found& found,
                  const std::optional<sim::Trace>& given) {
  if (options.trace) save(subject, options, found, given);
  write_out(options.json ? json_text(json_of(subject, options, found))
                         : text_of(subject, options, found));
  // A goal is a question, which has been answered; a violation is one.
  const bool answered = found.property || found.unreachable();
  if (!answered || (given && found.shrink_stopped)) return ExitStatus::inconclusive;
  return found.hunt && !options.goal ? ExitStatus::violated : ExitStatus::as_expected;
}

// A saved run, made smaller.
ExitStatus find_smaller(FindOptions options) {
  if (options.goal || options.by_seeds || options.dialect) {
    throw InputError(
        fmt::format("find: {} is a saved run, which is made smaller; expected a "
                    "scenario file with --goal, --dialect or seeds",
                    options.file));
  }
  sim::Trace trace = read_trace_file(options.file);
  Subject subject = cli::subject_of(trace, SearchKind::exact);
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
  verb.add_option("FILE", options.file, "a scenario file, or a saved run, to have it smaller")
      ->required();
  CLI::Option* const goal =
      verb.add_option("--goal", options.goal,
                      "search for a state: 'A.owner(7) = B and B.state = gone' (default: any "
                      "violation, by seeds)")
          ->type_name("GOAL");
  add_property(verb, "--property", options.property, "look for violations of this one only");
  verb.get_option("--property")->excludes(goal);
  add_dialect(verb, options.dialect);
  add_trace(verb, options.trace);
  add_json(verb, options.json);
  add_threads(verb, options.search.threads);
  add_limits(verb, options.search);

  const char* const kSeeds = "By chance, from seeds";
  SeedOptions& seeds = options.seeds;
  const std::vector<CLI::Option*> by_seeds = {
      verb.add_option("--seeds", seeds.seeds, "seeds to try at most (default: 10000)")
          ->type_name("N")
          ->transform(count_from(1, 1'000'000'000'000)),
      verb.add_option("--first-seed", seeds.first_seed, "where to begin (default: 1)")
          ->type_name("N")
          ->transform(count_from(0)),
      verb.add_option("--steps", seeds.steps, "events of a run at most (default: 300)")
          ->type_name("N")
          ->transform(count_from(1, 1'000'000)),
      verb.add_option("--driver", seeds.driver, "who picks the next event (default: both in turn)")
          ->type_name("NAME")
          ->check(CLI::IsMember({"random", "pct", "both"}))};
  for (CLI::Option* const option : by_seeds) {
    option->group(kSeeds);
    option->each([&options](const std::string&) { options.by_seeds = true; });
  }
  for (const char* const limit : {"--max-depth", "--max-states", "--memory"}) {
    verb.get_option(limit)->needs(goal);
    for (CLI::Option* const option : by_seeds) verb.get_option(limit)->excludes(option);
  }
}

}  // namespace

void add_find(Program& program) {
  program.add({.name = "find",
               .group = kAsk,
               .question = "show me a run in which ...",
               .examples = "  slotlab find scenarios/manual/wrong-order.yaml\n"
                           "  slotlab find scenarios/manual/wrong-order.yaml --goal 'A.owner(7) = "
                           "B'\n"
                           "  slotlab find big.trace --trace small.trace"},
              declare, find);
}

}  // namespace slotlab::cli
