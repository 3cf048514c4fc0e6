// Follows the writes of scripts and operators, so that no-lost-writes covers them. Private to this
// directory.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/cluster/monitor/values.h"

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
  struct KeyState {
    std::string modified_by = {};  // the command that made its value unknown, such as "HSET", or ""
    std::optional<sim::Instant> expiry = {};
    bool is_ttl_unknown = false;  // no node served the key after its last write
    bool has_field_ttls = false;  // such a hash may vanish at any time
  };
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
  // Returns the keys for which this command is now the write that must survive.
  std::vector<std::string> record_reply(const cluster::Exchange& exchange, std::uint32_t connection,
                                        const KeysBefore& before);
  void forget_request(const KeysBefore& before);
  // Returns the results of all TTL checks, and of the value checks before writes. The monitor
  // checks the final values.
  cluster::Judgement finish();

  const std::map<std::string, KeyState>& keys() const { return keys_; }
  bool may_have_expired(const std::string& key) const;

 private:
  struct Session {
    bool has_selected = false;           // it has sent SELECT, so it may not be in database 0
    std::vector<protocol::Args> queued;  // the commands of an open MULTI
  };
  enum class Effect : std::uint8_t { none, set, modified, deleted };  // of a command on a key

  Digests read_digests(const std::string& node, const protocol::Args& args) const;
  cluster::Judgement check_value(const std::string& node, const std::string& key);
  void check_ttl(const std::string& key);
  Effect find_effect(const protocol::Args& args, const std::string& key, const Digests& before,
                     const Digests& after) const;
  std::vector<std::string> record_answered(const cluster::Exchange& exchange,
                                           const Session& session, const KeysBefore& before);
  void record_unanswered(const cluster::Exchange& exchange, const Session& session,
                         const KeysBefore& before);
  void mark_value_unknown(const std::string& key, const std::string& command);
  void update_expiry(const cluster::Exchange& exchange, const Session& session,
                     const std::string& key, bool is_on_node);

  cluster::Cluster& cluster_;
  cluster::Values& values_;       // has, for each checked key, the values that it may have
  cluster::History& history_;     // tells whether a fault excuses a loss
  cluster::Judgement judgement_;  // the violations, and the checks without a result
  std::set<std::string> client_keys_, initial_keys_;
  std::map<std::string, KeyState> keys_;       // the initial, written and queued keys
  std::map<std::string, int> pending_writes_;  // by key, the commands that await their reply
  std::map<std::pair<std::string, std::uint32_t>, Session> sessions_;  // by node and connection
};

}  // namespace slotlab::fuzz::server
