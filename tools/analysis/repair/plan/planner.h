// Derives a repair from each finding. Plans are model-checked (verification.h), and a plan that
// depends on a fact that was not read is withheld.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/scenario/assumptions.h"
#include "tools/analysis/context.h"
#include "tools/analysis/repair/findings/diagnosis.h"
#include "tools/analysis/repair/plan/verification.h"

namespace slotlab::repair {

struct UnsafeAction {
  std::string name;
  std::string effect;  // "can delete keys"
  oper::Plan plan;     // empty for `--cluster fix`
  PlanViolation violation;
};

struct Repair {
  RepairKind kind = RepairKind::node_commands;
  Candidate chosen = {};  // its plan is for the finding's first slot; empty if there is none
  std::optional<PlanVerification> verification = {};  // unset if the model was not used
  // The following texts have no final period.
  std::string discards = {};            // the data that the plan gives up; requires consent
  std::string loss = {};                // the key counts for `discards`; one or more sentences
  std::vector<std::string> risks = {};  // remaining risks; they do not block the plan
  std::string no_plan_reason = {};
  bool waits = false;  // a later diagnosis is likely to differ; a plan is only a preview
  std::vector<UnsafeAction> unsafe_actions = {};

  bool has_plan() const { return !chosen.plan.empty(); }
  // Whether the plan is executed once for each slot of the finding.
  bool is_per_slot() const { return kind >= RepairKind::update_views; }
};

struct RepairPlans {
  std::vector<Repair> repairs;                    // indexed like Diagnosis::findings
  std::vector<scenario::Assumption> assumptions;  // of the model checks
  std::optional<std::size_t> next;                // the repair to execute first
};

struct PlanOptions {
  MigrateOptions migrate = {};
  bool allow_data_loss = false;        // `next` may be a plan that discards data
  bool include_warnings = false;       // `next` may be for a warning, once no problem is left
  bool unsafe_actions = false;         // also check the commands that operators commonly try
  bool next_only = false;              // stop at the first executable plan
  sim::Budget budget = {};             // once it is exhausted, there are no further plans
  VerificationCache* cache = nullptr;  // optional
};

// Also refines `next_step` and `self_healing` of the findings.
// REQUIRES: `diagnosis` was made from `evidence`.
RepairPlans plan_repairs(const Evidence& evidence, Diagnosis& diagnosis, const PlanOptions& options,
                         const AnalysisContext& context = {});

}  // namespace slotlab::repair
