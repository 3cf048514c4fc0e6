#include "tools/analysis/fuzz/server/property_checks.h"

#include <fmt/format.h>

#include "models/client/client.h"
#include "models/protocol/key_slot.h"

namespace slotlab::fuzz::server {
namespace {

using properties::ClusterSnapshot;
using properties::NodeSnapshot;
using sim::Verdict;

// The properties that depend only on operators, clients and the status of the nodes.
constexpr std::string_view kActorProperties[] = {"linearizable",      "bounded-redirects",
                                                 "clients-terminate", "procedure-terminates",
                                                 "procedure-done",    "operator-aborted",
                                                 "command-refused",   "client-error",
                                                 "crashed",           "paused"};

class ActorView final : public sim::SystemView {
 public:
  ActorView(const RunContext& context, const ActorGroup& actors)
      : system_(*context.compiled.system), actors_(actors) {
    for (const cluster::Endpoint& node : context.cluster.endpoints()) {
      environment_.status.push_back(context.cluster.status(node.name));
    }
    environment_.status.resize(system_.spec().actors.size(), sim::Status::up);
  }

  const sim::Actor& actor(sim::ActorId id) const override { return actors_.actor(id); }
  const sim::Environment& environment() const override { return environment_; }
  const sim::System& system() const override { return system_; }

 private:
  const sim::System& system_;
  const ActorGroup& actors_;
  sim::Environment environment_;
};

bool lists_peer(const NodeSnapshot& node, const NodeSnapshot& peer) {
  return node.view->find_node(peer.view->myself().id) != nullptr;
}

// A node without slots has left if the owners of slots have forgotten it, or it has forgotten them.
// The same applies to a deleted node that is a cluster of its own. It claims slots if it restarts
// with the keys of its old AOF.
bool has_left(const NodeSnapshot& node, const ClusterSnapshot& snapshot,
              const std::set<std::string>& deleted_ids) {
  if (!node.view) return false;
  const node::NodeLine& myself = node.view->myself();
  const bool is_separate = deleted_ids.contains(myself.id) &&
                           std::ranges::all_of(node.view->nodes, [&](const node::NodeLine& line) {
                             return line.id == myself.id || line.handshake;
                           });
  if (!myself.slots.empty() && !is_separate) return false;
  bool has_owner = false;
  for (const NodeSnapshot& peer : snapshot.nodes) {
    if (!peer.view) return false;
    if (&peer == &node || peer.view->myself().slots.empty()) continue;
    if (lists_peer(node, peer) && lists_peer(peer, node)) return false;
    has_owner = true;
  }
  return has_owner;
}

// Returns true for a master that is permanently down, and that neither has been replaced nor has a
// replica that could replace it.
bool is_lost_master(const NodeSnapshot& node, const ClusterSnapshot& snapshot) {
  if (node.status != sim::Status::permanently_down || !node.view) return false;
  const std::string& id = node.view->myself().id;
  const auto is_running_replica = [&](const NodeSnapshot& peer) {
    if (peer.status != sim::Status::up || !peer.view) return false;
    const node::NodeLine* last_seen = node.view->find_node(peer.view->myself().id);
    return last_seen != nullptr && last_seen->master_id == id;
  };
  return node.view->myself().master && std::ranges::none_of(snapshot.nodes, is_running_replica);
}

// A node that did not list its keys may have had those of its shard's slots and its open slots.
bool may_have_stored(const RunContext::Crash& crash, const std::string& key) {
  if (crash.keys) return crash.keys->contains(key);
  if (!crash.view) return true;
  const protocol::Slot slot = protocol::key_slot(key);
  const node::NodeLine& myself = crash.view->myself();
  const node::NodeLine* owner = crash.view->find_owner(slot);
  return (owner != nullptr && (owner == &myself || owner->id == myself.master_id)) ||
         std::ranges::count(myself.importing, slot, &node::OpenSlot::slot) > 0;
}

// Returns the scenario's slots, without the anchor slots of permanently down nodes.
std::vector<protocol::SlotRange> list_checked_slots(const properties::ActorRoles& roles,
                                                    const ClusterSnapshot& snapshot) {
  std::set<sim::ActorId> lost;
  for (const NodeSnapshot& node : snapshot.nodes) {
    if (node.status != sim::Status::permanently_down) continue;
    lost.insert(roles.directory[roles.directory.by_name(node.name)].actor);
  }
  std::vector<protocol::SlotRange> slots;
  for (protocol::SlotClass slot = 0; slot < roles.slots.count(); ++slot) {
    if (!lost.contains(roles.anchor_owner[slot])) slots.push_back(roles.slots.range(slot));
  }
  return slots;
}

properties::SnapshotResult find_orphaned_key(const ClusterSnapshot& snapshot) {
  for (const NodeSnapshot& node : snapshot.nodes) {
    if (node.status >= sim::Status::down) continue;
    if (!node.view) return {.explanation = "the keys of a node are unknown"};
    if (!node.view->myself().master) continue;
    for (const auto& [slot, keys] : node.keys) {
      if (keys.empty() || node.view->find_owner(slot) == &node.view->myself()) continue;
      return {Verdict::violated,
              fmt::format("{} stores {} but does not own slot {}", node.name, keys.front(), slot)};
    }
  }
  return {Verdict::holds};
}

// Returns the history of every initial key and every key of the clients.
std::map<std::string, client::Register> collect_registers(const properties::ActorRoles& roles,
                                                          const ActorGroup& actors) {
  if (roles.clients != sim::kNoActor) {
    return dynamic_cast<const client::Clients&>(actors.actor(roles.clients)).state().registers;
  }
  std::map<std::string, client::Register> registers;
  for (const auto& [slot, key] : roles.initial_keys) {
    registers.emplace(key, client::Register(client::kInitialValue));
  }
  return registers;
}

}  // namespace

PropertyChecks::PropertyChecks(RunContext& context, const ActorGroup& actors)
    : context_(context), actors_(actors), roles_(*context.compiled.roles) {
  std::set<protocol::Slot> slots;
  for (const auto& [key, history] : collect_registers(roles_, actors)) {
    slots.insert(protocol::key_slot(key));
  }
  key_slots_.assign(slots.begin(), slots.end());
}

ClusterSnapshot PropertyChecks::take_snapshot(bool is_final, bool with_keys) const {
  ClusterSnapshot snapshot =
      with_keys ? context_.cluster.snapshot(key_slots_) : context_.cluster.snapshot();
  std::set<std::string> former_members;
  for (NodeSnapshot& node : snapshot.nodes) {
    if (is_final && node.status == sim::Status::down) node.status = sim::Status::permanently_down;
    if (has_left(node, snapshot, context_.deleted_ids)) former_members.insert(node.name);
  }
  std::erase_if(snapshot.nodes,
                [&](const NodeSnapshot& node) { return former_members.contains(node.name); });
  return snapshot;
}

PropertyChecks::Result PropertyChecks::find_lost_key(const ClusterSnapshot& snapshot,
                                                     bool skips_documented) const {
  for (const auto& [slot_class, key] : roles_.initial_keys) {
    if (skips_documented && is_data_loss_documented(snapshot, key)) continue;
    bool is_stored = false, is_known = true;
    for (const NodeSnapshot& node : snapshot.nodes) {
      if (node.status == sim::Status::permanently_down) continue;
      const auto keys = node.keys.find(protocol::key_slot(key));
      if (keys == node.keys.end()) {
        is_known = false;
      } else if (std::ranges::binary_search(keys->second, key)) {
        is_stored = true;
      }
    }
    if (is_stored) continue;
    if (!is_known) return {.explanation = "the keys of a node are unknown"};
    return {Verdict::violated, "no node lists the key " + key};
  }
  return {Verdict::holds};
}

PropertyChecks::Result PropertyChecks::evaluate_on_actors(const std::string& property) const {
  const ActorView view(context_, actors_);
  const properties::PropertyInfo& info = *properties::find_property(property);
  if (!info.holds(roles_, view)) return {Verdict::violated, info.explain(roles_, view)};
  if (info.describe_approximation != nullptr && roles_.clients != sim::kNoActor) {
    const std::string approximation = info.describe_approximation(actors_.actor(roles_.clients));
    if (!approximation.empty()) return {.explanation = approximation};
  }
  return {Verdict::holds};
}

PropertyChecks::Result PropertyChecks::evaluate(const std::string& property,
                                                const ClusterSnapshot& snapshot) const {
  if (property == "no-key-loss") {
    const Result worst = find_lost_key(snapshot, /*skips_documented=*/true);
    if (worst.verdict != Verdict::holds) return worst;
    return find_lost_key(snapshot, /*skips_documented=*/false);
  }
  if (property == "no-orphaned-keys") return find_orphaned_key(snapshot);
  if (std::ranges::count(kActorProperties, property) > 0) return evaluate_on_actors(property);
  if (std::ranges::count(properties::kSnapshotProperties, property) > 0 ||
      property == "replicas-have-master") {
    return properties::evaluate_property(property, snapshot, list_checked_slots(roles_, snapshot));
  }
  return {.explanation = "it cannot be evaluated on server binaries"};
}

PropertyChecks::Result PropertyChecks::evaluate(const scenario::CheckSpec& check,
                                                const ClusterSnapshot& snapshot) const {
  if (check.modality == sim::Modality::sometimes) return {Verdict::holds};  // no run violates it
  if (check.modality != sim::Modality::leads_to) return evaluate(check.property.value, snapshot);
  const Result consequent = evaluate(check.then, snapshot);
  if (consequent.verdict != Verdict::violated) return consequent;
  if (evaluate(check.property.value, snapshot).verdict == Verdict::holds) return consequent;
  return {.explanation = "only the final state is known"};
}

void PropertyChecks::sample_invariants() {
  if (!violations_.empty()) return;
  const ClusterSnapshot snapshot = take_snapshot(/*is_final=*/false, /*with_keys=*/true);
  for (const scenario::CheckSpec& check : context_.scenario.checks) {
    if (check.modality != sim::Modality::always) continue;
    const Result result = evaluate(check, snapshot);
    if (result.verdict != Verdict::violated) continue;
    violations_.push_back({check.name(), "", result.explanation, sim::Severity::transient});
  }
}

bool PropertyChecks::holds_in(const ClusterSnapshot& snapshot) {
  return std::ranges::none_of(context_.scenario.checks, [&](const scenario::CheckSpec& check) {
    if (evaluate(check, snapshot).verdict != Verdict::violated) return false;
    return check.name() != "no-key-loss" ||
           classify(check.name(), snapshot) == sim::Severity::permanent;
  });
}

PropertyChecks::Result PropertyChecks::read_client_values(const ClusterSnapshot& snapshot,
                                                          sim::Severity& severity) {
  cluster::RoutingClient reader(context_.loop);
  Result result{Verdict::holds};
  const auto note_unknown = [&](const char* reason) {
    if (result.verdict != Verdict::violated) result = {.explanation = reason};
  };
  for (const auto& [key, history] : collect_registers(roles_, actors_)) {
    bool is_documented = is_write_loss_documented(snapshot, key);
    if (history.has_invalid_read()) {
      result = evaluate_on_actors("linearizable");
    } else {
      if (!history.is_exact()) note_unknown("a key's history is too ambiguous");
      const auto reply = reader.read({"GET", key});
      if (!reply) {
        note_unknown("no node serves a key");
        continue;
      }
      client::RegisterValue value;
      if (reply->type != protocol::Reply::Type::nil) value = reply->text;
      const std::set<client::RegisterValue> valid = history.possible_values();
      if (valid.contains(value)) continue;
      // Every replica had the initial value, so replication lag cannot remove it.
      const auto is_key = [&name = key](const auto& initial) { return initial.second == name; };
      if (!value && std::ranges::any_of(roles_.initial_keys, is_key)) {
        is_documented = is_data_loss_documented(snapshot, key);
      }
      result = {Verdict::violated,
                fmt::format("{}: expected {}, read {}", key, client::format_value(valid),
                            client::format_value(value))};
    }
    severity = is_documented ? sim::Severity::documented : sim::Severity::permanent;
    if (!is_documented) break;
  }
  return result;
}

// Replication is asynchronous, so a failover after a fault may drop writes of the old master.
// SOURCE: Redis Cluster specification, "Write safety".
bool PropertyChecks::may_have_lost_writes(const ClusterSnapshot& snapshot,
                                          const std::string& node) const {
  if (!context_.was_disrupted) return false;
  // An old master keeps its replication ID if it remains a master, without slots.
  const auto is_successor = [&](const NodeSnapshot& peer) {
    const auto& master = context_.scenario.node(peer.name)->replica_of;
    return master && master->value == node && peer.view && !peer.view->myself().slots.empty();
  };
  return std::ranges::any_of(snapshot.nodes, is_successor) ||
         query_replication_id(context_.cluster, node) != context_.initial_replication_ids.at(node);
}

bool PropertyChecks::is_data_loss_documented(const ClusterSnapshot& snapshot,
                                             const std::string& key) const {
  return std::ranges::any_of(context_.crashes, [&](const RunContext::Crash& crash) {
    if (!may_have_stored(crash, key)) return false;
    if (!context_.scenario.servers.persist_keys) return true;
    const auto node = std::ranges::find(snapshot.nodes, crash.node, &NodeSnapshot::name);
    return node != snapshot.nodes.end() && is_lost_master(*node, snapshot);
  });
}

bool PropertyChecks::is_write_loss_documented(const ClusterSnapshot& snapshot,
                                              const std::string& key) const {
  return is_data_loss_documented(snapshot, key) ||
         std::ranges::any_of(actors_.find_writers(key), [&](const std::string& node) {
           return may_have_lost_writes(snapshot, node);
         });
}

sim::Severity PropertyChecks::classify(const std::string& property,
                                       const ClusterSnapshot& snapshot) {
  if (property == "bounded-redirects") return sim::Severity::transient;
  bool is_documented = false;
  if (property == "no-key-loss") {
    is_documented = find_lost_key(snapshot, /*skips_documented=*/true).verdict == Verdict::holds;
  } else if (property == "linearizable") {
    is_documented = std::ranges::all_of(collect_registers(roles_, actors_), [&](const auto& entry) {
      return !entry.second.has_invalid_read() || is_write_loss_documented(snapshot, entry.first);
    });
  } else {
    const bool is_partitioned =
        std::ranges::count(context_.active_faults(), sim::FaultKind::partition, &sim::Fault::kind) >
        0;
    // The slots of a master that cannot be replaced are unavailable until it returns.
    ClusterSnapshot restartable = snapshot;
    for (NodeSnapshot& node : restartable.nodes) {
      if (node.status != sim::Status::permanently_down) continue;
      if (is_partitioned || is_lost_master(node, snapshot)) node.status = sim::Status::down;
    }
    is_documented = (is_partitioned && property != "slot-has-owner") ||
                    evaluate(property, restartable).verdict == Verdict::holds;
  }
  return is_documented ? sim::Severity::documented : sim::Severity::permanent;
}

void PropertyChecks::check_workloads(const ClusterSnapshot& snapshot) {
  bool has_read_all = true;
  for (cluster::Workload& workload : context_.workloads) {
    const cluster::ValueCheck values = workload.check_values();
    if (values.unreadable_keys > 0) {
      has_read_all = false;
      context_.outcome.unchecked.insert(fmt::format("{}: no node serves a key", kWorkloadValues));
    }
    for (const cluster::ValueAnomaly& anomaly : values.anomalies) {
      const bool is_documented =
          !anomaly.acknowledged_by.empty() &&
          (is_data_loss_documented(snapshot, anomaly.key) ||
           (!anomaly.was_replicated && may_have_lost_writes(snapshot, anomaly.acknowledged_by)));
      violations_.push_back({kWorkloadValues, "", anomaly.description,
                             is_documented ? sim::Severity::documented : sim::Severity::permanent});
    }
  }
  if (has_read_all) context_.outcome.covered.insert(make_check_goal(kWorkloadValues));
}

void PropertyChecks::report_end_state(const ClusterSnapshot& snapshot) {
  context_.outcome.has_final_state = true;
  for (const scenario::CheckSpec& check : context_.scenario.checks) {
    if (check.modality == sim::Modality::sometimes) continue;
    const std::string name = check.name();
    const bool reads_values = name == "no-lost-writes";
    sim::Severity severity = sim::Severity::permanent;
    const Result result =
        reads_values ? read_client_values(snapshot, severity) : evaluate(check, snapshot);
    if (result.verdict == Verdict::inconclusive) {
      context_.outcome.unchecked.insert(name + ": " + result.explanation);
      continue;
    }
    context_.outcome.covered.insert(make_check_goal(name));
    if (result.verdict != Verdict::violated) continue;
    if (!reads_values) severity = classify(check.then.empty() ? name : check.then, snapshot);
    violations_.push_back({name, "", result.explanation, severity});
  }
  check_workloads(snapshot);
  if (violations_.empty()) return;
  Violation worst = *std::ranges::max_element(violations_, {}, &Violation::severity);
  for (const Violation& other : violations_) {
    if (other.severity != worst.severity || other.check == worst.check) continue;
    if (std::ranges::count(worst.other_checks, other.check) > 0) continue;
    worst.other_checks.push_back(other.check);
  }
  context_.report(std::move(worst));
}

}  // namespace slotlab::fuzz::server
