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

constexpr sim::Duration kBetweenCommands = sim::milliseconds(3);
constexpr sim::Duration kAfterRestart = sim::milliseconds(20);
constexpr sim::Duration kLateReply = sim::seconds(40);
constexpr sim::Duration kNoticed = sim::milliseconds(50);  // polling latency of a live wait

constexpr std::uint8_t kOwnConnection = 255;

// Returns a field of a map encoded as a flat array, or "" if the field is missing.
std::string field(const protocol::Reply& map, std::string_view name) {
  for (std::size_t i = 0; i + 1 < map.items.size(); i += 2) {
    if (map.items[i].text == name) return map.items[i + 1].text;
  }
  return {};
}

// Converts a CLUSTER GETSLOTMIGRATIONS reply, omitting times and sizes. The reply lists the newest
// job first, but placeholders are numbered from the oldest.
Json jobs_of(const protocol::Reply& reply, Names& names) {
  for (auto job = reply.items.rbegin(); job != reply.items.rend(); ++job) {
    names.job(field(*job, "name"));
  }
  Json jobs = Json::array();
  for (const protocol::Reply& job : reply.items) {
    Json& entry = jobs.emplace_back();
    entry["job"] = names.job(field(job, "name"));
    entry["operation"] = field(job, "operation");
    entry["slots"] = field(job, "slot_ranges");
    const std::string source = field(job, "source_node"), target = field(job, "target_node");
    if (!source.empty()) entry["source"] = names.name_of(source);
    if (!target.empty()) entry["target"] = names.name_of(target);
    entry["state"] = field(job, "state");
    entry["message"] = names.tidy(field(job, "message"));
  }
  return jobs;
}

}  // namespace

std::vector<protocol::SlotRange> slots_named(const Transcript& transcript) {
  std::vector<protocol::SlotRange> slots;
  const auto add = [&](protocol::Slot slot) { slots.push_back({slot, slot}); };
  for (const protocol::Slot slot : transcript.watch) add(slot);
  for (const Step& step : transcript.steps) {
    if (const auto* command = std::get_if<CommandStep>(&step.what)) {
      // Any argument may be a slot or a key. Modelling an extra slot individually is safe.
      for (const std::string& word : command->words) {
        if (const auto slot = protocol::read_slot(word)) add(*slot);
        if (!is_cluster_command(command->words)) add(protocol::key_slot(word));
      }
    } else if (const auto* wait = std::get_if<WaitStep>(&step.what)) {
      const Condition::Kind kind = wait->condition.kind;
      if (kind == Condition::Kind::sees_slot_at || kind == Condition::Kind::job_is) {
        add(wait->condition.slot);
      }
    }
  }
  return slots;
}

VirtualTarget::VirtualTarget(const Transcript& transcript, const std::string& dialect,
                             std::uint64_t seed, const sim::Watch& watch)
    : transcript_(transcript),
      cluster_(
          transcript.cluster,
          {.dialect = dialect, .seed = seed, .slots = slots_named(transcript), .watch = watch}) {
  for (const scenario::NodeSpec& spec : transcript.cluster.nodes) {
    const node::Node& node = cluster_.node(spec.name.value);
    const protocol::Identity& identity = node.settings().directory[node.me()];
    names_.add(identity.name, identity.id, identity.port);
  }
}

Json VirtualTarget::command(const CommandStep& step) {
  std::vector<std::string> words;
  for (const std::string& word : step.words) words.push_back(names_.plain(word));
  const auto number = static_cast<std::uint8_t>(connections_.size());
  const std::uint8_t connection = connections_.emplace(step.connection, number).first->second;
  if (!step.later.empty()) {
    sent_[step.later] = cluster_.send(step.at, std::move(words), connection);
    cluster_.let_pass(kBetweenCommands);
    return nullptr;
  }
  const auto answer = cluster_.call(step.at, std::move(words), connection);
  Json reply = {{"type", "none"}};
  if (answer && step.record == Record::jobs && !answer->is_error()) {
    reply = {{"type", "array"}, {"value", jobs_of(*answer, names_)}};
  } else if (answer) {
    if (!step.task.empty()) names_.add_task(step.task, answer->text);
    if (is_hard_reset(step.words) && !answer->is_error()) {
      const node::Node& node = cluster_.node(step.at);
      names_.renamed(step.at, node.settings().directory[node.me()].id);
    }
    reply = recorded(names_.tidy(reply_json(*answer)), step.record);
  }
  cluster_.let_pass(kBetweenCommands);
  return reply;
}

Json VirtualTarget::view(const std::string& name) {
  switch (cluster_.status(name)) {
    case sim::Status::up:
      break;
    case sim::Status::paused:
      return {{"paused", true}};
    case sim::Status::down:
    case sim::Status::gone:
      return {{"down", true}};
  }
  const node::Node& seen_by = cluster_.node(name);
  const auto name_of = [&](protocol::NodeId id) {
    return names_.name_of(seen_by.settings().directory[id].id);
  };
  Json view = view_of(seen_by.state(), seen_by.settings(), transcript_.watch, name_of);
  if (transcript_.jobs) view["jobs"] = jobs_at(name);
  if (Json tasks = tasks_at(name); !tasks.empty()) view["tasks"] = std::move(tasks);
  return view;
}

protocol::Reply VirtualTarget::ask(const std::string& node, std::vector<std::string> words) {
  return cluster_.call(node, std::move(words), kOwnConnection).value_or(protocol::Reply::nil());
}

Json VirtualTarget::jobs_at(const std::string& node) {
  return jobs_of(ask(node, {"CLUSTER", "GETSLOTMIGRATIONS"}), names_);
}

// If two tasks have the same ID, the newer one is reported.
Json VirtualTarget::tasks_at(const std::string& node) {
  std::map<std::string, Json> tasks;
  if (cluster_.node(node).settings().migrations == node::Migrations::by_target) {
    const protocol::Reply listed = ask(node, {"CLUSTER", "MIGRATION", "STATUS", "ALL"});
    for (const protocol::Reply& task : listed.items) {
      tasks.emplace(names_.tidy(field(task, "id")),
                    field(task, "operation") + " " + field(task, "state"));
    }
  }
  return tasks;
}

bool VirtualTarget::holds(const Condition& condition) const {
  using Kind = Condition::Kind;
  if (cluster_.status(condition.node) != sim::Status::up) return false;  // it could not be queried
  const node::Node& observer = cluster_.node(condition.node);
  const node::NodeState& state = observer.state();
  const auto id_of = [&](const std::string& name) {
    return observer.settings().directory.by_id(names_.id_of(name));
  };
  const auto record_of = [&](const std::string& name) -> const node::NodeRecord* {
    const auto at = state.config.nodes.find(id_of(name));
    return at == state.config.nodes.end() ? nullptr : &at->second;
  };
  const node::NodeRecord& mine = state.config.nodes.at(observer.me());
  switch (condition.kind) {
    case Kind::converged:
      break;
    case Kind::is_master:
      return !mine.replica;
    case Kind::is_replica_of:
      return mine.replica && mine.master == id_of(condition.other);
    case Kind::sees_fail: {
      const node::NodeRecord* other = record_of(condition.other);
      return other != nullptr && other->fail;
    }
    case Kind::sees_ok: {
      const node::NodeRecord* other = record_of(condition.other);
      return other != nullptr && !other->fail && !other->pfail;
    }
    case Kind::sees_slot_at: {
      const auto in = observer.settings().slots.of(condition.slot);
      return in && state.config.owner[*in] == id_of(condition.other);
    }
    case Kind::is_ok:
      return state.memory.state_ok;
    case Kind::is_down:
      return !state.memory.state_ok;
    case Kind::in_sync:
      return live::in_sync(cluster_.world(), observer);
    case Kind::job_is:
    case Kind::task_is:
    case Kind::task_retried:
      break;
  }
  const auto slot = observer.settings().slots.of(condition.slot);
  for (const node::Job& job : state.jobs.list) {
    const bool meant = condition.kind == Kind::job_is
                           ? slot && job.slots.has(*slot)
                           : protocol::job_name(job.id) == names_.plain(condition.task);
    if (!meant) continue;
    if (condition.kind == Kind::task_retried) return job.retried;
    return node::state_name(observer.settings().migrations, job) == condition.other;
  }
  if (condition.kind != Kind::converged) return false;
  SIM_ASSERT(false, std::string("'converged' is not a per-node condition"));
}

std::optional<std::string> VirtualTarget::wait(const WaitStep& step) {
  const sim::Duration limit = sim::seconds(step.timeout_s);
  if (step.condition.kind == Condition::Kind::converged) {
    if (cluster_.wait_until_stable(limit)) return std::nullopt;
    return fmt::format("not converged after {} s of virtual time", step.timeout_s);
  }
  cluster_.let_pass(limit, [&](const sim::World&) { return holds(step.condition); });
  if (!holds(step.condition)) {
    return fmt::format("timed out after {} s of virtual time", step.timeout_s);
  }
  cluster_.let_pass(kNoticed);
  if (step.condition.kind == Condition::Kind::job_is) jobs_at(step.condition.node);
  return std::nullopt;
}

void VirtualTarget::pass(const SleepStep& step) { cluster_.let_pass(sim::milliseconds(step.ms)); }

Json VirtualTarget::late_reply(const LaterStep& step) {
  const live::Cluster::Sent& sent = sent_.at(step.name);
  if (!step.reply.is_null() && !cluster_.is_answered(sent)) {
    cluster_.let_pass(kLateReply, [&](const sim::World&) { return cluster_.is_answered(sent); });
  }
  const auto answer = cluster_.answer_to(sent);
  return answer ? names_.tidy(reply_json(*answer)) : Json(nullptr);
}

void VirtualTarget::hold(const HoldStep& step) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 3> kPoints = {
      {{"handoff", "PREVENT-PAUSE"},
       {"snapshot", "PREVENT-SNAPSHOT"},
       {"trimming", "PREVENT-TRIM"}}};
  for (const auto& [point, word] : kPoints) {
    if (!step.before.empty() && step.before != point) continue;
    ask(step.node, {"DEBUG", "SLOTMIGRATION", std::string(word), step.before.empty() ? "0" : "1"});
  }
}

Json VirtualTarget::stored(const StoredStep& step) {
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
void VirtualTarget::give_away(const std::string& node) {
  hold({.node = node, .before = {}});
  cluster_.let_pass(kLateReply, [&](const sim::World&) {
    return node::pauses_writers(cluster_.node(node).state().jobs);
  });
}

void VirtualTarget::fault(const FaultStep& step) {
  switch (step.kind) {
    case FaultStep::Kind::kill:
      return cluster_.kill(step.node);
    case FaultStep::Kind::pause:
      if (!step.given.empty()) give_away(step.given);
      return cluster_.pause(step.node);
    case FaultStep::Kind::resume:
      return cluster_.resume(step.node);
    case FaultStep::Kind::restart:
      break;
  }
  cluster_.restart(step.node);
  cluster_.let_pass(kAfterRestart);
}

}  // namespace slotlab::conform
