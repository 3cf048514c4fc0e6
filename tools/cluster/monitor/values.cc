#include "tools/cluster/monitor/values.h"

#include <algorithm>

#include "models/client/program.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/script.h"
#include "sim/base/printable.h"

namespace slotlab::cluster {
namespace {

// Whether the state of this slot explains why its keys cannot be read: it has no running owner, the
// cluster is down, or it is open and a repair may still follow.
bool is_slot_unserved(protocol::Slot slot, const properties::ClusterSnapshot& members,
                      bool is_final) {
  bool has_running_owner = false;
  for (const properties::NodeSnapshot& node : members.nodes) {
    if (node.status != sim::Status::up || !node.view) continue;
    if (!node.view->state_ok) return true;
    if (node.view->claims(slot)) has_running_owner = true;
  }
  const auto open =
      properties::evaluate_property(properties::kNoOpenSlots, members, {{slot, slot}});
  return !has_running_owner || (!is_final && open.verdict == sim::Verdict::violated);
}

}  // namespace

std::optional<bool> has_copy(const std::string& key, const properties::ClusterSnapshot& members) {
  bool is_known = true;
  for (const properties::NodeSnapshot& node : members.nodes) {
    // A replica that is in sync is skipped: a key that its master lacks is only a leftover.
    if (node.status == sim::Status::permanently_down || node.in_sync.value_or(false)) continue;
    const auto* const keys = find_or_null(node.keys, protocol::key_slot(key));
    if (keys && std::ranges::binary_search(*keys, key)) return true;
    if (!keys || !node.error.empty()) is_known = false;
  }
  return is_known ? std::optional(false) : std::nullopt;
}

Values::Values(const scenario::Scenario& scenario, History& history)
    : scenario_keys(scenario::list_client_keys(scenario)), history_(history) {
  for (const scenario::NodeSpec& node : scenario.nodes) {
    for (const auto& key : node.key_names()) {
      registers.try_emplace(key, client::kInitialValue);
      scenario_keys.insert(key);
    }
  }
}

void Values::record_request(const scenario::KeyWrite& write) {
  if (write.kind == scenario::KeyWrite::plain) return;
  if (write.kind == scenario::KeyWrite::any_key && !writer_of_any_key_)
    writer_of_any_key_ = write.command;
  for (const auto& [key, value] : write.keys) {
    if (write.kind == scenario::KeyWrite::restore && scenario_keys.contains(key)) {
      ttl_suspects.insert(key);
    } else {
      stop_checking(key, write.command);
    }
  }
}

void Values::record_reply(const protocol::Reply& reply) {
  if (reply.is_error() && (reply.text.starts_with("NOAUTH") || reply.text.starts_with("NOPERM")))
    has_denied_access_ = true;
}

void Values::stop_checking(const std::string& key, const std::string& command) {
  unchecked_keys_.try_emplace(key, command);
}

bool Values::is_unchecked(const std::string& key) const {
  return writer_of_any_key_ || unchecked_keys_.contains(key);
}

std::vector<std::string> Values::describe_unchecked_keys() const {
  if (writer_of_any_key_) return {"every key after " + printable(*writer_of_any_key_)};
  std::vector<std::string> phrases;
  for (const auto& [key, command] : unchecked_keys_)
    phrases.push_back(quote_input(key) + " after " + command);
  return phrases;
}

std::vector<protocol::Slot> Values::list_slots() const {
  std::set<protocol::Slot> slots;
  for (const auto& entry : registers) slots.insert(protocol::key_slot(entry.first));
  return {slots.begin(), slots.end()};
}

std::optional<Violation> Values::check_read(const std::string& key, const protocol::Reply& reply,
                                            bool is_final) {
  if (is_unchecked(key)) return std::nullopt;
  const bool is_nil = reply.type == protocol::Reply::Type::nil;
  const std::set<client::RegisterValue> valid = registers.at(key).possible_values();
  if (valid.contains(is_nil ? std::nullopt : client::RegisterValue(reply.text)))
    return std::nullopt;
  std::string expected;
  for (const client::RegisterValue& value : valid) {
    expected += (expected.empty() ? "" : " or ") + (value ? quote_input(*value) : "nil");
  }
  Violation violation{.property = properties::kNoLostWrites,
                      .kind = is_nil ? Violation::Kind::nil_read : Violation::Kind::wrong_read,
                      .key = key,
                      .values = {quote_input(reply.text), expected}};
  if (valid.size() == 1) violation.expected_value = *valid.begin();
  violation.set_rating(history_.rate_wrong_read(key, valid, is_final));
  return violation;
}

std::optional<Violation> Values::check_stored(const std::string& key,
                                              const properties::ClusterSnapshot& members,
                                              bool is_final) {
  const bool must_exist = !registers.at(key).possible_values().contains(std::nullopt);
  if (!must_exist || has_copy(key, members).value_or(true)) return std::nullopt;
  Violation violation{
      .property = properties::kNoLostWrites, .kind = Violation::Kind::unlisted_key, .key = key};
  violation.set_rating(history_.rate_loss(key, /*content=*/kKeyExists, is_final));
  return violation;
}

std::optional<Violation> Values::check_ttl(const std::string& key,
                                           const std::optional<protocol::Reply>& ttl) const {
  if (is_unchecked(key)) return std::nullopt;
  if (!ttl || ttl->is_error() || ttl->number < 0) return std::nullopt;  // no TTL, or no key
  return Violation{
      .property = properties::kNoKeyLoss, .kind = Violation::Kind::expiring_key, .key = key};
}

Judgement Values::judge_failed_read(const char* check, const std::string& key,
                                    const properties::ClusterSnapshot& members, bool is_final) {
  if (has_denied_access_) return {.unchecked = {Unchecked{check, "a node denies access to a key"}}};
  if (is_slot_unserved(protocol::key_slot(key), members, is_final))
    return {.unchecked = {Unchecked{check, "no node serves a key", key}}};
  Violation violation{.property = check, .kind = Violation::Kind::unreadable_key, .key = key};
  violation.set_rating(history_.rate_loss(key, /*content=*/kKeyExists, is_final));
  return {.violations = {violation}};
}

void Values::read_key(const std::string& key, RoutingClient& reader,
                      const properties::ClusterSnapshot& members, bool is_final,
                      Judgement& result) {
  if (const auto reply = reader.read_even_if_down({"GET", key})) {
    return result.add(check_read(key, *reply, is_final));
  }
  // No node serves the key. It still counts as lost if it must exist and no node stores it.
  if (const auto violation = check_stored(key, members, is_final)) {
    // As in the model, a loss that a fault excuses is not reported while some node is not running,
    // because that node may still have the key.
    const auto is_up = [](const auto& node) { return node.status == sim::Status::up; };
    if (violation->excuse.empty() || std::ranges::all_of(members.nodes, is_up)) {
      return result.add(violation);
    }
  }
  result.merge(judge_failed_read(properties::kNoLostWrites, key, members, is_final));
}

Judgement Values::read_all(RoutingClient& reader, const properties::ClusterSnapshot& members,
                           bool is_final) {
  Judgement result;
  for (const auto& [key, key_register] : registers) {
    if (is_unchecked(key)) continue;
    if (wrong_reads.contains(key)) result.violations.push_back(wrong_reads.at(key));
    if (!key_register.is_exact()) {  // it may have missed a wrong read
      result.unchecked.emplace(properties::kNoLostWrites, "a key's history is too ambiguous");
    }
    read_key(key, reader, members, is_final, result);
    const bool is_damaged =
        !result.violations.empty() && result.violations.back().severity == sim::Severity::permanent;
    if (is_damaged && !reads_past_damage) break;
  }
  return result;
}

}  // namespace slotlab::cluster
