// Finds the slots of hidden keys. Some servers reply 0 to COUNTKEYSINSLOT for a slot that they
// neither own nor import, so each such slot is opened, counted and closed within a transaction.
#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "sim/base/quantities.h"
#include "tools/analysis/diagnose/plan/steps.h"
#include "tools/analysis/repair/plan_runner.h"

namespace slotlab::repair {
namespace {

using protocol::Args;
using protocol::Reply;
using protocol::Slot;

constexpr std::size_t kSlotsPerTransaction = 512;

// Returns one count per slot. `commands_per_slot` are SETSLOT IMPORTING, COUNTKEYSINSLOT and
// SETSLOT STABLE. A slot that the server refuses to open counts as 0.
std::vector<std::int64_t> count_hidden_keys(const RepairEnvironment& environment,
                                            Sessions& sessions, const std::string& node,
                                            const std::vector<Args>& commands_per_slot,
                                            std::span<const Slot> slots) {
  std::vector<Args> commands;
  for (const Slot slot : slots) {
    for (Args args : commands_per_slot) {
      args[2] = std::to_string(slot);  // CLUSTER SUBCOMMAND SLOT ...
      commands.push_back(std::move(args));
    }
  }
  // Without a successful MULTI, the commands would take effect one by one.
  const Reply started = sessions.call(node, {"MULTI"});
  if (started != Reply::ok()) throw make_reply_stop(node, {"MULTI"}, started);
  const std::vector<Reply> queued = sessions.call_all(node, commands);
  for (std::size_t i = 0; i < commands.size(); ++i) {
    if (queued[i] != Reply::status("QUEUED")) throw make_reply_stop(node, commands[i], queued[i]);
  }
  ++environment.result.commands;  // the journal shows the whole transaction as one command
  environment.observer.on_command(
      {oper::Request::Purpose::command,
       node,
       {"EXEC", fmt::format("<count hidden keys in slots {}-{}>", slots.front(), slots.back())}});
  const Reply results = sessions.call(node, {"EXEC"});
  if (results.items.size() != commands.size()) throw make_reply_stop(node, {"EXEC"}, results);
  environment.observer.on_reply(format_count(results.items.size(), "result"));
  std::vector<std::int64_t> counts;  // COUNTKEYSINSLOT is the second command for each slot
  for (std::size_t i = 1; i < commands.size(); i += commands_per_slot.size())
    counts.push_back(results.items[i].number);
  return counts;
}

// Returns batches of the slots that the node neither owns nor imports. Those that it still lists as
// MIGRATING come last: the transaction clears that state, which has an effect only on an owner.
std::vector<std::vector<Slot>> list_foreign_slots(const Member& node) {
  SlotSet foreign = ~node.slots, migrating;
  for (const protocol::OpenSlot& open : node.line.importing) foreign.reset(open.slot);
  for (const protocol::OpenSlot& open : node.line.migrating) migrating.set(open.slot);
  std::vector<std::vector<Slot>> batches;
  for (const Slot slot : list_slots(foreign & ~migrating)) {
    if (batches.empty() || batches.back().size() == kSlotsPerTransaction) batches.emplace_back();
    batches.back().push_back(slot);
  }
  if ((foreign & migrating).any()) batches.push_back(list_slots(foreign & migrating));
  return batches;
}

}  // namespace

std::vector<Slot> locate_hidden_keys(const RepairEnvironment& environment, Sessions& sessions,
                                     const oper::Plan& plan) {
  const Topology& topology = sessions.topology();
  const Member& node = topology.at(plan.front().to.value);
  std::vector<Args> body;  // the plan's commands between MULTI and EXEC, with IDs for node names
  for (const oper::Step& step : plan) {
    if (is_queued(step)) body.push_back(bind_plan(topology, plan).resolve(step.send->args));
  }
  std::vector<Slot> found;
  std::int64_t missing = node.facts.uncounted;  // keys in INFO keyspace not yet found in a slot
  for (const std::vector<Slot>& batch : list_foreign_slots(node)) {
    if (missing <= 0) break;
    environment.check_interrupt();
    sessions.require_unchanged(node);
    const auto counts = count_hidden_keys(environment, sessions, node.name, body, batch);
    for (std::size_t i = 0; i < batch.size(); ++i) {
      if (counts[i] <= 0) continue;
      found.push_back(batch[i]);
      missing -= std::min(counts[i], missing);
    }
  }
  return found;
}

}  // namespace slotlab::repair
