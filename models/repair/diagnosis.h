// Turns evidence into findings, repair plans and unsafe actions. Every plan has been model-checked
// (verification.h); a plan that depends on a fact that was not read is withheld.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/repair/health.h"
#include "models/repair/plan.h"
#include "models/repair/verification.h"
#include "cli/report/progress.h"

namespace slotlab::cli {

struct UnsafeAction {
  std::string name;
  std::string effect;  // verb phrase: "can delete keys"
  RepairPlan plan;     // no steps for `--cluster fix`
  Tryout trial;
};

// Nodes are identified by address.
struct Finding {
  std::vector<protocol::Slot> slots = {};  // ascending; empty for a finding about nodes
  std::string wrong = {};                  // "half migrated from 10.0.0.1:7001 to 10.0.0.2:7001"
  std::map<std::string, std::uint64_t> keys = {};  // key counts by node
  std::vector<std::string> ask_keys = {};          // nodes whose key count is unknown
  std::string data_loss = {};
  std::string start_first = {};  // a node that appears to be down
  bool heals = false;            // expected to resolve without a command
  bool by_servers = false;       // an atomic slot migration; the plan cancels it
  RepairPlan plan = {};
  std::string no_plan = {};    // why there is no plan
  std::string next_step = {};  // not model-checked; always set if there is no plan
  Tryout trial = {};  // the model check of the plan, or of self-healing
  std::vector<UnsafeAction> harm = {};
};

struct Diagnosis {
  enum class Status : std::uint8_t { ok, problem, inconclusive };

  scenario::Imported cluster;
  Health health;
  std::vector<Finding> findings;
  std::vector<std::string> ask_jobs;     // masters whose atomic slot migrations are unknown
  std::vector<std::string> assumptions;  // of the model checks; sentences without a full stop

  // `ok` only if there is no finding and nothing is unknown.
  Status status() const;
};

// Imports the members' views. The result has no nodes if health.dumps is empty.
scenario::Imported cluster_of(const Evidence& evidence, const Health& health);
// `keys` uses the node names of import_cluster().
Diagnosis diagnose(const Evidence& evidence, const Health& health, KeysByNode keys,
                   ProgressLine& line);

}  // namespace slotlab::cli
