// A plan starts from a SlotStatus. For a slot that is half migrated from A to B, it has:
//   claimants {A}, the masters that list themselves as the owner; holders {A, B}, those with keys;
//   views {A: A, B: A}, the owner that each master lists; migrating {A: B}; importing {B: A}.
#include "tools/analysis/diagnose/plan/candidates.h"

#include <algorithm>

#include "models/properties/names.h"
#include "sim/base/assert.h"
#include "tools/analysis/diagnose/plan/steps.h"

namespace slotlab::repair {
namespace {

using oper::OnDuplicate;

const std::vector<std::string> kClosedSlot = {properties::kViewsAgree, properties::kNoOpenSlots,
                                              properties::kNoOrphanedKeys};

oper::Plan make_plan(const std::vector<oper::Step>& steps) {
  oper::Plan plan;
  for (const oper::Step& step : steps) append_step(plan, step);
  return plan;
}

oper::Step make_count_step(const std::string& node, protocol::Slot slot) {
  return oper::make_command_step(node, {"CLUSTER", "COUNTKEYSINSLOT", oper::slot_arg(slot)});
}

const std::string* find_other_holder(const SlotStatus& status, const std::string& owner) {
  return find_first_if(status.holders, [&](const std::string& node) { return node != owner; });
}

// Appends the actions of a plan that leaves the slot on `final_owner`. It predicts the status of
// the slot from their effects and from possible writes of clients. The plan checks this prediction
// before each action, and so stops if the cluster deviates. For example, close("B") appends:
//   A: CLUSTER NODES              A owns the slot, and does not have it open
//   B: CLUSTER NODES              B lists A as the owner, and is importing the slot
//   B: CLUSTER COUNTKEYSINSLOT 7  B has no keys
//   B: CLUSTER SETSLOT 7 STABLE
class PlanBuilder {
 public:
  PlanBuilder(const SlotContext& context, const MigrateOptions& options, std::string final_owner)
      : context_(context),
        options_(options),
        final_owner_(std::move(final_owner)),
        checked_nodes_(context.list_involved()),
        expected_(context.status) {
    checked_nodes_.insert(final_owner_);
  }

  const std::string& final_owner() const { return final_owner_; }
  // The status after the actions so far. Its `holders` are the nodes that may have keys.
  const SlotStatus& expected() const { return expected_; }
  bool has_orphans() const { return find_other_holder(expected_, final_owner_) != nullptr; }

  Names list_checked_nodes() const { return checked_nodes_; }
  void start_checking(const std::string& node) { checked_nodes_.insert(node); }
  void stop_checking(const std::string& node) { checked_nodes_.erase(node); }

  void close(const std::string& node) {
    if (!expected_.migrating.contains(node) && !expected_.importing.contains(node)) return;
    set_slot(node, "STABLE");
    expected_.migrating.erase(node);
    expected_.importing.erase(node);
  }

  void open_for_import(const std::string& node, const std::string& source) {
    if (expected_.migrating.contains(node)) close(node);
    if (find_or_default(expected_.importing, node) == source) return;
    set_slot(node, "IMPORTING", source);
    expected_.importing[node] = source;
  }

  void open_for_migration(const std::string& source) {
    if (expected_.importing.contains(source)) close(source);
    if (find_or_default(expected_.migrating, source) == final_owner_) return;
    set_slot(source, "MIGRATING", final_owner_);
    expected_.migrating[source] = final_owner_;
  }

  void move_keys(const std::string& from, OnDuplicate duplicates) {
    SIM_ASSERT(from != final_owner_, from);
    oper::Step step = oper::make_migrate_step(context_.slot, from, final_owner_);
    step.move->batch = options_.batch;
    step.move->timeout_ms = options_.timeout_ms;
    step.move->duplicates = duplicates;
    step.each_database = context_.evidence.supports_databases();
    append_after_checks(std::move(step));
    expected_.holders.erase(from);
    expected_.holders.insert(final_owner_);
  }

  void bump_epoch() {
    append_after_checks(oper::make_command_step(final_owner_, {"CLUSTER", "BUMPEPOCH"}));
    epoch_changed_ = true;
  }

  void set_owner(const std::string& node) {  // SETSLOT NODE ends MIGRATING only if no keys remain
    set_slot(node, "NODE", final_owner_);
    expected_.views[node] = final_owner_;
    if (!expected_.holders.contains(node)) expected_.migrating.erase(node);
  }

  void take_slot() {
    set_owner(final_owner_);
    if (expected_.importing.erase(final_owner_) > 0) epoch_changed_ = true;  // SETSLOT may bump it
    expected_.claimants = {final_owner_};
    check_view(final_owner_);
  }

  // Waits until gossip shows `source` the new owner, and then closes the slot there. The plan sends
  // no SETSLOT NODE to the source, which would release the slot even if the new owner's claim were
  // lost. STABLE is skipped if the source has closed the slot itself, as on Valkey or as a replica.
  void close_former_owner(const std::string& source) {
    oper::Step poll = oper::make_command_step(source, {"CLUSTER", "NODES"});
    poll.expect = {make_node_condition(Test::myself, source),
                   {.test = Test::owner, .number = context_.slot, .nodes = {source, final_owner_}}};
    poll.until = make_slot_condition(Test::owner, final_owner_);
    const std::string poll_label = append_step(plan_, std::move(poll));
    const oper::OnlyIf still_open{{poll_label}, make_slot_condition(Test::migrating, final_owner_)};
    for (oper::Step step :
         {make_identity_check(context_.topology.at(source)), make_empty_check(source),
          expect_reply(oper::make_setslot_step(source, context_.slot, "STABLE"))}) {
      step.only_if = still_open;
      append_step(plan_, std::move(step));
    }
    expected_.migrating.erase(source);
  }

  Candidate finish(std::string summary, const std::vector<std::string>& postconditions) {
    const bool partial = expected_.is_open() || has_orphans();
    return {std::move(summary), final_owner_, std::move(plan_), postconditions, partial};
  }

 private:
  oper::Condition make_slot_condition(Test test, const std::string& node) const {
    return make_node_condition(test, node, context_.slot);
  }

  oper::Condition make_owner_condition(const std::string& node) const {
    const std::string listed = find_or_default(expected_.views, node);
    oper::Condition condition = make_slot_condition(Test::owner, listed);
    // Gossip can correct a wrong view at any time, so also accept the true owner.
    if (listed != final_owner_ && expected_.claimants.contains(final_owner_))
      condition.nodes.push_back(final_owner_);
    return condition;
  }

  void check_view(const std::string& node) {
    oper::Step step = make_identity_check(context_.topology.at(node));
    if (node == final_owner_ && epoch_changed_)  // the diagnosed epoch no longer applies
      std::erase_if(step.expect, [](const auto& each) { return each.test == Test::epoch; });
    step.expect.insert(
        step.expect.end(),
        {make_owner_condition(node),
         make_slot_condition(Test::migrating, find_or_default(expected_.migrating, node)),
         make_slot_condition(Test::importing, find_or_default(expected_.importing, node))});
    // A node that is about to be failed over does not know that itself.
    for (const std::string& peer : checked_nodes_) {
      if (peer != node) step.expect.push_back(make_node_condition(Test::healthy, peer));
    }
    append_step(plan_, std::move(step));
  }

  oper::Step make_empty_check(const std::string& node) const {
    oper::Step step = expect_reply(make_count_step(node, context_.slot), "0");
    step.each_database = context_.evidence.supports_databases();
    return step;
  }

  // Whether clients can create keys on the node, so that its key count is not predictable.
  bool accepts_new_keys(const std::string& node) const {
    if (expected_.claimants.contains(node)) return !expected_.migrating.contains(node);
    return expected_.importing.contains(node) && expected_.is_migrating_to(node);
  }

  void check_node(const std::string& node) {
    check_view(node);
    if (!expected_.holders.contains(node)) append_step(plan_, make_empty_check(node));
  }

  // The recipient of the action is checked last, which keeps the time until its command short.
  void append_after_checks(oper::Step step) {
    const std::string recipient = step.to.value;
    for (const std::string& node :
         checked_nodes_) {  // clients may have written since the last action
      if (accepts_new_keys(node)) expected_.holders.insert(node);
    }
    for (const std::string& node : checked_nodes_) {
      if (node != recipient) check_node(node);
    }
    check_node(recipient);
    append_step(plan_, std::move(step));
  }

  void set_slot(const std::string& node, const char* action, const std::string& peer = {}) {
    append_after_checks(expect_reply(oper::make_setslot_step(node, context_.slot, action, peer)));
  }

  const SlotContext& context_;
  const MigrateOptions& options_;
  const std::string final_owner_;
  Names checked_nodes_;
  SlotStatus expected_;
  bool epoch_changed_ = false;  // the owner may have bumped its epoch
  oper::Plan plan_;
};

// Moves the keys of all nodes other than the current and the final owner to the latter, and closes
// the slot on them. If a key exists twice, their copy is dropped, because clients do not read it.
// This must precede a change of owner: on Valkey, a node that is still importing takes the slot
// when its source releases it.
void collect_orphans(PlanBuilder& plan, const std::string& current_owner) {
  for (const std::string& node : plan.list_checked_nodes()) {
    if (node == plan.final_owner() || node == current_owner) continue;
    if (plan.expected().holders.contains(node)) {
      // MIGRATE runs on a node that does not own the slot only if the slot is importing.
      if (!plan.expected().importing.contains(node)) plan.open_for_import(node, current_owner);
      plan.move_keys(node, OnDuplicate::keep_target);
    }
    plan.close(node);
    plan.stop_checking(node);
  }
}

// Each of the next four functions completes one kind of plan, on its own copy of the builder.
Candidate plan_keeping(PlanBuilder plan) {
  const std::string& owner = plan.final_owner();
  plan.close(owner);  // From here on, it redirects no clients to the nodes that are to be emptied.
  const std::string summary = plan.has_orphans() ? "move the orphaned keys to the owner, " + owner
                                                 : "close the slot and leave it on " + owner;
  collect_orphans(plan, owner);
  return plan.finish(summary, kClosedSlot);
}

Candidate plan_migration(PlanBuilder plan, const std::string& source) {
  plan.open_for_import(plan.final_owner(), source);
  collect_orphans(plan, source);
  plan.open_for_migration(source);
  plan.move_keys(source, OnDuplicate::keep_source);  // clients read the source's copy
  plan.take_slot();
  plan.close_former_owner(source);
  return plan.finish("finish the migration to " + plan.final_owner(), kClosedSlot);
}

Candidate plan_assignment(PlanBuilder plan, bool bump) {
  if (bump) plan.bump_epoch();
  plan.take_slot();
  // A node that still imports the slot can ignore gossip, so the views need not converge.
  const bool is_still_importing = !plan.expected().importing.empty();
  return plan.finish("assign the slot to " + plan.final_owner(),
                     {is_still_importing ? properties::kSlotHasOwner : properties::kViewsAgree});
}

Candidate plan_view_update(PlanBuilder plan, const SlotStatus& status, bool bump) {
  if (bump) plan.bump_epoch();
  for (const auto& [viewer, listed] : status.views) {
    if (listed != plan.final_owner()) plan.set_owner(viewer);
  }
  return plan.finish("correct the masters that do not list " + plan.final_owner() + " as the owner",
                     {properties::kViewsAgree});
}

// Of the nodes with keys, returns the one that most likely owned the slot. Clients have used its
// copy of a duplicate key. `rank` lists the signs of a former owner, the strongest first.
std::string guess_former_owner(const SlotStatus& status) {
  const auto rank = [&](const std::string& node) {
    return std::tuple(status.migrating.contains(node), status.is_owner_in_some_view(node),
                      contains(std::views::values(status.importing), node));
  };
  return std::ranges::max(status.holders, {}, rank);
}

// Chooses the owner of an unowned slot, or returns "". In order of preference: a node with keys, an
// importing node, a node that is still listed as the owner, and any master with slots.
std::string choose_owner(const SlotContext& context) {
  const SlotStatus& status = context.status;
  if (!status.holders.empty()) return guess_former_owner(status);
  for (const auto& [node, source] : status.importing) {
    if (context.topology.is_running_master(node)) return node;
  }
  for (const auto& [viewer, listed] : status.views) {
    if (context.topology.is_running_master(listed)) return listed;
  }
  const std::vector<std::string> voters = context.list_voters();  // running masters with slots
  return voters.empty() ? "" : voters.front();  // it has the highest epoch, so it needs no new one
}

std::vector<Candidate> generate_assignments(const SlotContext& context,
                                            const MigrateOptions& options) {
  const std::string owner = choose_owner(context);
  if (owner.empty()) return {};
  PlanBuilder plan(context, options, owner);
  // A node that others still list as the owner could take the slot back.
  for (const auto& [viewer, listed] : context.status.views) {
    if (context.topology.is_running_master(listed)) plan.start_checking(listed);
  }
  // On an importing node, SETSLOT bumps the epoch.
  if (context.status.importing.contains(owner)) return {plan_assignment(plan, /*bump=*/false)};
  // The claim must also prevail over that of a failed master, which the model omits.
  const bool contested = std::ranges::any_of(context.status.views, [&](const auto& view) {
    return !view.second.empty() && view.second != owner;
  });
  if (contested) return {plan_assignment(plan, /*bump=*/true)};
  return {plan_assignment(plan, /*bump=*/false), plan_assignment(plan, /*bump=*/true)};
}

// A migration that redirects clients is completed, not rolled back: redirections work only from the
// source to the target, so a rollback would hide the target's keys while it runs.
std::vector<Candidate> generate_closures(const SlotContext& context,
                                         const MigrateOptions& options) {
  const SlotStatus& status = context.status;
  const std::string& owner = *status.claimants.begin();
  const auto keep = [&] { return plan_keeping(PlanBuilder(context, options, owner)); };
  const auto migrate_to = [&](const std::string& node) {
    return plan_migration(PlanBuilder(context, options, node), owner);
  };
  const std::string target = find_or_default(status.migrating, owner);
  const bool has_target = !target.empty();
  // The owner A is migrating to B, which imports the slot or has keys. (Servers also accept SETSLOT
  // MIGRATING with the node's own id, but that is no migration to finish.)
  const bool has_started = status.importing.contains(target) || status.holders.contains(target);
  if (has_started && target != owner) return {migrate_to(target)};
  // No keys have left A.
  const std::string* const holder = find_other_holder(status, owner);
  if (holder == nullptr) return {keep()};
  // A is migrating to B, but the keys are on C, which has presumably replaced B.
  if (has_target) return {migrate_to(*holder)};
  // C has orphaned keys, and either node can take all keys.
  return {keep(), migrate_to(*holder)};
}

}  // namespace

RepairKind classify_slot_repair(const SlotStatus& status) {
  if (status.claimants.empty()) return RepairKind::assign_slot;
  const bool agreed = std::ranges::all_of(
      status.views, [&](const auto& view) { return view.second == *status.claimants.begin(); });
  return agreed ? RepairKind::close_slot : RepairKind::update_views;
}

std::vector<Candidate> generate_slot_repairs(const SlotContext& context,
                                             const MigrateOptions& options) {
  const SlotStatus& status = context.status;
  SIM_ASSERT(!status.is_healthy() && options.batch > 0);
  for (const Names* nodes : {&status.claimants, &status.holders}) {
    for (const std::string& node : *nodes)
      SIM_ASSERT(context.topology.is_running_master(node), node);
  }
  const RepairKind kind = classify_slot_repair(context.status);
  if (kind == RepairKind::assign_slot) return generate_assignments(context, options);
  if (kind == RepairKind::close_slot) return generate_closures(context, options);
  // A claimant with keys cannot release the slot, so prefer it as the owner, then the higher epoch.
  const auto rank = [&](const std::string& name) {
    return std::pair(status.holders.contains(name), context.topology.at(name).line.epoch);
  };
  const PlanBuilder plan(context, options, std::ranges::max(status.claimants, {}, rank));
  return {plan_view_update(plan, status, /*bump=*/false),
          plan_view_update(plan, status, /*bump=*/true)};
}

Candidate make_locate_repair(const Member& node, const std::string& peer, protocol::Slot slot) {
  const std::string& name = node.name;
  SIM_ASSERT(!node.line.replica && !node.slots[slot] && peer != name, name);
  oper::Step check = make_identity_check(node);
  check.expect.push_back(make_node_condition(Test::migrating, "", slot));
  check.expect.push_back(make_node_condition(Test::importing, "", slot));
  oper::Step open = expect_reply(oper::make_setslot_step(name, slot, "IMPORTING", peer));
  oper::Plan plan =
      make_plan({check, expect_reply(oper::make_command_step(name, {"MULTI"})),
                 expect_reply(open, "QUEUED"), expect_reply(make_count_step(name, slot), "QUEUED"),
                 expect_reply(oper::make_setslot_step(name, slot, "STABLE"), "QUEUED")});
  const std::string exec_label = append_step(plan, oper::make_command_step(name, {"EXEC"}));
  using protocol::Reply;
  const Reply no_keys = Reply::array({Reply::ok(), Reply::integer(0), Reply::ok()});
  open.only_if = {{exec_label}, {.test = Test::is_not, .text = oper::flatten_reply(no_keys)}};
  append_step(plan, std::move(open));
  return {.summary = "find the slots of the hidden keys, and make the keys visible",
          .plan = std::move(plan),
          .partial = true};
}

std::vector<UnsafeCandidate> generate_unsafe_candidates(protocol::Slot slot,
                                                        const SlotStatus& status) {
  std::vector<UnsafeCandidate> candidates;
  oper::Plan stable;
  for (const std::string& node : status.list_nodes()) {
    const bool is_open = status.migrating.contains(node) || status.importing.contains(node);
    if (is_open) append_step(stable, oper::make_setslot_step(node, slot, "STABLE"));
  }
  if (!stable.empty()) candidates.push_back({"SETSLOT STABLE wherever the slot is open", stable});
  for (const auto& [node, from] : status.importing) {
    if (status.claimants.contains(node)) continue;
    const bool is_unowned = status.claimants.empty();
    const std::string& taker = is_unowned ? from : node;
    const char* when = is_unowned ? " to take the slot back" : " before all keys are migrated";
    candidates.push_back(
        {.name = "SETSLOT NODE on " + taker + when,
         .plan = make_plan({oper::make_setslot_step(taker, slot, "NODE", taker)})});
  }
  if (status.is_open())
    candidates.push_back({.name = "redis-cli --cluster fix", .plan = {}, .runs_cluster_fix = true});
  return candidates;
}

}  // namespace slotlab::repair
