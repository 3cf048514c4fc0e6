// Client configuration: a program of commands and a routing policy for each session. All client
// variants share one implementation and differ only in this data.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/protocol/slots.h"
#include "sim/system/actor.h"
#include "sim/time/instant.h"

namespace slotlab::client {

using Words = std::vector<std::string>;  // A command name followed by its arguments.

// Routing and retry behaviour. Each member models a difference between real clients.
struct Policy {
  std::string name = "careful";
  bool asking = true;  // Send ASKING when following an ASK.
  bool asking_together = true;  // Send ASKING and the command in the same event.
  bool map_on_ask = false;  // Update the slot map on ASK, as if it were MOVED.
  bool map_on_moved = true;  // Update the slot map immediately on MOVED.
  bool refresh_on_moved = false;  // Reload the whole slot map after MOVED.
  bool sticky = false;  // Keep sending to the most recently used node.
  bool follows_unknown = true;  // Follow redirections to nodes not yet seen in a slot map.
  bool resends_unknown = false;  // Retry a command whose reply was lost.
  // Attempts per command before it fails; 1..100. 0 means unlimited, and attempts are not counted.
  std::uint8_t sends_max = 5;
  bool operator==(const Policy&) const = default;
};

// True if the command has no attempts left. Always false if attempts are unlimited.
inline bool is_last(const Policy& policy, std::uint8_t sends) {
  return policy.sends_max > 0 && sends >= policy.sends_max;
}
inline void count_send(const Policy& policy, std::uint8_t& sends) {
  if (policy.sends_max > 0) ++sends;
}

// Finds a built-in policy such as "careful", "redis-cli" or "redisc". Returns nullopt if unknown.
std::optional<Policy> policy_named(std::string_view name);
std::vector<std::string> policy_names();

struct Item {
  enum class Kind : std::uint8_t {
    commands,  // A single command or a pipeline.
    transaction,  // MULTI, the commands and EXEC, each as a separate request.
    batch,  // Commands routed by their own slots and pipelined per node.
  };
  Kind kind = Kind::commands;
  std::vector<Words> commands;  // 1..200 entries.
  bool operator==(const Item&) const = default;
};

struct SessionSpec {
  std::string name;
  Policy policy;
  std::vector<Item> program;
  // The initial map from slot to node index. May be empty.
  std::map<protocol::Slot, std::uint8_t> map;
  std::vector<std::uint8_t> asks;  // The slot map may be loaded from any of these.
  // Index of the replica to which reads are sent first. 255 means that reads go to masters.
  std::uint8_t reads_from = 255;
};

struct NodeAddress {
  std::string name;
  sim::ActorId actor = sim::kNoActor;
  std::string ip;
  std::uint16_t port = 0;
};

struct ClientsSpec {
  std::vector<NodeAddress> nodes;
  std::vector<SessionSpec> sessions;  // 1..16 entries.
  std::vector<std::string> keys_at_start;  // Keys that start with kInitialValue.
  bool shared_connection = false;  // All sessions share one connection per node.
  std::uint8_t redirects_max = 2;  // Per-command limit for bounded-redirects.
  std::uint8_t moved_max = 255;  // Per-session limit on MOVED; 255: unlimited.
};
using ClientsSpecPtr = std::shared_ptr<const ClientsSpec>;

// The value of every key that exists in the initial state.
inline constexpr const char* kFirstValue = "v0";

// Returns the keys of a command, in order.
// REQUIRES: the command passes validate_command().
std::vector<std::string> keys_of(const Words& command);
bool is_read(const Words& command);
// Returns an empty string for GET, SET, DEL, MGET or MSET with a valid number of arguments, and an
// error message for anything else.
std::string complaint(const Words& command);

}  // namespace slotlab::client
