// `slotlab find`: finds a run that violates a property or reaches a goal. An exhaustive search
// returns a shortest witness or proves the goal unreachable; a random search tries many seeds.
// Random counterexamples and saved traces are shrunk. A goal is negated and checked as an
// invariant, so goals and violations share the same search and shrinking code.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/commands/command.h"
#include "cli/commands/options.h"
#include "cli/interrupt.h"
#include "cli/mpi_context.h"
#include "cli/report/assumptions.h"
#include "cli/report/colour.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "cli/report/progress.h"
#include "models/analysis/check/check.h"
#include "models/analysis/check/make_trace.h"
#include "models/analysis/check/trace_replay.h"
#include "models/analysis/fuzz/seed_search.h"
#include "models/analysis/fuzz/shrink.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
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
  SeedSearchOptions seeds;
  bool use_random_search = false;  // A random-search flag was given.
  bool json = false;
};

struct FindResult {
  // At most one of `search` and `seed_search` is set; neither when shrinking a saved trace.
  std::optional<sim::ExploreResult> search;
  std::optional<SeedSearchResult> seed_search;
  std::optional<ShrinkResult> shrunk;
  std::optional<std::size_t> property;  // The violated property; unset if no run was found.
  Timeline timeline;
  bool shrink_stopped = false;  // The budget or an interrupt ended shrinking early.

  bool is_unreachable() const {
    return search && search->properties.front().verdict == sim::Verdict::holds;
  }
};

void record_run(const CheckTarget& target, const sim::Run& run, std::size_t property,
                FindResult& result) {
  result.property = property;
  result.timeline =
      target.system ? make_timeline(target.system, run) : make_timeline(*target.full_space(), run);
}

void search_exhaustively(const CheckTarget& target, const FindOptions& options,
                         ProgressLine& progress_line, FindResult& result) {
  sim::ExploreOptions search_options = make_explore_options(options.search);
  search_options.stop_when_decided = true;
  search_options.communicator = mpi_communicator();
  search_options.progress = [&](const sim::Progress& progress) { progress_line.show(progress); };
  result.search = sim::explore(*target.space, search_options);
  require_coverage(target, *result.search);
  concretize(*target.space, *target.full_space(), *result.search);
  const std::optional<sim::Run>& run = result.search->properties.front().run;
  if (run) record_run(target, *run, 0, result);
}

void shrink_and_record(const CheckTarget& target, const sim::Run& run, std::size_t property,
                       const sim::Budget& budget, ProgressLine& progress_line, FindResult& result) {
  result.shrunk = shrink_counterexample(target, run, property, budget, progress_line);
  result.shrink_stopped = !result.shrunk->is_minimal && budget.exhausted().has_value();
  record_run(target, result.shrunk->run, property, result);
}

// Returns the goal, such as "A.owner(7) = B", or the name of the violated property.
std::string format_objective(const CheckTarget& target, const FindOptions& options,
                             const FindResult& result) {
  if (options.goal) return *options.goal;
  return result.property ? target.space->property_name(*result.property) : "Search for violations";
}

std::string format_find_command(const FindOptions& options, std::uint64_t seed) {
  std::string text =
      fmt::format("slotlab find {} --first-seed {} --seeds 1 --steps {} --driver {}",
                  shell_quote(options.file), seed, options.seeds.max_events, options.seeds.driver);
  if (options.goal) text += " --goal " + shell_quote(*options.goal);
  if (options.property) text += " --property " + shell_quote(*options.property);
  if (options.dialect) text += " --dialect " + shell_quote(*options.dialect);
  return text;
}

std::string format_run_cost(const sim::RunCost& cost) {
  return fmt::format("{}, {}, {}", format_count(cost.faults, "fault"),
                     format_count(cost.events, "event"),
                     format_count(cost.switches, "actor change"));
}

std::string format_seed_statistics(const CheckTarget& target, const SeedSearchResult& seed_search) {
  std::string text = fmt::format("Explored:   {}, {}\n", format_count(seed_search.runs, "seed"),
                                 format_count(seed_search.events, "event"));
  bool any_planned = false, any_injected = false;
  for (std::size_t rule = 0; rule < seed_search.faults.size(); ++rule) {
    const auto& [planned, injected] = seed_search.faults[rule];
    text += fmt::format("{:<12}{}: planned {}, injected {}{}\n", rule == 0 ? "Faults:" : "",
                        target.system->spec().faults[rule].name, format_count(planned, "time"),
                        format_number(injected),
                        planned > 0 && injected == 0 ? "  NEVER INJECTED" : "");
    any_planned = any_planned || planned > 0;
    any_injected = any_injected || injected > 0;
  }
  if (any_planned && !any_injected) {
    text += "Warning:    no planned fault was injected, so the result does not cover faults\n";
  }
  return text;
}

// Explains why no run was found.
std::string format_not_found(const FindResult& result) {
  const std::string stop_reason =
      result.search ? sim::to_text(result.search->stopped_by.value_or(sim::StopCause::decided))
                    : result.seed_search->stopped_by;
  const std::string stop_description =
      stop_reason == "interrupt" ? "Ctrl-C" : "the limit on " + stop_reason;
  if (result.seed_search) {
    return fmt::format("{} in {} (stopped by {})\n", yellow("NOT FOUND"),
                       format_count(result.seed_search->runs, "run"), stop_description);
  }
  const std::string size = fmt::format("{}, {}", format_count(result.search->states, "state"),
                                       format_count(result.search->transitions, "transition"));
  if (!result.search->complete) {
    return fmt::format("{} in {} (stopped by {})\n", yellow("NOT FOUND"), size, stop_description);
  }
  if (!result.is_unreachable()) {
    return fmt::format("{} in {}, but {}\n", yellow("NOT FOUND"), size,
                       result.search->properties.front().explanation);
  }
  std::vector<std::string> bounds;
  for (const sim::Bound& bound : result.search->bounds) {
    bounds.push_back(bound.name + (bound.hit ? "*" : ""));
  }
  return fmt::format("{}: no state satisfies the goal\nExplored:   {}\nBounds:     {}\n",
                     green("UNREACHABLE"), size, fmt::join(bounds, ", "));
}

std::string format_find_report(const CheckTarget& target, const FindOptions& options,
                               const FindResult& result) {
  std::string text =
      fmt::format("{}{}\n{}\n\n", target.title, target.dialect.empty() ? "" : ", " + target.dialect,
                  format_objective(target, options, result));
  if (!result.property) {
    text += format_not_found(result) + format_assumptions(target.assumptions);
  } else {
    const std::size_t events = result.timeline.events.size();
    text +=
        fmt::format("{} {}{}\n", options.goal ? green("FOUND") : red("FOUND"),
                    events == 0 ? "in the initial state" : "after " + format_count(events, "event"),
                    result.search ? " (shortest witness)" : "");
    text += "\n" + format_timeline(result.timeline);
  }
  text += "\n";
  if (result.shrunk) {
    text += fmt::format(
        "Original:   {}\nShrunk:     {}\n{:12}{}\n", format_run_cost(result.shrunk->before),
        format_run_cost(result.shrunk->after), "",
        result.shrunk->is_minimal ? "minimal: fewest faults, then fewest events"
        : result.shrink_stopped   ? "shrinking stopped early; a smaller run may exist"
                                  : "locally minimal under removing and reordering events");
  }
  if (result.seed_search) text += format_seed_statistics(target, *result.seed_search);
  if (result.seed_search && result.seed_search->counterexample) {
    text += fmt::format("Reproduce:  {}\n",
                        format_find_command(options, result.seed_search->counterexample->seed));
  }
  if (options.trace && result.property) {
    text += fmt::format("Replay:     slotlab show {0}; slotlab check --explain {0}\n",
                        shell_quote(*options.trace));
  }
  return text;
}

const char* format_find_verdict(const FindResult& result) {
  if (result.property) return "found";
  return result.is_unreachable() ? "unreachable" : "not found";
}

Json run_cost_to_json(const sim::RunCost& cost) {
  return {{"faults", cost.faults}, {"events", cost.events}, {"switches", cost.switches}};
}

Json seed_search_to_json(const CheckTarget& target, const FindOptions& options,
                         const SeedSearchResult& seed_search) {
  Json json;
  json["driver"] = options.seeds.driver;
  json["first_seed"] = options.seeds.first_seed;
  json["steps"] = options.seeds.max_events;
  json["runs"] = seed_search.runs;
  json["events"] = seed_search.events;
  json["found_seed"] = seed_search.counterexample ? Json(seed_search.counterexample->seed) : Json();
  json["faults"] = Json::array();
  for (std::size_t rule = 0; rule < seed_search.faults.size(); ++rule) {
    json["faults"].push_back({{"name", target.system->spec().faults[rule].name},
                              {"planned", seed_search.faults[rule].planned},
                              {"injected", seed_search.faults[rule].injected}});
  }
  json["reproduce"] = seed_search.counterexample
                          ? Json(format_find_command(options, seed_search.counterexample->seed))
                          : Json();
  return json;
}

Json goal_search_to_json(const sim::ExploreResult& search) {
  Json json{{"states", search.states},
            {"transitions", search.transitions},
            {"complete", search.complete},
            {"bounds", Json::array()}};
  for (const sim::Bound& bound : search.bounds) {
    json["bounds"].push_back({{"name", bound.name}, {"hit", bound.hit}});
  }
  return json;
}

Json find_result_to_json(const CheckTarget& target, const FindOptions& options,
                         const FindResult& result) {
  Json json = make_json_header(target, "slotlab-find/2");
  json["goal"] = options.goal ? Json(*options.goal) : Json();
  json["property"] = result.property && !options.goal
                         ? Json(target.space->property_name(*result.property))
                         : Json();
  json["result"] = format_find_verdict(result);
  json["assumptions"] = assumptions_to_json(target.assumptions);
  json["search"] = result.search ? goal_search_to_json(*result.search) : Json();
  json["seeds"] =
      result.seed_search ? seed_search_to_json(target, options, *result.seed_search) : Json();
  json["original"] = result.shrunk ? run_cost_to_json(result.shrunk->before) : Json();
  json["shrunk"] = result.shrunk ? run_cost_to_json(result.shrunk->after) : Json();
  json["minimal"] = result.shrunk ? Json(result.shrunk->is_minimal) : Json();
  json["cycle_start"] = result.timeline.cycle_start ? Json(*result.timeline.cycle_start) : Json();
  json["events"] = result.property ? timeline_to_json(result.timeline) : Json();
  return json;
}

void save_found_trace(const CheckTarget& target, const FindOptions& options,
                      const FindResult& result, const std::optional<sim::Trace>& input_trace) {
  if (!result.property) {
    write_err(fmt::format("slotlab: no run was found, so '{}' was not written\n", *options.trace));
    return;
  }
  sim::Trace trace = make_trace(target, result.search ? "exhaustive" : "replay", result.timeline);
  if (options.goal) {
    trace.settings.emplace_back(kGoal, *options.goal);
  } else {
    trace.property = target.space->property_name(*result.property);
  }
  if (input_trace) {
    trace.scenario_path = input_trace->scenario_path;
    trace.settings.emplace_back(
        "shrunk-from", input_trace->seed
                           ? fmt::format("{}, seed {}", input_trace->driver, *input_trace->seed)
                           : input_trace->driver);
  } else if (result.seed_search) {
    const std::uint64_t seed = result.seed_search->counterexample->seed;
    trace.settings.emplace_back(
        "shrunk-from", fmt::format("{}, seed {}", select_driver(options.seeds, seed), seed));
  }
  sim::write_trace(trace, *options.trace);
}

ExitStatus report_find_result(const CheckTarget& target, const FindOptions& options,
                              const FindResult& result,
                              const std::optional<sim::Trace>& input_trace) {
  if (options.trace) save_found_trace(target, options, result, input_trace);
  write_out(options.json ? format_json(find_result_to_json(target, options, result))
                         : format_find_report(target, options, result));
  // Deciding a goal or shrinking a trace is a success. Only a newly found violation is a failure.
  const bool decided = result.property || result.is_unreachable();
  if (!decided || (input_trace && result.shrink_stopped)) return ExitStatus::inconclusive;
  return result.seed_search && !options.goal ? ExitStatus::failure : ExitStatus::success;
}

// Shrinks the trace in options.file.
ExitStatus shrink_trace_file(FindOptions options) {
  if (options.goal || options.use_random_search || options.dialect) {
    throw InputError(
        fmt::format("find: '{}' is a trace, which can only be shrunk; --goal, --dialect and "
                    "the random search options require a scenario file",
                    options.file));
  }
  sim::Trace trace = read_trace_file(options.file);
  CheckTarget target = slotlab::load_trace_target(trace, SearchKind::exact);
  for (const auto& [name, value] : trace.settings) {
    if (name == kGoal) options.goal = value;
  }
  if (options.goal) set_reachability_goal(*options.goal, target);
  if (options.property) trace.property = *options.property;
  const std::unique_ptr<sim::Space> full = target.full_space();
  const sim::Run run = resolve_trace_actions(*full, trace, options.file);
  const std::size_t property = find_violated_property(*full, run, trace, options.file);
  FindResult result;
  {
    const Interrupt interrupt;
    ProgressLine progress_line(true);
    shrink_and_record(target, run, property, options.search.budget, progress_line, result);
  }
  return report_find_result(target, options, result, trace);
}

ExitStatus run_find(const FindOptions& options) {
  if (options.trace) require_writable("--trace", *options.trace);
  if (is_trace_file(options.file)) return shrink_trace_file(options);
  if (is_textbook(options.file)) {
    throw InputError(
        fmt::format("find: '{}' is a textbook model, expected a scenario file", options.file));
  }
  CheckTarget target = load_target(options.file, options.dialect, SearchKind::exact);
  if (options.goal) set_reachability_goal(*options.goal, target);
  SeedSearchOptions seeds = options.seeds;
  seeds.threads = options.search.threads;
  if (options.property) {
    seeds.property = find_property_index(*target.space, *options.property, "--property");
  }
  const sim::Budget& budget = options.search.budget;
  FindResult result;
  {
    const Interrupt interrupt;
    ProgressLine progress_line(true);
    if (options.goal && !options.use_random_search) {
      search_exhaustively(target, options, progress_line, result);
    } else {
      result.seed_search = search_seeds(target, seeds, budget, progress_line);
      if (const auto& counterexample = result.seed_search->counterexample) {
        shrink_and_record(target, counterexample->run, counterexample->property, budget,
                          progress_line, result);
      }
    }
  }
  return report_find_result(target, options, result, std::nullopt);
}

void declare_find_options(CLI::App& command, FindOptions& options) {
  command.add_option("FILE", options.file, "Scenario file to search, or trace file to shrink")
      ->required();
  CLI::Option* const goal =
      command
          .add_option("--goal", options.goal,
                      "State to search for, such as 'A.owner(7) = B and B.state = down' "
                      "(default: random search for any violation)")
          ->type_name("GOAL");
  add_property(command, "--property", options.property, "Check only this property");
  command.get_option("--property")->excludes(goal);
  add_dialect(command, options.dialect);
  add_trace(command, options.trace);
  add_json(command, options.json);
  add_threads(command, options.search.threads);
  add_limits(command, options.search);

  const char* const kRandomSearchGroup = "Random search";
  SeedSearchOptions& seeds = options.seeds;
  const std::vector<CLI::Option*> seed_flags = {
      command.add_option("--seeds", seeds.max_seeds, "Maximum number of seeds (default: 10000)")
          ->type_name("N")
          ->transform(count_validator(1, 1'000'000'000'000)),
      command.add_option("--first-seed", seeds.first_seed, "First seed (default: 1)")
          ->type_name("N")
          ->transform(count_validator(0)),
      command.add_option("--steps", seeds.max_events, "Maximum events per run (default: 300)")
          ->type_name("N")
          ->transform(count_validator(1, 1'000'000)),
      command.add_option("--driver", seeds.driver, "Event scheduler (default: both, alternating)")
          ->type_name("NAME")
          ->check(CLI::IsMember({"random", "pct", "both"}))};
  for (CLI::Option* const option : seed_flags) {
    option->group(kRandomSearchGroup);
    option->each([&options](const std::string&) { options.use_random_search = true; });
  }
  for (const char* const limit : {"--max-depth", "--max-states", "--max-memory"}) {
    command.get_option(limit)->needs(goal);
    for (CLI::Option* const option : seed_flags) command.get_option(limit)->excludes(option);
  }
}

}  // namespace

void add_find(Program& program) {
  program.add({.name = "find",
               .group = kAnalysisGroup,
               .description = "Find a run that violates a property or reaches a goal",
               .examples = "  slotlab find scenarios/manual/wrong-order.yaml\n"
                           "  slotlab find scenarios/manual/wrong-order.yaml --goal 'A.owner(7) = "
                           "B'\n"
                           "  slotlab find big.trace --trace small.trace"},
              declare_find_options, run_find);
}

}  // namespace slotlab::cli
