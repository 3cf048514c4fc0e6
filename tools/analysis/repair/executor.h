// Repairs a running cluster: diagnoses it, executes one verified plan with oper::Operator, and
// repeats until the diagnosis is clean. It keeps no state between calls, so an interrupted repair
// is resumed by calling it again. See docs/reference/diagnose.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "models/operator/step_cursor.h"
#include "tools/analysis/diagnose/evidence/cluster_probe.h"
#include "tools/analysis/diagnose/plan/planner.h"

namespace slotlab::repair {

// A backup of a key that the repair may destroy: the copy of a duplicate key that is about to be
// deleted, or a key that MIGRATE has sent to a wrong server or to a master that fails to replicate.
struct KeyBackup {
  std::string node;
  std::uint32_t database = 0;
  std::string key;
  std::uint64_t ttl_ms = 0;  // 0: no expiry
  std::string payload = {};  // the reply to DUMP
};

// Confirms and records the actions of a repair. No argument of these functions contains a password.
// If one throws InputError, the repair stops before its next command and the exception propagates.
class RepairObserver {
 public:
  virtual ~RepairObserver() = default;
  // Returns whether the plans may be executed. Called before the first change, and again before a
  // plan that was not among those confirmed.
  virtual bool confirm(const Assessment& assessment) = 0;
  // Must not return before the copy is durable.
  virtual void save(const KeyBackup& copy) = 0;
  // Called when the repair at the index RepairPlans::next starts.
  virtual void on_plan_start(const Assessment&) {}
  virtual void on_plan_end(std::size_t /*completed_slots*/) {}
  // Called before each command that can change a node, and with its printable reply if one arrives.
  virtual void on_command(const oper::Request&) {}
  virtual void on_reply(const std::string& /*reply*/) {}
};

struct RepairOptions {
  ProbeOptions probe = {};
  PlanOptions plan = {};                      // its budget also interrupts the execution
  std::string dialect = {};                   // empty: the version that the nodes report
  sim::Duration max_wait = sim::seconds(30);  // for gossip, at each point that needs it
  sim::Duration batch_pause = {};             // after each MIGRATE
  unsigned max_retries = 3;  // new diagnoses after a temporary error or a missing reply
};

enum class RepairOutcome : std::uint8_t {
  verified,    // no finding remains, all nodes agree, and the keys are accounted for
  unverified,  // no finding needs a plan, but the final state is not known to be good
  unrepaired,  // a finding remains, and has no plan
  refused,     // a Condition on the cluster is unmet, even if no slot needs a repair
  declined,    // RepairObserver::confirm() returned false
  drift,       // the cluster differs from the diagnosis, or another tool is changing it
  failed,      // an error reply or a missing reply
  interrupted,
  keys_lost,  // a node was flushed, or keys are missing without a client's command or expiry
};

struct RepairResult {
  RepairOutcome outcome = RepairOutcome::unverified;
  std::string reason = {};       // printable, without a final period; may be empty
  Assessment last = {};          // the most recent diagnosis; see has_final_state()
  std::uint64_t commands = 0;    // the number of commands sent that can change a node
  std::uint64_t duplicates = 0;  // the number of duplicate keys that were backed up
  SlotSet slots = {};            // the slots for which a plan was started
  // The keys of `slots` on all masters and in all databases. Clients and expiry also change them.
  std::uint64_t keys_before = 0;
  std::optional<std::uint64_t> keys_after = {};

  Status status() const;
  // Whether `last` describes the cluster after the last command: true for the first four outcomes.
  bool has_final_state() const { return outcome <= RepairOutcome::refused; }
};

// ERRORS: throws InputError if the first diagnosis fails; see probe_cluster().
RepairResult repair_cluster(Transport& transport, const RepairOptions& options,
                            RepairObserver& observer, const AnalysisContext& context = {});

}  // namespace slotlab::repair
