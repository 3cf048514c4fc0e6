#include "models/scenario/script.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "models/properties/names.h"
#include "models/protocol/server_text.h"
#include "models/scenario/build.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/write.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"

namespace slotlab::scenario {
namespace {

// Collects the entries of a step's flow map.
struct StepWriter {
  std::vector<std::string> entries;

  void add(const std::string& key, const std::string& value) {
    entries.push_back(key + ": " + format_scalar(value));
  }
  void add_list(const std::string& key, std::vector<std::string> values) {
    if (values.size() == 1) return add(key, values.front());
    for (std::string& value : values) value = format_scalar(value);
    entries.push_back(fmt::format("{}: [{}]", key, fmt::join(values, ", ")));
  }

  void operator()(const SleepAction&) {}
  void operator()(const SendAction& send) {
    add_list("to", send.nodes);
    add("send", send.command.command_text.value);
    if (send.assertion) add("assert", oper::format_condition(*send.assertion));
    if (send.within.us > 0) add("within", sim::to_text(send.within));
  }
  void operator()(const FaultAction& action) {
    const sim::Fault& fault = action.fault;
    std::vector<std::string> nodes = {fault.actor};
    if (!fault.peer.empty()) nodes.push_back(fault.peer);
    add_list(action.key(), nodes);
    if (fault_syntax(fault.kind).has_delay()) add("by", sim::to_text(fault.delay));
    if (fault.one_way) add("symmetric", "false");
    if (fault.power_loss) add("power-loss", "true");
    if (!fault.binary.empty()) add("binary", fault.binary);
    if (action.duration) add("for", sim::to_text(*action.duration));
    if (!action.address.empty()) add("address", action.address);
    if (action.deleted_files != DeletedFiles::none) {
      add("delete", kDeletedFilesNames[static_cast<std::size_t>(action.deleted_files)]);
    }
  }
  void operator()(const LogAction& log) {
    add_list("log", log.nodes);
    add("assert", oper::format_condition(log.assertion));
    if (log.within.us > 0) add("within", sim::to_text(log.within));
    if (log.since > 0) entries.push_back(fmt::format("since: {}", log.since));
  }
  void operator()(const EditAction& edit) {
    add("edit", edit.node);
    add("replace", edit.old_text);
    if (!edit.new_text.empty()) add("with", edit.new_text);
  }
  void operator()(const MigrateAction& migrate) {
    add("migrate", protocol::format_slot_range(migrate.slots));
    add("to", migrate.to);
    if (migrate.atomic) add("atomic", "true");
    if (migrate.last_step != MigrateAction().last_step) {
      add("last-step", std::to_string(migrate.last_step));
    }
  }
  void operator()(const CliAction& cli) { add("cli", join_with_spaces(cli.args)); }
  void operator()(const WorkloadAction& workload) {
    std::vector<std::string> types;
    for (const DataType type : workload.types) {
      types.emplace_back(kDataTypeNames[static_cast<std::size_t>(type)]);
    }
    add_list("workload", types);
    add_list("tags", workload.tags);
    add("for", sim::to_text(workload.duration));
  }
};

}  // namespace

bool may_write_keys(const std::string& command) {
  const std::string name = to_upper(command);
  return name != "GET" && name != "MGET" && name != "EXISTS" && name != "MIGRATE" &&
         name != "CLUSTER" && name != "CLIENT" && name != "CONFIG" && name != "INFO";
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

const std::vector<ScriptStep>& script_steps(const Scenario& scenario) {
  static const std::vector<ScriptStep> kNone;
  return scenario.script ? scenario.script->steps : kNone;
}

void add_default_script_checks(Scenario& scenario) {
  add_check(scenario, sim::Modality::always, properties::kSlotHasOwner);
  add_check(scenario, sim::Modality::always, properties::kNoKeyLoss);
  add_check(scenario, sim::Modality::eventually_always, properties::kViewsAgree);
  if (!scenario.script) return;
  add_check(scenario, sim::Modality::eventually_always, properties::kNoOpenSlots);
  add_check(scenario, sim::Modality::eventually_always, properties::kReplicasHaveMaster);
}

// SOURCE: redis-cli 7.0.15, clusterManagerCommandCreate.
void assign_replica_epochs(std::vector<NodeSpec>& nodes) {
  protocol::Epoch greatest = find_greatest_joined_epoch(nodes);
  for (NodeSpec& node : nodes) {
    if (!node.replica_of || node.epoch) continue;
    node.epoch = {.value = std::min<protocol::Epoch>(++greatest, UINT32_MAX), .at = node.name.at};
  }
}

std::string FaultAction::key() const { return is_graceful ? "terminate" : fault_keyword(fault); }

std::string format_script_step(const ScriptStep& step) {
  StepWriter writer;
  if (std::holds_alternative<SleepAction>(step.action)) {
    writer.add("sleep", sim::to_text(step.after));
  } else if (step.after.us > 0) {
    writer.add("after", sim::to_text(step.after));
  }
  std::visit(writer, step.action);
  if (step.background) writer.add("background", "true");
  if (step.ignores_errors) writer.add("on-error", "continue");
  return fmt::format("{{{}}}", fmt::join(writer.entries, ", "));
}

}  // namespace slotlab::scenario
