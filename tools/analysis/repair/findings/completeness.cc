// A slot owner counts as healthy only if its own view was read and every other view lists it as a
// connected master without a failure flag.
#include <fmt/format.h>

#include <algorithm>

#include "tools/analysis/repair/findings/checks.h"

namespace slotlab::repair {
namespace {

void add_blocking_anomaly(Diagnosis& out, const std::string& text) {
  out.anomalies.push_back(text);
  out.blockers.push_back(text);
}

void check_queries(const Evidence& evidence, Diagnosis& out) {
  Names unread;
  for (const auto& [name, member] : out.topology.members) {
    if (member.is_retired() || (member.is_down() && member.line.replica)) continue;
    const bool has_view = member.outside || out.topology.views.contains(name);
    const bool master = !member.line.replica;
    if (!member.facts.failure.empty()) {
      out.unknown.push_back(fmt::format("{}: {}", name, member.facts.failure));
      if (master) out.blockers.push_back(fmt::format("a query to master {} failed", name));
    } else if (!has_view && (master || evidence.live) && !(member.is_down() && member.is_owner())) {
      unread.insert(name);
    }
    if (master && !has_view && !member.is_down()) out.missing.insert(name);
  }
  if (!evidence.unreachable.empty()) {
    out.unknown.push_back("a command could not connect to " + format_names(evidence.unreachable));
  }
  if (unread.empty()) return;
  out.unknown.push_back("CLUSTER NODES is missing from " + format_names(unread));
  out.blockers.push_back(out.unknown.back());
}

void check_master_lines(const Member& master, Diagnosis& out) {
  const protocol::NodeLine& own = master.line;
  bool linked = own.master && !own.fail && !own.pfail && !own.no_addr && !own.handshake;
  Names addresses;
  for (const auto& [viewer, line] : master.seen_by) {
    linked = linked && line.connected && line.master;
    addresses.insert(get_address(line).text());
  }
  if (master.is_owner() && !master.flags.empty()) {
    out.blockers.push_back(fmt::format("slot owner {} is failing", master.name));
  } else if (master.is_owner() && !linked) {
    add_blocking_anomaly(
        out, fmt::format("slot owner {} is not a connected master in every view", master.name));
  }
  if (master.facts.reports_replica)
    add_blocking_anomaly(out, fmt::format("master {} is a replica according to INFO", master.name));
  const std::string ambiguous = "the views give no single address for " + master.name;
  if (!master.peer_address.is_known() || addresses.contains(":0")) {
    add_blocking_anomaly(out, ambiguous);
  } else if (addresses.size() > 1) {
    out.blockers.push_back(ambiguous);
  }
}

// Returns how INFO contradicts that `replica` follows `master`, or an empty string.
std::string describe_replica_conflict(const Evidence& evidence, const Topology& topology,
                                      const Member& replica, const Member& master) {
  const NodeFacts& facts = replica.facts;
  if (facts.reports_master) return "it is a master";
  if (facts.master_link_down || master.is_down()) return "";
  if (facts.reports_replica && !facts.master_link_up && facts.master_address.port != 0)
    return "master_link_status is missing";
  const std::string& id = facts.replication.id;
  const ReplicationState stream = facts.master_replication.value_or(master.facts.replication);
  if (!id.empty() && !stream.id.empty() && id != stream.id) return "it has another master_replid";
  const Address& used = facts.master_address;
  if (evidence.live || used.host.empty()) return "";
  const auto is_used = [&](const protocol::NodeLine& line) {
    return (used.host == line.ip || used.host == line.hostname) &&
           (used.port == 0 || used.port == line.port ||
            used.port + kBusPortOffset == line.bus_port);
  };
  if (is_used(master.line) ||
      std::ranges::any_of(master.seen_by, [&](const auto& each) { return is_used(each.second); }))
    return "";
  // A master can have further addresses, which CLUSTER NODES does not list.
  if (!id.empty() && id == stream.id && !topology.members.contains(used.text())) return "";
  return "it connects to " + (used.port == 0 ? used.host : used.text());
}

void check_replica_replies(const Evidence& evidence, Diagnosis& out) {
  std::map<std::string, std::uint64_t> connected;  // by master
  for (const auto& [name, replica] : out.topology.members) {
    if (replica.master.empty() || replica.is_down()) continue;
    if (!replica.facts.master_link_down) ++connected[replica.master];
    const std::string conflict =
        describe_replica_conflict(evidence, out.topology, replica, out.topology.at(replica.master));
    if (conflict.empty()) continue;
    out.anomalies.push_back(fmt::format("{} is listed as a replica of {}, but in INFO {}", name,
                                        replica.master, conflict));
  }
  for (const auto& [name, count] : connected) {
    const auto reported = out.topology.at(name).facts.connected_replicas;
    if (evidence.live || reported.value_or(count) >= count) continue;
    out.anomalies.push_back(
        fmt::format("INFO of {} has connected_slaves:{}, but the views list {}; add INFO "
                    "replication of its replicas",
                    name, *reported, count));
  }
}

void check_view_formats(Diagnosis& out) {
  for (const auto& [viewer, view] : out.topology.views) {
    if (view.format == View::Format::nodes_conf) {
      out.anomalies.push_back(view.location() +
                              ": nodes.conf does not show whether the node is running");
    } else if (view.format == View::Format::shards) {
      out.unknown.push_back(view.location() +
                            ": CLUSTER SHARDS does not show open slots or fail? flags");
    } else if (view.format == View::Format::slots) {
      out.unknown.push_back(view.location() +
                            ": CLUSTER SLOTS does not show open slots or failed nodes");
    }
    if (view.partial && view.format != View::Format::check) {
      out.unknown.push_back(view.location() + ": this output is an excerpt");
      out.blockers.push_back(out.unknown.back());
    }
  }
}

// Also covers the views of replicas, which SlotStatus omits.
void check_slot_maps(Diagnosis& out) {
  Names viewers;
  SlotSet differing;
  for (const auto& [viewer, view] : out.topology.views) {
    SlotSet assigned, wrong;
    for (const protocol::NodeLine& line : view.table.nodes) {
      if (line.slots.empty()) continue;
      const SlotSet slots = make_slot_set(line);
      wrong |= slots & ~out.topology.find_by_id(line.id)->slots;
      assigned |= slots;
    }
    if (!view.partial) wrong |= ~assigned;
    out.covered = out.covered && (view.partial || assigned.all());
    if (wrong.any()) viewers.insert(viewer);
    differing |= wrong;
  }
  if (viewers.empty()) return;
  out.anomalies.push_back(fmt::format("the slot maps of {} differ from the owners' claims for {}",
                                      format_names(viewers),
                                      format_slot_list(list_slots(differing))));
}

}  // namespace

void check_completeness(const Evidence& evidence, Diagnosis& out) {
  if (out.topology.members.empty())
    out.unknown.emplace_back("CLUSTER NODES is missing from every node");
  if (evidence.redacted) {
    out.unknown.emplace_back("the input lacks the real id or address of some nodes");
    out.blockers.push_back(out.unknown.back());
  }
  check_queries(evidence, out);
  Names addresses;
  for (const auto& [name, member] : out.topology.members) {
    if (member.line.replica || member.outside || member.is_retired()) continue;
    check_master_lines(member, out);
    if (member.peer_address.is_known() && !addresses.insert(member.peer_address.text()).second) {
      add_blocking_anomaly(out, "two masters have the address " + member.peer_address.text());
    }
  }
  check_replica_replies(evidence, out);
  check_view_formats(out);
  check_slot_maps(out);
}

}  // namespace slotlab::repair
