// Executes a repair plan on a live cluster; start at PlanRunner::run_for_slot(). An operator is
// the model's interpreter of plans, and chooses each command. A step is one command, a poll that
// repeats `until` a condition holds, or a `move` of all keys. A move proceeds in batches, each a
// GETKEYSINSLOT and its MIGRATE, and ends with an empty batch. Any problem throws RepairStop.
#include "tools/analysis/repair/plan_runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <span>
#include <utility>

#include "models/operator/operator.h"
#include "sim/base/assert.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "tools/analysis/diagnose/plan/steps.h"
#include "tools/analysis/repair/transfer_check.h"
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

bool starts_batch(const oper::Operator& op) {
  return op.state().cursor.next_purpose(current_step(op)) == Purpose::list_keys;
}

using Polls = std::map<std::string, Backoff>;  // the pauses of each started poll, by step label

// Pauses before each attempt of a poll but the first: for 0 ms, then 1 ms, 2 ms, 4 ms and so on.
void pace_poll(const RepairEnvironment& environment, const oper::Step& step, Polls& polls) {
  const auto [poll, is_new] = polls.try_emplace(step.label.value, Backoff(sim::Duration{}));
  if (is_new || poll->second.wait(environment)) return;
  throw RepairStop{.reason = fmt::format("timed out waiting until {} {}", step.to.value,
                                         describe_condition(step, *step.until))};
}

// Explains why the operator ended at `reply`. A failed check means drift: the cluster has changed.
RepairStop explain_refusal(const oper::Operator& op, const std::string& node, const Args& args,
                           const Reply& reply) {
  const oper::Step& step = current_step(op);
  // A check is a step that tests the reply to a CLUSTER query. It may also send INFO and SELECT.
  const bool is_tested_reply = is_check(step) && args.front() == "CLUSTER";
  if (reply.is_error() || !is_tested_reply) return make_reply_stop(node, args, reply);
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

// Calls `prepare` and then `send` for each command of the operator. Throws if it refuses a reply.
void run_operator(const RepairEnvironment& environment, oper::Operator& op,
                  const std::function<void()>& prepare,
                  const std::function<Reply(const Args&)>& send) {
  const auto before_command = [&] {
    environment.check_interrupt();
    prepare();
    return true;  // False would stop the operator, but these checks throw instead.
  };
  std::string last_node;
  Args last_args;
  Reply last_reply;
  cluster::run_actor(op, before_command, [&](sim::ActorId, const protocol::Command& command) {
    last_node = op.next_request().node;
    last_args = command.args;
    last_reply = send(command.args);
    return last_reply;
  });
  if (!op.is_done()) throw explain_refusal(op, last_node, last_args, last_reply);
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

// Backs up a key that exists on two nodes. To delete one copy, the operator sends PTTL (read_ttl),
// DUMP (read_value) and DEL, so the backup is saved at the reply to DUMP.
class DuplicateSaver {
 public:
  void observe(const RepairEnvironment& environment, const oper::Operator& op, const Reply& reply) {
    const oper::Request request = op.next_request();
    if (request.purpose == Purpose::read_ttl) ttl_ms_ = parse_ttl_ms(reply);
    if (request.purpose != Purpose::read_value) return;
    dumped_key_ = request.args[1].text;
    if (reply.type != Reply::Type::bulk) return;  // no value to save
    environment.observer.save(
        {request.node, op.state().cursor.database(), *dumped_key_, ttl_ms_, reply.text});
    ++environment.result.duplicates;
  }
  bool may_delete(const std::string& key) const { return dumped_key_ == key; }

 private:
  std::uint64_t ttl_ms_ = 0;
  std::optional<std::string> dumped_key_;
};

// Follows the replies to GETKEYSINSLOT. A move is stuck if they keep listing the same keys.
class MoveProgress {
 public:
  void add_batch(const std::string& source, const Reply& keys) {
    key_count_ += keys.items.size();
    repeats_ = has_moved_batch() && keys == last_batch_ ? repeats_ + 1 : 0;
    last_batch_ = keys;
    if (repeats_ < kMaxRepeatedKeyLists) return;
    throw RepairStop{.reason = source + " still lists keys that MIGRATE has moved or not found",
                     .retry = true};
  }
  // True from the first batch of a move until the empty batch that ends it.
  bool has_moved_batch() const { return !last_batch_.items.empty(); }
  std::uint64_t key_count() const { return key_count_; }

 private:
  Reply last_batch_;
  unsigned repeats_ = 0;
  std::uint64_t key_count_ = 0;
};

// Sends single commands for an operator, and keeps track of what they change.
class CommandSender {
 public:
  CommandSender(const RepairEnvironment& environment, Sessions& sessions)
      : environment_(environment), sessions_(sessions) {}

  // Call this before each command. It queries the nodes only now and then.
  void check_for_other_tools(const oper::Operator& op) {
    // A query must not follow MULTI or ASKING. That is ruled out at the start of a plan or batch.
    const bool is_first_step = op.state().finished == 0;
    const bool may_query = is_first_step || starts_batch(op);
    if (++commands_since_check_ < kCommandsPerActivityCheck || !may_query) return;
    commands_since_check_ = 0;
    sessions_.require_no_other_tool();
  }

  // Executes op.next_request(). `args` is that command with IDs and addresses for the node names.
  Reply send(const oper::Operator& op, const Args& args) {
    Reply reply = send_with_journal(op, args);
    duplicates_.observe(environment_, op, reply);
    const oper::Step& step = current_step(op);
    if (is_cluster_command(step, "NODES")) oper::record_reported_epoch(reply.text, own_epochs_);
    if (is_cluster_command(step, "SETSLOT") && (args[3] == "IMPORTING" || args[3] == "MIGRATING"))
      saved_nodes_.erase(op.next_request().node);  // Its nodes.conf must get the open slot.
    return reply;
  }

  // Saves nodes.conf, which SETSLOT does not sync. Otherwise, after a power loss, a node would hide
  // or delete migrated keys, or claim a slot that it had released; on Redis 7.0.15 the new owner
  // then deletes the keys. A failed SAVECONFIG adds no risk, so it only causes a warning.
  void save_unsaved_configs(const oper::Plan& plan) {
    for (const oper::Step& step : plan) {
      const std::string& node = step.to.value;
      if (!saved_nodes_.insert(node).second) continue;
      const Reply reply =
          sessions_.call_all(node, {{"CLUSTER", "SAVECONFIG"}}, kCommandGrace).front();
      if (reply.is_error())
        environment_.context.on_warning("CLUSTER SAVECONFIG on " + node + " failed: " + reply.text);
    }
  }

  // Whether a node has reported another config epoch for itself than in the diagnosis.
  bool has_new_epoch() const {
    for (const auto& [id, epoch] : own_epochs_) {
      const Member* member = sessions_.topology().find_by_id(id);
      if (member == nullptr || member->line.epoch != epoch) return true;
    }
    return false;
  }

 private:
  // The journal gets each command that can change a node, and its reply.
  Reply send_with_journal(const oper::Operator& op, const Args& args) {
    SIM_ASSERT(args.front() != "DEL" || duplicates_.may_delete(args[1]));
    const oper::Step& step = current_step(op);
    const oper::Request request = op.next_request();
    const bool migrates = request.purpose == Purpose::migrate;
    const bool changes = migrates || request.purpose == Purpose::delete_copy ||
                         (request.purpose == Purpose::command && !is_check(step));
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
    return reply;
  }

  const RepairEnvironment& environment_;
  Sessions& sessions_;
  DuplicateSaver duplicates_;
  oper::ReportedEpochs own_epochs_;  // by node ID, from the `myself` lines of CLUSTER NODES
  Names saved_nodes_;                // need no SAVECONFIG until they open another slot
  std::uint64_t commands_since_check_ = 0;
};

// Executes a plan, and adds the checks around each batch of keys.
class PlanRunner {
 public:
  PlanRunner(const RepairEnvironment& environment, Sessions& sessions, const oper::Plan& plan)
      : environment_(environment), sessions_(sessions), plan_(plan) {
    config_.binding = bind_plan(sessions.topology(), plan);  // the ID and address of each node name
    config_.migrate_options = environment.transport.migrate_auth();
  }

  void run_for_slot(protocol::Slot slot, const std::string& title) try {
    environment_.context.on_progress(title);
    sender_.save_unsaved_configs(plan_);
    oper::Operator op(substitute_slot(plan_, slot), config_);
    Polls polls;
    const auto prepare = [&] {
      if (current_step(op).until) pace_poll(environment_, current_step(op), polls);
      sender_.check_for_other_tools(op);
      if (starts_batch(op)) prepare_batch(op, title);
    };
    run_operator(environment_, op, prepare, [&](const Args& args) { return dispatch(op, args); });
  } catch (RepairStop& stop) {  // An interrupt has no reason, and gets none.
    if (!stop.reason.empty()) stop.reason = fmt::format("slot {}: {}", slot, stop.reason);
    throw;
  }

  bool has_new_epoch() const { return sender_.has_new_epoch(); }

 private:
  // Makes sure that the next keys can move safely.
  void prepare_batch(const oper::Operator& op, const std::string& title) {
    sender_.save_unsaved_configs(plan_);
    const Member& target = sessions_.topology().at(current_step(op).move->to.value);
    if (!sessions_.topology().list_replicas(target).empty()) {
      if (progress_.has_moved_batch()) {
        transfer_.require_replication(target);
      } else {
        transfer_.start_watching_replicas(target);
      }
      repeat_view_checks(op, title);  // each time, since a failover of the target would lose keys
    } else if (progress_.has_moved_batch() && ++batches_ % kBatchesPerViewCheck == 0) {
      repeat_view_checks(op, title);
    }
  }

  // A move can take long, so a second operator repeats the CLUSTER NODES checks that precede it.
  void repeat_view_checks(const oper::Operator& op, const std::string& title) {
    oper::Plan checks;
    const auto finished_steps = std::span(op.plan()).first(op.state().finished);
    for (const oper::Step& step : std::views::reverse(finished_steps)) {
      if (!is_check(step)) break;
      if (is_cluster_command(step, "NODES")) checks.push_back(step);
    }
    oper::Operator checker(std::move(checks), config_);
    const auto prepare = [&] { sender_.check_for_other_tools(checker); };
    const auto send = [&](const Args& args) { return sender_.send(checker, args); };
    run_operator(environment_, checker, prepare, send);
    environment_.context.on_progress(
        fmt::format("{}: {} moved", title, format_count(progress_.key_count(), "key")));
  }

  Reply dispatch(const oper::Operator& op, const Args& args) {
    const Purpose purpose = op.next_request().purpose;
    if (purpose == Purpose::list_keys) return list_keys(op, args);
    return purpose == Purpose::migrate ? migrate(op, args) : sender_.send(op, args);
  }

  // The operator migrates the keys that this returns. An untested route gets only one.
  Reply list_keys(const oper::Operator& op, const Args& args) {
    const std::string source = op.next_request().node;
    Reply keys = sender_.send(op, args);
    if (!transfer_.is_route_tested(source) && keys.items.size() > 1) keys.items.resize(1);
    progress_.add_batch(source, keys);
    return keys;
  }

  Reply migrate(const oper::Operator& op, const Args& args) {
    const std::string& source = current_step(op).move->from.value;
    const Member& target = sessions_.topology().at(current_step(op).move->to.value);
    const oper::StepCursor& batch = op.state().cursor;
    require_database(sessions_, target.name, batch.database());
    const auto send = [&] { return sender_.send(op, args); };
    const bool is_tested = transfer_.is_route_tested(source);
    Reply reply = is_tested ? send() : transfer_.test_route(source, target, batch, send);
    environment_.wait(environment_.options.batch_pause);
    return reply;
  }

  const RepairEnvironment& environment_;
  Sessions& sessions_;
  const oper::Plan& plan_;
  oper::OperatorConfig config_;
  CommandSender sender_{environment_, sessions_};
  TransferCheck transfer_{environment_, sessions_};
  MoveProgress progress_;
  std::uint64_t batches_ = 0;  // moved to a target without replicas
};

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

SlotSet run_plan(const RepairEnvironment& environment, Sessions& sessions, const oper::Plan& plan,
                 const std::vector<protocol::Slot>& slots, SlotSet& started) {
  if (list_plan_nodes(plan).size() > kMaxBoundNodes)
    throw RepairStop{.reason = fmt::format("the plan involves more than {} nodes", kMaxBoundNodes)};
  PlanRunner runner(environment, sessions, plan);
  SlotSet completed;
  for (std::size_t i = 0; i < slots.size() && !runner.has_new_epoch(); ++i) {
    started.set(slots[i]);
    runner.run_for_slot(slots[i], fmt::format("slot {} ({} of {})", slots[i], i + 1, slots.size()));
    completed.set(slots[i]);
  }
  return completed;
}

}  // namespace slotlab::repair
