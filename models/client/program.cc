#include "models/client/program.h"

#include "sim/base/ranges.h"

namespace slotlab::client {

namespace {

const std::vector<Policy>& policies() {
  static const std::vector<Policy> kPolicies = {
      {},  // "careful"
      {.name = "no-asking", .asking = false},
      {.name = "unpipelined-asking", .pipeline_asking = false},
      {.name = "map-on-ask", .map_on_ask = true},
      {.name = "known-nodes-only", .follows_unknown = false},
      {.name = "refreshing", .refresh_on_moved = true},
      {.name = "resending", .retries_lost_reply = true},
      {.name = "redisc", .sticky = true},
      {.name = "redis-cli", .map_on_moved = false, .sticky = true},
  };
  return kPolicies;
}

}  // namespace

std::optional<Policy> find_policy(std::string_view name) {
  const Policy* const policy = find_by(policies(), &Policy::name, name);
  return policy ? std::optional(*policy) : std::nullopt;
}

std::vector<std::string> policy_names() { return map_to_vector(policies(), &Policy::name); }

std::vector<std::string> extract_keys(const Args& command) {
  const std::size_t step = command[0] == "MSET" ? 2 : 1;
  const std::size_t end = command[0] == "SET" ? 2 : command.size();
  std::vector<std::string> keys;
  for (std::size_t i = 1; i < end; i += step) keys.push_back(command[i]);
  return keys;
}

bool is_read(const Args& command) { return command[0] == "GET" || command[0] == "MGET"; }

std::string validate_command(const Args& command) {
  const std::string& name = command.front();
  const std::size_t argc = command.size();
  if (name == "GET" || name == "DEL") return argc == 2 ? "" : name + " takes one key";
  if (name == "SET") return argc == 3 ? "" : "SET takes a key and a value";
  if (name == "MGET") return argc >= 2 ? "" : "MGET takes one or more keys";
  if (name == "MSET") return argc >= 3 && argc % 2 == 1 ? "" : "MSET takes key-value pairs";
  return "clients support only GET, SET, DEL, MGET and MSET";
}

}  // namespace slotlab::client
