// Drives oper::Operator over real connections. The operator decides every command of a plan; the
// runner only adds pauses, queries, CLUSTER SAVECONFIG and reasons to stop, and shortens the first
// batch of keys. Internal to this directory.
#pragma once

#include "models/operator/operator.h"
#include "tools/analysis/repair/sessions.h"

namespace slotlab::repair {

// The parts of a repair that all rounds share.
struct RepairEnvironment {
  Transport& transport;
  const RepairOptions& options;
  RepairObserver& observer;
  const AnalysisContext& context;
  RepairResult& result;

  // ERRORS: both throw RepairStop if the repair was interrupted.
  void check_interrupt() const;
  void wait(sim::Duration time) const;
};

// Pauses that double from `first` up to one second, and add up to at most RepairOptions::max_wait.
class Backoff {
 public:
  explicit Backoff(sim::Duration first) : next_(first) {}
  bool wait(const RepairEnvironment& environment);  // returns false if the time is used up
  sim::Duration elapsed() const { return elapsed_; }

 private:
  sim::Duration next_, elapsed_;
};

class PlanRunner {
 public:
  // `plan` determines the nodes: a plan that is passed to run() may name only these.
  PlanRunner(const RepairEnvironment& environment, const Topology& topology, Sessions& sessions,
             const oper::Plan& plan);

  // `title` prefixes the progress line. ERRORS: throws RepairStop unless all steps succeed.
  void run(oper::Plan plan, const std::string& title);
  // Whether a check has shown a config epoch other than the diagnosed one.
  bool has_new_epoch() const;

 private:
  void drive(oper::Plan plan);
  void before_command(const oper::Operator& op, Backoff& polls);
  void sync_slot_states(const oper::Plan& plan);
  void before_batch(const oper::Operator& op);
  void require_replication(const Member& target);
  protocol::Reply send(const oper::Operator& op, const protocol::Args& args);
  protocol::Reply execute(const oper::Operator& op, const oper::Request& request,
                          const protocol::Args& args);
  protocol::Reply migrate_first_key(const oper::Operator& op, const oper::Request& request,
                                    const protocol::Args& args);
  void inspect_reply(const oper::Operator& op, const oper::Request& request,
                     const protocol::Reply& reply);

  const RepairEnvironment& environment_;
  const Topology& topology_;
  Sessions& sessions_;
  oper::OperatorConfig config_;
  oper::ReportedEpochs epochs_;  // by node id
  Names synced_;                 // nodes whose open slots are on disk
  Names routed_;                 // nodes from which a MIGRATE has reached the target
  std::string title_;
  std::uint64_t commands_ = 0, batches_ = 0, keys_ = 0;
  bool polled_ = false;            // the last command was a poll
  std::uint64_t ttl_ms_ = 0;       // of the losing copy that is being read
  protocol::Reply last_key_list_;  // to detect a migration without progress
  unsigned repeated_key_lists_ = 0;
  std::uint64_t dropped_ = 0;  // commands rejected and keys evicted by the target's replicas
  std::optional<std::string> dumped_key_;  // the last losing copy that was saved or found missing
  std::optional<LosingCopy> first_key_;    // moved, and not yet known to be on the replicas
};

// Returns the slots in which `node` hides keys. Pipelines the transaction of make_locate_repair()
// for the slots that the node neither owns nor imports. ERRORS: throws RepairStop.
std::vector<protocol::Slot> locate_hidden_keys(const RepairEnvironment& environment,
                                               const Topology& topology, Sessions& sessions,
                                               const oper::Plan& plan);

}  // namespace slotlab::repair
