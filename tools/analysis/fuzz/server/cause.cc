#include "tools/analysis/fuzz/server/cause.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/text.h"
#include "tools/analysis/fuzz/server/final_views.h"
#include "tools/analysis/fuzz/server/mechanisms.h"
#include "tools/analysis/fuzz/server/run.h"

namespace slotlab::fuzz::server {
namespace {

class CauseFinder {
 public:
  using Kind = Change::Kind;
  using Match = std::optional<Cause>;

  CauseFinder(const Timeline& timeline, const cluster::Cluster& cluster,
              const RunViolation& violation)
      : timeline_(timeline),
        changes_(timeline.changes()),
        views_(timeline, cluster),
        violation_(violation) {}

  Match find() const {
    const std::string& check = violation_.property;
    if (violation_.is_server_failure()) return explain_server_failure();
    if (check == properties::kValidRedirections) return {};  // the broken rule is the cause
    // A merge explains the slots that both clusters had, and whatever has no other explanation.
    const Change* const merge = find_first(Kind::merge);
    if (merge == nullptr) return explain_check();
    const std::optional<Damage> damage = identify_damage();
    Match other;
    if (damage && !contains_slot(merge->slots, damage->slot)) other = explain_check();
    if (check == properties::kNoUndoneFailover) other = explain_undone_failover();
    if (check == properties::kScriptAssertion) other = explain_any_damage(merge->slots);
    return other ? other : explain_merge(*merge);
  }

 private:
  Match explain_check() const {
    const std::string& check = violation_.property;
    if (check == properties::kTopologyRepliesAgree) {
      return views_.explain_topology_reply(violation_);
    }
    if (check == properties::kFailuresDetected) {
      return views_.explain_failure_flag(violation_);
    }
    if (check == properties::kNoOpenSlots) return explain_open_slot();
    if (check == properties::kValidElections) return explain_election();
    if (check == properties::kNoUndoneFailover) return explain_undone_failover();
    const std::optional<Damage> damage = identify_damage();
    if (!damage || !damage->key.empty()) {
      if (const Match match = find_rejected_payload()) return match;
    }
    if (check == properties::kScriptAssertion) return explain_assertion();
    if (!damage) {
      const Match match = explain_any_damage();
      return match ? match : views_.explain_any_view();
    }
    if (damage->key.empty()) return explain_slot(*damage);
    const bool is_key_lost =
        check == properties::kNoKeyLoss || check == properties::kNoOrphanedKeys;
    const Match match = is_key_lost ? explain_lost_key(*damage) : explain_lost_write(*damage);
    return match ? match : explain_slot({damage->slot});
  }

  std::optional<Damage> identify_damage() const {
    const std::string& key = violation_.key;
    if (std::ranges::count(timeline_.keys(), key) > 0) {
      const bool has_element = violation_.kind == RunViolation::Kind::lost_element;
      return Damage{protocol::key_slot(key), key,
                    timeline_.find_write(key, has_element ? violation_.values[0] : "")};
    }
    if (violation_.slots) return Damage{violation_.slots->first};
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

  // An assertion is arbitrary, so it can fail in a healthy cluster.
  Cause explain_assertion() const {
    if (const Match match = explain_any_damage()) return *match;
    if (const Match match = views_.explain_any_view()) return *match;
    const std::string last =
        describe_last_changes([](const Change& change) { return !change.text.empty(); });
    if (last.empty())
      return {"No role, config epoch or slot owner has changed in this run.", "", ""};
    return {"The last changes in the cluster are: " + last + ".", "", ""};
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
    if (const Match match = views_.explain_slot(damage.slot)) return match;
    // The slot had an owner after its last claim, unless that claim is itself at fault.
    auto start = changes_.begin();
    for (auto change = start; change != changes_.end(); ++change) {
      const bool is_claim = change->kind == Kind::gain || change->kind == Kind::promotion;
      if (is_claim && contains_slot(change->slots, damage.slot)) start = change;
    }
    if (const Match match = search(start, damage)) return match;
    if (const Match match = views_.explain_rival_claim(damage.slot)) return match;
    if (const Match match = search(changes_.begin(), damage)) return match;
    return views_.explain_departed_owner(damage.slot);
  }

  // SOURCE: Redis 8.8.0, verifyClusterConfigWithData.
  Match find_claim_at_start(const Change& merge) const {
    std::set<std::string> restarted;
    for (const Change* each = changes_.data(); each != &merge; ++each) {
      if (each->node != merge.node && each->node != merge.peer) continue;
      if (each->kind == Kind::start) restarted.insert(each->node);
      if (each->kind != Kind::gain || each->reason != Change::Reason::other ||
          !each->peer.empty() || !restarted.contains(each->node) ||
          intersect_ranges(each->slots, merge.slots).empty()) {
        continue;
      }
      return Cause{each->node +
                       " left the cluster, restarted with its old keys, and claimed their "
                       "slots. When it joined again, its claims competed with those of the owners.",
                   "A removed node returns with its old keys", kCampaignEntry};
    }
    return {};
  }

  Cause explain_merge(const Change& merge) const {
    if (merge.reason == Change::Reason::command) {
      if (const Match match = find_claim_at_start(merge)) return *match;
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
      if (change->kind != Kind::release ||
          violation_.nodes != std::vector{change->peer, change->node})
        continue;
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
          violation_.row() != properties::kNoOpenSlots || violation_.nodes.at(0) != change.node) {
        continue;
      }
      return Cause{change.text + ", and no SETSLOT NODE or STABLE ends that.",
                   "A migration is left unfinished", ""};
    }
    return {};
  }

  Match explain_election() const {
    const std::string& winner = violation_.nodes.at(0);
    for (const Change& change : changes_) {
      if (change.reason != Change::Reason::old_votes || change.node != winner) continue;
      const Damage damage{change.slots.empty() ? protocol::Slot{0} : change.slots.front().first};
      if (const Match match = match_mechanism(timeline_, change, damage)) return match;
    }
    if (violation_.kind == RunViolation::Kind::second_winner) {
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
      if (epoch != std::to_string(violation_.epoch)) continue;
      const std::string& first = voters.emplace(change.shard, change.node).first->second;
      if (first == change.node) continue;
      return Cause{fmt::format("{} voted in epoch {}. {} then replaced it, and voted in that epoch "
                               "again.",
                               first, epoch, change.node),
                   "A shard votes twice in one epoch", ""};
    }
    return {};
  }

  // The assertion or the function identifies such a failure. This adds what led to it.
  Match explain_server_failure() const {
    const std::string& node = violation_.nodes.at(0);
    const std::string last = describe_last_changes([&](const Change& change) {
      return change.node == node && !(change.text.empty() && change.args.empty());
    });
    if (last.empty()) return {};
    return Cause{"Just before, " + last + ".", "", ""};
  }

  // Lists the last three matching changes, oldest first.
  std::string describe_last_changes(const auto& matches) const {
    std::vector<std::string> events;
    for (const Change& change : std::views::reverse(changes_)) {
      if (!matches(change)) continue;
      events.insert(events.begin(),
                    change.text.empty()
                        ? fmt::format("{} receives {}", change.node, join_with_spaces(change.args))
                        : change.text.substr(0, change.text.find_last_not_of('.') + 1));
      if (events.size() == 3) break;
    }
    return fmt::format("{}", fmt::join(events, "; "));
  }

  const Timeline& timeline_;
  const std::vector<Change>& changes_;
  const FinalViews views_;
  const RunViolation& violation_;
};

}  // namespace

Cause find_server_cause(const Timeline& timeline, const cluster::Cluster& cluster,
                        const RunViolation& violation) {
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

std::string describe_failure(const RunViolation& violation, bool is_from_file) {
  std::vector<std::string> parts = {format_defect(violation), violation.cause.signature};
  if (is_from_file && !violation.other_checks.empty()) {
    parts.push_back(fmt::format("also violates {}", fmt::join(violation.other_checks, ", ")));
  }
  std::erase(parts, "");
  return fmt::format("{}", fmt::join(parts, "; "));
}

std::string format_cause(const Cause& cause) {
  if (cause.text.empty()) return "unknown";
  if (cause.entry.empty()) return cause.text + " (New: the findings do not list this.)";
  return fmt::format("{} (Known: {}.)", cause.text, cause.entry);
}

}  // namespace slotlab::fuzz::server
