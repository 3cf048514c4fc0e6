// Properties of the replies that clients receive and of the durability of acknowledged writes. In a
// scenario without clients, the initial keys are the expected data.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/properties/own_writes.h"
#include "models/properties/registry.h"

namespace slotlab::client {
class Clients;
}

namespace slotlab::properties {

struct KeyStatus {
  protocol::SlotClass slot = 0;
  std::string key;
  std::set<std::optional<std::string>> acceptable;  // by the client history; nullopt: no such key
  std::optional<Violation> problem;                 // unless an acceptable value is readable
  // With a problem, the node that replies to GET, if any does, and whether that reply is nil.
  sim::ActorId replier = sim::kNoActor;
  bool is_nil = false;
};

// Returns the status of the initial keys and of all keys that clients use.
// If `is_final`, the acceptable values are those of list_final_values(), and a key must also have
// an owner.
std::vector<KeyStatus> inspect_keys(const ActorRoles& roles, const sim::SystemView& view,
                                    bool is_final = false);

// Returns the values that a key may have at the end of a run. Its history ends at the first wrong
// reply, after which any value that the clients write is acceptable too.
// REQUIRES: `clients` has a register for `key`.
std::set<std::optional<std::string>> list_final_values(const client::Clients& clients,
                                                       const std::string& key);

// A reply to a client that no order of its key's operations explains.
struct WrongReply {
  Violation violation;  // It names the key.
  std::set<std::optional<std::string>> valid = {};
  bool is_nil = false;
  std::optional<std::size_t> node = {};  // unset if a refused write has been observed instead
};
// Returns the first of each key, in their order. Reads only the clients of `view`, and omits what
// one of `writes` explains.
std::vector<WrongReply> list_wrong_replies(const ActorRoles& roles, const sim::SystemView& view,
                                           const OwnWrites& writes);

}  // namespace slotlab::properties
