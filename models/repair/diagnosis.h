// Turns evidence into findings, repair plans and unsafe actions. Every plan has been model-checked
// (verification.h); a plan that depends on a fact that was not read is withheld.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/analysis/context.h"
#include "models/repair/cluster_binding.h"
#include "models/repair/preconditions.h"
#include "models/repair/snapshot.h"
#include "models/repair/verification.h"

namespace slotlab::repair {

struct UnsafeAction {
  std::string name;
  std::string effect;  // "can delete keys"
  oper::Plan plan;     // empty for `--cluster fix`
  PlanConditions conditions;
  VerificationResult verification;
};

// Nodes are identified by address, except in plans and verification results.
struct Finding {
  std::vector<protocol::Slot> slots = {};  // ascending; empty for a finding about nodes
  std::string problem = {};                // "half migrated from 10.0.0.1:7001 to 10.0.0.2:7001"
  std::map<std::string, std::uint64_t> keys = {};  // key counts by node
  std::vector<std::string> keys_unknown_at = {};   // nodes whose key count is unknown
  std::string data_loss = {};
  std::string start_first = {};   // a node that appears to be down
  bool self_healing = false;      // expected to resolve without a command
  bool atomic_migration = false;  // an atomic slot migration; the plan cancels it
  oper::Plan plan = {};           // as verified for the first slot; empty if there is none
  PlanConditions conditions = {};
  std::string no_plan_reason = {};       // why there is no plan
  std::string next_step = {};            // not model-checked; always set if there is no plan
  VerificationResult verification = {};  // the model check of the plan, or of self-healing
  std::vector<UnsafeAction> unsafe_actions = {};
};

struct Diagnosis {
  scenario::ImportResult cluster;
  ClusterBinding binding;  // for the plans
  Health health;
  std::vector<Finding> findings;
  // Masters whose atomic slot migrations were not read.
  std::vector<std::string> migrations_unknown_at;
  std::vector<std::string> assumptions;  // model-checking assumptions; no final period

  // Status::passed only if there is no finding and nothing is unknown.
  Status status() const;
};

// If `budget` is exhausted, the result has no further plans and is never Status::passed.
// REQUIRES: `snapshot` was made from `evidence`.
Diagnosis diagnose(const Evidence& evidence, Snapshot snapshot, const sim::Budget& budget = {},
                   const AnalysisContext& context = {});

}  // namespace slotlab::repair
