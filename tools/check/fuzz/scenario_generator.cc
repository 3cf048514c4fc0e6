#include "tools/check/fuzz/scenario_generator.h"

#include <fmt/format.h>

#include <map>
#include <set>

#include "models/scenario/default_checks.h"
#include "sim/base/ranges.h"
#include "tools/check/target/variation.h"
#include "tools/cluster/run/sampling.h"

namespace slotlab::fuzz {
namespace {

using protocol::Release;

struct TaggedSlot {
  protocol::Slot number;
  const char* tag;  // A hash tag that maps to this slot.
};
constexpr TaggedSlot kTaggedSlots[] = {{3300, "{b}"}, {7365, "{c}"}, {12182, "{foo}"}};

constexpr const char* kOperators[] = {"first", "second", "third"};
const std::vector<std::string> kMasters = {"A", "B", "C"};
constexpr const char* kNewMaster = "N";  // A master that starts without slots.

bool migrates_slot(const GeneratedProcedure& procedure) {
  return procedure.kind != ProcedureKind::failover && procedure.kind != ProcedureKind::takeover;
}

std::vector<ProcedureKind> list_supported_kinds(const protocol::Dialect& dialect) {
  std::vector<ProcedureKind> kinds = {ProcedureKind::migration, ProcedureKind::aborted_migration,
                                      ProcedureKind::reshard,   ProcedureKind::fix,
                                      ProcedureKind::failover,  ProcedureKind::takeover};
  if (dialect.descends_from(Release::valkey_9) || dialect.descends_from(Release::redis_8)) {
    // Three entries make atomic migrations as likely as the first three kinds together.
    kinds.insert(kinds.end(), {ProcedureKind::atomic_migration, ProcedureKind::atomic_migration,
                               ProcedureKind::cancelled_atomic_migration});
  }
  return kinds;
}

// Generates the procedures of one scenario in order. A procedure that waits for its predecessor
// migrates a slot from its latest owner; a concurrent one migrates it from its initial owner.
std::vector<GeneratedProcedure> generate_procedures(sim::Random& random,
                                                    const protocol::Dialect& dialect) {
  std::vector<GeneratedProcedure> procedures(random.bernoulli(1, 4) ? 3 : 2);
  std::vector<std::string> initial_owners, final_owners;  // Indexed like kTaggedSlots.
  for (GeneratedProcedure& procedure : procedures) {
    const std::size_t used_slots = initial_owners.size();
    procedure.kind = run::sample(random, list_supported_kinds(dialect));
    procedure.slot_index = used_slots;
    procedure.waits_for_previous = &procedure != &procedures.front() && random.bernoulli(1, 3);
    if (!migrates_slot(procedure)) {
      procedure.from = run::sample(random, kMasters);
      procedure.to = procedure.from + "1";  // The replica of A is A1.
      continue;
    }
    // Reuse slots often: real tools pick the lowest slots of the source, so they tend to collide.
    // `fix` needs a slot of its own, which starts half migrated.
    const bool reuse_slot =
        used_slots > 0 && procedure.kind != ProcedureKind::fix && random.bernoulli(1, 3);
    if (reuse_slot) {
      procedure.slot_index = random.below(used_slots);
    } else {
      initial_owners.push_back(run::sample(random, kMasters));
      final_owners.push_back(initial_owners.back());
    }
    const auto& owners = procedure.waits_for_previous ? final_owners : initial_owners;
    procedure.from = owners[procedure.slot_index];
    std::vector<std::string> others = kMasters;
    std::erase(others, procedure.from);
    if (procedure.from != kNewMaster) others.emplace_back(kNewMaster);
    procedure.to = run::sample(random, others);
    const bool is_undone = procedure.kind == ProcedureKind::aborted_migration ||
                           procedure.kind == ProcedureKind::cancelled_atomic_migration;
    if (!is_undone) final_owners[procedure.slot_index] = procedure.to;
  }
  return procedures;
}

// Valkey starts and cancels an atomic migration at the source, Redis at the destination.
oper::Plan make_atomic_plan(const GeneratedProcedure& procedure, const std::string& dialect) {
  const protocol::Slot slot = kTaggedSlots[procedure.slot_index].number;
  const std::string &from = procedure.from, &to = procedure.to;
  const bool is_redis = !protocol::find_dialect(dialect)->descends_from(Release::valkey_9);
  const oper::PlanStep start = oper::make_atomic_start(is_redis, {{slot, slot}}, from, to);
  if (procedure.kind == ProcedureKind::atomic_migration) return {start};
  if (is_redis)
    return {start, oper::make_command_step(to, {"CLUSTER", "MIGRATION", "CANCEL", "ALL"})};
  oper::PlanStep cancel = oper::make_command_step(from, {"CLUSTER", "CANCELSLOTMIGRATIONS"});
  cancel.error_policy.on_error = oper::OnError::proceed;  // it fails if the migration has ended
  return {start, cancel};
}

// Returns an empty plan for `reshard` and `fix`, because the model of redis-cli computes its own.
oper::Plan make_plan(const GeneratedProcedure& procedure, const std::string& dialect) {
  const protocol::Slot slot = kTaggedSlots[procedure.slot_index].number;
  const std::string &from = procedure.from, &to = procedure.to;
  const oper::PlanStep importing = oper::make_setslot_step(to, slot, "IMPORTING", from);
  const oper::PlanStep migrating = oper::make_setslot_step(from, slot, "MIGRATING", to);
  switch (procedure.kind) {
    case ProcedureKind::migration:
      return {importing, migrating, oper::make_migrate_step(slot, from, to),
              oper::make_setslot_step(to, slot, "NODE", to),
              oper::make_setslot_step(from, slot, "NODE", to)};
    case ProcedureKind::aborted_migration:
      return {importing, migrating, oper::make_setslot_step(to, slot, "STABLE"),
              oper::make_setslot_step(from, slot, "STABLE")};
    case ProcedureKind::failover:
      return {oper::make_command_step(to, {"CLUSTER", "FAILOVER"})};
    case ProcedureKind::takeover:
      return {oper::make_command_step(to, {"CLUSTER", "FAILOVER", "TAKEOVER"})};
    case ProcedureKind::atomic_migration:
    case ProcedureKind::cancelled_atomic_migration:
      return make_atomic_plan(procedure, dialect);
    case ProcedureKind::reshard:
    case ProcedureKind::fix:
      break;
  }
  return {};
}

scenario::OperatorSpec make_operator(const GeneratedScenario& generated, std::size_t index) {
  const GeneratedProcedure& procedure = generated.procedures[index];
  scenario::OperatorSpec op;
  op.name.value = kOperators[index];
  op.fair = true;  // it does not idle forever between two commands
  if (procedure.waits_for_previous) op.wait_for.emplace().value = kOperators[index - 1];
  op.steps = make_plan(procedure, generated.dialect);
  for (std::size_t i = 0; i < op.steps.size(); ++i) {
    op.steps[i].label.value = fmt::format("{} {}", op.name.value, i + 1);
  }
  if (!op.steps.empty()) return op;
  scenario::ToolSpec& tool = op.tool.emplace();
  tool.kind = procedure.kind == ProcedureKind::fix ? oper::ToolKind::fix : oper::ToolKind::reshard;
  tool.version = select_tool_version(generated.dialect);
  tool.slot.value = kTaggedSlots[procedure.slot_index].number;
  if (tool.kind == oper::ToolKind::reshard) {
    tool.from.value = procedure.from;
    tool.to.value = procedure.to;
  }
  return op;
}

std::string make_key(const GeneratedProcedure& procedure, int number) {
  return fmt::format("{}{}", kTaggedSlots[procedure.slot_index].tag, number);
}

// Adds a node. Each slot starts at the source of the first procedure that uses it. For `fix`, the
// slot is open, and one of its three keys is already on the destination.
scenario::NodeSpec& add_node(const GeneratedScenario& generated, const std::string& name,
                             scenario::Scenario& scenario) {
  scenario::NodeSpec& node = scenario.nodes.emplace_back();
  scenario::ViewSpec view;
  node.name.value = view.node.value = name;
  std::set<std::size_t> seen;
  for (const GeneratedProcedure& procedure : generated.procedures) {
    if (!migrates_slot(procedure) || !seen.insert(procedure.slot_index).second) continue;
    const protocol::Slot slot = kTaggedSlots[procedure.slot_index].number;
    const Sourced<protocol::SlotRange> range{{slot, slot}, {}};
    scenario::KeysInSlot keys{.slot = {slot, {}}, .names = {}};
    if (name == procedure.from) {
      node.slots.push_back(range);
      keys.names.push_back({make_key(procedure, 1), {}});
    }
    if (procedure.kind == ProcedureKind::fix && name == procedure.from) {
      keys.names.push_back({make_key(procedure, 2), {}});
      view.migrating.push_back({.slots = range, .node = procedure.to});
    }
    if (procedure.kind == ProcedureKind::fix && name == procedure.to) {
      keys.names.push_back({make_key(procedure, 3), {}});
      view.importing.push_back({.slots = range, .node = procedure.from});
    }
    if (!keys.names.empty()) node.keys.push_back(std::move(keys));
  }
  if (!view.migrating.empty() || !view.importing.empty()) scenario.views.push_back(std::move(view));
  return node;
}

// Adds the three masters, followed by the replicas and the new master that the procedures need.
void add_nodes(const GeneratedScenario& generated, scenario::Scenario& scenario) {
  for (std::size_t i = 0; i < kMasters.size(); ++i) {
    scenario::NodeSpec& master = add_node(generated, kMasters[i], scenario);
    master.epoch.emplace().value = generated.epochs[i];
    master.anchor = true;  // It owns an extra slot that is never migrated.
  }
  std::map<std::string, std::string> master_by_replica;
  for (const GeneratedProcedure& procedure : generated.procedures) {
    if (!migrates_slot(procedure)) master_by_replica[procedure.to] = procedure.from;
  }
  for (const auto& [replica, master] : master_by_replica) {
    add_node(generated, replica, scenario).replica_of.emplace().value = master;
  }
  if (contains(generated.procedures, kNewMaster, &GeneratedProcedure::to))
    add_node(generated, kNewMaster, scenario).epoch.emplace().value = 0;
}

void add_client(const GeneratedScenario& generated, scenario::Scenario& scenario) {
  const auto* first = find_first_if(generated.procedures, migrates_slot);
  if (first == nullptr) return;
  // In a partly migrated slot, use the key that is already on the destination.
  const std::string key = make_key(*first, first->kind == ProcedureKind::fix ? 3 : 1);
  const client::ProgramItem read{.commands = {client::Args{"GET", key}}};
  const client::ProgramItem write{.commands = {client::Args{"SET", key, "new"}}};
  scenario::SessionSpec& session = scenario.clients.sessions.emplace_back();
  session.name.value = "client";
  session.program = {read, write, read};
  session.map.emplace_back(kTaggedSlots[first->slot_index].number, first->from);  // its slot cache
}

const char* format_procedure_kind(ProcedureKind kind) {
  constexpr const char* kByKind[] = {
      "migration", "aborted migration", "reshard",          "fix",
      "failover",  "takeover",          "atomic migration", "cancelled atomic migration"};
  static_assert(std::size(kByKind) == std::size_t(ProcedureKind::cancelled_atomic_migration) + 1);
  return kByKind[static_cast<std::size_t>(kind)];
}

// Example: "migration of slot 3300 from A to B, concurrently with failover from B to B1".
std::string describe_procedures(const GeneratedScenario& generated) {
  std::string text;
  for (const GeneratedProcedure& procedure : generated.procedures) {
    if (!text.empty()) text += procedure.waits_for_previous ? ", then " : ", concurrently with ";
    text += format_procedure_kind(procedure.kind);
    if (migrates_slot(procedure)) {
      text += fmt::format(" of slot {}", kTaggedSlots[procedure.slot_index].number);
    }
    text += fmt::format(" from {} to {}", procedure.from, procedure.to);
  }
  return text;
}

}  // namespace

GeneratedScenario generate_scenario(std::uint64_t seed, const std::string& dialect,
                                    bool with_fault) {
  // The stream names are part of the seed: changing them changes every scenario.
  sim::Random random = sim::Random(seed).stream("situation");
  sim::Random fault_random = sim::Random(seed).stream("fault");
  GeneratedScenario generated;
  generated.dialect = dialect;
  for (std::size_t i = 2; i > 0; --i) {  // Fisher-Yates shuffle of the three epochs.
    std::swap(generated.epochs[i], generated.epochs[random.below(i + 1)]);
  }
  generated.procedures = generate_procedures(random, *protocol::find_dialect(dialect));
  generated.has_client = random.bernoulli(1, 3);
  if (with_fault) {
    using enum sim::FaultKind;
    generated.fault =
        run::sample<sim::FaultKind>(fault_random, {crash, partition, pause, drop_reply, abort});
  }
  return generated;
}

scenario::Scenario make_scenario(const GeneratedScenario& generated) {
  scenario::Scenario scenario;
  scenario.file = "generated";
  scenario.servers.persistence =
      scenario::Persistence::aof;  // A restart would hide any other loss.
  scenario.title = describe_procedures(generated);
  scenario.description = "A randomly generated combination of cluster operations.";
  scenario.dialects.push_back({generated.dialect, {}});
  add_nodes(generated, scenario);
  for (std::size_t i = 0; i < generated.procedures.size(); ++i) {
    scenario.operators.push_back(make_operator(generated, i));
  }
  if (generated.has_client) add_client(generated, scenario);
  if (generated.fault) {
    scenario::FaultSpec& fault = scenario.faults.emplace_back();
    fault.kind = *generated.fault;
    fault.any = true;  // at any target
  }
  add_check(scenario, sim::Modality::always, "no-key-loss");
  add_check(scenario, sim::Modality::always, "slot-has-owner");
  if (!scenario.clients.sessions.empty())
    add_check(scenario, sim::Modality::always, "no-lost-writes");
  add_check(scenario, sim::Modality::eventually_always, "views-agree");
  add_check(scenario, sim::Modality::eventually_always, "slots-served");
  add_check(scenario, sim::Modality::eventually_always, "procedure-terminates");
  return scenario;
}

}  // namespace slotlab::fuzz
