// Tells what a command may do to keys. Only a plain write has an effect that can be judged: a SET,
// MSET or DEL without options, outside a transaction, in database 0. UNLINK counts as DEL.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "models/protocol/resp.h"

namespace slotlab::scenario {

struct PlannedWrite {
  enum Kind : std::uint8_t {
    read,     // GET, INFO: it changes nothing.
    control,  // CLUSTER, MIGRATE, SAVE: it may change the servers, but must preserve all values.
    plain,    // SET k v: each of `keys` gets its value, or is deleted if it has none.
    restore,  // RESTORE k: it creates a copy of the key, or else a key with an unknown value.
    other,    // INCR k: it may do anything to `keys`.
    any_key,  // EVAL, FLUSHALL, or an unknown command: it may do anything to any key.
  };
  Kind kind = read;
  std::map<std::string, std::optional<std::string>> keys = {};
  std::string command = {};  // for reports: "INCR", "SET in a transaction"

  bool may_write() const { return kind != read && kind != control; }
};

// Whether the command does nothing but delete keys, as DEL and FLUSHALL do.
bool deletes_keys(const protocol::Args& args);

// The state of a connection that decides whether a write is plain.
struct ConnectionState {
  bool is_in_transaction = false;
  bool is_in_database_0 = true;

  void record_reply(const protocol::Args& args, bool is_error);  // also if the reply is lost
};

// REQUIRES: `args` is not empty.
PlannedWrite classify_write(const protocol::Args& args, const ConnectionState& connection = {});

}  // namespace slotlab::scenario
