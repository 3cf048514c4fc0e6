#include "tools/analysis/check/client_probes.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "models/protocol/key_slot.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/build.h"
#include "models/scenario/involvement.h"
#include "sim/base/text.h"

namespace slotlab {
namespace {

client::Args make_new_key_write(protocol::Slot slot) {
  unsigned tag = 0;  // the first number that hashes to the slot
  while (protocol::key_slot(std::to_string(tag)) != slot) ++tag;
  return {"SET", "new{" + std::to_string(tag) + "}", "1"};
}

bool sends_any(const scenario::Scenario& scenario, const auto& matches) {
  const auto sends = [&](const oper::Step& step) { return step.send && matches(*step.send); };
  return std::ranges::any_of(scenario.operators,
                             [&](const auto& op) { return std::ranges::any_of(op.steps, sends); });
}

// Such a key gets no probe: the check of the replies would not know of, say, an operator's EXPIRE.
bool is_used_by_operator(const scenario::Scenario& scenario, const std::string& key) {
  return sends_any(scenario, [&](const oper::Command& command) {
    if (equals_ignore_case(command.args[0].text, "MIGRATE")) return false;
    return std::ranges::count(command.args, key, &oper::CommandArg::text) > 0;
  });
}

bool is_actor_name(const scenario::Scenario& scenario, const Sourced<std::string>& name) {
  return scenario.node(name.value) != nullptr ||
         std::ranges::count(scenario.clients.sessions, name, &scenario::SessionSpec::name) > 0 ||
         std::ranges::count(scenario.operators, name, &scenario::OperatorSpec::name) > 0;
}

bool can_affect_every_slot(const oper::Command& command) {  // such as FLUSHALL
  return command.slots.empty() && !scenario::is_query(command);
}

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
  const std::vector<scenario::Involvement> involvement = find_involvement(scenario);
  std::vector<scenario::NodeSpec> owners;
  for (std::size_t i = 0; i < involvement.size(); ++i) {
    if (involvement[i] >= scenario::Involvement::source && !scenario.nodes[i].slots.empty())
      owners.push_back(scenario.nodes[i]);
  }
  return owners;
}

}  // namespace

ClientProbes list_client_probes(const scenario::Scenario& scenario) {
  const std::vector<protocol::SlotRange> named = list_procedure_slots(scenario);
  const std::vector<scenario::NodeSpec> owners = list_involved_owners(scenario);
  std::set<protocol::Slot> moving;
  for (const protocol::SlotRange range : named) moving.insert(range.first);
  // A failover names no slot. Nor does a tool that selects them, which takes the lowest.
  if (named.empty()) {
    for (const scenario::NodeSpec& node : owners) moving.insert(node.slots.front().value.first);
  }
  ClientProbes probes;
  for (const protocol::Slot slot : moving) probes.moving_writes.push_back(make_new_key_write(slot));
  probes.all = probes.moving_writes;
  for (const scenario::NodeSpec& node : owners) {
    // Read one initial key of each slot. If that slot may move, also overwrite and delete the key.
    for (const scenario::KeysInSlot& keys : node.keys) {
      if (keys.names.empty() || is_used_by_operator(scenario, keys.names.front().value)) continue;
      const std::string& key = keys.names.front().value;
      probes.all.push_back({"GET", key});
      if (!contains_slot(named, keys.slot.value)) continue;
      probes.all.push_back({"SET", key, "new"});
      probes.all.push_back({"DEL", key});
    }
    // A command such as FLUSHALL can also lose a write to a slot that does not move.
    if (!sends_any(scenario, can_affect_every_slot)) continue;
    if (const auto slot = find_unnamed_slot(node, named))
      probes.all.push_back(make_new_key_write(*slot));
  }
  return probes;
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
