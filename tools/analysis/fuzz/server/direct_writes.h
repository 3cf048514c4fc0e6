// Follows the writes of scripts and operators, so that no-lost-writes covers them.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/analysis/fuzz/server/expected_ttls.h"

namespace slotlab::fuzz::server {

// Tracks what each key must contain at the end of the run:
//   SET k v      k must have the value v.
//   HSET k f v   k must exist. Only SET and MSET are interpreted, so its value is unknown.
//   DEL k        k must be absent.
//   EXPIRE k 9   k must exist for 9 s.
// The scenario's initial keys are the data that the procedure must preserve, so deleting one or
// leaving it with a TTL is a loss. Keys that the scenario's clients use are left to those clients.
class DirectWrites {
 public:
  using Digests = std::map<std::string, std::string>;  // of values, by key; "" if absent
  // The keys that a command may write, at the time when it is sent. Their values are checked then,
  // because the write would hide an earlier loss.
  struct KeysBefore {
    Digests digests;
    std::map<std::string, cluster::Judgement> value_checks;
  };

  // Records the writes in `values`. All arguments must outlive this object.
  DirectWrites(cluster::Cluster& cluster, const scenario::Scenario& scenario,
               cluster::Values& values, cluster::History& history);

  // Call before a command is sent. Later, pass the result to record_reply() or forget_request().
  KeysBefore record_request(const std::string& node, const protocol::Args& args);
  // Returns the keys whose later loss would be a loss of this write, for the history of the run.
  std::vector<std::string> record_reply(const cluster::Exchange& exchange, std::uint32_t connection,
                                        const KeysBefore& before);
  void forget_request(const KeysBefore& before);  // if its writes are not to be tracked
  // Returns the results of all TTL checks, and of the value checks before writes. The monitor
  // checks the final values.
  cluster::Judgement finish();

  // Returns the keys whose value is unknown, each with the command that wrote it, such as "HSET".
  const std::map<std::string, std::string>& unknown_values() const { return unknown_values_; }
  bool may_have_expired(const std::string& key) const { return ttls_.may_have_expired(key); }

 private:
  struct Session {
    bool may_use_other_database = false;  // It has sent SELECT.
    std::vector<protocol::Args> queued;   // the commands of an open MULTI
  };
  enum class Effect : std::uint8_t { none, set, modified, deleted };  // of a command on a key
  using ValuesByKey = std::map<std::string, std::string>;

  bool has_register(const std::string& key) const { return values_.registers.contains(key); }
  Digests read_digests(const std::string& node, const protocol::Args& args) const;
  cluster::Judgement check_value(const std::string& node, const std::string& key);
  ValuesByKey list_set_values(const cluster::Exchange& exchange, const Session& session) const;
  Effect infer_effect(const protocol::Args& args, const std::string& key, const Digests& before,
                      const Digests& after) const;
  std::vector<std::string> record_answered(const cluster::Exchange& exchange,
                                           const Session& session, const KeysBefore& before);
  void record_unanswered(const cluster::Exchange& exchange, const Session& session,
                         const KeysBefore& before);
  void expect_value(const std::string& key, const std::optional<std::string>& value);
  void mark_value_unknown(const std::string& key, const std::string& command);
  void update_ttl(const cluster::Exchange& exchange, const Session& session, const std::string& key,
                  const std::string& digest);

  cluster::Cluster& cluster_;
  cluster::Values& values_;       // A key's register in it has the values that the key may have.
  cluster::History& history_;     // tells whether a fault excuses a loss
  cluster::Judgement judgement_;  // the violations, and the checks without a result
  ExpectedTtls ttls_;
  std::set<std::string> client_keys_, initial_keys_;
  std::set<std::string> tracked_keys_;  // the initial keys, and those written or queued in MULTI
  std::map<std::string, std::string> unknown_values_;
  std::map<std::string, int> pending_writes_;  // by key, the commands that await their reply
  std::map<std::pair<std::string, std::uint32_t>, Session> sessions_;  // by node and connection
};

}  // namespace slotlab::fuzz::server
