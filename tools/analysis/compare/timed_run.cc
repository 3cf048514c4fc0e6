// A timed run executes a transcript's steps in virtual time. StepRecorder records the results of a
// binary, the model or a recording. The last functions parse the notation of suite_tables.h.
#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "sim/base/assert.h"
#include "sim/base/text.h"
#include "tools/analysis/compare/runner.h"
#include "tools/analysis/compare/test_run.h"
#include "tools/analysis/replay/observer.h"
#include "tools/cluster/model/simulated_cluster.h"

namespace slotlab::compare {
namespace {

// Maps the keys of a transcript's view to field names like those of a replay, so that
// Mismatch::subject() classifies both alike.
const std::map<std::string, std::string> kViewFields = {
    {"state", "cluster state"},
    {"currentEpoch", "current epoch"},
    {"configEpoch", "config epoch"},
    {"epochs", "config epoch of each master"},
    {"owners", "slots of each master"},
    {"unassigned", "slots without an owner"},
    {"replicas", "master of each replica"},
    {"failed", "failure flags"},
    {"migrating", "state of slots: migrating to"},
    {"importing", "state of slots: importing from"}};

std::string format_json_value(const Json& value) {
  if (value.is_string()) return value.get<std::string>();
  return value.empty() ? "none" : format_json_line(value);
}

std::string format_json_reply(const Json& reply) {
  if (reply.is_null()) return "none yet";
  if (!reply.contains("value")) return format_json_line(reply);
  if (reply["type"] != "array") return format_json_value(reply["value"]);
  std::string text;
  for (const Json& item : reply["value"])
    text += (text.empty() ? "" : ", ") + format_json_reply(item);
  return "[" + text + "]";
}

// Formats a value with its JSON types. nlohmann::json sorts the keys of objects, so that their
// order does not count as a difference.
std::string format_exact_json(const Json& value) {
  const nlohmann::json sorted(value);
  return format_json_line(Json(sorted));
}

bool is_unknown_command_error(const Json& reply) {
  const Json text = reply.is_object() ? reply.value("value", Json()) : Json();
  return text.is_string() && text.get<std::string>().starts_with("ERR unknown command");
}

struct StepDescriber {
  RecordedEvent operator()(const CommandStep& step) const {
    return {fmt::format("client -> {}: {}", step.node, protocol::format_quoted(step.args)),
            classify_command(step.args)};
  }
  RecordedEvent operator()(const WaitStep& step) const {
    return {fmt::format("wait up to {} s until {}", step.timeout_s, step.text), "timed"};
  }
  RecordedEvent operator()(const ViewStep& step) const {
    return {"inspect " + join_with_spaces(step.nodes), "timed"};
  }
  RecordedEvent operator()(const SleepStep& step) const {
    return {fmt::format("wait {} ms", step.ms), "timed"};
  }
  RecordedEvent operator()(const DeferredReplyStep&) const {
    return {"read the reply to a command that was blocked", "blocked-command"};
  }
  RecordedEvent operator()(const sim::Fault& fault) const {
    const bool recovers = fault.recovery;
    if (fault.kind == sim::FaultKind::partition) {
      return {fmt::format("{} and {} are {}", fault.actor, fault.peer,
                          recovers ? "connected again" : "partitioned"),
              "timed"};
    }
    if (fault.kind == sim::FaultKind::pause) {
      return {fault.actor + (recovers ? " resumes" : " is paused"), "timed"};
    }
    return {fault.actor + (recovers ? " restarts" : " crashes"), "restart"};
  }
  template <class Other>  // only in transcripts of atomic migration
  RecordedEvent operator()(const Other&) const {
    return {"a step of an atomic migration", "job"};
  }
};

class StepRecorder {
 public:
  // `servers` is null for the model and for a recording.
  StepRecorder(const Transcript& transcript, const Execution& execution,
               cluster::ProcessCluster* servers, Record& record)
      : transcript_(transcript), execution_(execution), servers_(servers), record_(record) {}

  // Executes the steps on `backend`. If that is null, reads the transcript's recorded results.
  void run(cluster::Cluster* backend) {
    read_servers(nullptr);
    if (record_.end || !start_step()) return;
    const StepListener on_step = [&](const StepResult& result, const NameMap& names) {
      record_step(result, names);
      read_servers(&names);
      std::ranges::move(log_.take(), std::back_inserter(record_.observations));
      return !record_.end && start_step();
    };
    if (backend == nullptr) return read_recorded_steps(transcript_, on_step);
    run_steps(transcript_, *backend, on_step);
  }

 private:
  // Records the next step's event, and stops for a debugger. Returns false after the last step.
  bool start_step() {
    const std::size_t done = record_.events.size();
    if (done >= std::min(execution_.last_event, transcript_.steps.size())) return false;
    const Step& step = transcript_.steps[done];
    RecordedEvent& event = record_.events.emplace_back(std::visit(StepDescriber(), step.action));
    if (execution_.is_exact && step.line > 0) event.text += fmt::format(" (line {})", step.line);
    if (servers_ == nullptr || !execution_.on_stop || done + 1 != execution_.last_event)
      return true;
    std::vector<replay::DebugTarget> targets;
    for (const cluster::Endpoint& node : servers_->endpoints()) {
      if (servers_->status(node.name) >= sim::Status::down) continue;
      targets.push_back(
          {node.name, servers_->simulation().debugger_command(servers_->host(node.name))});
    }
    execution_.on_stop(record_.events.back().text, targets);
    return true;
  }

  void record_step(const StepResult& step, const NameMap& names) {
    const std::size_t event = record_.events.size();
    const Step::Action& action = transcript_.steps[event - 1].action;
    const Json& result = step.value;
    if (step.has_timed_out) {
      const Condition& condition = std::get<WaitStep>(action).condition;
      record_.end = {event, condition.node, "wait", "times out"};
      record_.expected = "succeeds";
    } else if (const auto* command = std::get_if<CommandStep>(&action)) {
      if (!command->deferred_name.empty()) deferred_[command->deferred_name] = command;
      ++record_.replies_and_views;
      record_reply(*command, result);
      stop_at_missing_command(*command, result);
    } else if (const auto* deferred = std::get_if<DeferredReplyStep>(&action)) {
      if (deferred_.contains(deferred->name)) record_reply(*deferred_[deferred->name], result);
    } else if (std::holds_alternative<ViewStep>(action)) {
      for (const auto& [node, view] : result.items()) record_view(node, view, names);
      record_.replies_and_views += result.size();
    } else if (const auto* stored = std::get_if<StoredKeysStep>(&action);
               stored != nullptr && execution_.is_exact) {
      log_.add({event, stored->node, "keys stored", format_exact_json(result)});
    }
  }

  void record_reply(const CommandStep& command, const Json& reply) {
    log_.add({record_.events.size(), command.node,
              "reply to " + replay::format_command_name(command.args),
              execution_.is_exact ? format_exact_json(reply) : format_json_reply(reply)});
  }

  // Ends the record if the model does not know a command that the recorded server knew. That is not
  // reported as a change, but nothing after it can be compared.
  void stop_at_missing_command(const CommandStep& command, const Json& reply) {
    if (!execution_.is_exact || servers_ != nullptr) return;
    if (!is_unknown_command_error(reply) || is_unknown_command_error(command.reply)) return;
    record_.end = {record_.events.size(), "", kImpossibleField,
                   "the model does not implement " + to_upper(command.args.front())};
    record_.expected = "continues";
  }

  void record_view(const std::string& node, const Json& view, const NameMap& names) {
    replay::Fields fields;
    for (const auto& [key, value] : view.items()) {
      fields[kViewFields.contains(key) ? kViewFields.at(key) : key] =
          execution_.is_exact ? format_exact_json(value) : format_json_value(value);
    }
    log_.update(record_.events.size(), node, "view", std::move(fields));
    if (servers_ == nullptr || !execution_.observes || !view.contains("role")) return;
    const auto query = [&](const std::vector<protocol::Args>& commands) {
      std::vector<protocol::Reply> replies;
      for (const protocol::Args& args : commands) {
        replies.push_back(servers_->query(node, args).value_or(protocol::Reply::nil()));
      }
      return replies;
    };
    const auto name_of = [&](const std::string& id) {
      const std::string name = names.find_name(id);
      return name.starts_with('?') ? id : name;  // '?' marks an unknown ID
    };
    // Read keys only in the runs of timed_table.cc, whose `servers` is empty. A recorded transcript
    // has its own reads, and an additional read could delete an expired key.
    std::vector<std::string> keys;
    if (transcript_.servers.empty()) keys = {"{b}1", "{b}2"};
    log_.update(record_.events.size(), node, "replies",
                replay::inspect_server({.query = query, .name_of = name_of, .keys = keys}));
  }

  // Records crashes and new log output. With null `names`, the output so far is skipped.
  void read_servers(const NameMap* names) {
    if (servers_ == nullptr) return;
    for (const cluster::Endpoint& node : servers_->endpoints()) {
      const std::string& log = servers_->log(node.name);
      const std::size_t known = std::exchange(log_sizes_[node.name], log.size());
      if (names == nullptr || known >= log.size()) continue;
      record_.logs.push_back(
          {record_.events.size(), node.name, "log", names->normalize(log.substr(known))});
    }
    if (servers_->failures().empty()) return;
    const cluster::ServerFailure& failure = servers_->failures().front();
    record_.end = {record_.events.size(), failure.node, "process", failure.summary};
    record_.expected = "runs";
  }

  const Transcript& transcript_;
  const Execution& execution_;
  cluster::ProcessCluster* servers_;
  Record& record_;
  replay::ObservationLog log_;
  std::map<std::string, std::size_t> log_sizes_;
  std::map<std::string, const CommandStep*> deferred_;  // by CommandStep::deferred_name
};

class TimedRun final : public TestRun {
 public:
  TimedRun(std::string run_name, std::string run_dialect, Transcript transcript)
      : TestRun(std::move(run_name), std::move(run_dialect)), transcript_(std::move(transcript)) {}

  bool is_timed() const override { return true; }
  const scenario::Scenario& scenario() const override { return transcript_.cluster; }

  Record execute(const cluster::ServerBinary& binary, const Execution& execution,
                 ClusterCache& cache) const override {
    return record_run([&](Record& record) {
      ClusterCache::Entry& entry = cache.entries[binary.path];
      const bool is_debugged = static_cast<bool>(execution.on_stop);
      const bool is_reusable = entry.start && !is_debugged && entry.seed == execution.seed &&
                               entry.options == transcript_.options &&
                               entry.scenario == transcript_.cluster;
      if (!is_reusable) {
        entry.start.reset();
        entry.cluster = start_servers(
            transcript_, binary,
            {.seed = execution.seed, .debuggable = is_debugged, .interrupt = execution.interrupt});
        entry.scenario = transcript_.cluster;
        entry.options = transcript_.options;
        entry.seed = execution.seed;
        entry.start = entry.cluster->save();
      }
      entry.cluster->restore(*entry.start);
      if (is_debugged) entry.cluster->simulation().set_hang_cpu_time(sim::seconds(3600));
      StepRecorder(transcript_, execution, entry.cluster.get(), record).run(entry.cluster.get());
    });
  }

  Record execute_model(const std::string& model, const Execution& execution) const override {
    const auto run = [&](Record& record) {
      cluster::SimulatedCluster nodes(
          transcript_.cluster,
          {.dialect = model, .seed = execution.seed, .slots = find_referenced_slots(transcript_)});
      StepRecorder(transcript_, execution, nullptr, record).run(&nodes);
    };
    if (!execution.is_exact) return record_run(run);
    Record record;
    run(record);  // an InputError propagates: a transcript that the model rejects is bad input
    return record;
  }

  Record read_recording(const Execution& execution) const override {
    Record record;
    StepRecorder(transcript_, execution, nullptr, record).run(/*backend=*/nullptr);
    return record;
  }

  TestRunPtr shrink(std::size_t event,
                    const std::function<bool(const TestRun&)>& accept) const override {
    if (event == 0) return nullptr;  // `event` counts from 1; 0 is before the first step
    const auto make_run = [&](const std::vector<Step>& earlier) {
      auto run = std::make_shared<TimedRun>(*this);
      run->transcript_.steps = earlier;
      run->transcript_.steps.push_back(transcript_.steps[event - 1]);
      return run;
    };
    std::vector<Step> steps(transcript_.steps.begin(),
                            transcript_.steps.begin() + static_cast<std::ptrdiff_t>(event - 1));
    // Without its waits, a run would show a race instead of the difference.
    const auto count_waits = [](const std::vector<Step>& list) {
      return std::ranges::count_if(list, [](const Step& step) {
        return std::holds_alternative<WaitStep>(step.action) ||
               std::holds_alternative<SleepStep>(step.action);
      });
    };
    const auto waits = count_waits(steps);
    remove_items(steps, [&](const std::vector<Step>& fewer) {
      return count_waits(fewer) == waits && accept(*make_run(fewer));
    });
    return make_run(steps);
  }

 private:
  static Record record_run(const std::function<void(Record&)>& run) {
    Record record;
    try {
      run(record);
    } catch (const sim::process::SimulationError&) {
      throw;
    } catch (const InputError& error) {  // the servers do not start, or a fault is impossible
      record.end = {record.events.size(), "", kImpossibleField, error.what()};
      record.expected = "continues";
    }
    return record;
  }

  Transcript transcript_;
};

CommandStep make_timed_command(const replay::ScriptEvent& event) {
  CommandStep command;
  command.node = replay::find_receiver(event);
  command.connection = replay::find_connection(event);
  for (const std::string& word : std::span(event).subspan(1)) {
    command.args.push_back(word == "''" ? "" : word);
  }
  const std::size_t mark = command.connection.find('&');  // "A/&1": the reply is read later
  if (mark != std::string::npos) command.deferred_name = command.connection.substr(mark);
  return command;
}

void add_timed_steps(const replay::ScriptEvent& event, Transcript& transcript) {
  const auto add = [&](Step::Action action) {
    transcript.steps.push_back({.action = std::move(action)});
  };
  const std::string& word = event[0];
  const std::vector<std::string> rest(event.begin() + 1, event.end());
  if (!replay::find_connection(event).empty()) return add(make_timed_command(event));
  if (word == "reply") return add(DeferredReplyStep{.name = rest[0], .reply = nullptr});
  if (word == "sleep") return add(SleepStep{.ms = read_number<std::uint32_t>(rest[0]).value()});
  if (word == "wait") {
    const std::string text = join_with_spaces({rest.begin() + 1, rest.end()});
    return add(WaitStep{.condition = parse_condition(text).value(),
                        .text = text,
                        .timeout_s = read_number<std::uint32_t>(rest[0]).value()});
  }
  if (word == "settle") add(WaitStep{.condition = {}, .text = "converged"});
  if (word == "settle" || word == "look") {
    return add(
        ViewStep{.nodes = rest.empty() ? transcript.cluster.node_names() : rest, .views = nullptr});
  }
  sim::Fault fault = parse_recorded_fault(word);
  fault.actor = rest.at(0);
  if (rest.size() == 1) return add(fault);
  for (const std::string& peer : std::span(rest).subspan(1)) {
    fault.peer = peer;
    add(fault);
  }
}

}  // namespace

TestRunPtr make_timed_run(std::string name, std::string dialect, Transcript transcript) {
  return std::make_shared<TimedRun>(std::move(name), std::move(dialect), std::move(transcript));
}

Transcript make_timed_transcript(const SuiteEntry& entry) {
  Transcript transcript;
  transcript.file = transcript.name = entry.name;
  transcript.cluster = replay::load_script_cluster(entry.cluster);
  transcript.options = transcript.cluster.servers.options;
  transcript.watched_slots = {3300};  // the slot of {b}
  char digit = '1';                   // the IDs are 111..., 222... and so on
  for (scenario::NodeSpec& node : transcript.cluster.nodes) {
    node.id.emplace().value = std::string(40, digit++);
  }
  for (const replay::ScriptEvent& event : replay::split_script(entry.events))
    add_timed_steps(event, transcript);
  return transcript;
}

}  // namespace slotlab::compare
