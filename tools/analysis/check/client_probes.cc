#include "tools/analysis/check/client_probes.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "models/properties/names.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/build.h"
#include "models/scenario/involvement.h"
#include "sim/base/text.h"

namespace slotlab {
namespace {

client::Args make_new_key_write(protocol::Slot slot) {
  return {"SET", "new{" + protocol::find_hash_tag({slot, slot}) + "}", "1"};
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

struct ProbeCommands {
  // A SET of a new key in the first slot of each range that may move.
  std::vector<client::Args> moving_writes;
  // `moving_writes`, and further commands for each master that can gain or lose a slot.
  std::vector<client::Args> all;
};

ProbeCommands list_probe_commands(const scenario::Scenario& scenario) {
  const std::vector<protocol::SlotRange> named = list_procedure_slots(scenario);
  const std::vector<scenario::NodeSpec> owners = list_involved_owners(scenario);
  std::set<protocol::Slot> moving;
  for (const protocol::SlotRange range : named) moving.insert(range.first);
  // A failover names no slot. Nor does a tool that selects them, which takes the lowest.
  if (named.empty()) {
    for (const scenario::NodeSpec& node : owners) moving.insert(node.slots.front().value.first);
  }
  ProbeCommands probes;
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

}  // namespace

std::vector<Probe> plan_probes(const scenario::Scenario& scenario, std::uint32_t max_delays,
                               std::uint64_t budget, std::uint64_t spent) {
  constexpr std::uint64_t kSampleWork = 100'000, kMinFaultWorkPerDelay = 400'000;
  const ProbeCommands commands = list_probe_commands(scenario);
  const bool has_clients = !scenario.clients.sessions.empty();
  // A MIGRATE that times out leaves a copy, which undoes a DEL. Under the `handover` dialect, a
  // late replica has the same effect. So without such timeouts, DEL gets no delays in any dialect.
  const bool delays_del = scenario.servers.max_migrate_timeouts > 0;
  std::vector<Probe> probes;
  // Each command is searched without faults. Delays and other clients multiply the runs, so only a
  // sample of those is affordable.
  for (std::uint32_t delays = 0; delays <= max_delays; ++delays) {
    const std::uint64_t work = delays > 0 || has_clients ? kSampleWork : budget;
    for (const client::Args& command : commands.all) {
      if (delays > 0 && command.front() == "DEL" && !delays_del) continue;
      probes.push_back({command, /*max_faults=*/0, delays, work});
    }
  }
  if (has_clients) return probes;  // They have already been searched with the faults.
  const std::uint64_t fault_work = std::max(spent / 5, max_delays * kMinFaultWorkPerDelay);
  for (const client::Args& command : commands.moving_writes) {
    const std::uint64_t share = fault_work / commands.moving_writes.size();
    probes.push_back({command, /*max_faults=*/UINT32_MAX, max_delays, share});
  }
  return probes;
}

scenario::Scenario add_probe(scenario::Scenario scenario, const Probe& probe) {
  add_client(scenario, {probe.command}, /*max_attempts=*/2);  // enough for one redirection
  if (probe.command.front() != "DEL") return scenario;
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
