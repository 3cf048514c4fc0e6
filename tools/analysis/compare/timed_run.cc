// A timed run executes a transcript (a list of commands, waits and faults) in virtual time on one
// side of a comparison: a binary, the model, or a recording of real servers. Step N is event N of
// the resulting Record. Its results are observations, such as {3, "B", current epoch, "2"}.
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

// A state, such as an epoch, is observed as {event, node, field, value}. A reply, packet or problem
// has a fifth member: the value to show for the other side if that has no such observation.
constexpr const char* kNoOutput = "none";

// The parts of a node's view that summarize CLUSTER NODES, by their JSON keys.
const std::map<std::string, replay::Field> kNodeTableFields = {
    {"role", {FieldKind::role, "role"}},
    {"configEpoch", {FieldKind::config_epoch, "config epoch"}},
    {"epochs", {FieldKind::config_epoch, "config epoch of each master"}},
    {"owners", {FieldKind::slots, "slots of each master"}},
    {"unassigned", {FieldKind::slots, "slots without an owner"}},
    {"replicas", {FieldKind::master, "master of each replica"}},
    {"failed", {FieldKind::failure_flag, "failure flags"}},
    {"migrating", {FieldKind::open_slot, "state of slots: migrating to"}},
    {"importing", {FieldKind::open_slot, "state of slots: importing from"}}};

replay::Field find_view_field(const std::string& key) {
  if (kNodeTableFields.contains(key)) return kNodeTableFields.at(key);
  if (key == "state") return replay::kClusterStateField;
  if (key == "currentEpoch") return replay::kCurrentEpochField;
  return {key == "keys" ? FieldKind::keys : FieldKind::other, key};
}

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

// Nothing can be compared after a command that the recorded server knew, but the model does not.
void end_at_missing_command(const Step& step, const Json& model_reply, Record& record) {
  const auto* recorded = std::get_if<CommandStep>(&step.action);
  if (recorded == nullptr || is_unknown_command_error(recorded->reply)) return;
  if (is_unknown_command_error(model_reply))
    record.end_as_impossible("the model does not implement " + to_upper(recorded->args.front()));
}

std::string describe_host_step(const HostStep& step) {
  if (step.kind == HostStep::Kind::terminate) return step.node + " gets SIGTERM";
  if (step.kind == HostStep::Kind::wipe) return step.node + " loses all its files";
  if (step.kind == HostStep::Kind::edit) {
    return fmt::format("in the nodes.conf of {}, replace '{}' with '{}'", step.node, step.old_text,
                       step.new_text);
  }
  if (step.former_holder.empty()) return step.node + " moves to a new IP address";
  return step.node + " moves to the address of " + step.former_holder;
}

std::string describe_fault_step(const sim::Fault& fault) {
  using Kind = sim::FaultKind;
  const std::string &node = fault.actor, &peer = fault.peer;
  if (fault.kind == Kind::partition)
    return node + " and " + peer + (fault.recovery ? " are connected again" : " are partitioned");
  if (fault.kind == Kind::delay)
    return fmt::format("the delay from {} to {} becomes {} ms", node, peer, fault.delay.us / 1000);
  if (fault.kind == Kind::reset)
    return fmt::format("the connections between {} and {} are reset", node, peer);
  if (fault.kind == Kind::pause) return node + (fault.recovery ? " resumes" : " is paused");
  if (fault.recovery) return node + " restarts";
  return node + (fault.power_loss ? " loses power" : " crashes");
}

// Returns the text of a step, and the kind by which its differences are grouped. kTimePasses is the
// kind of all steps at which any timer or packet may be the cause of a difference.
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
    return {fmt::format("wait up to {} s until {}", step.timeout_s, step.text), kTimePasses};
  }
  RecordedEvent operator()(const ViewStep& step) const {
    return {"inspect " + join_with_spaces(step.nodes), kTimePasses};
  }
  RecordedEvent operator()(const SleepStep& step) const {
    return {fmt::format("wait {} ms", step.ms), kTimePasses};
  }
  RecordedEvent operator()(const DeferredReplyStep& step) const {
    return {"read the reply of client/" + step.name, "blocked-command"};
  }
  RecordedEvent operator()(const HostStep& step) const {
    return {describe_host_step(step), kTimePasses};
  }
  RecordedEvent operator()(const PacketStep& step) const {
    std::string text = fmt::format("{} -> {}: PING on a new link", step.sender, step.node);
    for (const auto& [name, value] : step.fields)
      text += fmt::format(", with {} set to {}", name, value);
    return {text, "heartbeat"};
  }
  RecordedEvent operator()(const sim::Fault& fault) const {
    const bool is_crash_or_restart = fault.kind == sim::FaultKind::crash;
    return {describe_fault_step(fault), is_crash_or_restart ? "restart" : kTimePasses};
  }
  template <class Other>  // only in transcripts of atomic migration
  RecordedEvent operator()(const Other&) const {
    return {"a step of an atomic migration", "job"};
  }
};

// Builds a Record from the results of the steps, in the same way for every kind of side.
class StepRecorder {
 public:
  StepRecorder(const Transcript& transcript, const RunOptions& execution)
      : steps_(transcript.steps), execution_(execution) {}

  std::size_t event() const { return record.events.size(); }  // the number of the current step

  // Adds the event of the next step, and returns that step. Returns null if the run is over.
  const Step* next_step() {
    if (record.end || event() >= std::min(execution_.last_event, steps_.size())) return nullptr;
    const Step& step = steps_[event()];
    RecordedEvent& added = record.events.emplace_back(std::visit(StepDescriber(), step.action));
    if (checks_recording() && step.line > 0) added.text += fmt::format(" (line {})", step.line);
    return &step;
  }

  void add_result(const Step::Action& action, const StepResult& result) {
    const Json& value = result.value;
    if (result.has_timed_out) {
      const std::string& node = std::get<WaitStep>(action).condition.node;
      add_problem({event(), node, {FieldKind::wait, "wait"}, "times out", "succeeds"});
    } else if (const auto* command = std::get_if<CommandStep>(&action)) {
      if (!command->deferred_name.empty()) deferred_[command->deferred_name] = command;
      ++record.replies_and_views;
      add_reply(*command, value);
    } else if (const auto* deferred = std::get_if<DeferredReplyStep>(&action)) {
      if (deferred_.contains(deferred->name)) add_reply(*deferred_[deferred->name], value);
    } else if (const auto* packet = std::get_if<PacketStep>(&action)) {
      observations.add(
          {event(), packet->node, {FieldKind::packet, "packet in reply"}, value, kNoOutput});
    } else if (std::holds_alternative<ViewStep>(action)) {
      for (const auto& [node, view] : value.items()) add_view(node, view);
      record.replies_and_views += value.size();
    } else if (const auto* stored = std::get_if<StoredKeysStep>(&action)) {
      observations.add(
          {event(), stored->node, {FieldKind::keys, "keys stored"}, format_exact_json(value)});
    }
  }

  // Ends the run at a timeout or an exit. A comparison of two binaries continues, because some of
  // its runs provoke such a problem. It is then compared like any other observation.
  void add_problem(const replay::Observation& problem) {
    if (execution_.pairing == Pairing::two_binaries) {
      observations.add(problem);
    } else {
      record.end = problem;
    }
  }

  Record finish() {
    record.observations = observations.take();
    return std::move(record);
  }

  Record record;
  replay::ObservationLog observations;  // update() adds only the fields that have changed

 private:
  // A difference from a recording is shown as it is in the user's file: as JSON, and with its line.
  bool checks_recording() const { return execution_.pairing == Pairing::with_recording; }

  void add_reply(const CommandStep& command, const Json& reply) {
    const replay::Field field = replay::reply_field(replay::format_command_name(command.args));
    const auto format = checks_recording() ? format_exact_json : format_json_reply;
    observations.add({event(), command.node, field, format(reply), kNoOutput});
  }

  void add_view(const std::string& node, const Json& view) {
    const auto format = checks_recording() ? format_exact_json : format_json_value;
    replay::Fields fields;
    for (const auto& [key, value] : view.items()) {
      // Between two binaries, ServerRun::inspect() records the whole node table instead.
      if (execution_.pairing == Pairing::two_binaries && kNodeTableFields.contains(key)) continue;
      fields[find_view_field(key)] = format(value);
    }
    observations.update(event(), node, /*group=*/"view", std::move(fields));
  }

  const std::vector<Step>& steps_;
  const RunOptions& execution_;
  std::map<std::string, const CommandStep*> deferred_;  // by CommandStep::deferred_name
};

// Executes the steps on binaries. Also records what only they have: logs, crashes and files.
class ServerRun {
 public:
  ServerRun(cluster::ProcessCluster& servers, StepRecorder& recorder)
      : servers_(servers), recorder_(recorder) {}

  void run(const Transcript& transcript, const RunOptions& execution) {
    const StepExecutor execute = make_step_executor(transcript, servers_, names_);
    record_logs();
    record_failures();
    while (const Step* step = recorder_.next_step()) {
      if (execution.on_stop && recorder_.event() == execution.last_event)
        execution.on_stop(recorder_.record.events.back().text, list_debug_targets());
      const StepResult result = execute(*step);
      recorder_.add_result(step->action, result);
      const bool is_view = std::holds_alternative<ViewStep>(step->action);
      if (is_view && execution.pairing == Pairing::two_binaries) {
        for (const auto& [node, view] : result.value.items())
          inspect(node, /*is_up=*/view.contains("role"), transcript.inspected_keys);
      }
      record_logs();
      record_failures();
    }
  }

 private:
  std::vector<replay::DebugTarget> list_debug_targets() {
    std::vector<replay::DebugTarget> targets;
    for (const cluster::Endpoint& node : servers_.endpoints()) {
      if (servers_.status(node.name) >= sim::Status::down) continue;  // or permanently_down
      targets.push_back(
          {node.name, servers_.simulation().debugger_command(servers_.host(node.name))});
    }
    return targets;
  }

  // Sends a pipeline on a new connection. No time passes, and a missing reply is nil.
  std::vector<protocol::Reply> query_all(const std::string& node,
                                         const std::vector<protocol::Args>& commands) {
    std::string request;
    for (const protocol::Args& args : commands) protocol::append_request(request, args);
    const sim::process::StreamId connection = servers_.connect(node, /*immediate=*/true);
    servers_.simulation().write(connection, request);
    protocol::ReplyReader reader;
    reader.feed(servers_.simulation().read(connection));
    servers_.simulation().close(connection);
    std::vector<protocol::Reply> replies(commands.size());
    for (protocol::Reply& reply : replies) reply = reader.next().value_or(protocol::Reply::nil());
    return replies;
  }

  // Records nodes.conf, and the replies to further queries and to reads of `keys`.
  void inspect(const std::string& node, bool is_up, const std::vector<std::string>& keys) {
    const auto query = std::bind_front(&ServerRun::query_all, this, node);
    const auto name_of = [&](const auto& id) {
      return names_.has_id(id) ? names_.find_name(id) : id;
    };
    const auto file = servers_.simulation().read_file(servers_.host(node), "nodes.conf");
    const auto synced =
        servers_.simulation().read_file(servers_.host(node), "nodes.conf", /*synced=*/true);
    auto fields = replay::describe_nodes_conf(file.value_or(""), /*is_synced=*/false, name_of);
    fields.merge(replay::describe_nodes_conf(synced.value_or(""), /*is_synced=*/true, name_of));
    if (is_up)
      fields.merge(replay::inspect_server({.query = query, .name_of = name_of, .keys = keys}));
    recorder_.observations.update(recorder_.event(), node, "inspection", std::move(fields));
  }

  void record_logs() {
    for (const cluster::Endpoint& node : servers_.endpoints()) {
      const std::string& log = servers_.log(node.name);
      const std::size_t known = std::exchange(log_sizes_[node.name], log.size());
      if (known >= log.size()) continue;
      const std::string text = names_.normalize(log.substr(known));
      recorder_.record.logs.push_back(
          {.event = recorder_.event(), .node = node.name, .value = text});
    }
  }

  void record_failures() {
    const replay::Field status{FieldKind::exit_status, "exit status"};
    const replay::Field process{FieldKind::crash, "process"};
    while (seen_failures_ < servers_.failures().size() && !recorder_.record.end) {
      const cluster::ServerFailure& failure = servers_.failures()[seen_failures_++];
      if (failure.kind == cluster::ServerFailure::Kind::exit) {  // such as for a bad nodes.conf
        recorder_.add_problem(
            {recorder_.event(), failure.node, status, "nonzero", "none; it runs"});
      } else {
        recorder_.record.end = {recorder_.event(), failure.node, process, failure.summary, "runs"};
      }
    }
  }

  cluster::ProcessCluster& servers_;
  StepRecorder& recorder_;
  NameMap names_;
  std::size_t seen_failures_ = 0;
  std::map<std::string, std::size_t> log_sizes_;  // by node: the bytes that are recorded
};

class TimedRun final : public TestRun {
 public:
  TimedRun(std::string run_name, std::string run_dialect, Transcript transcript)
      : TestRun(std::move(run_name), std::move(run_dialect)), transcript_(std::move(transcript)) {}

  bool is_timed() const override { return true; }
  const scenario::Scenario& scenario() const override { return transcript_.cluster; }

  Record execute(const cluster::ServerBinary& binary, const RunOptions& execution,
                 ClusterCache& cache) const override {
    StepRecorder recorder(transcript_, execution);
    try {
      ServerRun(prepare_servers(binary, execution, cache), recorder).run(transcript_, execution);
    } catch (const sim::process::SimulationError&) {
      throw;  // an InputError too, but a failure of the simulator is not a result of the run
    } catch (const InputError& error) {  // the servers do not start, or a fault is impossible
      recorder.record.end_as_impossible(error.what());
    }
    return recorder.finish();
  }

  Record execute_model(const std::string& model, const RunOptions& execution) const override {
    const bool checks_recording = execution.pairing == Pairing::with_recording;
    StepRecorder recorder(transcript_, execution);
    try {
      cluster::SimulatedCluster nodes(
          transcript_.cluster,
          {.dialect = model, .seed = execution.seed, .slots = find_referenced_slots(transcript_)});
      NameMap names;
      const StepExecutor execute_step = make_step_executor(transcript_, nodes, names);
      while (const Step* step = recorder.next_step()) {
        const StepResult result = execute_step(*step);
        recorder.add_result(step->action, result);
        if (checks_recording) end_at_missing_command(*step, result.value, recorder.record);
      }
    } catch (const InputError& error) {
      if (checks_recording) throw;  // The transcript comes from the user, so it is bad input.
      recorder.record.end_as_impossible(error.what());
    }
    return recorder.finish();
  }

  Record read_recording(const RunOptions& execution) const override {
    StepRecorder recorder(transcript_, execution);
    while (const Step* step = recorder.next_step())
      recorder.add_result(step->action, {.value = find_recorded_result(step->action)});
    return recorder.finish();
  }

  bool has_event_up_to(const std::string& kind, std::size_t count) const override {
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
  // Starting servers is slow, so runs with the same cluster restore one snapshot, `entry.start`.
  cluster::ProcessCluster& prepare_servers(const cluster::ServerBinary& binary,
                                           const RunOptions& execution, ClusterCache& cache) const {
    ClusterCache::Entry& entry = cache.entries[{binary.path, execution.seed}];
    const bool is_debugged = static_cast<bool>(execution.on_stop);
    const bool is_reusable = entry.start && !is_debugged && entry.options == transcript_.options &&
                             entry.scenario == transcript_.cluster;
    if (!is_reusable) {
      entry.start.reset();
      entry.cluster = start_servers(
          transcript_, binary,
          {.seed = execution.seed, .debuggable = is_debugged, .interrupt = execution.interrupt});
      entry.scenario = transcript_.cluster;
      entry.options = transcript_.options;
      entry.start = entry.cluster->save();
    }
    entry.cluster->restore(*entry.start);
    // A server under a debugger must not be taken for one that hangs.
    if (is_debugged) entry.cluster->simulation().set_hang_cpu_time(sim::seconds(3600));
    return *entry.cluster;
  }

  Transcript transcript_;
};

}  // namespace

TestRunPtr make_timed_run(std::string name, std::string dialect, Transcript transcript) {
  return std::make_shared<TimedRun>(std::move(name), std::move(dialect), std::move(transcript));
}

}  // namespace slotlab::compare
