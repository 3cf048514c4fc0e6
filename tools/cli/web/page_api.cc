#include "tools/cli/web/page_api.h"

#include <fmt/format.h>

#include "models/protocol/reason.h"
#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/parallel/budget.h"
#include "sim/trace/event_text.h"
#include "tools/check/answer/ending_text.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/crash_points/crash_analysis.h"
#include "tools/check/question/decision_text.h"
#include "tools/check/saved/trace_file.h"
#include "tools/cli/report/cell_text.h"
#include "tools/cli/report/ending_table.h"
#include "tools/cli/web/cluster_json.h"
#include "tools/learn/session/procedure.h"
#include "tools/learn/session/referee.h"
#include "tools/learn/session/slips.h"

namespace slotlab::cli {
namespace {

// Budgets of a hint, in events. The page requests a quick hint after each command.
constexpr std::size_t kQuickHintEvents = 1'500;
constexpr std::size_t kHintEvents = 12'000;
// The limit on frames per line. Further events are omitted unless they answer a command; the
// entry's "cluster" still has the final state.
constexpr std::size_t kMaxFrames = 100;
constexpr std::uint64_t kCellRuns = 20;  // The timed runs of one cell of the crash map.

using PageLines = std::vector<std::string>;

PageLines read_page_lines(const Json& request) { return request.value("lines", PageLines()); }

learn::Level read_page_level(const Json& request) {
  return learn::parse_level(request.value("level", ""), "level");
}

std::optional<std::string> read_page_dialect(const Json& request) {
  const std::string dialect = request.value("dialect", "");
  return dialect.empty() ? std::nullopt : std::optional(dialect);
}

// Returns a cache key: the members of a request that determine a session's initial state.
std::vector<std::string> identify_page_session(const Json& request) {
  return {request.value("level", ""), request.value("scenario", ""), request.value("name", ""),
          request.value("dialect", ""), request.value("defaults", "")};
}

std::optional<protocol::Slot> find_first_single_slot(
    const std::vector<protocol::SlotRange>& ranges) {
  const auto* single = find_first_if(ranges, [](auto range) { return range.first == range.last; });
  return single ? std::optional(single->first) : std::nullopt;
}

Json level_to_page_json(const learn::Level& level) {
  Json json;
  json["title"] = level.title;
  json["intro"] = level.intro;
  json["lesson"] = level.lesson;
  json["links_guide"] = level.links_guide;
  json["hide"] = level.hidden;  // parts of the page
  json["crash_map"] = level.crash_map;
  json["removable_rules"] = map_to_vector(
      level.removable_rules, [](const auto& rule) { return Json::array({rule.name, rule.intro}); });
  json["node"] = level.node;
  json["procedure"] = level.procedure;
  json["solution"] = level.solution;
  json["goals"] = map_to_vector(level.goals, &learn::LevelCondition::text);
  json["steps"] = map_to_vector(
      level.steps, [](const auto& step) { return Json::array({step.text, step.line}); });
  return json;
}

// The answer_*() functions implement the operations that need no session (see page_api.h).
Json answer_search(const Json& request) {
  CheckTarget target =
      parse_target(request.value("name", "scenario"), request.value("scenario", ""),
                   read_page_dialect(request), SearchKind::exact);
  const show::SelectedRun run = show::select_checked_run(
      answer_question({.target = std::move(target), .timed_runs = TimedRuns::none}));
  target = load_trace_target(run.trace, SearchKind::exact);
  Json response = selected_run_to_page_json(target, run);
  response["scenario"] = target.scenario_text();  // It states the run's order of epochs and IDs.
  return response;
}

Json answer_trace(const Json& request) {
  const sim::Trace trace = parse_trace_file(request.value("text", ""), "trace");
  if (is_textbook(trace.scenario_path)) throw InputError("expected the trace of a scenario");
  const std::string dialect = load_trace_target(trace, SearchKind::full).dialect;
  return {{"dialect", dialect},
          {"name", trace.scenario_path},
          {"defaults", trace.defaults},
          {"scenario", trace.scenario_text},
          {"lines", learn::list_trace_lines(trace)}};
}

Json answer_procedure(const Json& request) {
  const learn::ProcedureResult result =
      learn::check_procedure(read_page_level(request), request.value("text", ""));
  return {{"status", result_status_name(result.status)},
          {"reason", result.reason},
          {"causes", result.causes},
          {"extent", result.extent},
          {"scenario", result.trace.scenario_text},
          {"lines", learn::list_trace_lines(result.trace)}};
}

Json answer_procedure_hint(const Json& request) {
  const learn::ProcedureHint hint =
      learn::find_procedure_hint(read_page_level(request), request.value("text", ""));
  return {{"status", result_status_name(hint.status)},
          {"reason", hint.reason},
          {"advice", hint.advice},
          {"text", hint.procedure}};
}

// The crash map of a level is the grid of `slotlab crash-points` for the learner's procedure.
Json answer_crashes(const Json& request) {
  scenario::Scenario scenario =
      learn::compile_procedure(read_page_level(request), request.value("text", ""));
  scenario.checks.clear();  // The grid then has the default properties.
  scenario.expects.clear();
  scenario.timing.traffic = 0;  // like `adds_clients` below
  const crash_points::CrashGrid grid = crash_points::make_crash_grid(
      make_target(scenario, read_page_dialect(request)), request.value("process", ""));
  const std::size_t cell = request.value("cell", std::size_t{0});
  const auto is_on_map = [&](std::size_t i) {  // The row of a manual failover is the last.
    return i < grid.points.size() && grid.points[i].kind != crash_points::CrashPointKind::failover;
  };
  if (!is_on_map(cell)) throw InputError("the crash map has no such cell");

  const crash_points::CrashPointKind kind = grid.points[cell].kind;
  SearchOptions options;  // A low bound keeps the page responsive.
  options.max_delays = kind == crash_points::CrashPointKind::restart ? 0 : 1;
  options.adds_clients = false;  // A level's MIGRATE names its keys, and would leave a new one.
  CheckTarget target = make_varied_target(grid.scenario, make_point_variation(grid.points[cell]));
  Question question = crash_points::make_cell_question(std::move(target), options, kCellRuns);
  question.wants.joined_runs = true;  // The learner gets a run of the search.
  const CheckResult result = answer_question(std::move(question));
  // The map has room for one line of a cell: the worst damage of ordinary runs, or else the last.
  const std::vector<CellLine> lines = list_cell_lines(crash_points::make_cell(result));
  const CellLine* const usual = find_last_if(lines, [](const CellLine& each) {
    return each.end && each.end->runs > 0 && each.end->state >= crash_points::CellOutcome::outage;
  });
  const CellLine& line = usual ? *usual : lines.back();
  const Example* failure = result.find_searched_failure();
  const bool says_unowned = line.end && line.end->state == crash_points::CellOutcome::no_owner;
  for (const Ending& ending : result.endings) {
    for (const Example& each : ending.examples) {
      if (says_unowned && each.searched && has_unowned_slot(each.finding.outcome)) failure = &each;
    }
  }
  const sim::Trace trace = failure ? *make_example_trace(result, *failure) : sim::Trace{};
  return {{"kind", crash_kind_name(kind)},
          {"last", !is_on_map(cell + 1)},
          {"answer", answer_name(result.decision.answer)},
          {"label", line.text},
          {"meaning", result.told || result.decision.status != AnalysisStatus::passed
                          ? describe_answer(result)
                          : "no outage or data loss was found"},
          {"delays", value_or_null(count_delays(result))},
          {"scenario", trace.scenario_text},
          {"lines", learn::list_trace_lines(trace)}};
}

Json make_page_error(const std::string& text, Position position = {}) {
  return {{"error", {{"text", text}, {"line", position.line}, {"column", position.column}}}};
}

}  // namespace

// A session (see page_api.h) and, in a level, the learner's progress, which a Referee updates after
// each line. A level first executes its `setup` lines, to reach the state in which the task begins.
class PageApi::Attempt {
 public:
  explicit Attempt(const Json& request)
      : key_(identify_page_session(request)),
        level_(request.contains("level") ? std::optional(read_page_level(request)) : std::nullopt),
        session_(make_setup(request)),
        slot_(level_ ? level_->slot
                     : find_first_single_slot(scenario::named_slots(session_.scenario()))) {
    for (const auto& [slot, key] : session_.executor().model().roles->initial_keys)
      keys_.insert(key);
    const PageLines setup = level_ ? level_->setup : PageLines();
    PageLines all = read_page_lines(request);
    append_range(all, setup);
    session_.prepare(all);  // rebuilds the model once, rather than for each new kind of command
    for (const std::string& text : setup) {
      const std::vector<steps::TypedReply> answers =
          execute_and_track_keys(session_.parse(text), {});
      make_referee().update_steps(session_.executor(), answers, progress_);
      for (const steps::TypedReply& each : answers) setup_commands_.push_back(each.line);
    }
  }

  bool matches(const Json& request) const {
    return key_ == identify_page_session(request) && lines_ == read_page_lines(request);
  }

  // Executes a line that the page has already shown.
  void replay(const std::string& text) { execute(session_.parse(text), {}); }

  // Executes a line and returns its entry, with one frame per visible event.
  Json run(const std::string& text, const std::string& default_node) {
    const scenario::Step line = session_.parse(text, default_node, accepted_words_);
    const bool shows_epochs = !level_ || !contains(level_->hidden, "epochs");
    Json frames = Json::array();
    const auto add_frame = [&](steps::EventExecutor& executor, const steps::EventRecord& record) {
      if (!record.is_visible) return;
      if (frames.size() >= kMaxFrames && record.answers.empty()) return;
      Json& frame =
          frames.emplace_back(session_event_to_json(record, *executor.model().roles, shows_epochs));
      frame["cluster"] = cluster_to_json(executor, choose_slot(line), keys_);
    };
    execute(line, add_frame);
    // Most events of a trace (`take` lines) are invisible, and their entries omit the state.
    const bool is_silent =
        frames.empty() && std::holds_alternative<scenario::TakeAction>(line.action);
    Json entry = is_silent ? Json::object() : describe_state();
    entry["line"] = line.text;
    entry["frames"] = std::move(frames);
    return entry;
  }

  // Returns the part of an entry that describes the state after its line.
  Json describe_state() {
    steps::EventExecutor& executor = session_.executor();
    const sim::World& world = executor.world();
    Json json;
    json["cluster"] = cluster_to_json(executor, slot_, keys_);
    const std::optional<sim::Duration> wait = executor.find_next_change();
    json["next_ms"] = wait ? Json(wait->us / 1000) : Json();
    json["unanswered"] = executor.list_unanswered();
    // The next commands of the scenario's operators and clients, and the faults that it allows.
    json["next_commands"] = json["allowed_faults"] = Json::array();
    for (const sim::Action action : world.enabled_actions()) {
      const sim::ActionKind kind = action.kind();
      const bool is_fault = kind == sim::ActionKind::fault || kind == sim::ActionKind::recovery;
      // The IDs of operators and clients come after those of the nodes.
      const bool is_command = kind == sim::ActionKind::step &&
                              index(action.actor()) >= executor.model().roles->nodes.size();
      if (is_fault && !session_.setup().allows_all_faults) {  // otherwise the page offers them all
        const sim::EventId id = world.identify(action);
        json["allowed_faults"].push_back(
            {{"kind", sim::format_event_id({.kind = id.kind})}, {"node", id.actor}});
      } else if (is_command) {
        const sim::EventLabel label = world.describe(action);
        json["next_commands"].push_back(
            Json::array({steps::format_event(label), "take " + sim::format_event_id(label.id)}));
      }
    }
    if (!level_) return json;
    Json& progress = json["progress"];
    progress["goals"] = progress_.goals;
    progress["steps"] = progress_.steps;
    progress["solved"] = learn::is_solved(*level_, progress_);
    progress["mistake"] = progress_.mistake ? level_->mistakes[*progress_.mistake].text : "";
    return json;
  }

  // Returns the "info" of the operation `open`.
  Json describe_setup() const {
    Json json;
    json["title"] = session_.scenario().title;
    json["description"] = session_.scenario().description;
    const learn::Setup& setup = session_.setup();
    json["scenario"] = setup.text;
    json["defaults"] = scenario::list_defaults(setup.text, setup.name, setup.defaults);
    json["dialect"] = session_.executor().model().dialect;
    json["base_dialect"] = protocol::strip_switches(session_.executor().model().dialect);
    json["allows_all_faults"] = session_.setup().allows_all_faults;
    json["omitted_slots"] = Json::array();
    for (const scenario::NodeSpec& node : session_.scenario().nodes) {
      for (const auto& [first, last] : node.omitted_slots)
        json["omitted_slots"].push_back({first, last});
    }
    json["setup_commands"] = setup_commands_;
    json["level"] = level_ ? level_to_page_json(*level_) : Json();
    return json;
  }

  Json find_hint(bool is_quick) const {
    if (!level_) throw InputError("only a level has hints");
    const learn::Hint hint =
        learn::find_hint(*level_, session_, progress_, is_quick ? kQuickHintEvents : kHintEvents);
    constexpr const char* kResults[] = {"found", "unreachable", "unknown"};
    return {{"result", kResults[static_cast<std::size_t>(hint.result)]}, {"lines", hint.lines}};
  }

  Json export_trace() const {
    const sim::Trace trace = session_.export_trace();
    return {{"trace", format_trace_file(trace)}, {"scenario", trace.scenario_text}};
  }

 private:
  using EventHandler = decltype(steps::EventExecutor::Observer::on_event);

  // A key should exist from when it is stored until a client deletes it. One with a TTL need not,
  // since it can expire while its node is down.
  void track_keys(const steps::EventExecutor& executor, const sim::World::Event& event) {
    using protocol::Effect, protocol::Trigger;
    for (const sim::Note& note : event.notes) {
      const auto* const reason = std::any_cast<protocol::Reason>(&note.value);
      if (!reason || reason->trigger != Trigger::command) continue;
      for (const std::string& key : reason->keys) {
        if (reason->effect == Effect::store_key) keys_.insert(key);
        if (reason->effect == Effect::remove_key) keys_.erase(key);
      }
    }
    for (const sim::ActorId id : executor.model().roles->nodes) {
      for (const auto& [key, expiry] : executor.get_node(id).state().expires) keys_.erase(key);
    }
  }

  // As in the session, a line that fails changes nothing.
  std::vector<steps::TypedReply> execute_and_track_keys(const scenario::Step& line,
                                                        const EventHandler& on_event) {
    const std::set<std::string> before = keys_;
    const auto observe = [&](steps::EventExecutor& executor, const steps::EventRecord& record) {
      track_keys(executor, record.event);
      if (on_event) on_event(executor, record);
    };
    try {
      return session_.execute(line, {sim::TraceLevel::notes, observe});
    } catch (const InputError&) {
      keys_ = before;
      throw;
    }
  }

  void execute(const scenario::Step& line, const EventHandler& on_event) {
    if (level_) make_referee().require_allowed(line, progress_);
    const std::vector<steps::TypedReply> answers = execute_and_track_keys(line, on_event);
    slot_ = choose_slot(line);
    lines_.push_back(line.text);
    if (level_) make_referee().update(session_.executor(), answers, progress_);
  }

  // Returns the slot that the page shows on each node after `line`: the one that a command names,
  // or else the previous one. A level with goals always shows its own slot.
  std::optional<protocol::Slot> choose_slot(const scenario::Step& line) const {
    const auto* command = std::get_if<scenario::SendAction>(&line.action);
    if (command == nullptr || (level_ && !level_->goals.empty())) return slot_;
    const std::optional<protocol::Slot> named = find_first_single_slot(command->command.slots);
    return named ? named : slot_;
  }

  learn::Setup make_setup(const Json& request) const {
    return {.name = level_ ? "level" : request.value("name", "scenario"),
            .text = level_ ? level_->scenario : request.value("scenario", ""),
            .dialect = request.value("dialect", ""),
            .allows_all_faults = !level_ || level_->goals.empty(),  // as in the sandbox
            .defaults = request.value("defaults", "")};
  }

  learn::Referee make_referee() const { return {*level_, session_.executor().model()}; }

  std::vector<std::string> key_;  // see identify_page_session()
  std::optional<learn::Level> level_;
  std::vector<std::string> accepted_words_ =
      learn::list_accepted_words(level_.value_or(learn::Level()));
  learn::Session session_;
  learn::LevelProgress progress_;
  PageLines lines_;                     // without the level's setup
  std::optional<protocol::Slot> slot_;  // see choose_slot()
  PageLines setup_commands_;
  std::set<std::string> keys_;  // see track_keys()
};

PageApi::PageApi() = default;
PageApi::~PageApi() = default;

PageApi::Attempt& PageApi::restore(const Json& request) {
  if (attempt_ && attempt_->matches(request)) return *attempt_;
  attempt_ = std::make_unique<Attempt>(request);
  for (const std::string& line : read_page_lines(request)) attempt_->replay(line);
  return *attempt_;
}

Json PageApi::open(const Json& request) {
  attempt_ = std::make_unique<Attempt>(request);
  Json response;
  response["info"] = attempt_->describe_setup();
  response["entries"].push_back(attempt_->describe_state());
  for (const std::string& line : read_page_lines(request)) {
    try {
      Json entry = attempt_->run(line, "");
      response["entries"].push_back(std::move(entry));
    } catch (const InputError& error) {
      response["stopped"] = fmt::format("{}: {}", line, error.message());
      break;
    }
  }
  return response;
}

Json PageApi::dispatch(const Json& request) {
  const std::string op = request.value("op", "");
  if (op == "open") return open(request);
  if (op == "run")
    return restore(request).run(request.value("input", ""), request.value("node", ""));
  if (op == "hint" && request.contains("text")) return answer_procedure_hint(request);
  if (op == "hint") return restore(request).find_hint(request.value("quick", false));
  if (op == "export") return restore(request).export_trace();
  if (op == "search") return answer_search(request);
  if (op == "trace") return answer_trace(request);
  if (op == "procedure") return answer_procedure(request);
  if (op == "crashes") return answer_crashes(request);
  throw InputError("unknown operation " + quote_input(op));
}

std::string PageApi::handle(const std::string& request) {
  // Copying a JSON value is recursive, so deep nesting could overflow the stack.
  const auto limit_depth = [](int depth, Json::parse_event_t, Json&) {
    if (depth > 4) throw InputError("the request is nested too deeply");
    return true;
  };
  Json response;
  try {
    response = dispatch(Json::parse(request, limit_depth));
  } catch (const InputError& error) {
    response = make_page_error(error.message(), error.at());
  } catch (const Json::exception& error) {
    response = make_page_error(fmt::format("malformed request: {}", error.what()));
  } catch (const sim::BudgetExceeded& stop) {
    attempt_.reset();
    response = make_page_error("this is too large for the page: " + format_stop_cause(stop.reason));
  } catch (const std::exception& error) {
    attempt_.reset();  // the exception may have left the session half updated
    response = make_page_error(fmt::format("internal error: {}", error.what()));
  }
  return response.dump(-1, ' ', false, Json::error_handler_t::replace);
}

Json story_to_page_json(const std::vector<StoryLine>& story) {
  return map_to_vector(story, [](const StoryLine& line) {
    return Json{{"event", std::min<std::uint64_t>(line.moment, UINT32_MAX)},
                {"time", format_story_time(line)},
                {"text", line.text}};
  });
}

Json selected_run_to_page_json(const CheckTarget& target, const show::SelectedRun& run) {
  Json json;
  json["lines"] = learn::list_trace_lines(run.trace);
  json["origin"] = run.origin;
  json["violation"] = json["severity"] = "";
  json["causes"] = Json::array();
  const std::optional<Finding> summary = show::summarize_selected_run(target, run);
  if (!summary) return json;
  json["violation"] = describe_finding(*summary);
  if (!summary->names_outcome) json["severity"] = severity_name(summary->violation.severity);
  json["causes"] = story_to_page_json(summary->story);
  json["lines"] = learn::list_trace_lines(show::extend_trace(target, run.trace));
  return json;
}

}  // namespace slotlab::cli
