#include "models/operator/planner.h"

#include <algorithm>

namespace slotlab::oper {

PlanStep& Planner::send(std::size_t node, std::vector<CommandArg> args, OnError on_error,
                        std::vector<std::string> ignored_errors) {
  PlanStep& step =
      plan_.steps.emplace_back(make_command_step(tool_.nodes[node].name, std::move(args)));
  step.error_policy = {.on_error = on_error, .on_no_reply = OnNoReply::stop};
  step.ignored_errors = std::move(ignored_errors);
  return step;
}

void Planner::setslot(std::size_t node, const char* action, std::size_t other, OnError on_error,
                      std::vector<std::string> ignored_errors) {
  send(node, {"CLUSTER", "SETSLOT", slot(), action, id_arg(tool_.nodes[other].name)}, on_error,
       std::move(ignored_errors));
}

void Planner::set_stable(std::size_t node) { send(node, {"CLUSTER", "SETSLOT", slot(), "STABLE"}); }

void Planner::migrate_keys(std::size_t from, std::size_t to, bool replace) {
  PlanStep step = make_migrate_step(slot_, tool_.nodes[from].name, tool_.nodes[to].name, replace);
  step.move->batch = tool_.batch;
  step.error_policy = kStopOnFailure;
  plan_.steps.push_back(std::move(step));
}

void Planner::unassign(std::size_t node) {
  send(node, {"CLUSTER", "DELSLOTS", slot()}, OnError::proceed);
}

void Planner::set_owner(std::size_t node, bool closes_slot) {
  send(node, {"MULTI"});
  send(node, {"CLUSTER", "DELSLOTS", slot()});
  send(node, {"CLUSTER", "ADDSLOTS", slot()});
  if (closes_slot) set_stable(node);
  send(node, {"CLUSTER", "BUMPEPOCH"});
  send(node, {"EXEC"});
}

void Planner::cover(std::size_t node, bool closes_slot) {
  if (is_redis_trib()) {
    send(node, {"CLUSTER", "ADDSLOTS", slot()});
  } else {
    set_owner(node, closes_slot);
  }
}

void Planner::move_slot(std::size_t from, std::size_t to, bool fixing) {
  setslot(to, "IMPORTING", from);
  setslot(from, "MIGRATING", to);
  migrate_keys(from, to, tool_.replace || (fixing && is_redis_trib()));
  announce_owner(from, to, fixing ? OnError::proceed : OnError::stop);
}

void Planner::announce_owner(std::size_t from, std::size_t to, OnError at_source) {
  if (is_redis_trib()) {  // notifies every master, in list order
    for (const std::size_t master : masters()) setslot(master, "NODE", to);
    return;
  }
  std::vector<std::string> ignored_errors = {"ERR Please use SETSLOT only with masters."};
  if (tool_.version == ToolVersion::valkey_cli_8_0) {
    ignored_errors.insert(ignored_errors.end(), {"ERR Please use SETSLOT only with primaries.",
                                                 "UNBLOCKED", "NOREPLICAS"});
  }
  setslot(to, "NODE", to);
  setslot(from, "NODE", to, at_source, ignored_errors);
  for (const std::size_t master : masters()) {
    if (master != from && master != to) setslot(master, "NODE", to);
  }
}

void Planner::move_slots(const std::vector<SlotMove>& moves) {
  std::vector<protocol::SlotRange> ranges;
  for (std::size_t i = 0; i < moves.size(); ++i) {
    const SlotMove& move = moves[i];
    if (!is_atomic(tool_.version)) {
      slot_ = move.slot;
      move_slot(move.from, move.to, false);
      if (i == 0) plan_.steps.reserve(plan_.steps.size() * moves.size());
      continue;
    }
    if (ranges.empty() || ranges.back().last + 1 != move.slot) ranges.push_back({move.slot, 0});
    ranges.back().last = move.slot;
    const bool continues =
        i + 1 < moves.size() && moves[i + 1].from == move.from && moves[i + 1].to == move.to;
    if (continues) continue;
    const Plan steps =
        make_atomic_migration(tool_.version, std::exchange(ranges, {}), tool_.nodes[move.from].name,
                              tool_.nodes[move.to].name);
    plan_.steps.insert(plan_.steps.end(), steps.begin(), steps.end());
  }
}

std::vector<std::size_t> Planner::masters() const {
  std::vector<std::size_t> out;
  for (std::size_t i = 0; i < snapshots_.size(); ++i) {
    if (snapshots_[i].replied && snapshots_[i].master) out.push_back(i);
  }
  return out;
}

std::uint16_t Planner::key_count(std::size_t node) {
  if (!snapshots_[node].keys) key_count_missing_ = true;
  return snapshots_[node].keys.value_or(0);
}

std::size_t Planner::break_tie(const std::vector<std::size_t>& nodes) {
  std::vector<std::uint8_t> possible;
  for (const std::size_t each : nodes) {
    const auto node = static_cast<std::uint8_t>(each);
    const auto precedes = [&](std::size_t other) {
      return precedence_.contains({static_cast<std::uint8_t>(other), node});
    };
    if (std::ranges::none_of(nodes, precedes)) possible.push_back(node);
  }
  if (possible.size() > 1) plan_.tied_nodes = possible;
  return possible.front();
}

ToolPlan Planner::finish() {
  if (key_count_missing_) {
    plan_ = {.steps = {}, .error = "Can't select a slot owner. Impossible to fix."};
  }
  number_steps(plan_.steps);
  return std::move(plan_);
}

}  // namespace slotlab::oper
