#include "tools/analysis/fuzz/server/cause.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ranges>

#include "models/protocol/key_slot.h"
#include "models/scenario/script.h"
#include "sim/base/text.h"
#include "tools/analysis/fuzz/server/mechanisms.h"
#include "tools/analysis/fuzz/server/run.h"

namespace slotlab::fuzz::server {
namespace {

class CauseFinder {
 public:
  using Kind = Change::Kind;
  using Match = std::optional<Cause>;
  using Node = Timeline::Node;

  CauseFinder(const Timeline& timeline, const cluster::Cluster& cluster,
              const cluster::Violation& violation)
      : timeline_(timeline),
        changes_(timeline.changes()),
        cluster_(cluster),
        violation_(violation) {
    for (const Node& node : timeline.nodes()) {
      if (node.view && cluster.status(node.name) == sim::Status::up) running_.push_back(&node);
    }
  }

  Match find() const {
    const std::string& check = violation_.check;
    if (violation_.is_server_failure()) return explain_server_failure();
    if (check == scenario::kValidRedirections) return {};  // the broken rule is the cause
    // A merge explains the slots that both clusters had, and whatever has no other explanation.
    const Change* const merge = find_first(Kind::merge);
    if (merge == nullptr) return explain_check();
    const std::optional<Damage> damage = identify_damage();
    Match other;
    if (damage && !contains_slot(merge->slots, damage->slot)) other = explain_check();
    if (check == kScriptAssertion) other = explain_any_damage(merge->slots);
    return other ? other : explain_merge(*merge);
  }

 private:
  Match explain_check() const {
    const std::string& check = violation_.check;
    if (check == scenario::kTopologyRepliesAgree) return explain_topology_reply();
    if (check == scenario::kFailuresDetected) return explain_failure_flag();
    if (check == "no-open-slots") return explain_open_slot();
    if (check == cluster::kValidElections) return explain_election();
    if (check == cluster::kNoUndoneFailover) return explain_undone_failover();
    const std::optional<Damage> damage = identify_damage();
    if (!damage || !damage->key.empty()) {
      if (const Match match = find_rejected_payload()) return match;
    }
    if (!damage) return explain_any_damage();
    if (damage->key.empty()) return explain_slot(*damage);
    const bool is_key_lost = check == "no-key-loss" || check == "no-orphaned-keys";
    const Match match = is_key_lost ? explain_lost_key(*damage) : explain_lost_write(*damage);
    return match ? match : explain_slot({damage->slot});
  }

  // The explanations of all properties name a key or a slot. A script's assertion is arbitrary.
  std::optional<Damage> identify_damage() const {
    if (!violation_.detail.empty()) return std::nullopt;
    // A key can have the name of a word of the explanation, so the words before it count first.
    for (const bool needs_context : {true, false}) {
      std::string_view previous;
      for (std::string_view token : split_whitespace(violation_.explanation)) {
        const bool has_context =
            previous == "key" || previous == "stores" || (previous.empty() && token.ends_with(':'));
        if (token.ends_with(':') || token.ends_with(',')) token.remove_suffix(1);
        const auto slot = protocol::parse_slot(token.substr(0, token.find('-')));
        if (slot && previous.starts_with("slot")) return Damage{*slot};
        const std::string key(token);
        if ((has_context || !needs_context) && std::ranges::count(timeline_.keys(), key) > 0) {
          return Damage{protocol::key_slot(key), key,
                        timeline_.find_write(key, violation_.lost_element)};
        }
        previous = token;
      }
    }
    return std::nullopt;
  }

  const Change* find_first(Kind kind) const {
    const auto change = std::ranges::find(changes_, kind, &Change::kind);
    return change == changes_.end() ? nullptr : &*change;
  }

  // Returns the first mechanism from `start` on, or else the first risk.
  Match search(std::vector<Change>::const_iterator start, const Damage& damage) const {
    for (const auto matcher : {match_mechanism, match_risk}) {
      for (auto change = start; change != changes_.end(); ++change) {
        if (const Match match = matcher(timeline_, *change, damage)) return match;
      }
    }
    return {};
  }

  Match explain_any_damage(const SlotRanges& ignored = {}) const {
    for (const auto matcher : {match_mechanism, match_risk}) {
      for (const Change& change : changes_) {
        Damage damage;
        if (!change.slots.empty()) damage.slot = change.slots.front().first;
        if (!change.keys.empty()) damage.slot = protocol::key_slot(change.keys.front());
        if (contains_slot(ignored, damage.slot)) continue;
        if (const Match match = matcher(timeline_, change, damage)) return match;
      }
    }
    return {};
  }

  // The last change that left the key behind decides.
  Match explain_lost_key(const Damage& damage) const {
    for (const Change& change : std::views::reverse(changes_)) {
      if (std::ranges::count(change.keys, damage.key) == 0) continue;
      if (change.kind == Kind::deletion) continue;
      for (const auto matcher : {match_mechanism, match_risk}) {
        if (const Match match = matcher(timeline_, change, damage)) return match;
      }
    }
    return search(changes_.begin(), damage);
  }

  Match explain_lost_write(const Damage& damage) const {
    const auto start = std::ranges::find_if(changes_, [&](const Change& change) {
      return !damage.write || change.time + kMaxReplyLatency >= damage.write->time;
    });
    const Match match = search(start, damage);
    return match ? match : search(changes_.begin(), damage);
  }

  Match explain_slot(const Damage& damage) const {
    if (const Match match = explain_final_views(damage.slot)) return match;
    // The slot had an owner after its last claim, unless that claim is itself at fault.
    auto start = changes_.begin();
    for (auto change = start; change != changes_.end(); ++change) {
      const bool is_claim = change->kind == Kind::gain || change->kind == Kind::promotion;
      if (is_claim && contains_slot(change->slots, damage.slot)) start = change;
    }
    if (const Match match = search(start, damage)) return match;
    if (const Match match = explain_rival_claim(damage.slot)) return match;
    if (const Match match = search(changes_.begin(), damage)) return match;
    return explain_departed_owner(damage.slot);
  }

  Match explain_departed_owner(protocol::Slot slot) const {
    for (const Change& change : std::views::reverse(changes_)) {
      if (change.kind != Kind::new_id || !contains_slot(change.slots, slot)) continue;
      return Cause{fmt::format("{} owned slot {}, and came back with a new ID. It is no longer a "
                               "member of the cluster.",
                               change.node, slot),
                   "A master comes back with a new ID", ""};
    }
    for (const Node* owner : running_) {
      if (!is_claimed(owner->view, slot)) continue;
      for (const Node* node : running_) {
        if (node->cluster == owner->cluster && !node->view->find_node(owner->view->myself().id)) {
          return make_forgotten_owner_cause(*node, *owner, slot);
        }
      }
    }
    return {};
  }

  static Cause make_forgotten_owner_cause(const Node& node, const Node& owner,
                                          protocol::Slot slot) {
    return {fmt::format("{} owns slot {}, but {} has forgotten or never met that node.", owner.name,
                        slot, node.name),
            "A forgotten node owns slots", kCampaignEntry};
  }

  const Node* find_claimant(protocol::Slot slot) const {
    const Node* claimant = nullptr;
    for (const Node* node : running_) {
      // A node that knows no other one has left the cluster.
      if (!is_claimed(node->view, slot) || (node->view->nodes.size() == 1 && running_.size() > 1)) {
        continue;
      }
      if (claimant == nullptr || node->view->myself().epoch > claimant->view->myself().epoch) {
        claimant = node;
      }
    }
    return claimant;
  }

  Match explain_final_views(protocol::Slot slot) const {
    const Node* const claimant = find_claimant(slot);
    for (const Node* node : running_) {
      const protocol::NodeLine* const listed = node->view->find_owner(slot);
      if (listed != nullptr && listed->replica) return make_replica_owner_cause(*node, *listed);
      if (claimant == nullptr || node->cluster != claimant->cluster ||
          node->view->nodes.size() == 1) {
        continue;
      }
      const protocol::NodeLine* const line = node->view->find_node(claimant->view->myself().id);
      if (line == nullptr) return make_forgotten_owner_cause(*node, *claimant, slot);
      if (line == listed) continue;
      if (contains_slot(node->view->myself().importing, slot)) {
        return Cause{fmt::format("{} is still importing slot {}, so it ignores that {} claims it.",
                                 node->name, slot, claimant->name),
                     "An unfinished migration leaves a node importing", kCampaignEntry};
      }
      if (const Match match = explain_stale_address(*node, *line)) return match;
    }
    return claimant == nullptr ? explain_missing_failover(slot) : Match();
  }

  Cause make_replica_owner_cause(const Node& node, const protocol::NodeLine& line) const {
    return {fmt::format("{0} has learned that {1} is a replica, but still lists slots under {1}.",
                        node.name, timeline_.find_name(line.id)),
            "A node lists a replica as the owner of slots", kCampaignEntry};
  }

  Match explain_stale_address(const Node& node, const protocol::NodeLine& line) const {
    const std::string name = timeline_.find_name(line.id);
    const auto peer = std::ranges::find(cluster_.endpoints(), name, &cluster::Endpoint::name);
    if (line.myself || peer == cluster_.endpoints().end() ||
        cluster_.status(name) != sim::Status::up ||
        (line.ip == peer->ip && line.port == peer->port)) {
      return {};
    }
    return Cause{fmt::format("{} has a new address, which {} has not learned.", name, node.name),
                 "A node does not learn the new address of another", ""};
  }

  bool has_running_majority(const properties::LocalView& view) const {
    int balance = 0;
    for (const protocol::NodeLine& line : view.nodes) {
      if (line.slots.empty()) continue;
      balance += std::ranges::count(running_, timeline_.find_name(line.id), &Node::name) ? 1 : -1;
    }
    return balance > 0;
  }

  Match explain_missing_failover(protocol::Slot slot) const {
    for (const Node* replica : running_) {
      const protocol::NodeLine* const owner = replica->view->find_owner(slot);
      if (owner == nullptr || owner->id != replica->view->myself().master_id) continue;
      const std::string master = timeline_.find_name(owner->id);
      if (std::ranges::count(running_, master, &Node::name) > 0) continue;
      const auto make = [&](const char* reason, const char* signature, const char* entry) {
        return Cause{fmt::format("{} is gone, and {} does not replace it: {}.", master,
                                 replica->name, reason),
                     signature, entry};
      };
      if (owner->no_addr && !owner->fail) {
        return make("another ID replied at its address before it was flagged as failing",
                    "A master without an address is never flagged as failing", kCampaignEntry);
      }
      if (!owner->fail) {
        return make("no majority of the masters reports the failure",
                    "A failure is not confirmed by a majority", "");
      }
      if (!has_running_majority(*replica->view)) {
        return make("no majority of the masters is running to elect it",
                    "A failover lacks a majority", "");
      }
      if (replica->sync != Change::Sync::done) {
        return make("it has not synced since its restart or its change of master",
                    "A replica that has not synced does not fail over", kCampaignEntry);
      }
      return make("it wins no election", "A replica wins no election", "");
    }
    return {};
  }

  Match explain_rival_claim(protocol::Slot slot) const {
    const Node* const claimant = find_claimant(slot);
    for (const Node* node : running_) {
      const protocol::NodeLine* const listed = node->view->find_owner(slot);
      if (claimant == nullptr || listed == nullptr || node->cluster != claimant->cluster ||
          listed->id == claimant->view->myself().id ||
          listed->epoch < claimant->view->myself().epoch) {
        continue;
      }
      return Cause{fmt::format("{} lists slot {} under {} with config epoch {}. It therefore "
                               "ignores the claim of {}, which has epoch {}.",
                               node->name, slot, timeline_.find_name(listed->id), listed->epoch,
                               claimant->name, claimant->view->myself().epoch),
                   "A former owner outranks the owner in one view", ""};
    }
    return {};
  }

  static Cause explain_merge(const Change& merge) {
    if (merge.reason == Change::Reason::command) {
      return Cause{fmt::format("{} met {}, which claims the same slots in another cluster. The "
                               "greater config epoch takes them.",
                               merge.node, merge.peer),
                   "MEET joins two clusters", ""};
    }
    return Cause{fmt::format("{} and {} belong to different clusters. One received a MEET for the "
                             "previous holder of its address, and the clusters merged.",
                             merge.node, merge.peer),
                 "A reused address merges two clusters", kCampaignEntry};
  }

  Match find_rejected_payload() const {
    const Change* const change = find_first(Kind::rejected_payload);
    if (change == nullptr || !change->after) return {};
    const bool is_replica = change->after->myself().replica;
    return Cause{fmt::format("{} runs an older release, and rejected the RDB version of a migrated "
                             "key. The migration continued without it.",
                             change->node),
                 is_replica ? "An old replica rejects migrated keys"
                            : "An old master rejects the keys of an atomic migration",
                 make_finding_entry(is_replica ? 2 : 3)};
  }

  Match explain_undone_failover() const {
    for (auto change = changes_.begin(); change != changes_.end(); ++change) {
      const std::string text = fmt::format("from {} to {} ", change->peer, change->node);
      if (change->kind != Kind::release || violation_.explanation.find(text) == text.npos) continue;
      const Damage damage{change->slots.front().first};
      if (const Match match = match_mechanism(timeline_, *change, damage)) return match;
    }
    return {};
  }

  Match explain_open_slot() const {
    const std::optional<Damage> damage = identify_damage();
    for (const Change& change : std::views::reverse(changes_)) {
      if (!damage || (change.kind != Kind::import && change.kind != Kind::migration) ||
          !contains_slot(change.slots, damage->slot) ||
          violation_.explanation.find(" on " + change.node + ":") == std::string::npos) {
        continue;
      }
      return Cause{change.text + ", and no SETSLOT NODE or STABLE ends that.",
                   "A migration is left unfinished", ""};
    }
    return {};
  }

  Match explain_election() const {
    const std::string winner = violation_.explanation.substr(0, violation_.explanation.find(' '));
    for (const Change& change : changes_) {
      if (change.reason != Change::Reason::old_votes || change.node != winner) continue;
      const Damage damage{change.slots.empty() ? protocol::Slot{0} : change.slots.front().first};
      if (const Match match = match_mechanism(timeline_, change, damage)) return match;
    }
    if (violation_.explanation.find("has won before") != std::string::npos) {
      return explain_double_vote();
    }
    return Cause{winner +
                     " counted the votes for an election that had expired, when they arrived "
                     "during its next one.",
                 "Late votes win the next election", kCampaignEntry};
  }

  Match explain_double_vote() const {
    std::map<unsigned, std::string> voters;  // by shard
    for (const Change& change : changes_) {
      if (change.text.find("Failover auth granted") == std::string::npos) continue;
      const std::string epoch = change.text.substr(change.text.rfind(' ') + 1);
      if (violation_.explanation.find("epoch " + epoch + ",") == std::string::npos) continue;
      const std::string& first = voters.emplace(change.shard, change.node).first->second;
      if (first == change.node) continue;
      return Cause{fmt::format("{} voted in epoch {}. {} then replaced it, and voted in that epoch "
                               "again.",
                               first, epoch, change.node),
                   "A shard votes twice in one epoch", ""};
    }
    return {};
  }

  Match explain_topology_reply() const {
    for (const Node* node : running_) {
      if (!violation_.explanation.starts_with("on " + node->name + ",")) continue;
      for (const protocol::NodeLine& line : node->view->nodes) {
        if (line.replica && !line.slots.empty()) return make_replica_owner_cause(*node, line);
      }
      for (const protocol::NodeLine& line : node->view->nodes) {
        for (const protocol::NodeLine& other : node->view->nodes) {
          if (&other == &line || !line.master || !other.master || line.slots.empty() ||
              line.shard_id.empty() || line.shard_id != other.shard_id) {
            continue;
          }
          return Cause{
              fmt::format("In the view of {}, the masters {} and {} have the same shard "
                          "ID. The reply has the slots of only one.",
                          node->name, timeline_.find_name(line.id), timeline_.find_name(other.id)),
              "CLUSTER SHARDS omits slots", kCampaignEntry};
        }
      }
    }
    return {};
  }

  Match explain_failure_flag() const {
    for (const Node* node : running_) {
      for (const protocol::NodeLine& line : node->view->nodes) {
        if (const Match match = explain_stale_address(*node, line)) return match;
        const std::string name = timeline_.find_name(line.id);
        if (!line.slots.empty() || line.fail ||
            !violation_.explanation.starts_with(name + " is down, but " + node->name + " ")) {
          continue;
        }
        return Cause{fmt::format("{} missed the FAIL message about {}. Gossip omits a disconnected "
                                 "node without slots, so it collects no failure reports.",
                                 node->name, name),
                     "A dead replica stays fail?", kCampaignEntry};
      }
    }
    return {};
  }

  // The assertion or the function identifies such a failure. This adds what led to it.
  Match explain_server_failure() const {
    const std::string node = violation_.explanation.substr(0, violation_.explanation.find(':'));
    std::vector<std::string> events;  // the last ones, oldest first
    for (const Change& change : std::views::reverse(changes_)) {
      if (change.node != node || (change.text.empty() && change.args.empty())) continue;
      events.insert(events.begin(),
                    change.text.empty()
                        ? fmt::format("{} receives {}", node, join_with_spaces(change.args))
                        : change.text.substr(0, change.text.find_last_not_of('.') + 1));
      if (events.size() == 3) break;
    }
    if (events.empty()) return {};
    return Cause{fmt::format("Just before, {}.", fmt::join(events, "; ")), "", ""};
  }

  const Timeline& timeline_;
  const std::vector<Change>& changes_;
  const cluster::Cluster& cluster_;
  const cluster::Violation& violation_;
  std::vector<const Node*> running_;  // those whose view is known
};

}  // namespace

cluster::Cause find_server_cause(const Timeline& timeline, const cluster::Cluster& cluster,
                                 const cluster::Violation& violation) {
  Cause cause = CauseFinder(timeline, cluster, violation).find().value_or(Cause{});
  std::set<std::string> edited;
  for (const Change& change : timeline.changes()) {
    if (change.kind == Change::Kind::edit) edited.insert(change.node);
  }
  if (!cause.text.empty() && !edited.empty()) {
    cause.text += fmt::format(" The script has edited nodes.conf on {}.", fmt::join(edited, ", "));
  }
  return cause;
}

std::string describe_failure(const cluster::Violation& violation, bool is_from_file) {
  std::vector<std::string> parts = {violation.detail, violation.cause.signature};
  if (is_from_file && !violation.other_checks.empty()) {
    parts.push_back(fmt::format("also violates {}", fmt::join(violation.other_checks, ", ")));
  }
  std::erase(parts, "");
  return fmt::format("{}", fmt::join(parts, "; "));
}

std::string format_cause(const cluster::Cause& cause) {
  if (cause.text.empty()) return "unknown";
  if (cause.entry.empty()) return cause.text + " (New: the findings do not list this.)";
  return fmt::format("{} (Known: {}.)", cause.text, cause.entry);
}

}  // namespace slotlab::fuzz::server
