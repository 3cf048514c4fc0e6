// The Pairing of the comparison changes a timed run in these ways:
//   with_recording  The transcript is the user's file. Differences are shown as they are in that
//                   file: as JSON, with a line number. A step that the model rejects is an error.
//   two_binaries    A view also reads nodes.conf and further queries. The run continues after a
//                   timeout or an exit, because some runs for two binaries provoke these.
#include "tools/servers/compare/timed_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "models/protocol/reply_reader.h"
#include "models/scenario/script.h"
#include "sim/base/shrink_list.h"
#include "sim/base/text.h"
#include "tools/cluster/model/simulated_cluster.h"
#include "tools/servers/compare/runner.h"
#include "tools/servers/replay/observer.h"
#include "tools/servers/run/run.h"
#include "tools/servers/run/script/script_runner.h"

namespace slotlab::compare {
namespace {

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
void end_at_missing_command(const RecordedStep& step, const Json& model_reply, Record& record) {
  const auto* send = step.get_if<scenario::SendAction>();
  if (send == nullptr || is_unknown_command_error(step.result)) return;
  if (is_unknown_command_error(model_reply))
    record.end_as_impossible("the model does not implement " + to_upper(send->words().front()));
}

// Builds a Record from the results of the steps, in the same way for every kind of side.
class StepRecorder {
 public:
  StepRecorder(const Transcript& transcript, const RunOptions& options)
      : steps_(transcript.steps),
        is_script_(transcript.cluster.script != nullptr),
        options_(options) {}

  std::size_t event() const { return record.events.size(); }  // the number of the current step

  // Adds the event of the next step, and returns that step. Returns null if the run is over.
  const RecordedStep* next_step() {
    if (record.end || event() >= std::min(options_.last_event, steps_.size())) return nullptr;
    const RecordedStep& step = steps_[event()];
    RecordedEvent& added = record.events.emplace_back(describe_step(step.step));
    if (is_script_ && step.step.text.empty()) added.text = scenario::format_script_step(step.step);
    if (checks_recording() && step.line > 0) added.text += fmt::format(" (line {})", step.line);
    return &step;
  }

  void add_result(const RecordedStep& step, const StepOutput& output) {
    const Json& value = output.value;
    if (!output.error.empty()) add_error(step, output);
    if (const auto* command = step.get_if<scenario::SendAction>()) {
      if (!command->reply_name.empty()) deferred_[command->reply_name] = command;
      ++record.replies_and_views;
      add_reply(*command, value);
    } else if (const auto* deferred = step.get_if<scenario::ReplyAction>()) {
      if (deferred_.contains(deferred->name)) add_reply(*deferred_[deferred->name], value);
    } else if (const auto* packet = step.get_if<scenario::PacketAction>();
               packet && value.is_string()) {
      add_output(packet->node, {FieldKind::packet, "packet in reply"}, value.get<std::string>());
    } else if (step.get_if<scenario::InspectAction>()) {
      for (const auto& [node, view] : value.items()) add_view(node, view);
      record.replies_and_views += value.size();
    } else if (const auto* stored = step.get_if<scenario::StoredKeysAction>()) {
      add_state(stored->node, {FieldKind::keys, "keys stored"}, format_exact_json(value));
    } else if (!value.is_null()) {
      const char* const name = step.get_if<scenario::CliAction>()
                                   ? "output of the tool"
                                   : "results of the background steps";
      add_output("", {FieldKind::other, name}, format_json_value(value));
    }
  }

  // Records a timeout or an exit at the current step.
  void add_problem(const RunEnd& problem) {
    if (!record.first_error) record.first_error = problem;
    if (options_.pairing == Pairing::two_binaries) {
      add_output(problem.node, problem.field, problem.value, problem.normal_value);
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
  bool checks_recording() const { return options_.pairing == Pairing::with_recording; }

  // A script ends at an error, as it does in `check`. Elsewhere, the reply to a command is all that
  // counts.
  void add_error(const RecordedStep& step, const StepOutput& output) {
    const auto* await = step.get_if<scenario::AwaitAction>();
    const auto* send = step.get_if<scenario::SendAction>();
    const bool is_wait = await != nullptr || step.get_if<scenario::SettleAction>() ||
                         step.get_if<scenario::ReplyAction>() || output.has_no_reply;
    const RunEnd error{.event = event(),
                       .node = await  ? await->condition.node
                               : send ? send->node()
                                      : "",
                       .field = {FieldKind::wait, is_wait ? "wait" : "step"},
                       .value = await ? "times out" : output.error,
                       .normal_value = "succeeds"};
    if (is_wait) {
      if (!step.step.is_optional && !record.first_timeout) record.first_timeout = error;
      add_problem(error);
    } else if (is_script_ && !step.step.is_optional && !step.step.background) {
      record.end = error;
    } else if (output.value.is_null()) {
      add_output(error.node, error.field, error.value, error.normal_value);
    }
  }

  // A state keeps its value until it is observed again.
  void add_state(const std::string& node, const replay::Field& field, const std::string& value) {
    observations.add({.event = event(), .node = node, .field = field, .value = value});
  }

  // An output lasts for one event. If the other side lacks it, that side has the value `if_absent`.
  void add_output(const std::string& node, const replay::Field& field, const std::string& value,
                  const std::string& if_absent = "none") {
    observations.add({event(), node, field, value, if_absent});
  }

  void add_reply(const scenario::SendAction& command, const Json& reply) {
    const replay::Field field = replay::reply_field(replay::format_command_name(command.words()));
    const auto format = checks_recording() ? format_exact_json : format_json_reply;
    add_output(command.node(), field, format(reply));
    if (!record.first_error && reply.is_object() && reply.value("type", "") == "error")
      record.first_error = {event(), command.node(), field, format(reply)};
  }

  void add_view(const std::string& node, const Json& view) {
    const auto format = checks_recording() ? format_exact_json : format_json_value;
    replay::Fields fields;
    for (const auto& [key, value] : view.items()) {
      // Between two binaries, ServerRun::inspect() records the whole node table instead.
      if (options_.pairing == Pairing::two_binaries && kNodeTableFields.contains(key)) continue;
      fields[find_view_field(key)] = format(value);
    }
    observations.update(event(), node, /*group=*/"view", std::move(fields));
  }

  const std::vector<RecordedStep>& steps_;
  bool is_script_;
  const RunOptions& options_;
  std::map<std::string, const scenario::SendAction*> deferred_;  // by its reply_name
};

// Executes the steps on binaries. Also records what only they have: logs, crashes and files.
class ServerRun {
 public:
  ServerRun(cluster::ProcessCluster& servers, StepRecorder& recorder)
      : servers_(servers), recorder_(recorder) {
    for (const cluster::Endpoint& node : servers.endpoints())
      logs_.emplace_back(node.name,
                         cluster::LogReader(servers.simulation(), servers.host(node.name)));
  }

  void run(const Transcript& transcript, const RunOptions& options) {
    const scenario::Scenario& scenario = transcript.cluster;
    if (!scenario.script) {
      steps::DirectExecutor executor(servers_, sim::milliseconds(scenario.servers.node_timeout_ms));
      run(transcript, options, executor);
      if (!options.on_end || recorder_.record.end) return;
      // The next event loop will use the same numbers. A step has opened at most one connection.
      cluster::EventLoop numbers(servers_);
      for (std::size_t i = 0; i < transcript.steps.size(); ++i) {
        const std::uint32_t connection = numbers.allocate_connection();
        for (const cluster::Endpoint& node : servers_.endpoints())
          servers_.disconnect(node.name, connection);
      }
      return options.on_end(servers_);
    }
    const scenario::CompiledScenario compiled = run::compile_for_servers(scenario);
    run::ServerContext context(scenario, compiled, servers_,
                               {.seed = options.seed, .records = true});
    context.set_fault_handler([] {});
    run::ScriptRunner executor(context, /*after_step=*/[] {});
    run(transcript, options, executor);
  }

 private:
  void run(const Transcript& transcript, const RunOptions& options,
           steps::TimedExecutor& executor) {
    const StepRunner execute = make_step_runner(transcript, servers_, names_, executor);
    record_logs();
    record_failures();
    while (const RecordedStep* step = recorder_.next_step()) {
      if (options.on_stop && recorder_.event() == options.last_event)
        options.on_stop(recorder_.record.events.back().text, servers_.list_debug_targets());
      const StepOutput result = execute(*step);
      if (!servers_.failures().empty() && transcript.cluster.script) record_failures();
      if (recorder_.record.end) break;
      recorder_.add_result(*step, result);
      if (step->get_if<scenario::InspectAction>() && options.pairing == Pairing::two_binaries) {
        for (const auto& [node, view] : result.value.items())
          inspect(node, /*is_up=*/view.contains("role"), transcript.inspected_keys);
      }
      record_logs();
      record_failures();
    }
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
    replay::Fields fields;
    for (const bool is_synced : {false, true}) {
      const std::string text = servers_.read_nodes_conf(node, is_synced);
      fields.merge(replay::describe_nodes_conf(text, is_synced, name_of));
    }
    if (is_up)
      fields.merge(replay::inspect_server({.query = query, .name_of = name_of, .keys = keys}));
    recorder_.observations.update(recorder_.event(), node, "inspection", std::move(fields));
  }

  void record_logs() {
    for (auto& [node, log] : logs_) {
      if (log.unread().empty()) continue;
      const std::string text = names_.normalize(log.take_all());
      recorder_.record.logs.push_back({.event = recorder_.event(), .node = node, .value = text});
    }
  }

  void record_failures() {
    while (seen_failures_ < servers_.failures().size() && !recorder_.record.end) {
      const cluster::ServerFailure& failure = servers_.failures()[seen_failures_++];
      if (failure.kind == cluster::ServerFailure::Kind::exit) {  // such as for a bad nodes.conf
        recorder_.add_problem({.event = recorder_.event(),
                               .node = failure.node,
                               .field = {FieldKind::exit_status, "exit status"},
                               .value = "nonzero",
                               .normal_value = "none; it runs"});
      } else {
        recorder_.record.end = {.event = recorder_.event(),
                                .node = failure.node,
                                .field = {FieldKind::crash, "process"},
                                .value = failure.summary,
                                .normal_value = "runs"};
      }
    }
  }

  cluster::ProcessCluster& servers_;
  StepRecorder& recorder_;
  NameMap names_;
  std::size_t seen_failures_ = 0;
  std::vector<std::pair<std::string, cluster::LogReader>> logs_;  // each with its node
};

// Starting servers is slow, so runs with the same cluster restore one snapshot, `entry.start`.
cluster::ProcessCluster& prepare_servers(const Transcript& transcript,
                                         const cluster::ServerBinary& binary,
                                         const RunOptions& options, ClusterCache& cache) {
  ClusterCache::Entry& entry = cache.entries[{binary.path, options.seed}];
  const bool is_debugged = static_cast<bool>(options.on_stop);
  const bool is_reusable = entry.start && !is_debugged && entry.options == transcript.options &&
                           entry.scenario == transcript.cluster;
  if (!is_reusable) {
    entry.start.reset();
    entry.cluster =
        start_servers(transcript, binary, {.seed = options.seed, .debuggable = is_debugged});
    entry.scenario = transcript.cluster;
    entry.options = transcript.options;
    entry.start = entry.cluster->save();
  }
  entry.cluster->restore(*entry.start);
  // A server under a debugger must not be taken for one that hangs.
  if (is_debugged) entry.cluster->simulation().set_hang_cpu_time(sim::seconds(3600));
  return *entry.cluster;
}

}  // namespace

std::vector<protocol::Args> TimedRun::list_commands() const {
  std::vector<protocol::Args> commands;
  for (const RecordedStep& step : transcript_.steps) {
    if (const auto* send = step.get_if<scenario::SendAction>()) commands.push_back(send->words());
  }
  return commands;
}

Record TimedRun::execute(const cluster::ServerBinary& binary, const RunOptions& options,
                         ClusterCache& cache) const {
  StepRecorder recorder(transcript_, options);
  try {
    cluster::ProcessCluster& servers = prepare_servers(transcript_, binary, options, cache);
    ServerRun(servers, recorder).run(transcript_, options);
  } catch (const sim::process::SimulationError&) {
    throw;  // an InputError too, but a failure of the simulator is not a result of the run
  } catch (const InputError& error) {  // the servers do not start, or a fault is impossible
    recorder.record.end_as_impossible(error.what());
  }
  return recorder.finish();
}

Record TimedRun::execute_model(const std::string& model_dialect, const RunOptions& options) const {
  const bool checks_recording = options.pairing == Pairing::with_recording;
  StepRecorder recorder(transcript_, options);
  try {
    cluster::SimulatedCluster nodes(transcript_.cluster,
                                    {.dialect = model_dialect,
                                     .seed = options.seed,
                                     .slots = find_referenced_slots(transcript_)});
    NameMap names;
    steps::DirectExecutor executor(nodes, sim::milliseconds(scenario().servers.node_timeout_ms));
    const StepRunner execute_step = make_step_runner(transcript_, nodes, names, executor);
    while (const RecordedStep* step = recorder.next_step()) {
      const StepOutput result = execute_step(*step);
      recorder.add_result(*step, result);
      if (checks_recording) end_at_missing_command(*step, result.value, recorder.record);
    }
  } catch (const InputError& error) {
    if (checks_recording) throw;  // The transcript comes from the user, so it is bad input.
    recorder.record.end_as_impossible(error.what());
  }
  return recorder.finish();
}

Record TimedRun::read_recording(const RunOptions& options) const {
  StepRecorder recorder(transcript_, options);
  while (const RecordedStep* step = recorder.next_step()) {
    const bool is_reply = step->get_if<scenario::SendAction>() && !step->result.is_null();
    recorder.add_result(*step,
                        {is_reply ? reduce_reply(step->result, step->record) : step->result});
  }
  return recorder.finish();
}

bool TimedRun::has_event_up_to(const std::string& kind, std::size_t last_event) const {
  const auto kind_of = [](const RecordedStep& each) { return describe_step(each.step).kind; };
  return contains(std::span(transcript_.steps).first(last_event), kind, kind_of);
}

TestCasePtr TimedRun::shrink(std::size_t event,
                             const std::function<bool(const TestCase&)>& accept) const {
  if (event == 0) return nullptr;  // `event` counts from 1; 0 is before the first step
  const auto make_run = [&](const std::vector<RecordedStep>& earlier) {
    auto run = std::make_shared<TimedRun>(*this);
    run->transcript_.steps = earlier;
    run->transcript_.steps.push_back(transcript_.steps[event - 1]);
    return run;
  };
  std::vector<RecordedStep> steps = transcript_.steps;
  steps.resize(event - 1);
  steps = sim::shrink_list(steps, [&](const auto& fewer) { return accept(*make_run(fewer)); });
  return make_run(steps);
}

}  // namespace slotlab::compare
