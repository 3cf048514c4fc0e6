// SETSLOT for all dialects: validation, then execution. Valkey replicates the command between the
// two phases and then validates it again.
#include "models/node/ownership/setslot.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>

#include "models/node/heartbeat.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replication.h"
#include "models/node/replies.h"
#include "sim/base/text.h"

namespace slotlab::node {
namespace {

using protocol::Reply;
using protocol::Rule;
using protocol::Text;

enum class Action : std::uint8_t { migrating, importing, stable, node };

// A validated SETSLOT command.
struct Request {
  SlotClass slot = 0;
  Action action = Action::stable;
  NodeId node = kNoNode;  // unused for STABLE
  bool times_out = true;  // Valkey: false for TIMEOUT 0
};

// A request or an error reply.
struct Checked {
  Request request = {};
  std::optional<Reply> error = {};
};

Checked refuse(std::string text) { return {.error = Reply::error("ERR " + std::move(text))}; }

// Returns the action, or nullopt for an invalid keyword or argument count. Dialects that support
// TIMEOUT accept extra arguments.
std::optional<Action> action_of(const Context& context, const std::vector<std::string>& words) {
  const std::string keyword = lower(words[3]);
  const bool minima = context.rule(Rule::setslot_takes_timeout);
  const auto fits = [&](std::size_t n) { return minima ? words.size() >= n : words.size() == n; };
  if (keyword == "migrating" && fits(5)) return Action::migrating;
  if (keyword == "importing" && fits(5)) return Action::importing;
  if (keyword == "stable" && fits(4)) return Action::stable;
  if (keyword == "node" && fits(5)) return Action::node;
  return std::nullopt;
}

std::string unknown_node_text(const Context& context, Action action,
                              const std::vector<std::string>& words) {
  if (action == Action::node) return "Unknown node " + words[4];
  if (action == Action::migrating) return "I don't know about node " + words[4];
  return say(context, Text::unknown_source, {words[4], words[3]});
}

// Returns the record for `id`, or nullptr if the node is unknown or still in a handshake.
const NodeRecord* named_node(Context& context, const std::string& id) {
  const NodeRecord* record = context.find(context.settings.directory.by_id(id));
  return record == nullptr || record->handshake ? nullptr : record;
}

// Parses the optional trailing "TIMEOUT ms".
// SOURCE: Valkey 8.0.1, clusterParseSetSlotCommand.
std::optional<Reply> parse_timeout(const std::vector<std::string>& words, Request& request) {
  const std::size_t at = request.action == Action::stable ? 4 : 5;
  if (words.size() <= at || lower(words[at]) != "timeout") return std::nullopt;
  if (words.size() == at + 1) return Reply::error("ERR Missing timeout value");
  const std::optional<std::int64_t> ms = read_number<std::int64_t>(words[at + 1]);
  if (!ms) return Reply::error("ERR timeout is not an integer or out of range");
  if (*ms < 0) return Reply::error("ERR timeout is negative");
  if (*ms > kMillisecondsMax) return Reply::error("ERR timeout is out of range");
  request.times_out = *ms != 0;
  return std::nullopt;
}

std::optional<std::string> guard(Context& context, const Request& request) {
  const NodeId owner = context.config().owner[request.slot];
  const protocol::Slot number = context.settings.slots.range(request.slot).first;
  const bool executed_by_replicas = context.rule(Rule::setslot_replicated_first);
  if (request.action == Action::migrating && owner != context.me() &&
      !(executed_by_replicas && context.my_record().replica)) {
    return fmt::format("I'm not the owner of hash slot {}", number);
  }
  if (request.action == Action::importing && owner == context.me()) {
    return fmt::format("I'm already the owner of hash slot {}", number);
  }
  return std::nullopt;
}

std::optional<std::string> guard_target(Context& context, const Request& request) {
  if (context.rule(Rule::setslot_not_to_self) && request.action != Action::node &&
      request.node == context.me()) {
    return "Target node is myself";
  }
  if (context.rule(Rule::setslot_checks_replica_target) && context.find(request.node)->replica) {
    return "Target node is not a master";
  }
  if (request.action == Action::node && context.config().owner[request.slot] == context.me() &&
      request.node != context.me() && has_keys(context.state, request.slot)) {
    return fmt::format(
        "Can't assign hashslot {} to a different node while I still hold keys for this hash slot.",
        context.settings.slots.range(request.slot).first);
  }
  return std::nullopt;
}

// Returns the slot's class if the slot is modelled individually. SETSLOT cannot change part of a
// class.
std::optional<SlotClass> slot_of(const Context& context, protocol::Slot number) {
  const auto slot = context.settings.slots.of(number);
  if (!slot || context.settings.slots.size(*slot) != 1) return std::nullopt;
  return slot;
}

// In Valkey, any active atomic slot migration blocks SETSLOT on every slot.
std::optional<std::string> guard_jobs(const Context& context) {
  if (context.settings.migrations != Migrations::by_source) return std::nullopt;
  for (const Job& job : context.state.jobs.list) {
    if (is_over(job.phase) || job.phase == JobPhase::followed) continue;
    return job.imports ? "Slot import in progress." : "Slot export in progress.";
  }
  return std::nullopt;
}

std::optional<std::string> guard_tasks(const Context& context, protocol::Slot number,
                                       SlotClass slot) {
  const Jobs& jobs = context.state.jobs;
  if (context.settings.migrations != Migrations::by_target) return std::nullopt;
  const bool moves = std::ranges::any_of(jobs.list, [&](const Job& job) {
    return !is_over(job.phase) && job.phase != JobPhase::followed && job.slots.has(slot);
  });
  if (moves) {
    return fmt::format(
        "Slot {} is currently in an active atomic slot migration. CLUSTER SETSLOT cannot be used "
        "at "
        "this time. To perform a legacy slot migration instead, first cancel the ongoing task with "
        "CLUSTER MIGRATION CANCEL",
        number);
  }
  if (!jobs.trims.has(slot)) return std::nullopt;
  return fmt::format(
      "There is a pending trim job for slot {}. Most probably, this is due to a failed atomic slot "
      "migration. CLUSTER SETSLOT cannot be used at this time. Please retry later once the trim "
      "job "
      "is completed.",
      number);
}

Checked check(Context& context, const std::vector<std::string>& words) {
  if (const auto text = guard_jobs(context)) return refuse(*text);
  const std::optional<protocol::Slot> number = protocol::read_slot(words[2]);
  if (!number) return refuse("Invalid or out of range slot");
  const std::optional<SlotClass> slot = slot_of(context, *number);
  if (!slot) return refuse(fmt::format("slot {} is not modelled individually in this scenario", *number));
  if (const auto text = guard_tasks(context, *number, *slot)) return refuse(*text);
  const std::optional<Action> action = action_of(context, words);
  if (!action) return refuse(say(context, Text::setslot_action));
  Request request{.slot = *slot, .action = *action};
  if (const auto text = guard(context, request)) return refuse(*text);
  if (*action != Action::stable) {
    if (named_node(context, words[4]) == nullptr) {
      return refuse(unknown_node_text(context, *action, words));
    }
    request.node = context.settings.directory.by_id(words[4]);
    if (const auto text = guard_target(context, request)) return refuse(*text);
  }
  if (context.rule(Rule::setslot_takes_timeout)) {
    if (auto error = parse_timeout(words, request)) return {.error = std::move(error)};
  }
  return {.request = request};
}

void close_import(Context& context, const Request& request) {
  SlotMap::Place importing_from = context.config().importing_from[request.slot];
  const bool mine = request.node == context.me();
  const bool my_masters =
      context.rule(Rule::setslot_replicated_first) && request.node == context.my_record().master;
  if (importing_from == kNoNode || (!mine && !my_masters)) return;
  importing_from = kNoNode;
  if (!mine) return;
  if (context.rule(Rule::bump_on_import)) bump_config_epoch_without_consensus(context);
  if (context.rule(Rule::broadcast_after_import)) announce(context);
}

void assign(Context& context, const Request& request) {
  SlotMap::Place migrating_to = context.config().migrating_to[request.slot];
  if (!has_keys(context.state, request.slot)) migrating_to = kNoNode;
  const bool for_shard = context.rule(Rule::setslot_replicated_first);
  const NodeId holder = for_shard ? top_master(context.state, context.me()) : context.me();
  const bool was_held = context.config().owner[request.slot] == holder;
  del_slot(context, request.slot);
  add_slot(context, request.node, request.slot);
  if (context.rule(Rule::last_slot_demotes_source) && context.settings.allow_replica_migration &&
      was_held && request.node != holder && request.node != context.me() &&
      !owns_slots(context.state, holder)) {
    context.effects.note("released its last slot");
    set_my_master(context, {.master = request.node});
    context.todo.fsync = true;
  }
  close_import(context, request);
}

void execute(Context& context, const Request& request) {
  Durable& config = context.config();
  switch (request.action) {
    case Action::migrating:
      config.migrating_to[request.slot] = request.node;
      break;
    case Action::importing:
      config.importing_from[request.slot] = request.node;
      break;
    case Action::stable:
      config.migrating_to[request.slot] = kNoNode;
      config.importing_from[request.slot] = kNoNode;
      break;
    case Action::node:
      assign(context, request);
      break;
  }
  context.todo.save = context.todo.update_state = true;
}

// Replicates the command and blocks its client. Returns false if there is no need to wait.
bool replicate_first(Context& context, const std::vector<std::string>& words,
                     const Request& request) {
  if (!context.rule(Rule::setslot_replicated_first) || context.my_record().replica ||
      online_replicas(context.state) == 0 || context.in_exec) {
    return false;
  }
  PendingSetslot pending{.words = words,
                         .caller = context.caller.actor,
                         .connection = context.caller.connection,
                         .times_out = request.times_out,
                         .acknowledged = {}};
  pending.needed = static_cast<std::uint8_t>(online_replicas(context.state));
  pending.offset = propagate_setslot(context, words);
  context.memory().pending.push_back(std::move(pending));
  context.reply_later = true;
  context.effects.note("SETSLOT waits for the replicas");
  return true;
}

Reply run(Context& context, const std::vector<std::string>& words) {
  Checked checked = check(context, words);
  if (checked.error) return *std::move(checked.error);
  execute(context, checked.request);
  return Reply::ok();
}

}  // namespace

Reply setslot(Context& context, const std::vector<std::string>& words) {
  if (context.my_record().replica) {
    return Reply::error("ERR Please use SETSLOT only with masters.");
  }
  Checked checked = check(context, words);
  if (checked.error) return *std::move(checked.error);
  if (replicate_first(context, words, checked.request)) return Reply::nil();
  execute(context, checked.request);
  return Reply::ok();
}

Reply setslot_from_master(Context& context, const std::vector<std::string>& words) {
  return run(context, words);
}

Reply setslot_again(Context& context, const std::vector<std::string>& words) {
  if (context.my_record().replica) {
    return Reply::error("ERR Please use SETSLOT only with masters.");
  }
  return run(context, words);
}

}  // namespace slotlab::node
