#include "models/protocol/data_set.h"

#include "sim/base/assert.h"

namespace slotlab::protocol {

const Keys& DataSet::operator[](std::size_t slot) const {
  SIM_ASSERT(slot < classes_);
  static const Keys kNoKeys;
  const auto at = slots_.find(static_cast<SlotClass>(slot));
  return at == slots_.end() ? kNoKeys : *at->second;
}

Keys& DataSet::edit(SlotClass slot) {
  SIM_ASSERT(slot < classes_);
  std::shared_ptr<Keys>& keys = slots_[slot];
  if (keys.use_count() != 1) keys = std::make_shared<Keys>(keys ? *keys : Keys());
  return *keys;
}

void DataSet::set(SlotClass slot, const std::string& key, std::string value) {
  edit(slot).insert_or_assign(key, std::move(value));
}

std::optional<std::string> DataSet::remove(SlotClass slot, const std::string& key) {
  Keys& keys = edit(slot);
  const auto entry = keys.extract(key);
  if (keys.empty()) slots_.erase(slot);
  return entry ? std::optional(std::move(entry.mapped())) : std::nullopt;
}

void DataSet::assign(SlotClass slot, Keys keys) {
  slots_.erase(slot);
  if (!keys.empty()) edit(slot) = std::move(keys);
}

void DataSet::encode(sim::Encoder& out) const {
  out.number(static_cast<std::uint32_t>(classes_));
  auto next = slots_.begin();
  for (std::size_t slot = 0; slot < classes_; ++slot) {
    if (next != slots_.end() && next->first == slot) {
      sim::encode(out, *next++->second);
    } else {
      out.number(std::uint32_t{0});
    }
  }
}

bool DataSet::operator==(const DataSet& other) const {
  return classes_ == other.classes_ &&
         std::ranges::equal(slots_, other.slots_, [](const auto& a, const auto& b) {
           return a.first == b.first && (a.second == b.second || *a.second == *b.second);
         });
}

}  // namespace slotlab::protocol
