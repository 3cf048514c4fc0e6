#include "models/properties/violation.h"
#include "models/properties/names.h"

namespace slotlab::properties {
namespace {

// A coordinated manual failover must lose nothing, so it excuses nothing.
Excuse::Kind find_failover_excuse(const LossFacts& facts) {
  using enum Excuse::Kind;
  if (facts.successor.empty() || !(facts.holder_failed || facts.failover_was_forced)) return none;
  if (facts.was_unreplicated) return unreplicated_write;
  return facts.is_stale_read ? stale_master : none;
}

Excuse::Kind find_master_excuse(const LossFacts& facts) {
  using enum Excuse::Kind;
  if (facts.was_volatile) return volatile_write;
  if (facts.holder_is_gone && facts.holder_was_empty) return empty_master;
  if (facts.holder_is_gone && facts.is_only_copy && facts.successor.empty()) return only_copy;
  return find_failover_excuse(facts);
}

Excuse::Kind find_excuse(const LossFacts& facts) {
  using enum Excuse::Kind;
  if (facts.was_served_later) return none;
  if (facts.holder_was_master) return find_master_excuse(facts);
  if (facts.is_stale_read && facts.replica_is_behind) return stale_replica;
  if (facts.was_filled) return full_node;
  if (facts.has_new_address) return new_address;
  if (facts.is_partitioned) return partition;
  if (facts.is_unfinished && facts.was_interrupted) return interruption;
  return facts.predates_task ? earlier_damage : none;
}

}  // namespace

Rating classify(const LossFacts& facts) {
  if (facts.has_recovered) return {sim::Severity::transient};
  const Excuse::Kind kind = find_excuse(facts);
  if (kind == Excuse::Kind::none) return {sim::Severity::permanent};
  return {sim::Severity::documented,
          {kind, !facts.holder_failed, facts.key, facts.slots, facts.holder, facts.successor}};
}

OutcomeKind Violation::outcome() const {
  if (severity == sim::Severity::transient) return OutcomeKind::unfinished;
  for (const char* unserved : {kSlotHasOwner, kSlotsServed, kBoundedRedirects}) {
    if (detected_by() == unserved) return OutcomeKind::outage;
  }
  return detected_by() == kNoKeyLoss ? OutcomeKind::data_loss : key_outcome;
}

void Violation::report_as(const std::string& check) {
  if (found_by.empty()) found_by = property;
  property = check;
}

void Violation::set_rating(const Rating& rating) {
  severity = rating.severity;
  excuse = rating.excuse;
}

void Violation::rename_nodes(const std::function<std::string(const std::string&)>& rename) {
  for (std::string& node : nodes) node = rename(node);
  for (std::string& value : values) value = rename(value);
  excuse.holder = rename(excuse.holder);
}

}  // namespace slotlab::properties
