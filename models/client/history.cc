// Maintains the set of read mappings that are consistent with the history so far.
#include "models/client/history.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"

namespace slotlab::client {

OpId Register::begin(Op op) {
  OpId id = 0;
  while (pending_.contains(id)) ++id;
  if (is_violated()) return id;
  std::set<ReadMapping> updated;
  for (ReadMapping each : mappings_) {
    each.begin(id, op);
    updated.insert(std::move(each));
  }
  mappings_ = std::move(updated);
  pending_[id] = std::move(op);
  return id;
}

bool Register::complete(OpId id, const RegisterValue& observed) {
  if (is_violated()) return false;
  const auto pending = pending_.find(id);
  SIM_ASSERT(pending != pending_.end());
  const std::size_t max_mappings = std::max<std::size_t>(1, kMaxMappings / mappings_.size());
  std::set<ReadMapping> remaining;
  for (const ReadMapping& each : mappings_) {
    if (!each.complete(id, pending->second, observed, max_mappings, remaining)) exact_ = false;
  }
  invalid_read_ = remaining.empty() && pending->second.kind == OpKind::read;
  return retire(id, std::move(remaining));
}

bool Register::reject(OpId id) {
  if (is_violated()) return false;
  std::set<ReadMapping> remaining;
  for (const ReadMapping& each : mappings_) each.reject(id, remaining);
  return retire(id, std::move(remaining));
}

// A read without a reply constrains nothing, so it is dropped.
void Register::mark_lost(OpId id) {
  const auto pending = pending_.find(id);
  if (pending != pending_.end() && pending->second.kind == OpKind::read) reject(id);
}

// Operations after a violation are not recorded, so that they do not multiply states.
bool Register::retire(OpId id, std::set<ReadMapping> remaining) {
  if (remaining.empty()) {
    values_at_violation_ = possible_values();
    pending_.clear();
  }
  pending_.erase(id);
  mappings_ = std::move(remaining);
  // Without pending operations, the possible values summarize the whole history.
  if (pending_.empty() && !is_violated()) mappings_ = {ReadMapping(possible_values())};
  return !is_violated();
}

std::set<RegisterValue> Register::possible_values() const {
  if (is_violated()) return values_at_violation_;
  std::set<RegisterValue> out;
  for (const ReadMapping& each : mappings_) each.add_possible_values(out);
  return out;
}

std::string format_value(const RegisterValue& value) { return value ? *value : "nothing"; }

std::string format_value(const std::set<RegisterValue>& value) {
  std::string out;
  for (const RegisterValue& each : value) out += (out.empty() ? "" : " or ") + format_value(each);
  return out;
}

}  // namespace slotlab::client
