// Executes a repair plan on a live cluster. The operator `op` is the model's interpreter of plans,
// and chooses each command. drive() surrounds each one with these steps:
//   1. before_command() waits between polls, and checks that the cluster is still as planned.
//   2. send() calls execute(), which also writes each mutating command to the journal.
//   3. inspect_reply() backs up duplicate keys, and detects a migration without progress.
// A batch is one GETKEYSINSLOT and its MIGRATE. Any problem throws RepairStop.
#include "tools/analysis/repair/plan_runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <span>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "tools/analysis/diagnose/plan/steps.h"
#include "tools/analysis/repair/key_checks.h"
#include "tools/cluster/actor_driver.h"

namespace slotlab::repair {
namespace {

using protocol::Args;
using protocol::Reply;
using Purpose = oper::Request::Purpose;

constexpr std::uint64_t kCommandsPerActivityCheck = 200;  // between checks for other tools
constexpr std::uint64_t kBatchesPerViewCheck = 20;
constexpr unsigned kMaxRepeatedKeyLists = 5;  // equal GETKEYSINSLOT replies mean no progress
constexpr std::size_t kMaxJournalledReplyBytes = 240;
constexpr std::size_t kMaxBoundNodes = 250;  // each needs a sim::ActorId, which has 8 bits
// The timeout of MIGRATE applies to each of its reads and writes, so the command can take longer.
constexpr std::uint64_t kMigrateTimeoutsPerReply = 12;
// Valkey blocks SETSLOT for up to 2 s while it waits for the replicas.
constexpr sim::Duration kCommandGrace = sim::seconds(2);

const oper::Step& current_step(const oper::Operator& op) { return op.plan()[op.state().finished]; }

// Explains why the operator ended at `reply`. A failed check means drift: the cluster has changed.
RepairStop explain_refusal(const oper::Operator& op, const std::string& node, const Args& args,
                           const Reply& reply) {
  const oper::Step& step = current_step(op);
  const bool is_failed_check = !reply.is_error() && is_check(step) && args.front() == "CLUSTER";
  if (!is_failed_check) return make_reply_stop(node, args, reply);
  const oper::StepResult result{
      oper::StepResult::Status::ok,
      op.config().binding.replace_ids_with_names(oper::flatten_reply(reply))};
  for (const oper::Condition& condition : step.expect) {
    if (oper::matches(result, condition)) continue;
    return {RepairOutcome::drift, fmt::format("the plan requires that {} {}, which is not the case",
                                              node, describe_condition(step, condition))};
  }
  return make_reply_stop(node, args, reply);
}

// MIGRATE pipelines SELECT and RESTORE, so a target that refuses the SELECT stores the keys in
// another database. Observed on Valkey 9.1.0 with unequal cluster-databases.
void require_database(Sessions& sessions, const std::string& target, std::uint32_t database) {
  if (database == 0) return;
  const Reply reply = sessions.call(target, {"SELECT", std::to_string(database)});
  if (reply == Reply::ok()) return;
  throw RepairStop{.reason =
                       fmt::format("{} refuses database {} (check cluster-databases): {}", target,
                                   database, reply.is_error() ? reply.text : "unexpected reply")};
}

// Adds the value and TTL to `copy`. Uses a separate connection, as an oversized reply closes it.
std::optional<LosingCopy> read_copy(Transport& transport, const Topology& topology,
                                    LosingCopy copy) try {
  std::vector<Args> commands = {{"ASKING"}, {"PTTL", copy.key}, {"ASKING"}, {"DUMP", copy.key}};
  if (copy.database != 0)
    commands.insert(commands.begin(), Args{"SELECT", std::to_string(copy.database)});
  std::vector<Reply> replies = Sessions(transport, topology).call_all(copy.node, commands);
  if (replies.back().type != Reply::Type::bulk) return std::nullopt;
  // The last three replies are to PTTL, ASKING and DUMP.
  const Reply& pttl = replies[replies.size() - 3];
  copy.ttl_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(pttl.number, 0));
  copy.payload = std::move(replies.back().text);
  return copy;
} catch (const RepairStop&) {
  return std::nullopt;  // the key then moves without a backup
}

}  // namespace

void RepairEnvironment::check_interrupt() const {
  if (options.plan.budget.exhausted()) throw RepairStop{RepairOutcome::interrupted};
}

void RepairEnvironment::wait(sim::Duration time) const {
  check_interrupt();
  if (time.us > 0) transport.wait(time);
  check_interrupt();
}

bool Backoff::wait(const RepairEnvironment& environment) {
  if (elapsed_ >= environment.options.max_wait) return false;
  environment.wait(next_);
  elapsed_ = elapsed_ + next_;
  next_ = std::clamp(next_ + next_, sim::milliseconds(1), sim::seconds(1));
  return true;
}

PlanRunner::PlanRunner(const RepairEnvironment& environment, const Topology& topology,
                       Sessions& sessions, const oper::Plan& plan)
    : environment_(environment), topology_(topology), sessions_(sessions) {
  if (list_plan_nodes(plan).size() > kMaxBoundNodes) {
    throw RepairStop{.reason = fmt::format("the plan involves more than {} nodes", kMaxBoundNodes)};
  }
  config_.binding = bind_plan(topology, plan);  // the ID and address of each node name
  config_.migrate_options = environment.transport.migrate_auth();
}

void PlanRunner::run(oper::Plan plan, const std::string& title) {
  for (const std::string& name : list_plan_nodes(plan)) {
    const auto& bound = config_.binding.nodes.identities;
    SIM_ASSERT(std::ranges::count(bound, name, &protocol::Identity::name) == 1, name);
  }
  title_ = title;
  environment_.context.on_progress(title);
  save_configs(plan);
  drive(std::move(plan));
}

bool PlanRunner::has_new_epoch() const {
  for (const auto& [id, epoch] : epochs_) {
    const Member* member = topology_.find_by_id(id);
    if (member == nullptr || member->line.epoch != epoch) return true;
  }
  return false;
}

void PlanRunner::drive(oper::Plan plan) {
  oper::Operator op(std::move(plan), config_);
  Backoff polls(/*first=*/{});
  std::string node;  // `node`, `args` and `reply` describe the last command
  Args args;
  Reply reply;
  const auto before_step = [&] {
    before_command(op, polls);
    return true;  // continue
  };
  cluster::run_actor(op, before_step, [&](sim::ActorId to, const protocol::Command& command) {
    node = config_.binding.nodes.identities[sim::index(to)].name;
    args = command.args;
    reply = send(op, args);
    return std::optional(reply);
  });
  if (!op.is_done()) throw explain_refusal(op, node, args, reply);
}

void PlanRunner::before_command(const oper::Operator& op, Backoff& polls) {
  environment_.check_interrupt();
  const oper::Step& step = current_step(op);
  if (step.until && is_polling_ && !polls.wait(environment_)) {
    throw RepairStop{.reason = fmt::format("timed out waiting until {} {}", step.to.value,
                                           describe_condition(step, *step.until))};
  }
  is_polling_ = step.until.has_value();
  // The runner's own queries must not fall into a transaction, or between ASKING and its command.
  const bool starts_batch = op.state().cursor.next_purpose(step) == Purpose::list_keys;
  const bool may_query = starts_batch || op.state().finished == 0;
  if (++commands_since_check_ >= kCommandsPerActivityCheck && may_query) {
    commands_since_check_ = 0;
    sessions_.require_no_other_tool();
  }
  if (starts_batch) before_batch(op);
}

// Saves nodes.conf, which SETSLOT does not sync. Otherwise, after a power loss, a node would hide
// or delete migrated keys, or claim a slot that it had released; on Redis 7.0.15 the new owner then
// deletes the keys. A failed SAVECONFIG adds no risk, so it only causes a warning.
void PlanRunner::save_configs(const oper::Plan& plan) {
  for (const oper::Step& step : plan) {
    const std::string& node = step.to.value;
    if (!saved_nodes_.insert(node).second) continue;
    const Reply reply =
        sessions_.call_all(node, {{"CLUSTER", "SAVECONFIG"}}, kCommandGrace).front();
    if (reply.is_error())
      environment_.context.on_warning("CLUSTER SAVECONFIG on " + node + " failed: " + reply.text);
  }
}

// Makes sure that the next keys can move safely. This includes repeating the plan's CLUSTER NODES
// checks, every kBatchesPerViewCheck batches. If the target has replicas, they run before each
// batch, because a master that has been failed over loses the keys that it still accepts.
void PlanRunner::before_batch(const oper::Operator& op) {
  const oper::MigrateKeys& move = *current_step(op).move;
  save_configs(op.plan());
  const Member& target = topology_.at(move.to.value);
  const bool replicated = !topology_.list_replicas(target).empty();
  if (replicated) require_replication(target);
  const bool is_first_batch = last_key_list_.items.empty();
  if (!replicated && is_first_batch) return;  // the checks have just run
  ++batches_;
  const bool is_check_due = replicated || batches_ % kBatchesPerViewCheck == 0;
  if (!is_check_due) return;
  oper::Plan checks;  // those directly before this step; they move no keys, so the recursion ends
  const auto finished_steps = std::span(op.plan()).first(op.state().finished);
  for (const oper::Step& step : std::views::reverse(finished_steps)) {
    if (!is_check(step)) break;
    if (is_cluster_command(step, "NODES")) checks.push_back(step);
  }
  drive(std::move(checks));
  environment_.context.on_progress(
      fmt::format("{}: {} moved", title_, format_count(listed_keys_, "key")));
}

// Before each batch and the change of owner, waits until the target's replicas have the moved keys.
// If the repair stops here, the backup from migrate_first_key() goes to the duplicates file.
void PlanRunner::require_replication(const Member& target) try {
  const std::uint64_t losses_before = replica_losses_;
  replica_losses_ = await_replicas(environment_, topology_, sessions_, target);
  const bool has_moved_keys = !last_key_list_.items.empty();
  if (has_moved_keys && replica_losses_ > losses_before) {
    throw RepairStop{.reason =
                         "a replica of " + target.name +
                         " has rejected a command or evicted a key, so it may lack moved keys. "
                         "Read its log, and give it a full sync before any failover"};
  }
  first_key_backup_.reset();
} catch (RepairStop& stop) {
  if (const std::optional<LosingCopy> copy = std::exchange(first_key_backup_, std::nullopt)) {
    environment_.observer.save(*copy);
    if (!stop.reason.empty()) stop.reason += ". The last key moved is also in the duplicates file";
  }
  throw;
}

Reply PlanRunner::send(const oper::Operator& op, const Args& args) {
  const oper::Step& step = current_step(op);
  const oper::Request request = op.next_request();
  const bool migrates = request.purpose == Purpose::migrate;
  const bool is_route_tested = tested_sources_.contains(request.node);
  if (migrates) require_database(sessions_, step.move->to.value, op.state().cursor.database());
  Reply reply = migrates && !is_route_tested ? migrate_first_key(op, request, args)
                                             : execute(op, request, args);
  if (request.purpose == Purpose::list_keys && !is_route_tested && reply.items.size() > 1)
    reply.items.resize(1);  // a single key tests the route; see migrate_first_key()
  inspect_reply(op, request, reply);
  if (migrates) environment_.wait(environment_.options.batch_pause);
  return reply;
}

// Tests the route from the source to the target with one key. MIGRATE connects to the address that
// the target announces, where another server may listen and take the key. So this reads a backup of
// the key first, and afterwards verifies that the target has counted a RESTORE.
Reply PlanRunner::migrate_first_key(const oper::Operator& op, const oper::Request& request,
                                    const Args& args) {
  const Member& target = topology_.at(current_step(op).move->to.value);
  const auto key =
      std::ranges::find(request.args, oper::CommandArg::Kind::key, &oper::CommandArg::kind);
  const std::optional<LosingCopy> copy = read_copy(
      environment_.transport, topology_, {request.node, op.state().cursor.database(), key->text});
  const std::optional<std::uint64_t> before = sessions_.count_restores(target.name);
  Reply reply;
  try {
    reply = execute(op, request, args);
  } catch (const RepairStop&) {
    if (copy) environment_.observer.save(*copy);  // the key may have left
    throw;
  }
  // Without statistics the route cannot be tested, and is accepted.
  if (!before || sessions_.count_restores(target.name) != before) {
    tested_sources_.insert(request.node);
    if (reply == Reply::ok()) first_key_backup_ = copy;
    return reply;
  }
  if (reply != Reply::ok()) return reply;  // no key has moved, so the next one tests the route
  if (copy) environment_.observer.save(*copy);
  throw RepairStop{
      .reason = fmt::format(
          "the target announces the address {}, but {} reaches another server there. That server "
          "now has one key of the slot{}. Correct cluster-announce-ip or cluster-announce-port, "
          "and restore the key",
          target.peer_address.text(), request.node,
          copy ? ", and so has the journal's duplicates file" : "")};
}

Reply PlanRunner::execute(const oper::Operator& op, const oper::Request& request,
                          const Args& args) {
  const oper::Step& step = current_step(op);
  const bool migrates = request.purpose == Purpose::migrate;
  const bool changes = migrates || request.purpose == Purpose::delete_copy ||
                       (request.purpose == Purpose::command && !is_check(step));
  SIM_ASSERT(args.front() != "DEL" || dumped_key_ == args[1]);  // never delete without a backup
  if (changes) {
    environment_.observer.on_command(request);
    ++environment_.result.commands;
  }
  const std::uint64_t timeouts = migrates ? kMigrateTimeoutsPerReply : 1;
  const sim::Duration grace =
      step.move ? sim::milliseconds(step.move->timeout_ms * timeouts) : kCommandGrace;
  Reply reply = std::move(sessions_.call_all(request.node, {args}, grace).front());
  if (changes) {
    environment_.observer.on_reply(
        printable(protocol::to_text(reply).substr(0, kMaxJournalledReplyBytes)));
  }
  if (is_cluster_command(step, "SETSLOT") && (args[3] == "IMPORTING" || args[3] == "MIGRATING"))
    saved_nodes_.erase(request.node);  // save_configs() must save the newly opened slot
  return reply;
}

// Runs before the operator receives the reply. To delete a duplicate key, the operator sends PTTL
// (read_ttl), DUMP (read_value) and DEL, so the backup is saved at the reply to DUMP.
void PlanRunner::inspect_reply(const oper::Operator& op, const oper::Request& request,
                               const Reply& reply) {
  if (request.purpose == Purpose::read_ttl) {
    ttl_ms_ = static_cast<std::uint64_t>(std::max<std::int64_t>(reply.number, 0));
  } else if (request.purpose == Purpose::read_value) {
    dumped_key_ = request.args[1].text;
    if (reply.type != Reply::Type::bulk) return;  // no value to save
    environment_.observer.save(
        {request.node, op.state().cursor.database(), request.args[1].text, ttl_ms_, reply.text});
    ++environment_.result.duplicates;
  } else if (request.purpose == Purpose::list_keys) {
    listed_keys_ += reply.items.size();
    const bool repeated = !reply.items.empty() && reply == last_key_list_;
    repeated_key_lists_ = repeated ? repeated_key_lists_ + 1 : 0;
    last_key_list_ = reply;
    if (repeated_key_lists_ < kMaxRepeatedKeyLists) return;
    throw RepairStop{
        .reason = request.node + " still lists keys that MIGRATE has moved or not found",
        .retry = true};
  } else if (is_cluster_command(current_step(op), "NODES")) {
    oper::record_reported_epoch(reply.text, epochs_);
  }
}

}  // namespace slotlab::repair
