// A key that moves must reach the target's replicas: the source deletes it on its own replicas, and
// a failover of the target keeps only what the promoted replica has.
#include <fmt/format.h>

#include <algorithm>

#include "tools/analysis/repair/findings/checks.h"
#include "tools/analysis/repair/findings/replica_data.h"
#include "tools/analysis/repair/plan/hazards.h"

namespace slotlab::repair {
namespace {

// Key sizes are not read. Allows for all of each source's memory, and as much for buffers.
bool may_evict(const SlotContext& context, const Candidate& candidate, const Member& receiver) {
  const auto& target = receiver.facts.memory;
  if (!target || target->evicts_above == 0) return false;
  std::uint64_t free = target->evicts_above - std::min(target->used, target->evicts_above);
  for (const oper::MigrateKeys& move : list_moves(context, candidate)) {
    const auto& source = context.topology.at(move.from.value).facts.memory;
    if (!source || source->used > free / 2) return true;
    free -= 2 * source->used;
  }
  return false;
}

}  // namespace

std::vector<oper::MigrateKeys> list_moves(const SlotContext& context, const Candidate& candidate) {
  std::vector<oper::MigrateKeys> moves;
  for (const oper::Step& step : candidate.plan) {
    if (step.move && context.status.may_have_keys(step.to.value)) moves.push_back(*step.move);
  }
  return moves;
}

const Member* find_evicting_node(const SlotContext& context, const Candidate& candidate) {
  const Member& target = context.topology.at(candidate.owner);
  if (may_evict(context, candidate, target)) return &target;
  for (const Member* replica : context.topology.list_replicas(target)) {
    if (may_evict(context, candidate, *replica)) return replica;
  }
  return nullptr;
}

std::optional<Obstacle> find_replica_obstacle(const SlotContext& context, const Member& source,
                                              const Member& target) {
  const Topology& topology = context.topology;
  if (const Member* old = find_incompatible_node(topology, source, target)) {
    return Obstacle{
        fmt::format("{} runs {} and rejects the keys of {}, which runs {}{}", old->name,
                    old->facts.version, source.name, source.facts.version,
                    old == &target ? ""
                                   : ". A failover to this replica would delete the moved keys "
                                     "(docs/findings.md, 2)"),
        fmt::format("Restart {} with {}{}, then run slotlab repair.", old->name,
                    source.facts.version,
                    old == &target ? "" : " and without its data files, wait for its full sync")};
  }
  const auto describe_risk = [&](const Member& replica, const std::string& state) {
    return fmt::format("replica {} of {} {}, so a failover could delete the moved keys",
                       replica.name, target.name, state);
  };
  const std::vector<const Member*> running = list_running_replicas(topology, target);
  for (const Member* replica : running) {
    if (count_missing_keys(context.evidence, *replica, target) > 0) {
      return Obstacle{describe_risk(*replica, "lacks keys of its master"),
                      "Give that replica a full sync, then run slotlab repair."};
    }
    const std::string state = describe_broken_link(context.evidence, *replica);
    if (state.empty()) continue;
    return Obstacle{describe_risk(*replica, state),
                    fmt::format("Run slotlab repair again when INFO replication on {} shows "
                                "master_link_status:up.",
                                replica->name),
                    /*temporary=*/replica->facts.syncing || replica->facts.loading};
  }
  if (!running.empty()) return std::nullopt;
  for (const Member* replica : topology.list_replicas(target)) {
    if (replica->has_lost_address()) continue;  // a stale entry
    return Obstacle{describe_risk(*replica, "is down"),
                    fmt::format("Restart {} and wait for its sync, or give {} another replica. If "
                                "it will not return, remove it with CLUSTER FORGET. Then run "
                                "slotlab repair.",
                                replica->name, target.name)};
  }
  return std::nullopt;
}

void add_durability_risks(const SlotContext& context, const Member& source, const Member& target,
                          std::vector<std::string>& risks) {
  if (list_running_replicas(context.topology, target).empty() &&
      !list_running_replicas(context.topology, source).empty()) {
    risks.push_back(target.name + " has no replica, so the moved keys will have only one copy");
  }
  if (target.facts.append_only == false) {
    risks.push_back(target.name +
                    " has no append-only file: if it restarts before a snapshot or a failover, the "
                    "moved keys are lost, also on its replicas");
  }
  if (!target.facts.memory) {
    risks.push_back(target.name + " may evict keys at maxmemory: its INFO was not read");
  } else if (target.facts.memory->evicts_above > 0) {
    risks.push_back(target.name +
                    " evicts keys at maxmemory, and the moved keys need more memory there if its "
                    "listpack or intset limits are lower");
  }
}

void add_database_risk(const SlotContext& context, const Member& source,
                       std::vector<std::string>& risks) {
  if (!context.evidence.dialect_guessed || source.facts.databases) return;
  risks.push_back(
      "if this is Valkey 9 with several databases, the plan deletes the slot's keys outside "
      "database 0. Check INFO keyspace on " +
      source.name + " first");
}

}  // namespace slotlab::repair
