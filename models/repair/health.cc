// Compares the nodes' views. A slot owner counts as healthy only if its own view was read and every
// other view lists it as a connected master without a failure flag.
#include "models/repair/health.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <bitset>

#include "models/node/persistence/nodes_text.h"
#include "sim/base/quantities.h"

namespace slotlab::repair {
namespace {

using node::NodeLine;
using SlotSet = std::bitset<protocol::kSlots>;

SlotSet make_slot_set(const NodeLine& line) {
  SlotSet slots;
  for (const protocol::SlotRange& range : line.slots) {
    for (std::size_t slot = range.first; slot <= range.last; ++slot) slots.set(slot);
  }
  return slots;
}

std::string format_address(const NodeLine& line) {
  return line.ip.empty() || line.port == 0 ? "" : fmt::format("{}:{}", line.ip, line.port);
}

std::string format_list(const std::set<std::string>& items) {
  return fmt::format("{}", fmt::join(items, ", "));
}

// One node, as all views describe it.
struct Member {
  std::optional<NodeLine> self;
  std::map<std::string, NodeLine> seen_by;  // by the id of the peer
  const NodeLine& line() const { return self ? *self : seen_by.begin()->second; }
};

class HealthCheck {
 public:
  explicit HealthCheck(const Evidence& evidence) : evidence_(evidence) {}

  Health run() {
    // Rejects output without a `myself` line, two outputs of one node, and the like.
    if (!evidence_.dumps.empty()) {
      const auto cluster = scenario::import_dumps(evidence_.dumps, {.dialect = evidence_.dialect});
      for (const scenario::NodeSpec& node : cluster.scenario.nodes) {
        addresses_[node.id->value] = cluster.addresses.at(node.name.value);
      }
    } else {
      out_.unknown.emplace_back("CLUSTER NODES is missing: add the output of every master");
    }
    for (const scenario::NodesDump& dump : evidence_.dumps) add_view(dump);
    for (const std::string& node : evidence_.cluster_down)
      out_.cluster_down.push_back(address(node));
    std::ranges::sort(out_.cluster_down);
    out_.anomalies.insert(out_.anomalies.end(), evidence_.pasted.anomalies.begin(),
                          evidence_.pasted.anomalies.end());
    remove_unjoined_nodes();
    if (views_.empty() || !check_one_cluster()) return std::move(out_);
    for (const auto& [id, member] : members_) check_member(id, member);
    report_groups();
    if (check_slot_maps()) {
      for (const View& view : views_) out_.dumps.push_back(*view.dump);
    }
    return std::move(out_);
  }

 private:
  struct View {
    const scenario::NodesDump* dump;
    std::string id;
    std::vector<NodeLine> lines;  // without handshakes
  };

  const std::string& address(const std::string& id) const {
    const auto it = addresses_.find(id);
    return it == addresses_.end() ? id : it->second;
  }

  void add_view(const scenario::NodesDump& dump) {
    std::vector<NodeLine> lines = node::parse_nodes_text(dump.text, dump.file).nodes;
    for (const NodeLine& line : lines) {
      if (line.handshake) handshakes_.insert(format_address(line));
    }
    std::erase_if(lines, [](const NodeLine& line) { return line.handshake; });
    const std::string id = std::ranges::find_if(lines, &NodeLine::myself)->id;
    for (const NodeLine& line : lines) {
      if (line.myself) {
        members_[id].self = line;
        claimed_ |= make_slot_set(line);
      } else {
        members_[line.id].seen_by[id] = line;
      }
    }
    views_.push_back({&dump, id, std::move(lines)});
  }

  void remove_unjoined_nodes() {
    std::erase_if(views_, [&](const View& view) {
      const bool alone = view.lines.size() == 1 && members_.at(view.id).seen_by.empty();
      if (!alone || !view.lines.front().slots.empty()) return false;
      out_.problems.push_back(
          {address(view.id) + " is in no cluster: it knows no other node and owns no slot",
           "It is new, was reset or lost its nodes.conf. Back up any keys that it has. Join it to "
           "the existing cluster (CLUSTER MEET, then CLUSTER REPLICATE), or create a cluster if "
           "there is none. Do not assign slots to it while it is alone."});
      unjoined_ = true;
      members_.erase(view.id);
      return true;
    });
  }

  // Whether all views are connected through the nodes that they list.
  bool check_one_cluster() {
    std::set<std::string> reached = {views_.front().id};
    const auto is_reached = [&](const NodeLine& line) { return reached.contains(line.id); };
    for (std::size_t before = 0; before != reached.size();) {
      before = reached.size();
      for (const View& view : views_) {
        if (std::ranges::none_of(view.lines, is_reached)) continue;
        for (const NodeLine& line : view.lines) reached.insert(line.id);
      }
    }
    for (const View& view : views_) {
      if (reached.contains(view.id)) continue;
      out_.problems.push_back(
          {fmt::format("{} and {} are in different clusters: they list no node in common",
                       address(views_.front().id), address(view.id)),
           "Diagnose each cluster separately. Do not join them: if two masters claim a slot, one "
           "of them deletes its keys."});
      return false;
    }
    return true;
  }

  void check_member(const std::string& id, const Member& member) {
    const std::string& name = address(id);
    const NodeLine& own = member.line();
    std::set<std::string> flags, observers, peer_addresses;
    SlotSet listed = make_slot_set(own);
    bool linked = own.master && !own.replica && !own.fail && !own.pfail && !own.no_addr;
    for (const auto& [peer, line] : member.seen_by) {
      if (line.fail) flags.insert("fail");
      if (line.pfail) flags.insert("fail?");
      if (line.no_addr) flags.insert("noaddr");
      if (line.fail || line.pfail || line.no_addr) observers.insert(address(peer));
      linked = linked && line.connected && line.master && !format_address(line).empty();
      peer_addresses.insert(format_address(line));
      listed |= make_slot_set(line);
    }
    const std::size_t owned = (member.self ? make_slot_set(own) : listed & ~claimed_).count();
    const std::string flagged =
        fmt::format("is flagged {} by {}", format_list(flags), format_list(observers));
    if (owned > 0 && !flags.empty()) {
      out_.blockers.push_back(fmt::format("slot owner {} is failing", name));
      if (!member.self) return report_failed_owner(id, owned, flagged);
      partitioned_.insert(name);
    } else if (owned > 0 && !linked) {
      out_.anomalies.push_back(
          fmt::format("slot owner {} is not a connected master in every view", name));
      out_.blockers.push_back(out_.anomalies.back());
    } else if (!flags.empty()) {
      const std::string role = own.master_id.empty() ? fmt::format("id {}, no slots", id)
                                                     : "replica of " + address(own.master_id);
      out_.warnings.push_back(fmt::format("{} ({}) {}", name, role, flagged));
      if (!member.self && (flags.contains("fail") || flags.contains("noaddr"))) {
        out_.warnings.back() += own.replica
                                    ? ". Restart, replace or remove it"
                                    : ". Its keys were not checked: if it was importing a slot, it "
                                      "may hold the only copy of some keys. Back up its data files "
                                      "before you restart, replace or remove it";
        if (!own.replica) out_.unchecked.push_back(name);
        out_.retired.insert(id);
        return;
      }
    }
    if (const auto failure = evidence_.failures.find(id); failure != evidence_.failures.end()) {
      out_.unknown.push_back(fmt::format("{}: {}", name, failure->second));
      if (!own.replica) out_.blockers.push_back(fmt::format("a query to master {} failed", name));
      if (!own.replica && !member.self) out_.missing.push_back(name);
    } else if (!member.self && (!own.replica || evidence_.live)) {
      unread_.insert(name);
    }
    if (own.replica) return check_replica(own);
    if (owned == 0 && evidence_.pasted.with_keys.contains(name)) {
      out_.anomalies.push_back(fmt::format("master {} owns no slot, but INFO lists keys", name));
    }
    if (peer_addresses.size() > 1 || name.find(':') == name.npos) {
      out_.blockers.push_back(fmt::format("the views give no single address for {}", name));
    }
    if (!master_addresses_.insert(name).second) {
      out_.anomalies.push_back(fmt::format("two masters have the address {}", name));
      out_.blockers.push_back(out_.anomalies.back());
    }
  }

  void check_replica(const NodeLine& line) {
    const auto warn = [&](const char* message) {
      out_.warnings.push_back(fmt::format("replica {} {}", address(line.id), message));
    };
    if (line.master_id.empty()) {
      warn("has no known master, and may hold the only copy of that master's keys");
      out_.blockers.push_back(fmt::format("the master of replica {} is unknown", address(line.id)));
      return;
    }
    if (evidence_.disconnected_replicas.contains(line.id)) warn("is not connected to its master");
    const auto master = members_.find(line.master_id);
    const std::string shard = master == members_.end() ? "" : master->second.line().shard_id;
    if (!shard.empty() && !line.shard_id.empty() && shard != line.shard_id) {
      warn("has another shard id than its master; some versions refuse to load such a nodes.conf");
    }
  }

  void report_failed_owner(const std::string& id, std::size_t slots, const std::string& flagged) {
    std::set<std::string> replicas;
    for (const auto& [other, member] : members_) {
      if (member.line().master_id == id) replicas.insert(address(other));
    }
    std::string next =
        "Find out whether it is down or only unreachable (network, changed address). If it is "
        "down, restart it with its nodes.conf and its data";
    next +=
        replicas.empty()
            ? ". No replica of it is listed: without its data, its keys must come from a backup."
            : fmt::format(
                  "; a master that restarts empty also empties its replicas. No failover plan "
                  "is given, because replication offsets were not read. If it is permanently "
                  "down, compare INFO replication and INFO keyspace on its replicas ({}) "
                  "before a manual failover: promoting a stale or empty replica loses keys.",
                  format_list(replicas));
    out_.problems.push_back(
        {fmt::format("Master {} owns {} and {}", address(id), format_count(slots, "slot"), flagged),
         next, address(id)});
    if (const auto failure = evidence_.failures.find(id); failure != evidence_.failures.end()) {
      out_.unknown.push_back(fmt::format("{}: {}", address(id), failure->second));
    }
  }

  void report_groups() {
    if (!partitioned_.empty()) {
      out_.problems.push_back(
          {"Slot owners that returned their view are flagged as failing by other nodes: " +
               format_list(partitioned_),
           "Check that they still run, and that the other nodes reach their cluster bus ports at "
           "these addresses. If the addresses have changed, send CLUSTER MEET with each new "
           "address to one node. After a restart the flags clear within a few node timeouts."});
    }
    if (!unread_.empty()) {
      out_.missing.insert(out_.missing.end(), unread_.begin(), unread_.end());
      out_.unknown.push_back("CLUSTER NODES is missing from " + format_list(unread_));
      out_.blockers.push_back(out_.unknown.back());
    }
    if (!handshakes_.empty()) {
      out_.warnings.push_back(fmt::format(
          "the handshake with {} has not finished. If that persists, check its cluster bus port",
          format_list(handshakes_)));
    }
  }

  // Returns whether any slot is assigned.
  bool check_slot_maps() {
    std::map<std::string, SlotSet> first;
    bool any = false;
    for (const View& view : views_) {
      std::map<std::string, SlotSet> owners;
      SlotSet assigned, served;
      for (const NodeLine& line : view.lines) {
        if (line.slots.empty()) continue;
        const SlotSet& slots = owners[line.id] = make_slot_set(line);
        if ((assigned & slots).any()) out_.views_agree = false;
        assigned |= slots;
        if (!line.fail) served |= slots;
        if (line.myself) out_.slots[view.id].owned = slots.count();
      }
      out_.slots[view.id].unserved = (~served).count();
      if (&view == &views_.front()) first = owners;
      out_.views_agree = out_.views_agree && owners == first;
      out_.covered = out_.covered && assigned.all();
      any = any || assigned.any();
    }
    if (!out_.covered && unjoined_) {
      out_.blockers.emplace_back("a node outside the cluster may hold keys of unassigned slots");
    }
    if (!any) {
      out_.problems.push_back(
          {"No slot is assigned in any view",
           "If these nodes belong to an existing cluster, diagnose one of its masters. Otherwise "
           "the creation of the cluster did not finish."});
    }
    return any;
  }

  const Evidence& evidence_;
  std::vector<View> views_;
  std::map<std::string, Member> members_;         // by id
  std::map<std::string, std::string> addresses_;  // by id
  SlotSet claimed_;                               // on some `myself` line
  std::set<std::string> handshakes_, partitioned_, unread_, master_addresses_;  // addresses
  bool unjoined_ = false;
  Health out_;
};

}  // namespace

Health check_health(const Evidence& evidence) { return HealthCheck(evidence).run(); }

}  // namespace slotlab::repair
