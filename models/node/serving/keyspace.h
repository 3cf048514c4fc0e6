// A node's data set. Handlers read and change keys through these functions, which also maintain
// expiry, replication, WATCH and the append-only file (AOF).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/node/handlers.h"

namespace slotlab::node {

// Returns the class of the key's slot, or nullopt if the slot is outside the scenario.
std::optional<SlotClass> find_key_class(const NodeSettings& settings, std::string_view key);

// True if the key is present and not logically expired. Like the server's routing lookup, it has no
// side effects.
bool key_exists(const Context& context, const std::string& key);
bool is_volatile(const Context& context, const std::string& key);       // has an expiry
std::uint64_t get_ttl(const Context& context, const std::string& key);  // 0: no expiry
std::uint64_t remaining_ms(const NodeSettings& settings, const Expiry& expiry);

// Returns the expiry of a key that gets this TTL now.
Expiry make_expiry(const NodeSettings& settings, std::uint64_t ttl_ms);

// Returns the key's value, or nullptr if it is absent or expired. A master deletes an expired key.
// SOURCE: Redis 7.0.15, expireIfNeeded in src/db.c.
const std::string* read_key(Context& context, const std::string& key);

// Stores a key and propagates the write. See propagate_set() for `rdb_version`.
// REQUIRES: the key's slot is in the scenario.
void store_key(Context& context, const std::string& key, StoredValue stored,
               std::uint8_t rdb_version = 0);
void store_key_in(Context& context, SlotClass slot, const std::string& key, StoredValue stored,
                  Trigger trigger, std::uint8_t rdb_version = 0);
void set_ttl(Context& context, const std::string& key, std::uint64_t ttl_ms);  // 0: no expiry
// Deletes a key and propagates the deletion.
// REQUIRES: the key's slot is in the scenario.
void remove_key(Context& context, const std::string& key);
void remove_key_from(Context& context, SlotClass slot, const std::string& key, Trigger trigger);
// Deletes a key without propagating to the replicas or the AOF. Returns the old value, if any.
std::optional<StoredValue> remove_key_unpropagated(Context& context, SlotClass slot,
                                                   const std::string& key);
void remove_all_keys(Context& context);
// Invalidates WATCH on one key, or on all existing keys before the data set is replaced.
void touch_watched(Context& context, const std::string& key);
void touch_all_watched(Context& context);

// Deletes all keys of a slot. Whether this reaches the replicas and the AOF depends on the dialect.
// SOURCE: Redis 7.0.15, delKeysInSlot in src/cluster.c.
void delete_keys_in_slot(Context& context, SlotClass slot, Trigger trigger);

// Records each key that is deleted or changed when the data set `before` is replaced by `after`.
void record_replaced_keys(const Context& context, const DataSet& before, const DataSet& after,
                          Trigger trigger);

// True if the node reports the keys of the slot. Inaccessible keys may still be stored.
// SOURCE: Redis 8.6.2, clusterCanAccessKeysInSlot in src/cluster.c.
bool can_access_keys(const NodeState& state, const NodeSettings& settings, SlotClass slot);
// Key visibility for KEYS, SCAN and DBSIZE.
bool can_list_keys(const Context& context, SlotClass slot);
std::vector<std::string> listed_keys(const Context& context);

// Expiry timers. A key first expires logically; a master's active expiry cycle then deletes it.
std::vector<TimerHandler> expiry_steps();

}  // namespace slotlab::node
