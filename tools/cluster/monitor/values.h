// The values that the string keys of a running cluster may have. A client::Register tracks those of
// one key: after SET k a succeeds and SET k b gets no reply, GET k may return "a" or "b".
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <memory>
#include "models/client/history.h"
#include "models/properties/violation.h"
#include "models/scenario/key_writes.h"
#include "models/scenario/scenario.h"
#include "sim/base/ranges.h"
#include "tools/cluster/judge/key_table.h"

namespace slotlab::cluster {

using properties::Violation;

// A check that could not be completed, and so has not passed.
struct Unchecked {
  std::string check, reason;
  bool is_due_to_outage = false;  // It does not count if that outage is reported.
  auto operator<=>(const Unchecked&) const = default;
};

struct CheckResults {
  std::vector<Violation> violations = {};  // with severities, in the checks' order
  std::set<Unchecked> unchecked = {};

  void add(const std::optional<Violation>& violation) {
    if (violation) violations.push_back(*violation);
  }
  void merge(const CheckResults& other) {
    append_range(violations, other.violations);
    unchecked.insert(other.unchecked.begin(), other.unchecked.end());
  }
};

class Values {
 public:
  explicit Values(const scenario::Scenario& scenario);  // starts with the initial keys

  // Call before a script or a program sends a command. Unless that is a plain write, or RESTORE of
  // a key of the scenario, the keys that it may write are unchecked for the rest of the run.
  void record_request(const scenario::PlannedWrite& write);
  // Call for every reply to a client. Once a node has denied access, a failed read proves nothing.
  void record_reply(const protocol::Reply& reply);
  void allow_removal(const std::string& key);  // An operator deletes it, or lets it expire.
  bool may_be_removed(const std::string& key) const { return removed_keys_.contains(key); }
  void stop_checking(const std::string& key, const std::string& command);
  bool is_unchecked(const std::string& key) const;
  // Returns printable phrases such as "'k' after INCR" and "every key after EVAL".
  std::vector<std::string> describe_unchecked_keys() const;

  // A key has a register if it is initial, or a client has recorded a write in one. Otherwise
  // find_register() returns null, and edit_register() creates that of an absent key.
  const client::Register* find_register(KnownKey key) const;
  const client::Register* find_register(const std::string& key) const;
  client::Register& edit_register(const std::string& key);
  // Replaces the register by one that may hold any of `values`.
  void assign(KnownKey key, const std::set<client::RegisterValue>& values);
  // Returns the keys that have one, by slot and then by name.
  KnownKeys list_keys() const;
  std::vector<protocol::Slot> list_slots() const;  // of those, ascending

  // Whether a successful GET may have this reply. REQUIRES: `key` is unchecked, or has a register.
  bool accepts(const std::string& key, const protocol::Reply& reply) const;
  bool accepts(KnownKey key, const protocol::Reply& reply) const;
  bool has_denied_access() const { return has_denied_access_; }
  bool is_scenario_key(const std::string& key) const;  // an initial key, or one of the clients
  std::set<std::string> list_scenario_keys() const;
  void add_client_key(const std::string& key);
  bool is_traffic_key(const std::string& key) const {
    return !traffic_prefix.empty() && key.starts_with(traffic_prefix);
  }

  KeyTable keys;               // also those of a Workload, which have no register
  std::string traffic_prefix;  // of the keys that the traffic of a timed run writes, or ""
  std::map<std::string, std::uint64_t> weights;  // of its new keys that count for several writes
  std::set<std::string> ttl_suspects;  // keys that should never expire, but may have got a TTL
  CheckResults before_writes;          // of the values that a later write has replaced

 private:
  std::set<std::string> client_keys_, removed_keys_;
  // By KnownKey::index. An initial key that is unchanged has none.
  std::vector<std::shared_ptr<client::Register>> registers_;
  // The recent results of assign(), which most keys of the traffic share.
  std::map<std::set<client::RegisterValue>, std::shared_ptr<client::Register>> assigned_;
  std::map<std::string, std::string> unchecked_keys_;  // each with the first command to write it
  std::optional<std::string> writer_of_any_key_;       // such as EVAL
  bool has_denied_access_ = false;
};

}  // namespace slotlab::cluster
