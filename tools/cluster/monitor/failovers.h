// Tracks which replica has replaced which master, and why. When A1 replaces A, A is stale until it
// learns of that and gives up its slots: it still accepts writes, which will be lost.
#pragma once

#include "tools/cluster/monitor/node_observer.h"

namespace slotlab::cluster {

using properties::LossFacts, properties::Rating, properties::Violation;

struct Failover {
  std::string master, successor;
  bool follows_fault = false;  // a fault was injected at `master` before the failover
};

class Failovers {
 public:
  Failovers(const Cluster& cluster, const NodeObserver& observer)
      : cluster_(cluster), observer_(observer) {}

  void record_fault(const std::string& node);
  void record_restart(const std::string& node) { requests_[node].is_forced = false; }
  // CLUSTER FAILOVER is recorded when it is sent, since the promotion may precede the reply.
  void record_request(const std::string& replica, bool is_forced);
  void record_refused_request(const std::string& replica);
  void forget_replacement(const std::string& old_master) { replaced_.erase(old_master); }

  // Call these three after the observer has refreshed the node. The first returns the facts about
  // each failover that may have lost earlier writes; their `holder` is the old master.
  // REQUIRES: the views of `successor` and `stale_master` are known.
  std::vector<LossFacts> record_promotion(const std::string& successor);
  void record_demotion(const std::string& demoted);
  void update_staleness(const std::string& stale_master);

  bool is_stale(const std::string& node) const;
  bool has_replaced(const std::string& successor, const std::string& old_master) const;
  // Returns the failover, if any, that loses a write of `key` which `node` has just acknowledged.
  std::optional<LossFacts> explain_lost_write(const std::string& node, KnownKey key) const;
  const std::vector<Failover>& log() const { return log_; }
  const std::optional<Violation>& first_undone() const { return first_undone_; }

 private:
  struct Request {                     // the latest CLUSTER FAILOVER of a replica
    bool is_forced = false;            // by FORCE or TAKEOVER
    bool was_previous_forced = false;  // applies again if the latest is refused
  };
  struct ReplacedMaster {
    std::string successor;
    protocol::Slot slot = 0;  // one that both it and its successor claimed
    bool was_forced = false;
    bool was_master_of_successor = false;
    bool was_unreachable = false;  // a fault may have kept it from learning of the failover
    bool is_stale = true;
  };

  std::optional<LossFacts> add_failover(const Failover& failover, protocol::Slot slot,
                                        bool are_rivals);
  bool is_rival(const std::string& master, const std::string& promoted) const;
  LossFacts describe_loss(const std::string& old_master, bool is_due_to_fault) const;

  const Cluster& cluster_;
  const NodeObserver& observer_;
  std::set<std::string> nodes_with_faults_;  // at any time in the run
  std::map<std::string, Request> requests_;
  std::map<std::string, ReplacedMaster> replaced_;
  std::vector<Failover> log_;
  std::optional<Violation> first_undone_;
};

}  // namespace slotlab::cluster
