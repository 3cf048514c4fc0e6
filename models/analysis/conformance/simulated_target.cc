#include "models/analysis/conformance/simulated_target.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "models/analysis/conformance/simulated_view.h"
#include "models/node/migration/jobs.h"
#include "models/protocol/key_slot.h"
#include "sim/base/assert.h"

namespace slotlab::conform {
namespace {

constexpr sim::Duration kCommandInterval = sim::milliseconds(3);
constexpr sim::Duration kRestartDelay = sim::milliseconds(20);
constexpr sim::Duration kDeferredReplyTimeout = sim::seconds(40);
constexpr sim::Duration kPollLatency = sim::milliseconds(50);  // polling latency of a live wait

constexpr std::uint8_t kQueryConnection = 255;

// Returns a field of a map encoded as a flat array, or "" if the field is missing.
std::string field(const protocol::Reply& map, std::string_view name) {
  for (std::size_t i = 0; i + 1 < map.items.size(); i += 2) {
    if (map.items[i].text == name) return map.items[i + 1].text;
  }
  return {};
}

// Converts a CLUSTER GETSLOTMIGRATIONS reply, omitting times and sizes. The reply lists the newest
// job first, but placeholders are numbered from the oldest.
Json jobs_json(const protocol::Reply& reply, NameMap& names) {
  for (auto job = reply.items.rbegin(); job != reply.items.rend(); ++job) {
    names.intern_job(field(*job, "name"));
  }
  Json jobs = Json::array();
  for (const protocol::Reply& job : reply.items) {
    Json& entry = jobs.emplace_back();
    entry["job"] = names.intern_job(field(job, "name"));
    entry["operation"] = field(job, "operation");
    entry["slots"] = field(job, "slot_ranges");
    const std::string source = field(job, "source_node"), target = field(job, "target_node");
    if (!source.empty()) entry["source"] = names.find_name(source);
    if (!target.empty()) entry["target"] = names.find_name(target);
    entry["state"] = field(job, "state");
    entry["message"] = names.normalize(field(job, "message"));
  }
  return jobs;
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
        if (!is_cluster_command(command->args)) add(protocol::key_slot(arg));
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

SimulatedTarget::SimulatedTarget(const Transcript& transcript, const std::string& dialect,
                                 std::uint64_t seed, const sim::StepObserver& observer)
    : transcript_(transcript),
      cluster_(transcript.cluster, {.dialect = dialect,
                                    .seed = seed,
                                    .slots = find_referenced_slots(transcript),
                                    .observer = observer}) {
  for (const scenario::NodeSpec& spec : transcript.cluster.nodes) {
    const node::Node& node = cluster_.node(spec.name.value);
    const protocol::Identity& identity = node.settings().directory[node.me()];
    names_.add(identity.name, identity.id, identity.port);
  }
}

Json SimulatedTarget::execute(const CommandStep& step) {
  std::vector<std::string> args;
  for (const std::string& arg : step.args) args.push_back(names_.expand(arg));
  const auto number = static_cast<std::uint8_t>(connections_.size());
  const std::uint8_t connection = connections_.emplace(step.connection, number).first->second;
  if (!step.deferred_name.empty()) {
    deferred_[step.deferred_name] = cluster_.send(step.node, std::move(args), connection);
    cluster_.advance(kCommandInterval);
    return nullptr;
  }
  const auto response = cluster_.call(step.node, std::move(args), connection);
  Json reply = {{"type", "none"}};
  if (response && step.record == RecordMode::jobs && !response->is_error()) {
    reply = {{"type", "array"}, {"value", jobs_json(*response, names_)}};
  } else if (response) {
    if (!step.task.empty()) names_.add_task(step.task, response->text);
    if (is_hard_reset(step.args) && !response->is_error()) {
      const node::Node& node = cluster_.node(step.node);
      names_.change_id(step.node, node.settings().directory[node.me()].id);
    }
    reply = reduce_reply(names_.normalize(reply_json(*response)), step.record);
  }
  cluster_.advance(kCommandInterval);
  return reply;
}

Json SimulatedTarget::view(const std::string& name) {
  switch (cluster_.status(name)) {
    case sim::Status::up:
      break;
    case sim::Status::paused:
      return {{"paused", true}};
    case sim::Status::down:
    case sim::Status::permanently_down:
      return {{"down", true}};
  }
  const node::Node& observer = cluster_.node(name);
  const auto resolve_name = [&](protocol::NodeId id) {
    return names_.find_name(observer.settings().directory[id].id);
  };
  Json view = make_simulated_view(observer.state(), observer.settings(), transcript_.watched_slots,
                                  resolve_name);
  if (transcript_.jobs) view["jobs"] = query_jobs(name);
  if (Json tasks = query_tasks(name); !tasks.empty()) view["tasks"] = std::move(tasks);
  return view;
}

protocol::Reply SimulatedTarget::query(const std::string& node, std::vector<std::string> args) {
  return cluster_.call(node, std::move(args), kQueryConnection).value_or(protocol::Reply::nil());
}

Json SimulatedTarget::query_jobs(const std::string& node) {
  return jobs_json(query(node, {"CLUSTER", "GETSLOTMIGRATIONS"}), names_);
}

// If two tasks have the same ID, the newer one is reported.
Json SimulatedTarget::query_tasks(const std::string& node) {
  std::map<std::string, Json> tasks;
  if (cluster_.node(node).settings().migrations == node::AtomicMigration::by_target) {
    const protocol::Reply reply = query(node, {"CLUSTER", "MIGRATION", "STATUS", "ALL"});
    for (const protocol::Reply& task : reply.items) {
      tasks.emplace(names_.normalize(field(task, "id")),
                    field(task, "operation") + " " + field(task, "state"));
    }
  }
  return tasks;
}

bool SimulatedTarget::is_satisfied(const Condition& condition) const {
  using Kind = Condition::Kind;
  if (cluster_.status(condition.node) != sim::Status::up) return false;  // it could not be queried
  const node::Node& observer = cluster_.node(condition.node);
  const node::NodeState& state = observer.state();
  const auto find_id = [&](const std::string& name) {
    return observer.settings().directory.by_id(names_.find_id(name));
  };
  const auto find_record = [&](const std::string& name) -> const node::NodeRecord* {
    const auto it = state.config.nodes.find(find_id(name));
    return it == state.config.nodes.end() ? nullptr : &it->second;
  };
  const node::NodeRecord& myself = state.config.nodes.at(observer.me());
  switch (condition.kind) {
    case Kind::converged:
      break;
    case Kind::is_master:
      return !myself.replica;
    case Kind::is_replica_of:
      return myself.replica && myself.master == find_id(condition.other);
    case Kind::sees_fail: {
      const node::NodeRecord* other = find_record(condition.other);
      return other != nullptr && other->fail;
    }
    case Kind::sees_ok: {
      const node::NodeRecord* other = find_record(condition.other);
      return other != nullptr && !other->fail && !other->pfail;
    }
    case Kind::sees_slot_at: {
      const auto slot_class = observer.settings().slots.find_class(condition.slot);
      return slot_class && state.config.owner[*slot_class] == find_id(condition.other);
    }
    case Kind::is_ok:
      return state.memory.state_ok;
    case Kind::is_down:
      return !state.memory.state_ok;
    case Kind::in_sync:
      return live::is_in_sync(cluster_.world(), observer);
    case Kind::job_is:
    case Kind::task_is:
    case Kind::task_retried:
      break;
  }
  const auto slot = observer.settings().slots.find_class(condition.slot);
  for (const node::Job& job : state.jobs.list) {
    const bool matches = condition.kind == Kind::job_is
                             ? slot && job.slots.has(*slot)
                             : protocol::format_job_id(job.id) == names_.expand(condition.task);
    if (!matches) continue;
    if (condition.kind == Kind::task_retried) return job.retried;
    return node::state_name(observer.settings().migrations, job) == condition.other;
  }
  if (condition.kind != Kind::converged) return false;
  SIM_ASSERT(false, std::string("'converged' is not a per-node condition"));
}

std::optional<std::string> SimulatedTarget::wait(const WaitStep& step) {
  const sim::Duration limit = sim::seconds(step.timeout_s);
  if (step.condition.kind == Condition::Kind::converged) {
    if (cluster_.wait_until_stable(limit)) return std::nullopt;
    return fmt::format("not converged after {} s of virtual time", step.timeout_s);
  }
  cluster_.advance(limit, [&](const sim::World&) { return is_satisfied(step.condition); });
  if (!is_satisfied(step.condition)) {
    return fmt::format("timed out after {} s of virtual time", step.timeout_s);
  }
  cluster_.advance(kPollLatency);
  if (step.condition.kind == Condition::Kind::job_is) query_jobs(step.condition.node);
  return std::nullopt;
}

void SimulatedTarget::sleep(const SleepStep& step) { cluster_.advance(sim::milliseconds(step.ms)); }

Json SimulatedTarget::read_deferred_reply(const DeferredReplyStep& step) {
  const live::SimulatedCluster::PendingCall& call = deferred_.at(step.name);
  if (!step.reply.is_null() && !cluster_.is_complete(call)) {
    cluster_.advance(kDeferredReplyTimeout,
                     [&](const sim::World&) { return cluster_.is_complete(call); });
  }
  const auto response = cluster_.find_reply(call);
  return response ? names_.normalize(reply_json(*response)) : Json(nullptr);
}

void SimulatedTarget::hold(const HoldStep& step) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 3> kPoints = {
      {{"handoff", "PREVENT-PAUSE"},
       {"snapshot", "PREVENT-SNAPSHOT"},
       {"trimming", "PREVENT-TRIM"}}};
  for (const auto& [point, arg] : kPoints) {
    if (!step.before.empty() && step.before != point) continue;
    query(step.node, {"DEBUG", "SLOTMIGRATION", std::string(arg), step.before.empty() ? "0" : "1"});
  }
}

Json SimulatedTarget::find_stored_keys(const StoredKeysStep& step) {
  Json found = Json::array();
  for (const std::string& key : step.keys) {
    const std::vector<node::Keys>& slots = cluster_.node(step.node).state().keys;
    if (std::ranges::any_of(slots, [&](const node::Keys& keys) { return keys.contains(key); })) {
      found.push_back(key);
    }
  }
  return found;
}

// Releases a suspended migration source and runs until it has sent the handoff, stopping before the
// target receives it.
void SimulatedTarget::run_until_handoff(const std::string& node) {
  hold({.node = node, .before = {}});
  cluster_.advance(kDeferredReplyTimeout, [&](const sim::World&) {
    return node::pauses_writes(cluster_.node(node).state().jobs);
  });
}

void SimulatedTarget::inject_fault(const FaultStep& step) {
  switch (step.kind) {
    case FaultStep::Kind::kill:
      return cluster_.kill(step.node);
    case FaultStep::Kind::pause:
      if (!step.handoff_source.empty()) run_until_handoff(step.handoff_source);
      return cluster_.pause(step.node);
    case FaultStep::Kind::resume:
      return cluster_.resume(step.node);
    case FaultStep::Kind::restart:
      break;
  }
  cluster_.restart(step.node);
  cluster_.advance(kRestartDelay);
}

}  // namespace slotlab::conform
