// Maintains the set of read mappings that are consistent with the history so far.
#include "models/client/history.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"

namespace slotlab::client {

OpId Register::begin(Op op) {
  OpId id = 0;
  while (open_.contains(id)) ++id;
  if (broken()) return id;
  std::set<ReadMapping> begun;
  for (ReadMapping each : mappings_) {
    each.begin(id, op);
    begun.insert(std::move(each));
  }
  mappings_ = std::move(begun);
  open_[id] = std::move(op);
  return id;
}

bool Register::answered(OpId id, const Held& seen) {
  if (broken()) return false;
  const auto open = open_.find(id);
  SIM_ASSERT(open != open_.end());
  const std::size_t most = std::max<std::size_t>(1, kMappings / mappings_.size());
  std::set<ReadMapping> left;
  for (const ReadMapping& each : mappings_) each.answered(id, open->second, seen, most, left);
  bad_read_ = left.empty() && open->second.kind == OpKind::read;
  return close(id, std::move(left));
}

bool Register::refused(OpId id) {
  if (broken()) return false;
  std::set<ReadMapping> left;
  for (const ReadMapping& each : mappings_) each.refused(id, left);
  return close(id, std::move(left));
}

// A read without a reply constrains nothing, so it is dropped.
void Register::lost(OpId id) {
  const auto open = open_.find(id);
  if (open != open_.end() && open->second.kind == OpKind::read) refused(id);
}

// Operations after a violation are not recorded, so that they do not multiply states.
bool Register::close(OpId id, std::set<ReadMapping> left) {
  if (left.empty()) {
    last_acceptable_ = acceptable();
    open_.clear();
  }
  open_.erase(id);
  mappings_ = std::move(left);
  // Without pending operations, the possible values summarize the whole history.
  if (open_.empty() && !broken()) mappings_ = {ReadMapping(acceptable())};
  return !broken();
}

std::set<Held> Register::acceptable() const {
  if (broken()) return last_acceptable_;
  std::set<Held> out;
  for (const ReadMapping& each : mappings_) each.add_acceptable(out);
  return out;
}

std::string held_text(const Held& held) { return held ? *held : "nothing"; }

std::string held_text(const std::set<Held>& held) {
  std::string out;
  for (const Held& each : held) out += (out.empty() ? "" : " or ") + held_text(each);
  return out;
}

}  // namespace slotlab::client
