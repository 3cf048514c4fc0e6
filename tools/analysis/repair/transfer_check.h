// Verifies that moved keys reach the target and its replicas. MIGRATE connects to the address that
// the target announces. If another server listens there, it takes the keys, and the source deletes
// them. So each source first tests its route with a single key. That key has a backup in memory,
// which goes to the duplicates file if a check fails. Internal to this directory.
#pragma once

#include "tools/analysis/repair/plan_runner.h"

namespace slotlab::repair {

std::uint64_t parse_ttl_ms(const protocol::Reply& pttl);  // 0 for a key without expiry

// ERRORS: all functions throw RepairStop if the check fails or a reply is missing.
class TransferCheck {
 public:
  TransferCheck(const RepairEnvironment& environment, Sessions& sessions)
      : environment_(environment), sessions_(sessions) {}

  bool is_route_tested(const std::string& source) const { return tested_sources_.contains(source); }
  // Calls `send_migrate`, and returns its reply. If the key reaches no server, the route remains
  // untested. REQUIRES: `batch` has one key.
  protocol::Reply test_route(const std::string& source, const Member& target,
                             const oper::StepCursor& batch,
                             const std::function<protocol::Reply()>& send_migrate);

  // Both wait until the replicas of `target` have caught up. The first is called before a move. The
  // second, after each batch, requires that they have since rejected no command and evicted no key.
  void start_watching_replicas(const Member& target);
  void require_replication(const Member& target);

 private:
  const RepairEnvironment& environment_;
  Sessions& sessions_;
  Names tested_sources_;
  std::optional<KeyBackup> backup_;  // of the key that has tested a route, until it is replicated
  std::uint64_t earlier_drops_ = 0;  // the replicas' total of rejected commands and evicted keys
};

}  // namespace slotlab::repair
