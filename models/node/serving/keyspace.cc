// Key storage and expiry.
// SOURCE: Redis 7.0.15, src/db.c and src/expire.c.
#include "models/node/serving/keyspace.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "models/node/event_loop.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replication.h"
#include "models/node/served_settings.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/rules.h"
#include "sim/base/assert.h"

namespace slotlab::node {
namespace {

bool is_master(const Context& context) { return !context.my_record().replica; }

// True if unpropagated deletions must be tracked. Such a key stays in the AOF until its next write.
bool keeps_unlogged(const Context& context) {
  return context.settings.persist_keys && context.settings.can_crash;
}

bool is_expired(const Context& context, const std::string& key) {
  const auto at = context.state.expires.find(key);
  return at != context.state.expires.end() &&
         (at->second.expired || remaining_ms(context.settings, at->second) == 0);
}

// Only this many keys get an expiry timer, because the key's index is an 8-bit step argument.
constexpr std::uint32_t kMaxVolatileKeys = 256;
constexpr sim::Duration kExpireCycle = sim::milliseconds(100);

void enable_key_expiry(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  const bool master = !state.config.nodes.at(state.config.me).replica;
  std::uint32_t number = 0;
  for (const auto& [key, expiry] : state.expires) {
    if (number == kMaxVolatileKeys) return;
    const std::uint32_t a = number++;
    if (!expiry.expired) {
      const std::uint64_t ttl_ms = remaining_ms(settings, expiry);
      out.push_back(make_timer(make_step(StepKind::key_expiry, a, kKeyExpires), ttl_ms));
    } else if (master) {
      out.push_back(
          {.code = make_step(StepKind::key_expiry, a, kKeyDeleted), .delay_max = kExpireCycle});
    }
  }
}

const std::string& expiring_key(const NodeState& state, sim::StepCode code) {
  const std::size_t number = index(step_node(code));
  SIM_ASSERT(number < state.expires.size());
  return std::next(state.expires.begin(), static_cast<std::ptrdiff_t>(number))->first;
}

void on_key_expiry(Context& context, sim::StepCode code) {
  const std::string key = expiring_key(context.state, code);
  if (step_b(code) == kKeyDeleted) {
    remove_key_from(context, *find_key_class(context.settings, key), key, Trigger::expiry);
    return;
  }
  Expiry& expiry = context.state.expires.at(key);
  // The TTL may have been renewed since the timer started.
  if (context.settings.served && remaining_ms(context.settings, expiry) > 0) return;
  expiry.expired = true;
  if (context.settings.tracks_removals) context.state.removed_keys.insert(key);
  touch_watched(context, key);
}

std::string format_expiry_step(const NodeState& state, const NodeSettings&, sim::StepCode code) {
  return fmt::format("{} key {}",
                     step_b(code) == kKeyExpires ? "reaches the expiry time of" : "deletes expired",
                     expiring_key(state, code));
}

}  // namespace

std::optional<SlotClass> find_key_class(const NodeSettings& settings, std::string_view key) {
  return settings.slots.find_class(protocol::key_slot(key));
}

bool key_exists(const Context& context, const std::string& key) {
  const auto slot = find_key_class(context.settings, key);
  return slot && context.state.keys[*slot].contains(key) && !is_expired(context, key);
}

bool is_volatile(const Context& context, const std::string& key) {
  return context.state.expires.contains(key);
}

// Returns 0 once the deadline of a served key has passed.
std::uint64_t remaining_ms(const NodeSettings& settings, const Expiry& expiry) {
  if (!settings.served) return expiry.ttl_ms;
  return expiry.deadline_ms - std::min(expiry.deadline_ms, settings.served->unix_time_ms());
}

std::uint64_t get_ttl(const Context& context, const std::string& key) {
  const auto at = context.state.expires.find(key);
  if (at == context.state.expires.end()) return 0;
  return std::max<std::uint64_t>(remaining_ms(context.settings, at->second), 1);
}

Expiry make_expiry(const NodeSettings& settings, std::uint64_t ttl_ms) {
  return {.ttl_ms = ttl_ms,
          .deadline_ms = settings.served ? settings.served->unix_time_ms() + ttl_ms : 0};
}

const std::string* read_key(Context& context, const std::string& key) {
  if (is_expired(context, key)) {
    if (is_master(context))
      remove_key_from(context, *find_key_class(context.settings, key), key, Trigger::expiry);
    return nullptr;
  }
  const auto slot = find_key_class(context.settings, key);
  if (!slot) return nullptr;
  const Keys& keys = context.state.keys[*slot];
  const auto at = keys.find(key);
  return at == keys.end() ? nullptr : &at->second;
}

void store_key(Context& context, const std::string& key, StoredValue stored,
               std::uint8_t rdb_version) {
  const auto slot = find_key_class(context.settings, key);
  SIM_ASSERT(slot.has_value());
  const Trigger trigger = context.caller.is_node ? Trigger::migrate : Trigger::command;
  store_key_in(context, *slot, key, std::move(stored), trigger, rdb_version);
}

void store_key_in(Context& context, SlotClass slot, const std::string& key, StoredValue stored,
                  Trigger trigger, std::uint8_t rdb_version) {
  context.record(Effect::store_key, trigger, {.slot = slot, .key = key, .value = stored.value});
  propagate_set(context, slot, key, stored, rdb_version);
  context.state.keys.set(slot, key, std::move(stored.value));
  context.state.unlogged.erase(key);
  if (stored.ttl_ms == 0) {
    context.state.expires.erase(key);
  } else {
    context.state.expires[key] = make_expiry(context.settings, stored.ttl_ms);
  }
  touch_watched(context, key);
}

void set_ttl(Context& context, const std::string& key, std::uint64_t ttl_ms) {
  const std::string* value = read_key(context, key);
  SIM_ASSERT(value != nullptr);
  store_key(context, key, {.value = *value, .ttl_ms = ttl_ms});
}

std::optional<StoredValue> remove_key_unpropagated(Context& context, SlotClass slot,
                                                   const std::string& key) {
  std::optional<std::string> value = context.state.keys.remove(slot, key);
  if (!value) return std::nullopt;
  StoredValue stored{.value = *std::move(value), .ttl_ms = get_ttl(context, key)};
  context.state.expires.erase(key);
  touch_watched(context, key);
  return stored;
}

void remove_key(Context& context, const std::string& key) {
  const auto slot = find_key_class(context.settings, key);
  SIM_ASSERT(slot.has_value());
  if (context.settings.tracks_removals) context.state.removed_keys.insert(key);
  remove_key_from(context, *slot, key, Trigger::command);
}

void remove_key_from(Context& context, SlotClass slot, const std::string& key, Trigger trigger) {
  context.state.unlogged.erase(key);
  if (!remove_key_unpropagated(context, slot, key)) return;
  context.record(Effect::remove_key, trigger, {.slot = slot, .key = key});
  propagate_delete(context, slot, {key});
}

void remove_all_keys(Context& context) {
  touch_all_watched(context);
  for (std::size_t slot = 0; slot < context.state.keys.size(); ++slot) {
    for (const auto& [key, value] : context.state.keys[slot]) {
      context.record(Effect::remove_key, Trigger::command,
                     {.slot = static_cast<SlotClass>(slot), .key = key});
      propagate_delete(context, static_cast<SlotClass>(slot), {key});
    }
  }
  context.state.keys.clear();
  context.state.expires.clear();
  context.state.unlogged.clear();
}

void touch_watched(Context& context, const std::string& key) {
  for (auto& [caller, connection] : context.memory().connections) {
    if (connection.watched.contains(key)) connection.dirty_cas = true;
  }
}

void touch_all_watched(Context& context) {
  for (auto& [caller, connection] : context.memory().connections) {
    connection.dirty_cas |= std::ranges::any_of(
        connection.watched, [&](const std::string& key) { return key_exists(context, key); });
  }
}

void record_replaced_keys(const Context& context, const DataSet& before, const DataSet& after,
                          Trigger trigger) {
  if (!context.effects.wants_notes) return;
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    const NodeId master = context.my_record().master;
    for (const auto& [key, value] : before[slot]) {
      if (after[slot].contains(key)) continue;
      context.record(Effect::remove_key, trigger, {.peer = master, .slot = slot, .key = key});
    }
    for (const auto& [key, value] : after[slot]) {
      const std::string* const old = find_or_null(before[slot], key);
      if (old != nullptr && *old == value) continue;
      context.record(Effect::store_key, trigger,
                     {.peer = master, .slot = slot, .key = key, .value = value});
    }
  }
}

void delete_keys_in_slot(Context& context, SlotClass slot, Trigger trigger) {
  const auto names = map_to_vector(context.state.keys[slot], &Keys::value_type::first);
  // SOURCE: Redis 8.8.0, propagateTrimSlots. One command removes all keys from a replica.
  const bool is_trim =
      trigger == Trigger::atomic && context.settings.migrations == AtomicMigration::by_target;
  for (const std::string& name : names) {
    const std::optional<StoredValue> stored = remove_key_unpropagated(context, slot, name);
    SIM_ASSERT(stored.has_value());
    context.record(Effect::remove_key, trigger, {.slot = slot, .key = name});
    if (is_trim) continue;
    if (context.rule(Rule::dirty_deletion_propagated)) {
      replicate_delete(context, slot, {name});
      if (context.loop != nullptr && context.settings.persist_keys)
        context.loop->unflushed_deletions.push_back({name, {.slot = slot, .stored = *stored}});
    } else if (keeps_unlogged(context)) {
      context.state.unlogged[name] = {.slot = slot, .stored = *stored};
    }
  }
  if (is_trim && !names.empty()) replicate_delete(context, slot, names);
}

bool can_access_keys(const NodeState& state, const NodeSettings& settings, SlotClass slot) {
  if (!settings.dialect.has(Rule::unowned_keys_hidden)) return true;
  return state.config.importing_from[slot] != kNoNode ||
         state.config.owner[slot] == top_master(state, state.config.me);
}

bool can_list_keys(const Context& context, SlotClass slot) {
  return !hides_keys(context.state.jobs, slot) &&
         (is_master(context) || can_access_keys(context.state, context.settings, slot));
}

std::vector<std::string> listed_keys(const Context& context) {
  std::vector<std::string> names;
  for (std::size_t i = 0; i < context.state.keys.size(); ++i) {
    if (!can_list_keys(context, static_cast<SlotClass>(i))) continue;
    for (const auto& [key, value] : context.state.keys[i]) names.push_back(key);
  }
  return names;
}

std::vector<TimerHandler> expiry_steps() {
  return {{StepKind::key_expiry, enable_key_expiry, on_key_expiry, format_expiry_step}};
}

}  // namespace slotlab::node
