#include "tools/check/target/client_probes.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "models/properties/names.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/build.h"
#include "models/scenario/involvement.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/check/target/target.h"

namespace slotlab {
namespace {

client::Args make_new_key_write(protocol::Slot slot) {
  return {"SET", "new{" + protocol::find_hash_tag({slot, slot}) + "}", "1"};
}

// Such a key gets no probe: the check of the replies would not know of, say, an operator's EXPIRE.
bool is_used_by_operator(const scenario::Scenario& scenario, const std::string& key) {
  return find_command_step(scenario, [&](const oper::PlanCommand& command) {
    if (equals_ignore_case(command.args[0].text, "MIGRATE")) return false;
    return contains(command.args, key, &oper::CommandArg::text);
  });
}

bool is_actor_name(const scenario::Scenario& scenario, const Sourced<std::string>& name) {
  return scenario.node(name.value) != nullptr ||
         contains(scenario.clients.sessions, name, &scenario::SessionSpec::name) ||
         contains(scenario.operators, name, &scenario::OperatorSpec::name);
}

bool can_affect_every_slot(const oper::PlanCommand& command) {  // such as FLUSHALL
  return command.slots.empty() && !scenario::is_query(command);
}

// Returns the node's highest slot outside `named`. It is the last that `--cluster reshard` takes.
std::optional<protocol::Slot> find_unnamed_slot(const scenario::NodeSpec& node,
                                                const std::vector<protocol::SlotRange>& named) {
  for (const auto& owned : node.slots | std::views::reverse) {
    for (int slot = owned.value.last; slot >= owned.value.first; --slot) {
      if (!contains_slot(named, protocol::Slot(slot))) return protocol::Slot(slot);
    }
  }
  return std::nullopt;
}

// Returns the slots that the steps or the initial views name.
std::vector<protocol::SlotRange> list_procedure_slots(scenario::Scenario scenario) {
  scenario.nodes.clear();  // named_slots() would include those of the nodes and the clients.
  scenario.clients = {};
  return named_slots(scenario);
}

// Returns the masters with slots that can be the source or destination of a migration.
std::vector<scenario::NodeSpec> list_involved_owners(const scenario::Scenario& scenario) {
  using enum scenario::Involvement;
  const std::vector<scenario::Involvement> involvement = find_involvement(scenario);
  std::vector<scenario::NodeSpec> owners;
  for (std::size_t i = 0; i < involvement.size(); ++i) {
    const bool can_migrate = involvement[i] == source || involvement[i] == full;
    if (can_migrate && !scenario.nodes[i].slots.empty()) owners.push_back(scenario.nodes[i]);
  }
  return owners;
}

}  // namespace

std::vector<client::Args> list_writes_to_moving_slots(const scenario::Scenario& scenario) {
  std::set<protocol::Slot> slots;
  for (const protocol::SlotRange range : list_procedure_slots(scenario)) slots.insert(range.first);
  // A failover or `--cluster reshard` names no slots, but moves at least an owner's first one.
  if (slots.empty()) {
    for (const auto& node : list_involved_owners(scenario)) slots.insert(node.slots[0].value.first);
  }
  return map_to_vector(slots, make_new_key_write);
}

std::vector<client::Args> list_probe_commands(const scenario::Scenario& scenario) {
  const std::vector<protocol::SlotRange> named = list_procedure_slots(scenario);
  std::vector<client::Args> commands = list_writes_to_moving_slots(scenario);
  for (const scenario::NodeSpec& node : list_involved_owners(scenario)) {
    // Read one initial key of each slot. If the procedure names the slot, also change the key.
    for (const scenario::KeysInSlot& keys : node.keys) {
      if (keys.names.empty() || is_used_by_operator(scenario, keys.names.front().value)) continue;
      const std::string& key = keys.names.front().value;
      commands.push_back({"GET", key});
      if (!contains_slot(named, keys.slot.value)) continue;
      commands.push_back({"SET", key, "new"});
      commands.push_back({"DEL", key});
    }
    // A command such as FLUSHALL can also lose a write to a slot that does not move.
    if (!find_command_step(scenario, can_affect_every_slot)) continue;
    if (const auto slot = find_unnamed_slot(node, named))
      commands.push_back(make_new_key_write(*slot));
  }
  return commands;
}

scenario::Scenario add_probe(scenario::Scenario scenario, const client::Args& command) {
  add_client(scenario, {command}, /*max_attempts=*/2);  // enough for one redirection
  if (command.front() != "DEL") return scenario;
  for (scenario::CheckSpec& check : scenario.checks) {  // no-key-loss would report the deleted key.
    std::string& name = check.property.value;
    if (name == properties::kNoKeyLoss) name = properties::kLinearizable;
  }
  return scenario;
}

void add_client(scenario::Scenario& scenario, const std::vector<client::Args>& commands,
                std::uint8_t max_attempts) {
  scenario::SessionSpec session;
  session.name.value = "c";
  while (is_actor_name(scenario, session.name)) session.name.value += "1";
  session.policy.max_attempts = max_attempts;
  for (const client::Args& command : commands) session.program.push_back({.commands = {command}});
  const protocol::Slot slot = protocol::key_slot(commands.front().at(1));
  if (const auto* owner = scenario.find_owner(slot)) session.map = {{slot, owner->name.value}};
  scenario.clients.sessions.push_back(std::move(session));
}

}  // namespace slotlab
