// The helpers that the checks share.
#include "tools/analysis/repair/findings/checks.h"

#include <fmt/format.h>

#include <algorithm>

namespace slotlab::repair {

void add_command(oper::Plan& plan, const Member& to, std::vector<oper::CommandArg> args) {
  plan.push_back(oper::make_command_step(to.name, std::move(args)));
  plan.back().error_policy = oper::kStopOnFailure;
}

void add_meet(oper::Plan& plan, const Member& to, const Member& peer) {
  std::vector<oper::CommandArg> args = {"CLUSTER", "MEET", oper::address_arg(peer.name)};
  const std::uint16_t bus_port = peer.line.bus_port;
  if (bus_port != 0 && bus_port != peer.peer_address.port + kBusPortOffset) {
    args.emplace_back(std::to_string(bus_port));
  }
  add_command(plan, to, std::move(args));
}

void add_replicate(oper::Plan& plan, const Member& to, const Member& master) {
  add_command(plan, to, {"CLUSTER", "REPLICATE", oper::id_arg(master.name)});
  // "Unknown node" until the handshake completes.
  if (to.outside) plan.back().error_policy = {oper::OnError::retry, oper::OnNoReply::stop, 100};
}

void add_forget(oper::Plan& plan, const Topology& topology, const Member& stale) {
  for (const auto& [name, member] : topology.members) {
    if (member.is_down() || member.outside || stale.unknown_to.contains(name)) continue;
    add_command(plan, member, {"CLUSTER", "FORGET", oper::id_arg(stale.name)});
    // Since Redis 7.2, gossip propagates the first FORGET.
    plan.back().ignored_errors = {"ERR Unknown node"};
  }
}

void add_slots_command(oper::Plan& plan, const Member& to, const std::string& name,
                       const std::vector<protocol::Slot>& slots) {
  const bool ranges = to.facts.version.empty() || parse_release(to.facts.version).second >= 700;
  std::vector<oper::CommandArg> args = {"CLUSTER", ranges ? name + "RANGE" : name};
  for (std::size_t i = 0; i < slots.size(); ++i) {
    const bool first = i == 0 || slots[i - 1] + 1 != slots[i];
    const bool last = i + 1 == slots.size() || slots[i] + 1 != slots[i + 1];
    if (first || !ranges) args.emplace_back(std::to_string(slots[i]));
    if (last && ranges) args.emplace_back(std::to_string(slots[i]));
  }
  add_command(plan, to, std::move(args));
}

std::string describe_flags(const Member& member) {
  return fmt::format("is flagged {} by {}", format_names(member.flags),
                     format_names(member.flagged_by));
}

std::vector<const Member*> list_running_replicas(const Topology& topology, const Member& master) {
  std::vector<const Member*> replicas = topology.list_replicas(master);
  std::erase_if(replicas, [](const Member* replica) { return replica->is_down(); });
  return replicas;
}

Names list_unreplicated_owners(const Topology& topology) {
  Names owners;
  for (const auto& [name, member] : topology.members) {
    if (member.is_owner() && !member.is_down()) owners.insert(name);
  }
  for (const auto& [name, member] : topology.members) {
    if (!member.is_down()) owners.erase(member.master);
  }
  return owners;
}

bool has_disputed_slots(const Topology& topology) {
  SlotSet claimed;
  for (const auto& [name, member] : topology.members) {
    // Member::slots omits what a master that did not reply may still claim.
    const SlotSet slots = member.is_down() ? member.slots : make_slot_set(member.line);
    if ((claimed & slots).any()) return true;
    claimed |= slots;
  }
  return false;
}

bool has_finding(const Diagnosis& diagnosis, FindingKind kind) {
  return std::ranges::any_of(diagnosis.findings, [&](const Finding& finding) {
    return finding.kind == kind && !finding.warning;
  });
}

}  // namespace slotlab::repair
