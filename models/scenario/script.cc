#include "models/scenario/script.h"

#include <algorithm>

#include "models/properties/names.h"
#include "models/scenario/build.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/key_writes.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

PlannedWrite classify_step(const Step& step) {
  const auto* send = std::get_if<SendAction>(&step.action);
  return send == nullptr ? PlannedWrite{} : classify_write(send->words());
}

}  // namespace

bool may_write_keys(const Scenario& scenario) {
  return std::ranges::any_of(script_steps(scenario), &PlannedWrite::may_write, classify_step);
}

std::optional<Sourced<std::string>> find_shared_key(const Scenario& scenario) {
  const std::set<std::string> client_keys = list_client_keys(scenario);
  for (const Step& step : script_steps(scenario)) {
    const PlannedWrite write = classify_step(step);
    for (const std::string& key : client_keys) {
      if (write.kind == PlannedWrite::any_key || write.keys.contains(key))
        return {{key, std::get<SendAction>(step.action).command.command_text.at}};
    }
  }
  return std::nullopt;
}

std::set<std::string> list_client_keys(const Scenario& scenario) {
  std::set<std::string> keys;
  for (const SessionSpec& session : scenario.clients.sessions) {
    for (const client::ProgramItem& item : session.program) {
      for (const auto& args : item.commands) {
        for (const std::string& key : client::extract_keys(args)) keys.insert(key);
      }
    }
  }
  return keys;
}

const std::vector<Step>& script_steps(const Scenario& scenario) {
  static const std::vector<Step> kNone;
  return scenario.script ? scenario.script->steps : kNone;
}

void add_default_script_checks(Scenario& scenario) {
  add_check(scenario, sim::Modality::always, properties::kSlotHasOwner);
  add_check(scenario, sim::Modality::always, properties::kNoKeyLoss);
  add_check(scenario, sim::Modality::eventually_always, properties::kViewsAgree);
  if (!scenario.script) return;
  add_check(scenario, sim::Modality::eventually_always, properties::kSlotsServed);
  add_check(scenario, sim::Modality::eventually_always, properties::kNoOpenSlots);
  add_check(scenario, sim::Modality::eventually_always, properties::kReplicasHaveMaster);
  add_check(scenario, sim::Modality::eventually_always, properties::kOneMasterPerShard);
}

// SOURCE: redis-cli 7.0.15, clusterManagerCommandCreate.
void assign_replica_epochs(std::vector<NodeSpec>& nodes) {
  protocol::Epoch greatest = find_greatest_joined_epoch(nodes);
  for (NodeSpec& node : nodes) {
    if (!node.replica_of || node.epoch) continue;
    node.epoch = {.value = std::min<protocol::Epoch>(++greatest, UINT32_MAX), .at = node.name.at};
  }
}

}  // namespace slotlab::scenario
