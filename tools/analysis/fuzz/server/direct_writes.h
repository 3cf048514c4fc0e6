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
  struct TrackedKey {
    enum State : std::uint8_t {
      queued,       // Only a command inside MULTI has named it. Nothing is expected yet.
      known_value,  // It must have a certain value, or be absent.
      any_value,    // It must exist.
      unanswered,   // A command without a reply may have done anything to it.
    };
    State state = queued;
    bool is_initial = false;
    std::string command = {};  // that has made its value unknown, such as "HSET"

    bool is_checked() const { return state == known_value || state == any_value; }
    bool has_unknown_value() const { return state == any_value || state == unanswered; }
  };
  using Digests = std::map<std::string, std::string>;  // of values, by key; "" if absent
  // The keys that a command may write, at the time when it is sent. Their values are checked then,
  // because the write would hide an earlier loss.
  struct KeysBefore {
    Digests digests;
    std::map<std::string, cluster::Judgement> early_checks = {};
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

  const std::map<std::string, TrackedKey>& keys() const { return keys_; }
  bool may_have_expired(const std::string& key) const { return ttls_.may_have_expired(key); }

 private:
  struct Session {
    bool may_use_other_database = false;  // It has sent SELECT.
    std::vector<protocol::Args> queued;   // the commands of an open MULTI
  };
  struct ObservedKey {  // after a command
    std::string key;
    bool is_on_node;
    bool has_changed;  // Its digest was read before the command, and differs now.
    std::optional<std::string> set_value = {};  // from MSET, or SET without options
    bool may_be_deleted = true;  // False if it is absent after an EXEC that has not asked for that.
  };
  // What a command has done to a key, and what the final read therefore accepts.
  enum class Effect : std::uint8_t {
    none,       // no write that counts: the same as before
    lost,       // DEL of an initial key: the same as before, so that it reports the loss
    set,        // SET: the new value
    deleted,    // DEL: no value
    modified,   // HSET: any value
    maybe_set,  // SET without a reply: the old or the new value
    unknown,    // another command without a reply: anything
  };
  using ValuesByKey = std::map<std::string, std::string>;

  Digests read_digests(const std::string& node, const protocol::Args& args) const;
  cluster::Judgement check_value(const std::string& node, const std::string& key);
  std::vector<std::string> record_writes(const cluster::Exchange& exchange, const Session& session,
                                         const KeysBefore& before);
  ValuesByKey list_set_values(const cluster::Exchange& exchange, const Session& session) const;
  std::vector<ObservedKey> observe(const cluster::Exchange& exchange, const Session& session,
                                   const Digests& before) const;
  Effect classify(const cluster::Exchange& exchange, const ObservedKey& observed) const;
  Effect classify_disappearance(const protocol::Args& args, const std::string& key) const;
  void report_early_check(Effect effect, const cluster::Judgement& check);
  void apply(Effect effect, const ObservedKey& observed, const std::string& command);
  void expect_value(const std::string& key, const std::optional<std::string>& value);
  void forget_value(const std::string& key, TrackedKey::State state, const std::string& command);
  void update_ttl(const cluster::Exchange& exchange, const std::vector<protocol::Args>& transaction,
                  const ObservedKey& observed);

  cluster::Cluster& cluster_;
  cluster::Values& values_;       // A key's register in it has the values that the key may have.
  cluster::History& history_;     // tells whether a fault excuses a loss
  cluster::Judgement judgement_;  // the violations, and the checks without a result
  ExpectedTtls ttls_;
  std::set<std::string> client_keys_;
  std::map<std::string, TrackedKey> keys_;
  std::map<std::string, int> pending_writes_;  // by key, the commands that await their reply
  std::map<std::pair<std::string, std::uint32_t>, Session> sessions_;  // by node and connection
};

}  // namespace slotlab::fuzz::server
