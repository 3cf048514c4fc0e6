// Drives oper::Operator over real connections. The operator decides every command of a plan; the
// runner only adds pauses, queries, CLUSTER SAVECONFIG and safety checks, and limits the first
// MIGRATE to one key, which tests the route to the target. Internal to this directory.
#pragma once

#include "models/operator/operator.h"
#include "tools/analysis/repair/sessions.h"

namespace slotlab::repair {

// The objects that all rounds of a repair share. Each round plans from a new diagnosis.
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
  // `plan` is not executed. It names all the nodes that the plans passed to run() may use.
  PlanRunner(const RepairEnvironment& environment, const Topology& topology, Sessions& sessions,
             const oper::Plan& plan);

  // `title` prefixes the progress line. ERRORS: throws RepairStop unless all steps succeed.
  void run(oper::Plan plan, const std::string& title);
  // Whether a CLUSTER NODES step has reported a config epoch that differs from the diagnosis.
  bool has_new_epoch() const;

 private:
  void drive(oper::Plan plan);
  void before_command(const oper::Operator& op, Backoff& polls);
  void save_configs(const oper::Plan& plan);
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
  oper::ReportedEpochs epochs_;  // for has_new_epoch()
  Names saved_nodes_;            // need no SAVECONFIG until they open another slot
  std::string title_;
  std::uint64_t listed_keys_ = 0;                         // for the progress line
  std::uint64_t commands_since_check_ = 0, batches_ = 0;  // to space out the periodic checks
  bool is_polling_ = false;  // a step with `until` pauses before each attempt but the first
  // A migration is stuck if GETKEYSINSLOT keeps returning the same keys.
  protocol::Reply last_key_list_;
  unsigned repeated_key_lists_ = 0;
  // Of a key that exists on two nodes, one copy is deleted, but only after its PTTL and DUMP.
  std::uint64_t ttl_ms_ = 0;
  std::optional<std::string> dumped_key_;
  // Each source first moves a single key, whose backup is saved if it fails to arrive or replicate.
  Names tested_sources_;
  std::optional<LosingCopy> first_key_backup_;
  std::uint64_t replica_losses_ = 0;  // from await_replicas(); an increase stops the repair
};

// Returns the slots in which the node of `plan` has keys, although it neither owns nor imports
// them. REQUIRES: `plan` is from make_locate_repair(). ERRORS: throws RepairStop.
std::vector<protocol::Slot> locate_hidden_keys(const RepairEnvironment& environment,
                                               const Topology& topology, Sessions& sessions,
                                               const oper::Plan& plan);

}  // namespace slotlab::repair
