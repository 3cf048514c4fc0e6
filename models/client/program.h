// Client configuration: a program of commands and a routing policy for each session. All client
// variants share one implementation and differ only in this data.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "models/protocol/directory.h"
#include "models/protocol/resp.h"
#include "models/protocol/slots.h"

namespace slotlab::client {

using protocol::Args;

// Routing and retry behaviour. Each member models a difference between real clients.
struct Policy {
  std::string name = "careful";
  bool asking = true;               // Send ASKING when following an ASK.
  bool pipeline_asking = true;      // Send ASKING and the command in the same event.
  bool map_on_ask = false;          // Update the slot map on ASK, as if it were MOVED.
  bool map_on_moved = true;         // Update the slot map immediately on MOVED.
  bool refresh_on_moved = false;    // Reload the whole slot map after MOVED.
  bool sticky = false;              // Keep sending to the most recently used node.
  bool follows_unknown = true;      // Follow redirections to nodes not yet seen in a slot map.
  bool retries_lost_reply = false;  // Retry a command whose reply was lost.
  // Attempts per command before it fails; 1..100. 0 means unlimited, and attempts are not counted.
  std::uint8_t max_attempts = 5;
  bool operator==(const Policy&) const = default;
};

// The keys of the flags in scenario files.
inline constexpr std::pair<const char*, bool Policy::*> kPolicyFlags[] = {
    {"asking", &Policy::asking},
    {"pipeline-asking", &Policy::pipeline_asking},
    {"map-on-ask", &Policy::map_on_ask},
    {"map-on-moved", &Policy::map_on_moved},
    {"refresh-on-moved", &Policy::refresh_on_moved},
    {"sticky", &Policy::sticky},
    {"follows-unknown", &Policy::follows_unknown},
    {"resends", &Policy::retries_lost_reply}};

// True if the command has no attempts left. Always false if attempts are unlimited.
inline bool is_last_attempt(const Policy& policy, std::uint8_t attempts) {
  return policy.max_attempts > 0 && attempts >= policy.max_attempts;
}
inline void count_attempt(const Policy& policy, std::uint8_t& attempts) {
  if (policy.max_attempts > 0) ++attempts;
}

// Finds a built-in policy such as "careful", "redis-cli" or "redisc". Returns nullopt if unknown.
std::optional<Policy> find_policy(std::string_view name);
std::vector<std::string> policy_names();

struct ProgramItem {
  enum class Kind : std::uint8_t {
    commands,     // A single command or a pipeline.
    transaction,  // MULTI, the commands and EXEC, each as a separate request.
    batch,        // Commands routed by their own slots and pipelined per node.
  };
  Kind kind = Kind::commands;
  std::vector<Args> commands;  // 1..200 entries.
  bool operator==(const ProgramItem&) const = default;
};

struct SessionConfig {
  std::string name;
  Policy policy;
  std::vector<ProgramItem> program;
  // The initial map from slot to node index. May be empty.
  std::map<protocol::Slot, std::uint8_t> slot_map;
  std::vector<std::uint8_t> seed_nodes;  // The slot map may be loaded from any of these.
  // Index of the replica to which reads are sent first. 255 means that reads go to masters.
  std::uint8_t reads_from = 255;
};

struct ClientsConfig {
  std::vector<protocol::Identity> nodes;
  std::vector<SessionConfig> sessions;    // 1..16 entries.
  std::vector<std::string> initial_keys;  // Keys that start with kInitialValue.
  // The nodes to which the clients have a link on protocol::kAbandoned.
  std::vector<sim::ActorId> linked_nodes = {};
  bool shared_connection = false;  // All sessions share one connection per node.
  std::uint8_t max_redirects = 2;  // Per-command limit for bounded-redirects.
  std::uint8_t max_moved = 255;    // Per-session limit on MOVED; 255: unlimited.
};
using ClientsConfigPtr = std::shared_ptr<const ClientsConfig>;

// The value of every key that exists in the initial state.
inline constexpr const char* kInitialValue = "v0";

// Returns the keys of a command, in order.
// REQUIRES: the command passes validate_command().
std::vector<std::string> extract_keys(const Args& command);
bool is_read(const Args& command);
// Returns an empty string for GET, SET, DEL, MGET or MSET with a valid number of arguments, and an
// error message for anything else.
std::string validate_command(const Args& command);

}  // namespace slotlab::client
