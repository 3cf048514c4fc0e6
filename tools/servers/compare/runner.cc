// The runner itself executes only what observes or forges: views, raw packets, which need binaries,
// and the steps of an atomic slot migration, which need the model. Valkey calls such a migration a
// job, and Redis a task. Results have placeholders for values that vary, such as @B (NameMap).
#include "tools/servers/compare/runner.h"

#include <fmt/ranges.h>

#include <optional>
#include <set>

#include "models/protocol/key_slot.h"
#include "sim/base/input_error.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/servers/compare/migration_steps.h"
#include "tools/servers/replay/bus_packet.h"
#include "tools/servers/run/run.h"

namespace slotlab::compare {
namespace {

// These delays imitate the timing of a recording on real servers. Commands are a few milliseconds
// apart, so only the messages that a node sends immediately arrive between them.
constexpr sim::Duration kCommandInterval = sim::milliseconds(3);
constexpr sim::Duration kRestartDelay = sim::milliseconds(20);
constexpr sim::Duration kPollLatency = sim::milliseconds(50);  // until a poll notices a condition

constexpr int kMaxRestartPolls = 50;
constexpr int kGossipSamples = 16;

class TranscriptRunner {
 public:
  TranscriptRunner(const Transcript& transcript, cluster::Cluster& cluster, NameMap& names,
                   steps::TimedExecutor& executor)
      : transcript_(transcript), cluster_(cluster), names_(names), executor_(executor) {
    for (const cluster::Endpoint& node : cluster.endpoints()) {
      names_.add(node.name, node.id, node.port);
    }
    if (auto* model = dynamic_cast<cluster::SimulatedCluster*>(&cluster)) {
      model_steps_.emplace(*model, names_);
    }
  }

  StepOutput operator()(const RecordedStep& step) {
    try {
      if (transcript_.cluster.script && step.step.text.empty()) return run_script_step(step.step);
      return std::visit([&](const auto& action) { return run(action, step); }, step.step.action);
    } catch (const scenario::ImpossibleStep& error) {
      if (!step.step.is_optional) throw;
      return {.error = error.message()};
    }
  }

 private:
  bool is_model() const { return model_steps_.has_value(); }

  steps::TimedStepResult execute(const scenario::Step& step) {
    const steps::TimedStepResult result = executor_.run(step);
    if (result.is_impossible) throw scenario::ImpossibleStep(result.error);
    return result;
  }

  // The result of a step in the background is compared once the script has ended.
  StepOutput run_script_step(const scenario::Step& step) {
    if (!step.background) {
      const steps::TimedStepResult result = execute(step);
      return {describe_result(step, result), result.error};
    }
    const std::size_t position = background_results_.size();
    background_results_.push_back("none");
    executor_.run(step, [this, &step, position](const steps::TimedStepResult& result) {
      const Json value = describe_result(step, result);
      background_results_[position] = value.is_null() ? Json(result.error) : value;
      if (result.violation && !step.is_optional)
        background_error_ = "in the background, " + result.error;
    });
    return {};
  }

  // Returns the replies to a command, or the output of a tool, or else null.
  Json describe_result(const scenario::Step& step, const steps::TimedStepResult& result) {
    if (result.log) {  // A tool lists the nodes in a random order.
      const std::string text = names_.normalize(*result.log);
      std::vector<std::string_view> lines = split(text, '\n');
      std::ranges::sort(lines);
      return fmt::to_string(fmt::join(lines, " | "));
    }
    const auto* const send = std::get_if<scenario::SendAction>(&step.action);
    if (send == nullptr) return nullptr;
    Json replies = Json::array();
    for (const std::string& node : send->nodes) {
      const protocol::Reply* const reply = find_or_null(result.replies, node);
      // INFO and CLUSTER NODES have times and counters. An assertion says which part matters.
      if (reply && send->assertion && contains(reply->text, '\n')) return nullptr;
      replies.push_back(reply ? names_.normalize(reply_to_json(*reply)) : Json{{"type", "none"}});
    }
    return replies.size() == 1 ? replies.front() : Json{{"type", "array"}, {"value", replies}};
  }

  StepOutput run(const scenario::SettleAction&, const RecordedStep& recorded) {
    const std::string error = execute(recorded.step).error;
    return {background_results_.empty() ? Json() : background_results_,
            error.empty() ? background_error_ : error};
  }

  template <class Other>
  StepOutput run(const Other&, const RecordedStep& recorded) {
    const steps::TimedStepResult result = execute(recorded.step);
    return {.error = result.error};
  }

  StepOutput run(const scenario::SendAction& send, const RecordedStep& recorded) {
    if (!recorded.task.empty() || recorded.record == RecordMode::tasks) require_model();
    scenario::Step step = recorded.step;
    for (oper::CommandArg& arg : std::get<scenario::SendAction>(step.action).command.args)
      arg.text = names_.expand_task(arg.text);
    const steps::TimedStepResult result = execute(step);
    StepOutput output{.error = result.error};
    if (send.reply_name.empty())
      output.value =
          result.reply() ? record_reply(recorded, *result.reply()) : Json{{"type", "none"}};
    executor_.advance(kCommandInterval);
    output.has_no_reply = send.reply_name.empty() && !result.reply() &&
                          cluster_.status(send.node()) != sim::Status::down;
    return output;
  }

  // Returns null if the reply has not arrived.
  StepOutput run(const scenario::ReplyAction& action, const RecordedStep& recorded) {
    const std::optional<protocol::Reply> reply = execute(recorded.step).reply();
    const bool is_awaited = action.within.us > 0 && recorded.result.is_null();
    if (!reply && is_awaited) return {.error = "the wait times out"};
    return {reply ? names_.normalize(reply_to_json(*reply)) : Json(nullptr)};
  }

  StepOutput run(const scenario::AwaitAction& await, const RecordedStep& recorded) {
    const scenario::NodeCondition& goal = await.condition;
    const StepOutput timeout{.error = "the wait times out"};
    if (goal.kind == scenario::NodeCondition::Kind::converged)
      return cluster_.wait_until_stable(await.within) ? StepOutput{} : timeout;
    const auto has_state = [&] { return require_model().is_satisfied(goal); };
    const bool holds = goal.is_of_migration() ? cluster_.advance(await.within, has_state)
                                              : execute(recorded.step).error.empty();
    if (!holds) return timeout;
    executor_.advance(kPollLatency);
    // A job gets its placeholder (#1, #2) when a query first returns it. A recording has queried
    // the jobs during each wait for one, so the same query is needed to get the same numbers.
    if (goal.kind == scenario::NodeCondition::Kind::job_is) require_model().query_jobs(goal.node);
    return {};
  }

  StepOutput run(const scenario::FaultAction& action, const RecordedStep& recorded) {
    const steps::TimedStepResult result = execute(recorded.step);
    const sim::Fault& fault = action.fault;
    if (fault.kind == sim::FaultKind::crash && fault.recovery) {
      // Valkey 9.1 needs longer than one delay before it listens.
      for (int polls = 0; polls < kMaxRestartPolls; ++polls) {
        executor_.advance(kRestartDelay);
        if (is_model() || cluster_.query(fault.actor, {"PING"})) break;
      }
      update_id(fault.actor);
    }
    return {.error = result.error};
  }

  StepOutput run(const scenario::HandoffAction& handoff, const RecordedStep&) {
    require_model().run_until_handoff(handoff.source);
    execute({scenario::FaultAction{handoff.fault}});
    return {};
  }

  cluster::ProcessCluster& require_servers() {
    if (is_model()) throw InputError("this step needs a server binary");
    return dynamic_cast<cluster::ProcessCluster&>(cluster_);
  }

  // Sends `packet` on a new link to the bus port of `node`, and returns the immediate replies.
  std::vector<replay::BusPacket> exchange_packets(const std::string& node,
                                                  const std::string& packet) try {
    sim::process::Simulation& simulation = require_servers().simulation();
    const std::uint16_t port = cluster_.endpoint(node).bus_port();
    const sim::process::StreamId link = simulation.connect(port, /*immediate=*/true);
    simulation.write(link, packet);
    std::string replies = simulation.read(link);
    simulation.close(link);
    return replay::take_bus_packets(replies);
  } catch (const std::out_of_range&) {
    throw InputError(node + " sends a malformed packet");
  }

  // Gossip is a random sample, so the packet is sent until the replies have all possible entries.
  StepOutput run(const scenario::PacketAction& step, const RecordedStep&) {
    const auto heartbeats = exchange_packets(step.sender, replay::make_probe_packet());
    const auto* pong = find_by(heartbeats, &replay::BusPacket::type, protocol::PacketType::pong);
    if (pong == nullptr) throw scenario::ImpossibleStep(step.sender + " does not reply to a PING");
    std::string packet = pong->bytes;             // a genuine PONG of the sender, as a template
    replay::set_packet_field(packet, "type", 0);  // PING
    for (const auto& [name, value] : step.fields) replay::set_packet_field(packet, name, value);
    std::set<std::string> parts;
    for (int i = 0; i < kGossipSamples; ++i) {
      for (const replay::BusPacket& reply : exchange_packets(step.node, packet)) {
        if (reply.type != protocol::PacketType::pong) {
          parts.insert(replay::format_packet_type(reply));
          continue;
        }
        parts.insert("PONG " + replay::format_wire_details(reply.bytes));
        for (const auto& [id, is_failing] : reply.gossip) parts.insert("gossip about " + id);
      }
    }
    return {parts.empty() ? "none" : names_.normalize(fmt::to_string(fmt::join(parts, ", ")))};
  }

  StepOutput run(const scenario::SuspendAction& suspend, const RecordedStep&) {
    require_model().hold(suspend);
    return {};
  }

  StepOutput run(const scenario::InspectAction& inspect, const RecordedStep&) {
    for (const std::string& node : inspect.nodes) {  // Any step of a script may have changed it.
      if (transcript_.cluster.script) update_id(node);
    }
    return {collect_views(inspect.nodes)};
  }

  StepOutput run(const scenario::StoredKeysAction& stored, const RecordedStep&) {
    return {require_model().find_stored_keys(stored)};
  }

  // Registers the IDs that a command has created, and returns its reply in transcript format.
  Json record_reply(const RecordedStep& step, const protocol::Reply& reply) {
    if (step.record == RecordMode::jobs && !reply.is_error()) {
      return {{"type", "array"}, {"value", require_model().make_jobs_json(reply)}};
    }
    if (!step.task.empty()) names_.add_task(step.task, reply.text);
    const scenario::SendAction& send = *step.get_if<scenario::SendAction>();
    if (cluster::is_call_of(send.words(), "CLUSTER RESET HARD") && !reply.is_error())
      update_id(send.node());
    return reduce_reply(names_.normalize(reply_to_json(reply)), step.record);
  }

  // A node chooses a new ID in a hard reset, and when it starts without nodes.conf.
  void update_id(const std::string& name) {
    const properties::NodeSnapshot node = cluster_.snapshot_node(name);
    if (!node.view || node.view->myself().id == names_.find_id(name)) return;
    names_.change_id(name, node.view->myself().id);
  }

  Json collect_views(const std::vector<std::string>& nodes) {
    Json views = Json::object();
    for (const std::string& name : nodes) {
      const properties::NodeSnapshot node = cluster_.snapshot_node(name, transcript_.watched_slots);
      Json& view = views[name] = make_view_json(node, names_);
      if (node.status != sim::Status::up) continue;
      // In the file format, a view has "jobs" on request, and "tasks" whenever there are any.
      if (transcript_.has_jobs_in_views) view["jobs"] = require_model().query_jobs(name);
      if (!is_model()) continue;
      if (Json tasks = model_steps_->query_tasks(name); !tasks.empty()) view["tasks"] = tasks;
    }
    return views;
  }

  MigrationSteps& require_model() {
    if (is_model()) return *model_steps_;
    throw InputError("the steps of an atomic slot migration cannot run on a binary");
  }

  const Transcript& transcript_;
  cluster::Cluster& cluster_;
  NameMap& names_;
  steps::TimedExecutor& executor_;
  Json background_results_ = Json::array();
  std::string background_error_;
  std::optional<MigrationSteps> model_steps_;  // set if the cluster consists of model nodes
};

// Removes integers other than 0 and -1, because times and retry counts vary between runs.
Json strip_numbers(Json reply) {
  const bool is_number = reply["type"] == "int" && reply.contains("value");
  if (is_number && reply["value"] != 0 && reply["value"] != -1) reply.erase("value");
  if (reply["type"] != "array") return reply;
  for (Json& item : reply["value"]) item = strip_numbers(std::move(item));
  return reply;
}

}  // namespace

std::vector<protocol::SlotRange> find_referenced_slots(const Transcript& transcript) {
  std::vector<protocol::SlotRange> slots;
  const auto add = [&](protocol::Slot slot) { slots.push_back({slot, slot}); };
  for (const protocol::Slot slot : transcript.watched_slots) add(slot);
  for (const RecordedStep& step : transcript.steps) {
    if (const auto* command = step.get_if<scenario::SendAction>()) {
      // Any argument may be a slot or a key. Modelling an extra slot individually is safe.
      const protocol::Args words = command->words();
      for (const std::string& arg : words) {
        if (const auto slot = protocol::parse_slot(arg)) add(*slot);
        if (!cluster::is_call_of(words, "CLUSTER")) add(protocol::key_slot(arg));
      }
    } else if (const auto* wait = step.get_if<scenario::AwaitAction>()) {
      using enum scenario::NodeCondition::Kind;
      if (wait->condition.kind == sees_slot_at || wait->condition.kind == job_is)
        add(wait->condition.slot);
    }
  }
  return slots;
}

Json reduce_reply(Json reply, RecordMode record) {
  const bool array = reply["type"] == "array" && reply.contains("value");
  if (record == RecordMode::type) return {{"type", reply["type"]}};
  if (record == RecordMode::tasks) return strip_numbers(std::move(reply));
  if (record == RecordMode::length && array) {
    return {{"type", "array"}, {"length", reply["value"].size()}};
  }
  if (record == RecordMode::sorted && array) {
    std::vector<Json> items(reply["value"].begin(), reply["value"].end());
    std::ranges::sort(items, {}, [](const Json& item) { return item.dump(); });
    reply["value"] = items;
  }
  return reply;
}

std::unique_ptr<cluster::ProcessCluster> start_servers(
    const Transcript& transcript, const cluster::ServerBinary& binary,
    const sim::process::SimulationOptions& simulation) {
  if (transcript.cluster.script)
    return run::start_servers(transcript.cluster, {{"", binary}}, simulation);
  scenario::Scenario scenario = transcript.cluster;
  // The transcripts were recorded with these settings.
  scenario.servers.options = {{{"repl-ping-replica-period"}, "1"},
                              {{"cluster-require-full-coverage"}, "yes"}};
  std::ranges::copy(transcript.options, std::back_inserter(scenario.servers.options));
  auto servers = std::make_unique<cluster::ProcessCluster>(
      scenario,
      cluster::ProcessClusterOptions{.binaries = {{"", binary}}, .simulation = simulation});
  if (!servers->wait_until_stable(sim::seconds(40))) {
    throw InputError(transcript.file + ": the servers did not converge within 40 s");
  }
  return servers;
}

StepRunner make_step_runner(const Transcript& transcript, cluster::Cluster& cluster, NameMap& names,
                            steps::TimedExecutor& executor) {
  return TranscriptRunner(transcript, cluster, names, executor);
}

}  // namespace slotlab::compare
