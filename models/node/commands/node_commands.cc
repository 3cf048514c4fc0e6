// CLUSTER FORGET, REPLICATE, RESET, MEET, FAILOVER, COUNT-FAILURE-REPORTS and SAVECONFIG.
// SOURCE: Redis 7.0.15, clusterCommand and clusterReset in src/cluster.c.
#include <fmt/format.h>

#include <algorithm>

#include "models/node/commands/cluster_commands.h"
#include "models/node/failover/cluster_state.h"
#include "models/node/failover/election.h"
#include "models/node/failover/manual.h"
#include "models/node/failover/membership.h"
#include "models/node/failover/peer_state.h"
#include "models/node/heartbeat.h"
#include "models/node/migration/reconcile.h"
#include "models/node/ownership/epochs.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replication.h"
#include "models/node/replies.h"
#include "models/node/serving/keyspace.h"
#include "models/node/step_codes.h"
#include "models/protocol/rules.h"
#include "sim/base/assert.h"

namespace slotlab::node {

namespace {

void replicate_master(Context& context, NodeId master) {
  set_my_master(context, {.master = master, .close_slots = true, .trigger = Trigger::command});
  context.todo.update_state = true;
  context.todo.save = true;
  if (context.rule(Rule::replicate_broadcasts) || context.rule(Rule::epoch_change_broadcast)) {
    announce(context);
  }
}

void reset_cluster_state(Context& context) {
  context.command = "CLUSTER RESET";
  cancel_tasks(context, "CLUSTER RESET");
  context.schedule_job_reconciliation();
  if (context.my_record().replica) {
    context.record(Effect::detach, Trigger::command, {.peer = context.my_record().master});
    set_node_as_master(context, context.me());
    leave_replication(context);
    context.memory().history = {};
    context.memory().data_too_old = false;
    remove_all_keys(context);
    if (context.rule(Rule::shard_ids)) context.my_record().shard = context.me();
  }
  close_all_slots(context, Trigger::command);
  reset_manual_failover(context);
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot)
    set_owner(context, slot, kNoNode, Trigger::command);
  std::vector<NodeId> others;
  for (const auto& [node, record] : context.config().nodes) {
    if (node != context.me()) others.push_back(node);
  }
  for (const NodeId node : others) del_node(context, node);
  if (context.rule(Rule::forget_gossiped)) context.memory().blacklist.clear();
}

void set_identity(Context& context, NodeId next) {
  context.record(Effect::new_id, Trigger::command);
  DurableState& config = context.config();
  NodeRecord mine = context.my_record();
  mine.config_epoch = 0;
  if (context.rule(Rule::shard_ids)) mine.shard = next;
  config.nodes.clear();
  config.nodes.emplace(next, mine);
  config.me = next;
  config.current_epoch = 0;
  config.last_vote_epoch = 0;
}

Reply invalid_port(const Context& context, bool bus, std::string_view arg) {
  return err(format_dialect_text(context, ServerString::invalid_port, {bus ? "bus" : "base", arg}));
}

// Accepts a dotted IPv4 address or anything shaped like IPv6. The server uses the C library's
// parser.
bool is_address(std::string_view ip) {
  if (ip.find(':') != std::string_view::npos) {
    return ip.find_first_not_of("0123456789abcdefABCDEF:.") == std::string_view::npos;
  }
  const auto parts = split(ip, '.');
  return parts.size() == 4 && std::ranges::all_of(parts, [](std::string_view part) {
           return read_number<std::uint8_t>(part).has_value();
         });
}

enum class FailoverMode : std::uint8_t { coordinated, force, takeover };

std::optional<FailoverMode> parse_failover_mode(const Args& args) {
  if (args.size() == 2) return FailoverMode::coordinated;
  if (equals_ignore_case(args[2], "FORCE")) return FailoverMode::force;
  if (equals_ignore_case(args[2], "TAKEOVER")) return FailoverMode::takeover;
  return std::nullopt;
}

std::optional<Reply> check_failover(Context& context, FailoverMode mode) {
  const NodeRecord& me = context.my_record();
  if (!me.replica) {
    return err(fmt::format("You should send CLUSTER FAILOVER to a {}",
                           format_dialect_text(context, ServerString::replica)));
  }
  const NodeRecord* master = context.find(me.master);
  if (master == nullptr) {
    return err(fmt::format("I'm a {} but my master is unknown to me",
                           format_dialect_text(context, ServerString::replica)));
  }
  // PFAIL also represents a missing link to the master; see is_failing().
  if (mode == FailoverMode::coordinated && is_failing(*master)) {
    return err("Master is down or failed, please use CLUSTER FAILOVER FORCE");
  }
  return std::nullopt;
}

Reply forget(Context& context, const Args& args) {
  const NodeId node = find_known_node(context.state, context.settings, args[2]);
  if (node == kNoNode) {
    const NodeId id = context.settings.directory.by_id(args[2]);
    const bool forgotten = id != kNoNode && context.memory().blacklist.count(id) != 0;
    if (context.rule(Rule::forget_gossiped) && forgotten) {
      context.record(Effect::keep_state);
      return Reply::ok();
    }
    return unknown_node(args[2]);
  }
  if (node == context.me()) return err("I tried hard but I can't forget myself...");
  if (context.my_record().replica && context.my_record().master == node) {
    return err("Can't forget my master!");
  }
  forget_node(context, node);
  context.effects.rearm(make_step(StepKind::membership_timeout, node));
  return Reply::ok();
}

// Valkey does not count the keys of an unfinished import. SOURCE: Valkey 9.1.0, kvstoreSize.
bool has_counted_keys(const Context& context) {
  const bool skips_imports = context.settings.migrations == AtomicMigration::by_source;
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    const bool is_skipped = skips_imports && hides_keys(context.state.jobs, slot);
    if (has_keys(context.state, slot) && !is_skipped) return true;
  }
  return false;
}

Reply replicate(Context& context, const Args& args) {
  const NodeId node = find_known_node(context.state, context.settings, args[2]);
  if (node == kNoNode) return unknown_node(args[2]);
  if (node == context.me()) return err("Can't replicate myself");
  if (context.find(node)->replica) {
    return err(fmt::format("I can only replicate a master, not a {}.",
                           format_dialect_text(context, ServerString::replica)));
  }
  const NodeRecord& me = context.my_record();
  if (!me.replica && (owns_slots(context.state, context.me()) || has_counted_keys(context))) {
    return err("To set a master the node must be empty and without assigned slots.");
  }
  if (context.rule(Rule::replicate_broadcasts) && me.replica && me.master == node) {
    context.record(Effect::keep_state);
    return Reply::ok();
  }
  replicate_master(context, node);
  return Reply::ok();
}

// A hard reset switches to the next identity that the directory reserves for this process.
Reply reset(Context& context, const Args& args) {
  const bool hard = args.size() > 2 && equals_ignore_case(args[2], "HARD");
  if (args.size() > 2 && !hard && !equals_ignore_case(args[2], "SOFT")) return err("syntax error");
  if (!context.my_record().replica && has_any_keys(context.state)) {
    return err("CLUSTER RESET can't be called with master nodes containing keys");
  }
  const auto& after = context.settings.directory.after_reset;
  SIM_ASSERT(index(context.me()) < after.size());
  const NodeId next = after[index(context.me())];
  if (hard && next == kNoNode) {
    return err("this scenario has no further identity for a hard reset of this node");
  }
  reset_cluster_state(context);
  if (hard) set_identity(context, next);
  context.todo.save = true;
  context.todo.update_state = true;
  context.todo.fsync = true;
  return Reply::ok();
}

Reply meet(Context& context, const Args& args) {
  const auto port = read_number<std::int64_t>(args[3]);
  if (!port) return invalid_port(context, false, args[3]);
  const auto in_range = [](std::int64_t number) { return number > 0 && number <= 65535; };
  const std::int64_t default_bus_port = in_range(*port) ? *port + 10000 : 0;
  const auto bus_port =
      args.size() > 4 ? read_number<std::int64_t>(args[4]) : std::optional(default_bus_port);
  if (!bus_port) return invalid_port(context, true, args[4]);
  if (!in_range(*port))
    return err(format_dialect_text(context, ServerString::port_out_of_range, {args[2], args[3]}));
  if (!is_address(args[2]) || !in_range(*bus_port)) {
    return err(fmt::format("Invalid node address specified: {}:{}", args[2], args[3]));
  }
  const NodeId node =
      find_identity(context.state, context.settings, args[2], static_cast<std::uint16_t>(*port));
  if (node == kNoNode) {
    context.record(Effect::handshake, Trigger::no_address);
  } else {
    start_handshake(context, node, PacketType::meet);
  }
  return Reply::ok();
}

// OK means that the failover has started, not that it has completed.
Reply failover(Context& context, const Args& args) {
  const auto mode = parse_failover_mode(args);
  if (!mode) return err("syntax error");
  if (const auto rejection = check_failover(context, *mode)) return *rejection;
  reset_manual_failover(context);
  ManualFailover& manual = context.memory().manual;
  manual.running = true;
  context.effects.rearm(make_step(StepKind::manual_failover_timeout));
  switch (*mode) {
    case FailoverMode::takeover:
      bump_config_epoch_without_consensus(context, Trigger::takeover);
      take_over(context, Trigger::takeover);
      break;
    case FailoverMode::force:
      allow_manual_election(context);  // the 100 ms cron timer starts the election
      context.todo.handle_manual_failover = context.rule(Rule::forced_failover_immediate);
      break;
    case FailoverMode::coordinated:
      send_packet(context, context.my_record().master, build_packet(context, PacketType::mfstart));
      break;
  }
  return Reply::ok();
}

Reply count_failure_reports(Context& context, const Args& args) {
  const NodeId node = find_known_node(context.state, context.settings, args[2]);
  if (node == kNoNode) return unknown_node(args[2]);
  return Reply::integer(
      static_cast<std::int64_t>(peer_state(context.state, node).fail_reports.size()));
}

Reply save_config_now(Context& context, const Args&) {
  context.todo.save = true;
  context.todo.fsync = true;
  return Reply::ok();
}

}  // namespace

std::vector<CommandSpec> node_commands() {
  return {with_args({"cluster|count-failure-reports", 3, "", count_failure_reports}, ArgKind::nodes,
                    2, 2),
          {.name = "cluster|failover", .arity = -2, .run = failover, .max_args = 3},
          with_args({"cluster|forget", 3, "", forget}, ArgKind::nodes, 2, 2),
          with_args({.name = "cluster|meet", .arity = -4, .run = meet, .max_args = 5},
                    ArgKind::address, 2, 3),
          with_args({"cluster|replicate", 3, "", replicate}, ArgKind::nodes, 2, 2),
          {.name = "cluster|reset", .arity = -2, .run = reset, .max_args = 3},
          {"cluster|saveconfig", 2, "", save_config_now}};
}

}  // namespace slotlab::node
