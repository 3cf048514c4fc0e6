// Checks the string keys of a running cluster. A client::Register tracks the values that a key may
// have: after SET k a succeeds and SET k b gets no reply, GET k may return "a" or "b".
// In this file, `members` is the checked cluster, and `is_final` means that down nodes stay down.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/client/history.h"
#include "models/scenario/key_writes.h"
#include "tools/cluster/monitor/history.h"

namespace slotlab::cluster {

// A check that could not be completed, and so has not passed.
struct Unchecked {
  std::string check, reason;
  std::string unserved_key = {};  // cannot be read, and the state of its slot explains why
  auto operator<=>(const Unchecked&) const = default;
};

struct Judgement {
  std::vector<Violation> violations = {};  // with severities, in the checks' order
  std::set<Unchecked> unchecked = {};

  void add(const std::optional<Violation>& violation) {
    if (violation) violations.push_back(*violation);
  }
  void merge(const Judgement& other) {
    append_range(violations, other.violations);
    unchecked.insert(other.unchecked.begin(), other.unchecked.end());
  }
};

// Whether a key has a copy that is served, or that a failover would serve. Returns nullopt if no
// copy was found, but the keys of some node are unknown.
std::optional<bool> has_copy(const std::string& key, const properties::ClusterSnapshot& members);

class Values {
 public:
  // Starts with the initial keys. `history` decides how severe a loss is, and must outlive this.
  Values(const scenario::Scenario& scenario, History& history);

  // Call before a script or a program sends a command. Unless that is a plain write, or RESTORE of
  // one of `scenario_keys`, the keys that it may write are unchecked for the rest of the run.
  void record_request(const scenario::KeyWrite& write);
  // Call for every reply to a client. Once a node has denied access, a failed read proves nothing.
  void record_reply(const protocol::Reply& reply);
  void stop_checking(const std::string& key, const std::string& command);
  bool is_unchecked(const std::string& key) const;
  // Returns printable phrases such as "'k' after INCR" and "every key after EVAL".
  std::vector<std::string> describe_unchecked_keys() const;

  // Returns the slots of all keys in `registers`, ascending.
  std::vector<protocol::Slot> list_slots() const;
  // Checks the reply to a successful GET.
  std::optional<Violation> check_read(const std::string& key, const protocol::Reply& reply,
                                      bool is_final);
  // Returns a violation if `key` must exist, but no member stores it.
  std::optional<Violation> check_stored(const std::string& key,
                                        const properties::ClusterSnapshot& members, bool is_final);
  // Checks a reply to PTTL for a key that should never expire.
  std::optional<Violation> check_ttl(const std::string& key,
                                     const std::optional<protocol::Reply>& ttl) const;
  // No client can read `key`, which `check` needs. That is a violation, unless the state of the
  // slot explains it. The caller then knows whether that state has been reported.
  Judgement judge_failed_read(const char* check, const std::string& key,
                              const properties::ClusterSnapshot& members, bool is_final);
  // Evaluates the property no-lost-writes by reading every key in `registers` with `reader`.
  Judgement read_all(RoutingClient& reader, const properties::ClusterSnapshot& members,
                     bool is_final);

  std::set<std::string> scenario_keys;  // the initial keys, and those of the clients
  // Clients record their writes here, by key.
  std::map<std::string, client::Register> registers;
  // By key, the first wrong value that was seen during the run, and that a later write may hide.
  std::map<std::string, Violation> wrong_reads;
  std::set<std::string> ttl_suspects;  // keys that should never expire, but may have got a TTL
  bool reads_past_damage = true;       // false: read_all() ends at the first permanent violation

 private:
  void read_key(const std::string& key, RoutingClient& reader,
                const properties::ClusterSnapshot& members, bool is_final, Judgement& result);

  History& history_;
  std::map<std::string, std::string> unchecked_keys_;  // each with the first command to write it
  std::optional<std::string> writer_of_any_key_;       // such as EVAL
  bool has_denied_access_ = false;
};

}  // namespace slotlab::cluster
