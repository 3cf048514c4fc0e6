#include "tools/cluster/monitor/values.h"

#include "models/client/program.h"
#include "models/scenario/script.h"
#include "sim/base/printable.h"

namespace slotlab::cluster {
namespace {

const client::Register& get_unchanged_register() {
  static const client::Register kUnchanged(client::kInitialValue);
  return kUnchanged;
}

}  // namespace

Values::Values(const scenario::Scenario& scenario)
    : keys(scenario), client_keys_(scenario::list_client_keys(scenario)) {}

void Values::record_request(const scenario::PlannedWrite& write) {
  if (write.kind == scenario::PlannedWrite::plain) return;
  if (write.kind == scenario::PlannedWrite::any_key && !writer_of_any_key_)
    writer_of_any_key_ = write.command;
  for (const auto& [key, value] : write.keys) {
    if (write.kind == scenario::PlannedWrite::restore && is_scenario_key(key)) {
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

void Values::allow_removal(const std::string& key) {
  if (!is_scenario_key(key)) return;
  removed_keys_.insert(key);
  std::set<client::RegisterValue> values = edit_register(key).possible_values();
  values.insert(std::nullopt);
  edit_register(key) = client::Register::make_ambiguous(values);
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

const client::Register* Values::find_register(KnownKey key) const {
  if (key.index < registers_.size() && registers_[key.index]) return registers_[key.index].get();
  return keys.is_initial(key) ? &get_unchanged_register() : nullptr;
}

const client::Register* Values::find_register(const std::string& key) const {
  const std::optional<KnownKey> known = keys.find(key);
  return known ? find_register(*known) : nullptr;
}

client::Register& Values::edit_register(const std::string& key) {
  const KnownKey known = keys.add(key);
  const auto value =
      keys.is_initial(known) ? client::RegisterValue(client::kInitialValue) : std::nullopt;
  registers_.resize(keys.all().size());
  std::shared_ptr<client::Register>& entry = registers_[known.index];
  if (entry.use_count() != 1)
    entry = std::make_shared<client::Register>(entry ? *entry : client::Register(value));
  return *entry;
}

void Values::assign(KnownKey key, const std::set<client::RegisterValue>& values) {
  constexpr std::size_t kMaxShared = 256;
  if (assigned_.size() == kMaxShared) assigned_.clear();
  std::shared_ptr<client::Register>& shared = assigned_[values];
  if (!shared)
    shared = std::make_shared<client::Register>(client::Register::make_ambiguous(values));
  registers_.resize(keys.all().size());
  registers_[key.index] = shared;
}

KnownKeys Values::list_keys() const {
  KnownKeys result;
  for (const KnownKey key : keys.by_slot() | std::views::values | std::views::join) {
    if (find_register(key)) result.push_back(key);
  }
  return result;
}

std::vector<protocol::Slot> Values::list_slots() const {
  std::vector<protocol::Slot> slots;
  for (const auto& [slot, in_slot] : keys.by_slot()) {
    if (std::ranges::any_of(in_slot, [&](KnownKey key) { return find_register(key); }))
      slots.push_back(slot);
  }
  return slots;
}

bool Values::accepts(const std::string& key, const protocol::Reply& reply) const {
  return is_unchecked(key) || accepts(keys.find(key).value(), reply);
}

bool Values::accepts(KnownKey key, const protocol::Reply& reply) const {
  const bool is_nil = reply.type == protocol::Reply::Type::nil;
  const client::RegisterValue value = is_nil ? std::nullopt : client::RegisterValue(reply.text);
  if (is_unchecked(keys.name(key))) return true;
  const client::Register* const known = find_register(key);
  return known == &get_unchanged_register() ? value == client::kInitialValue
                                            : known->possible_values().contains(value);
}

bool Values::is_scenario_key(const std::string& key) const {
  const std::optional<KnownKey> known = keys.find(key);
  return (known && keys.is_initial(*known)) || client_keys_.contains(key);
}

std::set<std::string> Values::list_scenario_keys() const {
  std::set<std::string> names = client_keys_;
  for (const KnownKey key : keys.all()) {
    if (keys.is_initial(key)) names.insert(keys.name(key));
  }
  return names;
}

void Values::add_client_key(const std::string& key) {
  client_keys_.insert(key);
  edit_register(key);
}

}  // namespace slotlab::cluster
