#include "tools/cli/web/page_api.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/scenario/build.h"
#include "sim/trace/event_text.h"
#include "tools/analysis/check/trace_replay.h"
#include "tools/analysis/check/violation.h"
#include "tools/analysis/learn/crash_map.h"
#include "tools/analysis/learn/level.h"
#include "tools/analysis/learn/procedure.h"
#include "tools/cli/web/cluster_json.h"

namespace slotlab::cli {
namespace {

// Budgets of a hint, in events. The page checks with the small one after each command.
constexpr std::size_t kQuickHintEvents = 1'500;
constexpr std::size_t kHintEvents = 12'000;
// Of one line. The entry's "cluster" has the final state in any case.
constexpr std::size_t kMaxFrames = 100;

using PageLines = std::vector<std::string>;

// The members of a request that determine a session's initial state.
std::string identify_page_session(const Json& request) {
  Json key = Json::array();
  for (const char* name : {"level", "scenario", "name", "dialect"}) {
    key.push_back(request.value(name, ""));
  }
  return key.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::optional<protocol::Slot> find_first_single_slot(
    const std::vector<protocol::SlotRange>& ranges) {
  for (const protocol::SlotRange range : ranges) {
    if (range.first == range.last) return range.first;
  }
  return std::nullopt;
}

Json level_to_page_json(const learn::Level& level) {
  Json json;
  json["title"] = level.title;
  json["intro"] = level.intro;
  json["lesson"] = level.lesson;
  json["hide"] = level.hidden;
  json["crash_map"] = level.crash_map;
  json["node"] = level.node;
  json["procedure"] = level.procedure;
  json["solution"] = level.solution;
  for (const char* key : {"goals", "steps"}) json[key] = Json::array();
  for (const learn::Condition& goal : level.goals) json["goals"].push_back(goal.text);
  for (const learn::LevelStep& step : level.steps) {
    json["steps"].push_back(Json::array({step.text, step.line}));
  }
  return json;
}

const char* page_status_name(Status status) {
  constexpr const char* kStatuses[] = {"passed", "failed", "inconclusive"};
  return kStatuses[static_cast<std::size_t>(status)];
}

const char* page_end_result_name(crash_points::EndResult result) {
  using enum crash_points::EndResult;
  switch (result) {
    case ok:
      return "ok";
    case open:
      return "open";
    case documented_loss:
      return "damaged";
    case left_open:
      return "OPEN";
    case split:
      return "SPLIT";
    case undone_failover:
      return "WRITES";
    case lost_keys:
      return "KEYS";
    case lost_slot:
      return "LOST";
  }
  return "";
}

Json crash_map_row_to_json(const learn::CrashMapRow& row) {
  constexpr const char* kFailures[] = {"stops", "crashes", "restarts"};  // by CrashKind
  Json json;
  json["kind"] = kFailures[static_cast<std::size_t>(row.kind)];
  json["complete"] = row.is_complete;
  json["scenario"] = row.scenario;
  for (const std::optional<learn::CrashMapCell>& cell : row.cells) {
    Json& entry = json["cells"].emplace_back();
    if (!cell) continue;
    entry["result"] = page_end_result_name(cell->result);
    entry["lines"] = cell->lines;
  }
  return json;
}

// Two delays suffice for most losses, and take a fraction of the time of an exhaustive search.
show::SelectedRun select_page_run(const CheckTarget& target, const AnalysisContext& context) {
  if (target.scenario && !needs_delay_bound(*target.scenario)) {
    scenario::Scenario bounded = *target.scenario;
    bounded.max_delays = 2;
    show::SelectedRun run =
        show::select_run(make_target(bounded, target.dialect), std::nullopt, {}, context);
    // A run that merely gets stuck may hide a loss that needs more delays.
    const bool breaks_invariant = std::ranges::any_of(target.properties, [&](const auto& each) {
      return each.name == run.property && each.modality == sim::Modality::always;
    });
    if (breaks_invariant && run.explanation &&
        run.explanation->summary.severity == sim::Severity::permanent) {
      return run;
    }
  }
  return show::select_run(target, std::nullopt, {}, context);
}

Json make_page_error(const std::string& text, Position position = {}) {
  return {{"error", {{"text", text}, {"line", position.line}, {"column", position.column}}}};
}

}  // namespace

// A session and, in a level, the learner's progress.
class PageApi::Attempt {
 public:
  explicit Attempt(const Json& request)
      : key_(identify_page_session(request)),
        level_(read_level(request)),
        session_(make_setup(request)) {
    if (level_) slot_ = level_->slot;
    if (!level_) slot_ = find_first_single_slot(scenario::named_slots(session_.scenario()));
    PageLines all = request.value("lines", PageLines());
    if (level_) all.insert(all.end(), level_->setup.begin(), level_->setup.end());
    session_.prepare(all);
    for (const std::string& text : level_ ? level_->setup : PageLines()) {
      const std::vector<learn::Answer> answers = session_.execute(session_.parse(text));
      make_referee().update_steps(session_.driver(), answers, progress_);
      for (const learn::Answer& each : answers) {
        setup_answers_.push_back(Json::array({each.line, each.reply}));
      }
    }
  }

  bool matches(const Json& request) const {
    return key_ == identify_page_session(request) && lines_ == request.value("lines", PageLines());
  }

  // Returns the line's entry, or null without `wants_entry`.
  Json run(const std::string& text, const std::string& default_node, bool wants_entry) {
    const learn::Line line = session_.parse(text, default_node);
    if (level_) make_referee().require_allowed(line, progress_);
    std::optional<protocol::Slot> slot = slot_;
    const auto* command = std::get_if<learn::RedisCommand>(&line.request);
    if (command != nullptr && (!level_ || level_->goals.empty())) {
      if (const auto named = find_first_single_slot(command->command.slots)) slot = named;
    }
    Json frames = Json::array();
    const auto add_frame = [&](learn::Driver& driver, const learn::EventRecord& record) {
      if (!record.is_visible || (frames.size() >= kMaxFrames && record.answers.empty())) return;
      Json& frame = frames.emplace_back(session_event_to_json(record));
      frame["cluster"] = cluster_to_json(driver, slot);
    };
    const std::vector<learn::Answer> answers =
        wants_entry ? session_.execute(line, {sim::TraceLevel::notes, add_frame})
                    : session_.execute(line);
    slot_ = slot;
    lines_.push_back(line.text);
    if (level_) make_referee().update(session_.driver(), answers, progress_);
    if (!wants_entry) return {};
    // Most events of a trace change nothing that the page shows.
    const bool is_silent = frames.empty() && std::holds_alternative<learn::TakeEvent>(line.request);
    Json entry = is_silent ? Json::object() : describe_state();
    entry["line"] = line.text;
    entry["frames"] = std::move(frames);
    return entry;
  }

  Json describe_state() {
    learn::Driver& driver = session_.driver();
    const sim::World& world = driver.world();
    Json json;
    json["cluster"] = cluster_to_json(driver, slot_);
    const std::optional<sim::Duration> wait = driver.find_next_change();
    json["next_ms"] = wait ? Json(wait->us / 1000) : Json();
    json["unanswered"] = driver.list_unanswered();
    // The next commands of the scenario's operators and clients, and the faults that it allows.
    json["commands"] = json["faults"] = Json::array();
    for (const sim::Action action : world.enabled_actions()) {
      if (action.kind() == sim::ActionKind::fault || action.kind() == sim::ActionKind::recovery) {
        if (session_.setup().allows_all_faults) continue;
        json["faults"].push_back(sim::format_event_id(world.identify(action)));
      } else if (action.kind() == sim::ActionKind::step &&
                 action.a() >= driver.model().roles->nodes.size()) {
        const sim::EventLabel label = world.describe(action);
        json["commands"].push_back(
            Json::array({learn::format_event(label), "take " + sim::format_event_id(label.id)}));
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

  Json describe_setup() const {
    Json json;
    json["title"] = session_.scenario().title;
    json["description"] = session_.scenario().description;
    json["scenario"] = session_.setup().text;
    json["dialect"] = session_.driver().model().dialect;
    json["all_faults"] = session_.setup().allows_all_faults;
    json["setup"] = setup_answers_;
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

  sim::Trace export_trace() const { return session_.export_trace(); }

 private:
  static std::optional<learn::Level> read_level(const Json& request) {
    if (!request.contains("level")) return std::nullopt;
    return learn::parse_level(request.value("level", ""), "level");
  }
  learn::Setup make_setup(const Json& request) const {
    const std::string dialect = request.value("dialect", "");
    if (level_) return {"level", level_->scenario, dialect, level_->goals.empty()};
    return {request.value("name", "scenario"), request.value("scenario", ""), dialect};
  }
  learn::Referee make_referee() const { return {*level_, session_.driver().model()}; }

  std::string key_;
  std::optional<learn::Level> level_;
  learn::Session session_;
  learn::Progress progress_;
  PageLines lines_;                     // without the level's setup
  std::optional<protocol::Slot> slot_;  // the one that the cards show
  Json setup_answers_ = Json::array();
};

PageApi::PageApi(AnalysisContext context) : context_(std::move(context)) {}
PageApi::~PageApi() = default;

PageApi::Attempt& PageApi::restore(const Json& request) {
  if (attempt_ && attempt_->matches(request)) return *attempt_;
  attempt_ = std::make_unique<Attempt>(request);
  for (const std::string& line : request.value("lines", PageLines()))
    attempt_->run(line, "", false);
  return *attempt_;
}

Json PageApi::dispatch(const Json& request) {
  if (request.value("digest", kRulesDigest) != kRulesDigest) {
    throw InputError("the engine and the page were built from different sources; run ./dev wasm");
  }
  const std::string op = request.value("op", "");
  const auto read_level = [&] { return learn::parse_level(request.value("level", ""), "level"); };
  Json response;
  if (op == "open") {
    attempt_ = std::make_unique<Attempt>(request);
    response["info"] = attempt_->describe_setup();
    response["entries"].push_back(attempt_->describe_state());
    for (const std::string& line : request.value("lines", PageLines())) {
      try {
        Json entry = attempt_->run(line, "", true);
        response["entries"].push_back(std::move(entry));
      } catch (const InputError& error) {
        response["stopped"] = fmt::format("{}: {}", line, error.message());
        break;
      }
    }
  } else if (op == "run") {
    response = restore(request).run(request.value("input", ""), request.value("node", ""), true);
  } else if (op == "hint" && request.contains("text")) {
    const learn::ProcedureHint hint =
        learn::find_procedure_hint(read_level(), request.value("text", ""), context_);
    response["status"] = page_status_name(hint.status);
    response["reason"] = hint.reason;
    response["advice"] = hint.advice;
    response["text"] = hint.procedure;
  } else if (op == "hint") {
    response = restore(request).find_hint(request.value("quick", false));
  } else if (op == "export") {
    const sim::Trace trace = restore(request).export_trace();
    response["trace"] = sim::format_trace(trace);
    response["scenario"] = trace.scenario_text;
  } else if (op == "search") {
    const std::string dialect = request.value("dialect", "");
    const CheckTarget target =
        parse_target(request.value("name", "scenario"), request.value("scenario", ""),
                     dialect.empty() ? std::nullopt : std::optional(dialect), SearchKind::exact);
    response = selected_run_to_page_json(select_page_run(target, context_));
  } else if (op == "trace") {
    const sim::Trace trace = sim::parse_trace(request.value("text", ""), "trace");
    if (is_textbook(trace.scenario_path)) throw InputError("expected the trace of a scenario");
    response["dialect"] = load_trace_target(trace, SearchKind::full).dialect;
    response["name"] = trace.scenario_path;
    response["scenario"] = trace.scenario_text;
    response["lines"] = learn::list_trace_lines(trace);
  } else if (op == "procedure") {
    const learn::ProcedureResult result =
        learn::check_procedure(read_level(), request.value("text", ""), context_);
    response["status"] = page_status_name(result.status);
    response["reason"] = result.reason;
    response["states"] = result.states;
    response["scenario"] = result.trace.scenario_text;
    response["lines"] = learn::list_trace_lines(result.trace);
  } else if (op == "crashes") {
    for (const learn::CrashMapRow& row :
         learn::map_crashes(read_level(), request.value("text", ""), request.value("dialect", ""),
                            request.value("process", ""))) {
      response["rows"].push_back(crash_map_row_to_json(row));
    }
  } else {
    throw InputError("unknown operation " + quote_input(op));
  }
  return response;
}

std::string PageApi::handle(const std::string& request) {
  // Copying and destroying JSON values is recursive.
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
  } catch (const std::exception& error) {
    attempt_.reset();
    response = make_page_error(fmt::format("internal error: {}", error.what()));
  }
  return response.dump(-1, ' ', false, Json::error_handler_t::replace);
}

Json selected_run_to_page_json(const show::SelectedRun& run) {
  Json json;
  json["lines"] = learn::list_trace_lines(run.trace);
  json["verdict"] = run.verdict ? verdict_name(*run.verdict) : "";
  json["origin"] = run.origin;
  json["violation"] = run.explanation ? run.explanation->violation : "";
  json["cause"] = run.explanation ? run.explanation->cause : "";
  json["outcome"] = run.explanation ? run.explanation->summary.outcome : "";
  json["severity"] = run.explanation && run.explanation->summary.is_violation
                         ? severity_name(run.explanation->summary.severity)
                         : "";
  return json;
}

}  // namespace slotlab::cli
