// Follows the writes of scripts and operators, so that no-lost-writes covers the plain ones:
//   SET k v   k must end with the value v.
//   DEL k     k must end absent. The scenario's keys are the data that the procedure must preserve,
//             so deleting the last copy of one is a loss.
//   INCR k    k is no longer checked.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "tools/cluster/monitor/checks.h"

namespace slotlab::fuzz::server {

class DirectWrites {
 public:
  struct Request {
    scenario::KeyWrite write;
    // A write would hide an earlier loss, so its keys are checked when it is sent.
    std::map<std::string, cluster::Judgement> early_checks = {};
  };

  // Records the expected values in `history`. Both arguments must outlive this object.
  DirectWrites(cluster::Cluster& cluster, cluster::History& history);

  // Call before a write is sent to `node`, and later pass the result to record_reply().
  Request record_request(const std::string& node, scenario::KeyWrite write);
  // Returns the keys that now have a new value.
  std::vector<std::string> record_reply(const Request& request,
                                        const std::optional<protocol::Reply>& reply);

 private:
  cluster::Judgement check_value(const std::string& node, const std::string& key);
  bool has_deleted(const std::string& key, const std::optional<protocol::Reply>& reply);

  cluster::Cluster& cluster_;
  cluster::History& history_;
  cluster::Values& values_ = history_.values;
  std::set<std::string> client_keys_;          // Their values are left to the scenario's clients.
  std::map<std::string, int> pending_writes_;  // by key, the commands that await their reply
};

}  // namespace slotlab::fuzz::server
