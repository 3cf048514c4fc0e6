// Turns evidence into findings, repair plans and unsafe actions. Every plan has been model-checked
// (verification.h); a plan that depends on a fact that was not read is withheld.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/report/progress.h"
#include "models/repair/health.h"
#include "models/repair/plan.h"
#include "models/repair/verification.h"

namespace slotlab::cli {

struct UnsafeAction {
  std::string name;
  std::string effect;  // verb phrase: "can delete keys"
  RepairPlan plan;     // no steps for `--cluster fix`
  VerificationResult verification;
};

// Nodes are identified by address.
struct Finding {
  std::vector<protocol::Slot> slots = {};  // ascending; empty for a finding about nodes
  std::string problem = {};                // "half migrated from 10.0.0.1:7001 to 10.0.0.2:7001"
  std::map<std::string, std::uint64_t> keys = {};  // key counts by node
  std::vector<std::string> keys_unknown_at = {};   // nodes whose key count is unknown
  std::string data_loss = {};
  std::string start_first = {};   // a node that appears to be down
  bool self_healing = false;      // expected to resolve without a command
  bool atomic_migration = false;  // an atomic slot migration; the plan cancels it
  RepairPlan plan = {};
  std::string no_plan_reason = {};       // why there is no plan
  std::string next_step = {};            // not model-checked; always set if there is no plan
  VerificationResult verification = {};  // the model check of the plan, or of self-healing
  std::vector<UnsafeAction> unsafe_actions = {};
};

struct Diagnosis {
  enum class Status : std::uint8_t { ok, problem, inconclusive };

  scenario::ImportResult cluster;
  Health health;
  std::vector<Finding> findings;
  std::vector<std::string>
      migrations_unknown_at;             // masters whose atomic slot migrations are unknown
  std::vector<std::string> assumptions;  // of the model checks; sentences without a full stop

  // `ok` only if there is no finding and nothing is unknown.
  Status status() const;
};

// Imports the members' views. The result has no nodes if health.dumps is empty.
scenario::ImportResult import_cluster(const Evidence& evidence, const Health& health);
// `keys` uses the node names of import_cluster().
Diagnosis diagnose(const Evidence& evidence, const Health& health, KeysByNode keys,
                   ProgressLine& progress);

}  // namespace slotlab::cli
