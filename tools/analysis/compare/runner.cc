// Most steps run on model nodes and on server binaries. Those on a host or with a raw packet need
// binaries. Those of an atomic slot migration, which Valkey calls a job and Redis a task, need the
// model. A transcript has placeholders for values that vary, such as @B for the ID of B (NameMap).
#include "tools/analysis/compare/runner.h"

#include <fmt/ranges.h>

#include <map>
#include <optional>
#include <set>

#include "models/protocol/key_slot.h"
#include "sim/base/input_error.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/analysis/compare/migration_steps.h"
#include "tools/analysis/replay/bus_packet.h"

namespace slotlab::compare {
namespace {

// These delays imitate the timing of a recording on real servers. Commands are a few milliseconds
// apart, so only the messages that a node sends immediately arrive between them.
constexpr sim::Duration kCommandInterval = sim::milliseconds(3);
constexpr sim::Duration kRestartDelay = sim::milliseconds(20);
constexpr sim::Duration kPollLatency = sim::milliseconds(50);  // until a poll notices a condition
constexpr sim::Duration kDeferredReplyTimeout = sim::seconds(40);

constexpr int kMaxRestartPolls = 50;
constexpr int kGossipSamples = 16;

struct DeferredCall {
  cluster::CallId id = 0;
  cluster::CallResult result = {};  // The cluster frees its copy when the connection is used again.
};

class TranscriptRunner {
 public:
  TranscriptRunner(const Transcript& transcript, cluster::Cluster& cluster, NameMap& names)
      : transcript_(transcript), cluster_(cluster), names_(names) {
    for (const cluster::Endpoint& node : cluster.endpoints()) {
      names_.add(node.name, node.id, node.port);
    }
    if (auto* model = dynamic_cast<cluster::SimulatedCluster*>(&cluster)) {
      model_steps_.emplace(*model, names_);
    }
  }

  StepResult operator()(const Step& step) {
    return std::visit([this](const auto& each) { return StepResult{execute(each)}; }, step.action);
  }

 private:
  bool is_model() const { return model_steps_.has_value(); }

  Json execute(const CommandStep& step) {
    protocol::Args args;
    for (const std::string& arg : step.args) args.push_back(names_.expand(arg));
    const auto next_number = static_cast<std::uint32_t>(connections_.size());
    const std::uint32_t connection =
        connections_.emplace(step.connection, next_number).first->second;
    const bool is_about_task = !step.task.empty() || step.record == RecordMode::tasks;
    if (is_about_task) require_model();
    Json result;
    if (!step.deferred_name.empty()) {
      const cluster::CallId id = cluster_.send_async(step.node, std::move(args), connection);
      deferred_[step.deferred_name] = {.id = id};
    } else if (const auto reply = cluster_.send(step.node, std::move(args), connection)) {
      result = record_reply(step, *reply);
    } else {
      result = {{"type", "none"}};
    }
    cluster_.advance(kCommandInterval);
    return result;
  }

  StepResult execute(const WaitStep& step) {
    const sim::Duration limit = sim::seconds(step.timeout_s);
    const Condition& goal = step.condition;
    if (goal.kind == Condition::Kind::converged)
      return {.has_timed_out = !cluster_.wait_until_stable(limit)};
    if (!cluster_.advance(limit, [&] { return is_satisfied(goal); }))
      return {.has_timed_out = true};
    cluster_.advance(kPollLatency);
    // A job gets its placeholder (#1, #2) when a query first returns it. A recording has queried
    // the jobs during each wait for one, so the same query is needed to get the same numbers.
    if (goal.kind == Condition::Kind::job_is) require_model().query_jobs(goal.node);
    return {};
  }

  Json execute(const sim::Fault& fault) {
    cluster_.inject(fault);
    if (fault.kind != sim::FaultKind::crash || !fault.recovery) return nullptr;  // not a restart
    // Valkey 9.1 needs longer than one delay before it listens.
    for (int polls = 0; polls < kMaxRestartPolls; ++polls) {
      cluster_.advance(kRestartDelay);
      if (is_model() || cluster_.query(fault.actor, {"PING"})) break;
    }
    update_id(fault.actor);
    return nullptr;
  }

  Json execute(const HandoffStep& step) {
    require_model().run_until_handoff(step.source);
    return execute(step.fault);
  }

  Json execute(const SleepStep& step) {
    cluster_.advance(sim::milliseconds(step.ms));
    return nullptr;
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
  Json execute(const PacketStep& step) {
    const auto heartbeats = exchange_packets(step.sender, replay::make_probe_packet());
    if (heartbeats.empty()) throw InputError(step.sender + " does not reply to a PING");
    std::string packet = heartbeats.back().bytes;  // a genuine PONG of the sender, as a template
    replay::set_packet_field(packet, "type", 0);   // PING
    for (const auto& [name, value] : step.fields) replay::set_packet_field(packet, name, value);
    std::set<std::string> parts;
    for (int i = 0; i < kGossipSamples; ++i) {
      for (const replay::BusPacket& reply : exchange_packets(step.node, packet)) {
        if (reply.type != protocol::PacketType::pong) continue;
        parts.insert("PONG " + replay::format_wire_details(reply.bytes));
        for (const auto& [id, is_failing] : reply.gossip) parts.insert("gossip about " + id);
      }
    }
    return parts.empty() ? "none" : names_.normalize(fmt::to_string(fmt::join(parts, ", ")));
  }

  Json execute(const HostStep& step) {
    cluster::ProcessCluster& servers = require_servers();
    sim::process::Simulation& simulation = servers.simulation();
    const sim::process::HostId host = servers.host(step.node);
    if (step.kind == HostStep::Kind::terminate) servers.terminate(step.node);
    if (step.kind == HostStep::Kind::move) servers.move_node(step.node, step.former_holder);
    if (step.kind == HostStep::Kind::wipe) {
      for (const std::string& path : simulation.list_files(host))
        simulation.remove_file(host, path);
    }
    if (step.kind == HostStep::Kind::edit) {
      std::string text = servers.read_nodes_conf(step.node);
      replace_all(text, step.old_text, step.new_text);
      simulation.write_file(host, "nodes.conf", text);
    }
    return nullptr;
  }

  Json execute(const HoldStep& step) {
    require_model().hold(step);
    return nullptr;
  }

  // Waits only if the transcript expects a reply. Returns null if the reply has not arrived.
  Json execute(const DeferredReplyStep& step) {
    DeferredCall* const call = find_or_null(deferred_, step.name);
    if (call == nullptr) return nullptr;  // shrinking has removed the command
    if (!call->result.complete) {
      const auto is_complete = [&] { return cluster_.poll(call->id).complete; };
      if (!step.reply.is_null() && !is_complete())
        cluster_.advance(kDeferredReplyTimeout, is_complete);
      call->result = cluster_.poll(call->id);
    }
    const auto& response = call->result.reply;
    return response ? names_.normalize(reply_to_json(*response)) : Json(nullptr);
  }

  Json execute(const ViewStep& step) { return collect_views(step.nodes); }
  Json execute(const StoredKeysStep& step) { return require_model().find_stored_keys(step); }

  // Registers the IDs that a command has created, and returns its reply in transcript format.
  Json record_reply(const CommandStep& step, const protocol::Reply& reply) {
    if (step.record == RecordMode::jobs && !reply.is_error()) {
      return {{"type", "array"}, {"value", require_model().make_jobs_json(reply)}};
    }
    if (!step.task.empty()) names_.add_task(step.task, reply.text);
    if (cluster::is_call_of(step.args, "CLUSTER RESET HARD") && !reply.is_error())
      update_id(step.node);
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

  bool is_satisfied(const Condition& condition) {
    using enum Condition::Kind;
    const Condition::Kind kind = condition.kind;
    const properties::NodeSnapshot node = cluster_.snapshot_node(condition.node);
    if (node.status != sim::Status::up || !node.view) return false;
    if (kind == job_is || kind == task_is || kind == task_retried)
      return require_model().is_satisfied(condition);
    const properties::LocalView& view = *node.view;
    if (kind == is_master) return view.myself().master;
    if (kind == is_ok) return view.state_ok;
    if (kind == is_down) return !view.state_ok;
    if (kind == in_sync) return node.in_sync == true;
    if (kind == is_replica_of)
      return view.myself().replica && view.myself().master_id == names_.find_id(condition.other);
    if (kind == sees_slot_at) {
      const protocol::NodeLine* owner = view.find_owner(condition.slot);
      return owner != nullptr && owner->id == names_.find_id(condition.other);
    }
    SIM_ASSERT(kind == sees_fail || kind == sees_ok, "'converged' is not a per-node condition");
    const protocol::NodeLine* other = view.find_node(names_.find_id(condition.other));
    if (other == nullptr) return false;
    return kind == sees_fail ? other->fail : !other->fail && !other->pfail;
  }

  MigrationSteps& require_model() {
    if (is_model()) return *model_steps_;
    throw InputError("the steps of an atomic slot migration cannot run on a binary");
  }

  const Transcript& transcript_;
  cluster::Cluster& cluster_;
  NameMap& names_;
  std::map<std::string, std::uint32_t> connections_;  // by their names in the transcript
  std::map<std::string, DeferredCall> deferred_;      // by name
  std::optional<MigrationSteps> model_steps_;         // set if the cluster consists of model nodes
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
  for (const Step& step : transcript.steps) {
    if (const auto* command = std::get_if<CommandStep>(&step.action)) {
      // Any argument may be a slot or a key. Modelling an extra slot individually is safe.
      for (const std::string& arg : command->args) {
        if (const auto slot = protocol::parse_slot(arg)) add(*slot);
        if (!cluster::is_call_of(command->args, "CLUSTER")) add(protocol::key_slot(arg));
      }
    } else if (const auto* wait = std::get_if<WaitStep>(&step.action)) {
      const Condition::Kind kind = wait->condition.kind;
      if (kind == Condition::Kind::sees_slot_at || kind == Condition::Kind::job_is) {
        add(wait->condition.slot);
      }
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

StepExecutor make_step_executor(const Transcript& transcript, cluster::Cluster& cluster,
                                NameMap& names) {
  return TranscriptRunner(transcript, cluster, names);
}

Json find_recorded_result(const Step::Action& action) {
  if (const auto* step = std::get_if<ViewStep>(&action)) return step->views;
  if (const auto* step = std::get_if<DeferredReplyStep>(&action)) return step->reply;
  if (const auto* step = std::get_if<StoredKeysStep>(&action)) return step->found;
  const auto* command = std::get_if<CommandStep>(&action);
  if (command == nullptr || !command->deferred_name.empty()) return nullptr;
  return reduce_reply(command->reply, command->record);
}

}  // namespace slotlab::compare
