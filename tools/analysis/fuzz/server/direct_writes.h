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

// Tracks what each known key must contain at the end. A key is known if it is an initial one or was
// written in database 0 by a command that names it, and no client of the scenario uses it.
//   SET k v      k must have the value v.
//   HSET k f v   k must exist. Other commands are not interpreted, so its value is unknown.
//   DEL k        k must be absent. For an initial key, this is a loss instead.
//   EXPIRE k 9   k must exist for 9 s. For an initial key, this too is a loss.
// A write replaces what is expected of its key, so the key is also checked just before it.
class DirectWrites {
 public:
  using Digests = std::map<std::string, std::string>;  // of values, by key; "" if absent
  struct KeysBefore {  // the keys that a command may write, at the time when it is sent
    Digests digests;
    std::map<std::string, cluster::Judgement> judgements;  // of their values
  };

  // Records the writes in `values`. All arguments must outlive this object.
  DirectWrites(cluster::Cluster& cluster, const scenario::Scenario& scenario,
               cluster::Values& values, cluster::History& history);

  // Call before a command is sent, and pass the result to record_reply().
  KeysBefore record_request(const std::string& node, const protocol::Args& args);
  // Returns the keys that the command has written.
  std::vector<std::string> record_reply(const cluster::Exchange& exchange, std::uint32_t connection,
                                        const KeysBefore& before);
  void end_request(const KeysBefore& before);  // instead, if the node is outside the cluster
  // Checks the final TTLs. Returns all that the final reads of the values cannot show.
  cluster::Judgement finish();

  // The keys whose value is not known, each with the name of the command that changed it.
  const std::map<std::string, std::string>& unknown_values() const { return unknown_values_; }
  bool may_have_expired(const std::string& key) const;

 private:
  struct Session {
    bool has_selected = false;           // it has sent SELECT, so it may not be in database 0
    std::vector<protocol::Args> queued;  // the commands of an open MULTI
  };

  Digests read_digests(const std::string& node, const protocol::Args& args) const;
  cluster::Exchange read_on(const std::string& node, const protocol::Args& args) const;
  std::vector<cluster::Exchange> read_as_client(const protocol::Args& args) const;
  cluster::Judgement check_value(const std::string& node, const std::string& key);
  void check_ttl(const std::string& key);
  void note_unchecked_databases(const std::string& node);
  // Records a SET or MSET, and removes its keys from `changed`. With `needs_proof`, a value counts
  // only if a GET finds it in database 0: it may have gone to another one, or been overwritten.
  void record_values(const cluster::Exchange& exchange, bool needs_proof, Digests& changed);
  void record_change(const cluster::Exchange& exchange, const std::string& key, bool exists);
  void update_expiry(const cluster::Exchange& exchange, const std::string& key, bool exists);
  void reset_key(const std::string& key);

  cluster::Cluster& cluster_;
  cluster::Values& values_;    // `registers` has, for each checked key, the values that it may have
  cluster::History& history_;  // tells whether a fault excuses a loss
  cluster::Judgement judgement_;               // the violations, and the checks without a result
  std::map<std::string, int> pending_writes_;  // by key, the commands that await their reply
  std::set<std::string> client_keys_;          // their own histories check them
  std::set<std::string> initial_keys_;
  std::set<std::string> known_keys_;  // includes any argument queued in a MULTI
  std::map<std::pair<std::string, std::uint32_t>, Session> sessions_;  // by node and connection
  std::map<std::string, std::string> unknown_values_;
  std::map<std::string, sim::Instant> expiries_;  // of the keys that have been given a TTL
  std::set<std::string> unknown_ttls_;            // no node served them after their last write
  std::set<std::string> expiring_hashes_;         // have field TTLs, so they may vanish at any time
  std::vector<std::string> written_;              // by the current command
  std::set<std::string> replaced_;                // keys whose expected value that command replaced
};

}  // namespace slotlab::fuzz::server
