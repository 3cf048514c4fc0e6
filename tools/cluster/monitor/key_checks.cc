// Checks the values, copies and TTLs of keys against what the history says was written.
#include <algorithm>

#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/cluster/monitor/checks.h"

namespace slotlab::cluster {
namespace {

// Whether the state of its slot explains why a key cannot be read: it has no running owner, the
// cluster is down, or it is open and a repair may still follow.
bool is_slot_unserved(const Evidence& evidence, const std::string& key) {
  const protocol::Slot slot = protocol::key_slot(key);
  bool has_running_owner = false, is_cluster_down = false, is_redirected = false;
  for (const NodeSnapshot& node : evidence.members.nodes) {
    if (node.status != sim::Status::up || !node.view) continue;
    if (!node.view->state_ok) is_cluster_down = true;
    if (node.view->claims(slot)) has_running_owner = true;
    if (node.view->claims(slot) && contains_slot(node.view->myself().migrating, slot))
      is_redirected =
          lists_key(node, slot, key) == false && has_copy(key, evidence.members) == true;
  }
  // The final read follows ASK even in a cluster that is down, so its failure has another cause.
  if (is_cluster_down && !is_redirected) return true;
  if (!has_running_owner) return true;
  return evidence.history.is_tool_test() &&
         is_violated(properties::evaluate_property(properties::kNoOpenSlots, evidence.members,
                                                   {{slot, slot}}));
}

// No client can read `key`, which `check` needs. That is a violation, unless the state of the slot
// explains it. The caller then knows whether that state has been reported.
Judgement judge_failed_read(const Evidence& evidence, const char* check, const std::string& key) {
  if (evidence.history.values.has_denied_access())
    return {.unchecked = {Unchecked{check, "a node denies access to a key"}}};
  if (is_slot_unserved(evidence, key))
    return {.unchecked = {Unchecked{check, "no node serves a key", key}}};
  Violation violation{.property = check, .kind = Violation::Kind::unreadable_key, .key = key};
  violation.set_rating(evidence.history.rate_loss(key, kKeyExists, evidence.lost_nodes));
  return {.violations = {violation}};
}

// Reports a loss if no node stores `key` with one of the `valid` contents.
std::optional<Violation> find_missing(const Evidence& evidence, const std::string& key,
                                      const KeyContents& valid) {
  if (!evidence.lost_nodes.empty() && evidence.history.is_write_destroyed(key, valid))
    return {{.property = properties::kNoLostWrites, .kind = Violation::Kind::lost_key, .key = key}};
  if (valid.contains(kKeyAbsent) || has_copy(key, evidence.members).value_or(true))
    return std::nullopt;
  Violation violation{
      .property = properties::kNoLostWrites, .kind = Violation::Kind::unlisted_key, .key = key};
  violation.set_rating(evidence.history.rate_loss(key, kKeyExists, evidence.lost_nodes));
  return violation;
}

// No node serves the key. It still counts as lost if find_missing() has found a `loss`. As in the
// model, a loss that a fault excuses is not reported while some node is not running, because that
// node may still have the key.
Judgement judge_unserved(const Evidence& evidence, const char* check, const std::string& key,
                         std::optional<Violation> loss) {
  const auto is_up = [](const NodeSnapshot& node) { return node.status == sim::Status::up; };
  if (!loss || (!loss->excuse.empty() && !std::ranges::all_of(evidence.members.nodes, is_up)))
    return judge_failed_read(evidence, check, key);
  loss->property = check;
  return {.violations = {*loss}};
}

}  // namespace

std::optional<bool> lists_key(const NodeSnapshot& node, protocol::Slot slot,
                              const std::string& key) {
  const auto* const keys = find_or_null(node.keys, slot);
  if (keys && std::ranges::binary_search(*keys, key, ShortTextLess())) return true;
  return keys && node.error.empty() ? std::optional(false) : std::nullopt;
}

std::optional<bool> has_copy(const std::string& key, const properties::ClusterSnapshot& members) {
  const protocol::Slot slot = protocol::key_slot(key);
  bool is_known = true;
  for (const properties::NodeSnapshot& node : members.nodes) {
    // A replica that is in sync is skipped: a key that its master lacks is only a leftover.
    if (node.status == sim::Status::permanently_down || node.in_sync.value_or(false)) continue;
    const std::optional<bool> is_listed = lists_key(node, slot, key);
    if (is_listed == true) return true;
    if (!is_listed) is_known = false;
  }
  return is_known ? std::optional(false) : std::nullopt;
}

const NodeSnapshot* find_holder(const Evidence& evidence, KnownKey key,
                                const KeyContents& contents) {
  const auto& nodes = evidence.members.nodes;
  const auto is_present = [](auto& node) {
    return node.view && node.status != sim::Status::permanently_down;
  };
  return find_first_if(nodes, [&](const NodeSnapshot& node) {
    const auto is_its_master = [&](const NodeSnapshot& peer) {
      return is_present(peer) && peer.view->myself().id == node.view->myself().master_id;
    };
    if (!is_present(node)) return false;
    const ObservedNode& seen = evidence.history.node(node.name);
    const auto may_hold = [&](const KeyContent& each) {
      return each != kKeyAbsent && (seen.holds(key, each) || seen.unreadable.contains(key));
    };
    return std::ranges::any_of(contents, may_hold) && std::ranges::none_of(nodes, is_its_master);
  });
}

properties::Excuse excuse_loss(const Evidence& evidence, KnownKey key,
                               const KeyContents& contents) {
  SIM_ASSERT(!find_holder(evidence, key, contents));
  const KeyContents existence = {kKeyExists};
  const History& history = evidence.history;
  for (const KeyContent& each : find_holder(evidence, key, existence) ? contents : existence) {
    const Rating rating =
        history.rate_loss(history.values.keys.name(key), each, evidence.lost_nodes);
    if (!rating.excuse.empty()) return rating.excuse;
  }
  return {};
}

properties::OutcomeKind find_key_outcome(const Evidence& evidence, const Violation& violation) {
  using enum properties::OutcomeKind;
  using enum Violation::Kind;
  const Values& values = evidence.history.values;
  const std::optional<KnownKey> key = values.keys.find(violation.key);
  constexpr std::array kFailedReads = {lost_key, unlisted_key, unreadable_key,
                                       nil_read, wrong_read,   lost_element};
  if (!key || !contains(kFailedReads, violation.kind)) return unfinished;
  KeyContents valid = {violation.kind == lost_element ? violation.values[0] : kKeyExists};
  if (const client::Register* const known = values.find_register(*key))
    valid = known->possible_values();
  if (find_holder(evidence, *key, valid) ||
      (violation.kind == unreadable_key && valid.contains(kKeyAbsent)))
    return outage;
  // If only the loss has an excuse, the violation is that an older value cannot be read.
  return violation.excuse.empty() && !excuse_loss(evidence, *key, valid).empty() ? outage
                                                                                 : data_loss;
}

std::optional<Violation> check_read(const History& history, const std::string& key,
                                    const protocol::Reply& reply,
                                    const std::set<std::string>& lost_nodes) {
  if (history.values.accepts(key, reply)) return std::nullopt;
  const bool is_nil = reply.type == protocol::Reply::Type::nil;
  const KeyContents valid = history.values.find_register(key)->possible_values();
  std::string expected;
  for (const KeyContent& value : valid) {
    expected += (expected.empty() ? "" : " or ") + (value ? quote_input(*value) : "nil");
  }
  Violation violation{.property = properties::kNoLostWrites,
                      .kind = is_nil ? Violation::Kind::nil_read : Violation::Kind::wrong_read,
                      .key = key,
                      .values = {quote_input(reply.text), expected}};
  if (valid.size() == 1) violation.expected_value = *valid.begin();
  violation.set_rating(history.rate_wrong_read(key, valid, lost_nodes));
  return violation;
}

std::optional<Violation> check_stored(const Evidence& evidence, const std::string& key) {
  const History& history = evidence.history;
  return find_missing(evidence, key, history.values.find_register(key)->possible_values());
}

std::optional<Violation> check_ttl(const History& history, const std::string& key,
                                   const std::optional<protocol::Reply>& ttl) {
  if (history.values.is_unchecked(key)) return std::nullopt;
  if (!ttl || ttl->is_error() || ttl->number < 0) return std::nullopt;  // no TTL, or no key
  return Violation{
      .property = properties::kNoKeyLoss, .kind = Violation::Kind::expiring_key, .key = key};
}

Judgement check_final_value(const Evidence& evidence, const std::string& key) {
  Judgement result;
  const Values& values = evidence.history.values;
  if (values.wrong_reads.contains(key)) result.add(values.wrong_reads.at(key));
  if (!values.find_register(key)->is_exact())  // It may have missed a wrong read.
    result.unchecked.emplace(properties::kNoLostWrites, "a key's history is too ambiguous");
  if (const std::optional<protocol::Reply>& reply = evidence.values.at(key)) {
    result.add(check_read(evidence.history, key, *reply, evidence.lost_nodes));
    return result;
  }
  result.merge(
      judge_unserved(evidence, properties::kNoLostWrites, key, check_stored(evidence, key)));
  return result;
}

Judgement check_final_values(const Evidence& evidence) {
  Judgement result;
  for (const auto& [key, reply] : evidence.values) result.merge(check_final_value(evidence, key));
  return result;
}

Judgement check_final_ttls(const Evidence& evidence) {
  Judgement result;
  for (const auto& [key, ttl] : evidence.ttls) {
    result.add(check_ttl(evidence.history, key, ttl));
    if (!ttl) result.merge(judge_failed_read(evidence, properties::kNoKeyLoss, key));
  }
  return result;
}

// Each write of a workload adds an element to a key. A crash or failover may excuse its loss.
Judgement check_workload(const Evidence& evidence, const ValueCheck& workload) {
  const History& history = evidence.history;
  const Unchecked changed{properties::kWorkloadValues, "the script may have changed a key"};
  Judgement result;
  for (const auto& [key, acknowledged] : workload.unreadable_keys) {
    std::optional<Violation> loss;
    for (const std::string& element : acknowledged)
      if (!loss || !loss->excuse.empty()) loss = find_missing(evidence, key, {element});
    result.merge(history.values.is_unchecked(key)
                     ? Judgement{.unchecked = {changed}}
                     : judge_unserved(evidence, properties::kWorkloadValues, key, loss));
  }
  for (Violation anomaly : workload.anomalies) {
    if (history.values.is_unchecked(anomaly.key)) {
      result.unchecked.insert(changed);
      continue;
    }
    if (anomaly.kind == Violation::Kind::lost_element)
      anomaly.set_rating(history.rate_loss(anomaly.key, anomaly.values[0], evidence.lost_nodes));
    result.add(anomaly);
  }
  return result;
}

}  // namespace slotlab::cluster
