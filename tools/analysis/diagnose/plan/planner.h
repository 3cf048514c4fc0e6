// Derives a repair from each finding, if the cluster meets the precondition (precondition.h). Each
// plan is model-checked (verification.h).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/scenario/assumptions.h"
#include "tools/analysis/context.h"
#include "tools/analysis/diagnose/findings/diagnosis.h"
#include "tools/analysis/diagnose/plan/verification.h"

namespace slotlab::repair {

// A command that operators commonly try, and that violates a property in the model.
struct UnsafeAction {
  std::string name;
  oper::Plan plan;  // empty for `--cluster fix`
  PlanViolation violation;
};

struct Repair {
  RepairKind kind = RepairKind::close_slot;
  Candidate chosen = {};  // its plan is for the finding's first slot; empty if there is none
  std::optional<PlanVerification> verification = {};  // unset if the model was not used
  std::string no_plan_reason = {};  // without a final period; empty if the precondition is unmet
  bool waits = false;               // there is no plan, but a later diagnosis is likely to differ
  std::vector<UnsafeAction> unsafe_actions = {};

  bool has_plan() const { return !chosen.plan.empty(); }
};

struct RepairPlans {
  std::vector<UnmetCondition> unmet;              // if there are any, no repair has a plan
  std::vector<Repair> repairs;                    // indexed like Diagnosis::findings
  std::vector<scenario::Assumption> assumptions;  // of the model checks
  std::optional<std::size_t> next;                // the index of the repair to execute first

  bool is_obstacle_temporary() const;  // whether what prevents a plan usually goes away by itself
};

// One diagnosis of the cluster, with its plans.
struct Assessment {
  Evidence evidence = {};
  Diagnosis diagnosis = {};
  RepairPlans plans = {};
};

struct PlanOptions {
  MigrateOptions migrate = {};
  bool unsafe_actions = false;         // also check the commands that operators commonly try
  bool next_only = false;              // stop at the first executable plan
  sim::Budget budget = {};             // once it is exhausted, there are no further plans
  VerificationCache* cache = nullptr;  // optional
};

// Also sets Finding::self_healing, and can add to Diagnosis::unknown.
// REQUIRES: `diagnosis` was made from `evidence`.
RepairPlans plan_repairs(const Evidence& evidence, Diagnosis& diagnosis, const PlanOptions& options,
                         const AnalysisContext& context = {});

}  // namespace slotlab::repair
