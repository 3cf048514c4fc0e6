#include "models/node/ownership/setslot_request.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/node/ownership/slot_table.h"
#include "models/node/replies.h"
#include "models/protocol/rules.h"
#include "sim/base/text.h"

namespace slotlab::node {
namespace {

using Request = SetslotRequest;
using Action = Request::Action;

// Returns the action, or nullopt for an invalid keyword or argument count. Dialects that support
// TIMEOUT accept extra arguments.
std::optional<Action> parse_action(const Context& context, const Args& args) {
  const std::string keyword = to_lower(args[3]);
  const bool allows_extra_args = context.rule(Rule::setslot_takes_timeout);
  const auto fits = [&](std::size_t n) {
    return allows_extra_args ? args.size() >= n : args.size() == n;
  };
  if (keyword == "migrating" && fits(5)) return Action::migrating;
  if (keyword == "importing" && fits(5)) return Action::importing;
  if (keyword == "stable" && fits(4)) return Action::stable;
  if (keyword == "node" && fits(5)) return Action::node;
  return std::nullopt;
}

std::string format_unknown_node(const Context& context, Action action, const Args& args) {
  if (action == Action::node) return "Unknown node " + args[4];
  if (action == Action::migrating) return "I don't know about node " + args[4];
  return format_dialect_text(context, ServerString::unknown_source, {args[4], args[3]});
}

// Parses each "TIMEOUT ms" among the trailing arguments, and ignores the others.
// SOURCE: Valkey 8.0.1, clusterParseSetSlotCommand.
std::optional<Reply> parse_timeout(const Args& args, Request& request) {
  const std::size_t first = request.action == Action::stable ? 4 : 5;
  for (std::size_t at = first; at < args.size(); ++at) {
    if (to_lower(args[at]) != "timeout") continue;
    if (args.size() == at + 1) return err("Missing timeout value");
    const std::optional<std::int64_t> ms = read_number<std::int64_t>(args[at + 1]);
    if (!ms) return err("timeout is not an integer or out of range");
    if (*ms < 0) return err("timeout is negative");
    if (*ms > kMaxMilliseconds) return err("timeout is out of range");
    constexpr std::int64_t kLongestWaitMs = 1'000'000'000'000;  // virtual time must not overflow
    request.timeout_ms = static_cast<std::uint64_t>(std::min(*ms, kLongestWaitMs));
  }
  return std::nullopt;
}

std::optional<std::string> check_ownership(Context& context, const Request& request) {
  const NodeId owner = context.config().owner[request.slot];
  const Slot number = context.settings.slots.range(request.slot).first;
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

std::optional<std::string> check_target(Context& context, const Request& request) {
  if (context.rule(Rule::setslot_not_to_self) && request.action != Action::node &&
      request.node == context.me()) {
    return "Target node is myself";
  }
  if (context.rule(Rule::setslot_checks_replica_target) && context.find(request.node)->replica &&
      !context.uses_handover()) {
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
std::optional<SlotClass> find_single_slot_class(const Context& context, Slot number) {
  const auto slot = context.settings.slots.find_class(number);
  if (!slot || context.settings.slots.size(*slot) != 1) return std::nullopt;
  return slot;
}

// In Valkey, any active atomic slot migration blocks SETSLOT on every slot.
std::optional<std::string> check_no_valkey_jobs(const Context& context) {
  if (context.settings.migrations != AtomicMigration::by_source) return std::nullopt;
  std::optional<std::string> error;
  for (const Job& job : context.state.jobs.list) {
    if (is_finished(job.phase)) continue;
    if (job.is_import) return "Slot import in progress.";
    error = "Slot export in progress.";
  }
  return error;
}

std::optional<std::string> check_no_redis_tasks(const Context& context, Slot number,
                                                SlotClass slot) {
  const Jobs& jobs = context.state.jobs;
  if (context.settings.migrations != AtomicMigration::by_target) return std::nullopt;
  const bool migrating = std::ranges::any_of(jobs.list, [&](const Job& job) {
    return !is_finished(job.phase) && job.phase != JobPhase::replicated && job.slots.has(slot);
  });
  if (migrating) {
    return fmt::format(
        "Slot {} is currently in an active atomic slot migration. CLUSTER SETSLOT cannot be used "
        "at this time. To perform a legacy slot migration instead, first cancel the ongoing task "
        "with CLUSTER MIGRATION CANCEL",
        number);
  }
  if (!jobs.pending_trims.has(slot)) return std::nullopt;
  return fmt::format(
      "There is a pending trim job for slot {}. Most probably, this is due to a failed atomic slot "
      "migration. CLUSTER SETSLOT cannot be used at this time. Please retry later once the trim "
      "job is completed.",
      number);
}

}  // namespace

std::optional<Reply> parse_setslot(Context& context, const Args& args, Request& request) {
  if (const auto text = check_no_valkey_jobs(context)) return err(*text);
  const std::optional<Slot> number = protocol::parse_slot(args[2]);
  if (!number) return invalid_slot();
  const std::optional<SlotClass> slot = find_single_slot_class(context, *number);
  if (!slot)
    return unmodelled_err(
        fmt::format("slot {} is not modelled individually in this scenario", *number));
  if (const auto text = check_no_redis_tasks(context, *number, *slot)) return err(*text);
  const std::optional<Action> action = parse_action(context, args);
  if (!action) return err(format_dialect_text(context, ServerString::setslot_action));
  request = {.slot = *slot, .action = *action};
  if (const auto text = check_ownership(context, request)) return err(*text);
  if (*action != Action::stable) {
    request.node = find_known_node(context.state, context.settings, args[4]);
    if (request.node == kNoNode) return err(format_unknown_node(context, *action, args));
    if (const auto text = check_target(context, request)) return err(*text);
  }
  return context.rule(Rule::setslot_takes_timeout) ? parse_timeout(args, request) : std::nullopt;
}

}  // namespace slotlab::node
