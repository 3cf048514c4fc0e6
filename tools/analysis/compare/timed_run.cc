// A timed run executes a transcript (a list of commands, waits and faults) in virtual time on one
// side of a comparison: a binary, the model, or a recording of real servers. Step N is event N of
// the resulting Record. Its results are observations: {event, node, field, value, normal value}.
#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "models/protocol/reply_reader.h"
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

const std::set<std::string> kNodeTableKeys = {"role",   "configEpoch", "epochs",
                                              "owners", "unassigned",  "replicas",
                                              "failed", "migrating",   "importing"};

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

// Returns the text of a step, and the kind by which its differences are grouped. The kind "timed"
// is for steps such as waits, in which any timer or packet may cause a difference.
struct StepDescriber {
  RecordedEvent operator()(const CommandStep& step) const {
    const std::size_t slash = step.connection.find('/');  // "A/2" is shown as "client/2"
    const std::string suffix = slash == std::string::npos ? "" : step.connection.substr(slash);
    return {
        fmt::format("client{} -> {}: {}{}", suffix, step.node, protocol::format_quoted(step.args),
                    step.deferred_name.empty() ? "" : ", without waiting for the reply"),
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
  RecordedEvent operator()(const DeferredReplyStep& step) const {
    return {"read the reply of client/" + step.name, "blocked-command"};
  }
  RecordedEvent operator()(const HostStep& step) const {
    if (step.kind == HostStep::Kind::terminate) return {step.node + " gets SIGTERM", "timed"};
    if (step.kind == HostStep::Kind::wipe) return {step.node + " loses all its files", "timed"};
    if (step.kind == HostStep::Kind::edit) {
      return {fmt::format("in the nodes.conf of {}, replace '{}' with '{}'", step.node, step.from,
                          step.to),
              "timed"};
    }
    const std::string address =
        step.from.empty() ? "a new IP address" : "the address of " + step.from;
    return {step.node + " moves to " + address, "timed"};
  }
  RecordedEvent operator()(const PacketStep& step) const {
    std::string text = fmt::format("{} -> {}: PING on a new link", step.sender, step.node);
    for (const auto& [name, value] : step.fields)
      text += fmt::format(", with {} set to {}", name, value);
    return {text, "heartbeat"};
  }
  RecordedEvent operator()(const sim::Fault& fault) const {
    const std::string &node = fault.actor, &peer = fault.peer;
    switch (fault.kind) {
      case sim::FaultKind::partition:
        return {fmt::format("{} and {} are {}", node, peer,
                            fault.recovery ? "connected again" : "partitioned"),
                "timed"};
      case sim::FaultKind::delay:
        return {
            fmt::format("the delay from {} to {} becomes {} ms", node, peer, fault.delay.us / 1000),
            "timed"};
      case sim::FaultKind::reset:
        return {fmt::format("the connections between {} and {} are reset", node, peer), "timed"};
      case sim::FaultKind::pause:
        return {node + (fault.recovery ? " resumes" : " is paused"), "timed"};
      default:
        if (fault.recovery) return {node + " restarts", "restart"};
        return {node + (fault.power_loss ? " loses power" : " crashes"), "restart"};
    }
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
    take_new_logs();  // discards the output of the servers' start
    record_server_failures();
    if (record_.end || !start_step()) return;
    const StepListener on_step = [&](const StepResult& result, const NameMap& names) {
      record_step(result, names);
      for (const auto& [node, text] : take_new_logs())
        record_.logs.push_back({record_.events.size(), node, "log", names.normalize(text)});
      record_server_failures();
      std::ranges::move(log_.take(), std::back_inserter(record_.observations));
      return !record_.end && start_step();
    };
    if (backend == nullptr) return read_recorded_steps(transcript_, on_step);
    run_steps(transcript_, *backend, on_step);
  }

 private:
  bool compares_two_binaries() const { return execution_.pairing == Pairing::two_binaries; }
  bool compares_with_recording() const { return execution_.pairing == Pairing::with_recording; }

  // Records the next step's event, and stops for a debugger. Returns false after the last step.
  bool start_step() {
    const std::size_t done = record_.events.size();
    if (done >= std::min(execution_.last_event, transcript_.steps.size())) return false;
    const Step& step = transcript_.steps[done];
    RecordedEvent& event = record_.events.emplace_back(std::visit(StepDescriber(), step.action));
    if (compares_with_recording() && step.line > 0)
      event.text += fmt::format(" (line {})", step.line);
    const bool is_breakpoint = execution_.on_stop && done + 1 == execution_.last_event;
    if (servers_ != nullptr && is_breakpoint) wait_for_debugger();
    return true;
  }

  void wait_for_debugger() {
    std::vector<replay::DebugTarget> targets;
    for (const cluster::Endpoint& node : servers_->endpoints()) {
      if (servers_->status(node.name) >= sim::Status::down) continue;
      targets.push_back(
          {node.name, servers_->simulation().debugger_command(servers_->host(node.name))});
    }
    execution_.on_stop(record_.events.back().text, targets);
  }

  void record_step(const StepResult& step, const NameMap& names) {
    const std::size_t event = record_.events.size();
    const Step::Action& action = transcript_.steps[event - 1].action;
    const Json& result = step.value;
    if (step.has_timed_out) {
      const Condition& condition = std::get<WaitStep>(action).condition;
      record_problem({event, condition.node, "wait", "times out", "succeeds"});
    } else if (const auto* command = std::get_if<CommandStep>(&action)) {
      if (!command->deferred_name.empty()) deferred_[command->deferred_name] = command;
      ++record_.replies_and_views;
      record_reply(*command, result);
      stop_at_missing_command(*command, result);
    } else if (const auto* deferred = std::get_if<DeferredReplyStep>(&action)) {
      if (deferred_.contains(deferred->name)) record_reply(*deferred_[deferred->name], result);
    } else if (const auto* packet = std::get_if<PacketStep>(&action)) {
      log_.add({event, packet->node, "packet in reply", result, /*default_output=*/"none"});
    } else if (std::holds_alternative<ViewStep>(action)) {
      for (const auto& [node, view] : result.items()) record_view(node, view, names);
      record_.replies_and_views += result.size();
    } else if (const auto* stored = std::get_if<StoredKeysStep>(&action);
               stored != nullptr && compares_with_recording()) {
      log_.add({event, stored->node, "keys stored", format_exact_json(result)});
    }
  }

  // Records a timeout or an exit. It ends the run, unless two binaries are compared.
  void record_problem(const replay::Observation& problem) {
    if (compares_two_binaries()) return log_.add(problem);  // both may have it, and go on
    record_.end = problem;
  }

  void record_reply(const CommandStep& command, const Json& reply) {
    log_.add({record_.events.size(), command.node,
              "reply to " + replay::format_command_name(command.args),
              compares_with_recording() ? format_exact_json(reply) : format_json_reply(reply),
              /*default_output=*/"none"});
  }

  // Ends the record if the model does not know a command that the recorded server knew. That is not
  // reported as a change, but nothing after it can be compared.
  void stop_at_missing_command(const CommandStep& command, const Json& reply) {
    if (!compares_with_recording() || servers_ != nullptr) return;
    if (!is_unknown_command_error(reply) || is_unknown_command_error(command.reply)) return;
    record_.end = {record_.events.size(), "", kImpossibleField,
                   "the model does not implement " + to_upper(command.args.front()), "continues"};
  }

  void record_view(const std::string& node, const Json& view, const NameMap& names) {
    replay::Fields fields;
    for (const auto& [key, value] : view.items()) {
      // inspect() reads the node table in more detail.
      if (compares_two_binaries() && kNodeTableKeys.contains(key)) continue;
      fields[kViewFields.contains(key) ? kViewFields.at(key) : key] =
          compares_with_recording() ? format_exact_json(value) : format_json_value(value);
    }
    log_.update(record_.events.size(), node, "view", std::move(fields));
    if (compares_two_binaries()) inspect(node, names, /*is_up=*/view.contains("role"));
  }

  // Sends a pipeline on a new connection. No time passes, and a missing reply is nil.
  std::vector<protocol::Reply> query_all(const std::string& node,
                                         const std::vector<protocol::Args>& commands) {
    std::string request;
    for (const protocol::Args& args : commands) protocol::append_request(request, args);
    const sim::process::StreamId connection = servers_->connect(node, /*immediate=*/true);
    servers_->simulation().write(connection, request);
    protocol::ReplyReader reader;
    reader.feed(servers_->simulation().read(connection));
    servers_->simulation().close(connection);
    std::vector<protocol::Reply> replies(commands.size());
    for (protocol::Reply& reply : replies) reply = reader.next().value_or(protocol::Reply::nil());
    return replies;
  }

  // Records what the model and recordings lack: nodes.conf, and the replies to further queries.
  void inspect(const std::string& node, const NameMap& names, bool is_up) {
    const auto query = std::bind_front(&StepRecorder::query_all, this, node);
    const auto name_of = [&](const std::string& id) {
      const std::string name = names.find_name(id);
      return name.starts_with('?') ? id : name;  // '?' marks an unknown ID
    };
    const sim::process::Simulation& simulation = servers_->simulation();
    const auto file = simulation.read_file(servers_->host(node), "nodes.conf");
    const auto synced_file = simulation.read_synced_file(servers_->host(node), "nodes.conf");
    replay::Fields fields = replay::describe_nodes_conf(file.value_or(""), false, name_of);
    fields.merge(replay::describe_nodes_conf(synced_file.value_or(""), true, name_of));
    // A recorded transcript has its own reads, and an additional read could delete an expired key.
    std::vector<std::string> keys;
    const bool is_recorded = !transcript_.servers.empty();
    if (!is_recorded) keys = {"{b}1", "{b}2"};  // those of the built-in runs
    if (is_up)
      fields.merge(replay::inspect_server({.query = query, .name_of = name_of, .keys = keys}));
    log_.update(record_.events.size(), node, "inspection", std::move(fields));
  }

  // Returns (node, text) for each server that has logged something since the last call.
  std::vector<std::pair<std::string, std::string>> take_new_logs() {
    if (servers_ == nullptr) return {};
    std::vector<std::pair<std::string, std::string>> logs;
    for (const cluster::Endpoint& node : servers_->endpoints()) {
      const std::string& log = servers_->log(node.name);
      const std::size_t known = std::exchange(log_sizes_[node.name], log.size());
      if (known < log.size()) logs.emplace_back(node.name, log.substr(known));
    }
    return logs;
  }

  void record_server_failures() {
    if (servers_ == nullptr) return;
    while (seen_failures_ < servers_->failures().size() && !record_.end) {
      const cluster::ServerFailure& failure = servers_->failures()[seen_failures_++];
      const std::size_t event = record_.events.size();
      if (failure.kind == cluster::ServerFailure::Kind::exit) {  // such as for a bad nodes.conf
        record_problem({event, failure.node, "exit status", "nonzero", "none; it runs"});
      } else {
        record_.end = {event, failure.node, "process", failure.summary, "runs"};
      }
    }
  }

  const Transcript& transcript_;
  const Execution& execution_;
  cluster::ProcessCluster* servers_;
  Record& record_;
  replay::ObservationLog log_;
  std::size_t seen_failures_ = 0;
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
      ClusterCache::Entry& entry = cache.entries[{binary.path, execution.seed}];
      const bool is_debugged = static_cast<bool>(execution.on_stop);
      const bool is_reusable = entry.start && !is_debugged &&
                               entry.options == transcript_.options &&
                               entry.scenario == transcript_.cluster;
      if (!is_reusable) {
        entry.start.reset();
        entry.cluster = start_servers(
            transcript_, binary,
            {.seed = execution.seed, .debuggable = is_debugged, .interrupt = execution.interrupt});
        entry.scenario = transcript_.cluster;
        entry.options = transcript_.options;
        entry.start = entry.cluster->save();  // a snapshot, from which later runs start too
      }
      entry.cluster->restore(*entry.start);
      // A server under a debugger must not be taken for one that hangs.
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
    if (execution.pairing != Pairing::with_recording) return record_run(run);
    Record record;
    run(record);  // an InputError propagates: a transcript that the model rejects is bad input
    return record;
  }

  Record read_recording(const Execution& execution) const override {
    Record record;
    StepRecorder(transcript_, execution, nullptr, record).run(/*backend=*/nullptr);
    return record;
  }

  bool has_step(const std::string& kind, std::size_t count) const override {
    return std::ranges::any_of(std::span(transcript_.steps).first(count), [&](const Step& step) {
      return std::visit(StepDescriber(), step.action).kind == kind;
    });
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
    remove_items(steps, [&](const std::vector<Step>& fewer) { return accept(*make_run(fewer)); });
    return make_run(steps);
  }

 private:
  static Record record_run(const std::function<void(Record&)>& run) {
    Record record;
    try {
      run(record);
    } catch (const sim::process::SimulationError&) {
      throw;  // an InputError too, but a failure of the simulator is not a result of the run
    } catch (const InputError& error) {  // the servers do not start, or a fault is impossible
      record.end = {record.events.size(), "", kImpossibleField, error.what(), "continues"};
    }
    return record;
  }

  Transcript transcript_;
};

}  // namespace

TestRunPtr make_timed_run(std::string name, std::string dialect, Transcript transcript) {
  return std::make_shared<TimedRun>(std::move(name), std::move(dialect), std::move(transcript));
}

}  // namespace slotlab::compare
