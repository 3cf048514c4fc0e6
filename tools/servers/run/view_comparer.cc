// Records the changes between two successive views of one server. A change gets a trigger only if
// the log names it, or if the server is executing a command that makes this change.
#include <map>

#include "sim/base/text.h"
#include "tools/servers/run/reason_recorder.h"

namespace slotlab::run {
namespace {

using protocol::OpenSlot, protocol::SlotRanges;

SlotRanges to_ranges(const std::vector<OpenSlot>& slots) {
  return map_to_vector(slots, [](const auto& s) { return protocol::SlotRange{s.slot, s.slot}; });
}

// Splits slots by the ID of their owner in a view. Unassigned slots have the empty ID.
std::map<std::string, SlotRanges> group_by_owner(SlotRanges slots,
                                                 const properties::LocalView& view) {
  std::map<std::string, SlotRanges> groups;
  if (slots.empty()) return groups;
  for (const protocol::NodeLine& line : view.nodes) {
    SlotRanges owned = intersect_ranges(slots, line.slots);
    if (owned.empty()) continue;
    slots = subtract_ranges(std::move(slots), owned);
    groups[line.id] = std::move(owned);
  }
  if (!slots.empty()) groups[""] = std::move(slots);
  return groups;
}

}  // namespace

class ReasonRecorder::ViewComparer {
 public:
  ViewComparer(ReasonRecorder& recorder, Node& node, const SharedView& before,
               const Evidence& evidence)
      : recorder_(recorder), node_(node), before_(before), evidence_(evidence) {}

  void record() {
    add_losses();
    if (old().replica && current().master) {
      add_promotion();
    } else {
      add_gains_and_epoch();
    }
    if (!current().master_id.empty() && current().master_id != old().master_id) add_follow();
    add_open_slots(&protocol::NodeLine::importing, Effect::start_import, Effect::end_import);
    add_open_slots(&protocol::NodeLine::migrating, Effect::start_migration, Effect::end_migration);
    for (const protocol::NodeLine& line : before_->nodes) {
      const protocol::NodeLine* const now = node_.view->find_node(line.id);
      if (now == nullptr) add({.effect = Effect::forget, .peer = name(line.id)});
      if (now && now->no_addr && !line.no_addr)
        add({.effect = Effect::lose_address, .peer = name(line.id)});
    }
  }

 private:
  // The node's own entry in each view.
  const protocol::NodeLine& old() const { return before_->myself(); }
  const protocol::NodeLine& current() const { return node_.view->myself(); }
  std::string name(const std::string& id) const { return recorder_.find_name(id); }
  Node* find_by_id(const std::string& id) {
    return find_by(recorder_.nodes_, &Node::name, name(id));
  }

  void add(protocol::Reason reason) {
    if (evidence_.is_from_disk) reason.trigger = Trigger::disk;
    recorder_.add(node_, std::move(reason));
  }

  // Returns the first of these subcommands of CLUSTER that awaits its reply, or "".
  std::string find_command(std::initializer_list<std::string> subcommands) const {
    for (const protocol::Args& args : recorder_.get_server(node_).pending) {
      if (args.size() > 1 && contains(subcommands, to_upper(args[1]))) return to_upper(args[1]);
    }
    return {};
  }
  bool is_setslot(protocol::Slot slot, std::string_view action) const {
    if (action == "NODE" && evidence_.assigned.contains(slot)) return true;
    return std::ranges::any_of(recorder_.get_server(node_).pending, [&](const auto& args) {
      return is_call_of(args, "CLUSTER SETSLOT", /*min_operands=*/2) &&
             protocol::parse_slot(args[2]) == slot && equals_ignore_case(args[3], action);
    });
  }

  void observe_keys(Node* node, const SlotRanges& slots) {
    if (node == nullptr) return;
    const Trigger trigger = node == &node_ ? evidence_.removal.value_or(Trigger{}) : Trigger{};
    recorder_.observe_keys(*node, slots, {.trigger = trigger});
  }

  void add_promotion() {
    if (!evidence_.failover && current().slots.empty()) {  // no failover, as after CLUSTER RESET
      add({.effect = Effect::detach, .peer = name(old().master_id)});
      node_.shard = ++recorder_.shard_count_;
      return;
    }
    const Trigger trigger = evidence_.failover.value_or(Trigger::unknown);
    add({.effect = Effect::promote, .trigger = trigger, .peer = name(old().master_id)});
    if (!current().slots.empty())
      add({.effect = Effect::take_slot,
           .trigger = Trigger::failover,
           .peer = node_.name,
           .slots = current().slots});
    const Effect effect = trigger == Trigger::old_votes ? Effect::keep_epoch : Effect::new_epoch;
    add({.effect = effect,
         .trigger = trigger == Trigger::takeover ? trigger : Trigger::election,
         .epoch = current().epoch});
    Node* const master = find_by_id(old().master_id);
    if (master == nullptr || !master->view) return;
    SlotRanges slots = to_ranges(master->view->myself().importing);  // that either node serves
    append_range(slots, master->view->myself().slots);
    append_range(slots, current().slots);
    observe_keys(master, slots);
    observe_keys(&node_, slots);
  }

  void add_gains_and_epoch() {
    const SlotRanges gained = subtract_ranges(current().slots, old().slots);
    bool ends_import = false;
    for (const auto& [owner, slots] : group_by_owner(gained, *before_)) {
      protocol::Reason gain{.effect = Effect::take_slot,
                            .peer = node_.name,
                            .former = name(owner),
                            .slots = slots,
                            .command = find_command({"ADDSLOTS", "ADDSLOTSRANGE"})};
      // Slots that come from one owner at once have one trigger, so the first stands for all.
      if (!gain.command.empty()) gain.trigger = Trigger::command;
      if (is_setslot(slots[0].first, "NODE")) gain.trigger = Trigger::setslot;
      gain.trigger = evidence_.gain.value_or(gain.trigger);
      ends_import |= evidence_.gain || contains_slot(old().importing, slots[0].first);
      add(gain);
      observe_keys(&node_, slots);
    }
    if (!old().master || !current().master) return;
    if (old().epoch == current().epoch) {
      if (!gained.empty()) add({.effect = Effect::keep_epoch, .epoch = current().epoch});
      return;
    }
    Trigger trigger = evidence_.epoch.value_or(Trigger::unknown);
    if (trigger == Trigger::command && evidence_.gain && ends_import) trigger = Trigger::import;
    if (current().epoch < old().epoch) trigger = Trigger::lower_epoch;
    // A master can be demoted and promoted again between two views.
    add({.effect = Effect::new_epoch,
         .trigger = evidence_.failover.value_or(trigger),
         .epoch = current().epoch,
         .rival_epoch = old().epoch});
  }

  void add_losses() {
    const SlotRanges lost = subtract_ranges(old().slots, current().slots);
    for (const auto& [id, slots] : group_by_owner(lost, *node_.view)) {
      Node* const owner = find_by_id(id);
      // During `fix`, update() may have skipped the new owner, whose gain must come first.
      if (owner != nullptr && recorder_.running_fixes_ > 0) recorder_.update(*owner);
      protocol::Reason loss{
          .effect = Effect::give_up_slot,
          .peer = name(id),
          .slots = slots,
          .rival_epoch = old().epoch,
          .command = find_command({"DELSLOTS", "DELSLOTSRANGE", "FLUSHSLOTS", "RESET"})};
      if (!id.empty()) loss.epoch = node_.view->find_node(id)->epoch;
      if (!id.empty()) loss.trigger = evidence_.loss.value_or(Trigger::unknown);
      if (loss.epoch > loss.rival_epoch) loss.trigger = Trigger::greater_epoch;
      if (id.empty() && !loss.command.empty()) loss.trigger = Trigger::command;
      if (!id.empty() && is_setslot(slots[0].first, "NODE")) loss.trigger = Trigger::setslot;
      add(loss);
      observe_keys(&node_, slots);
      observe_keys(owner, slots);
    }
  }

  void add_open_slots(std::vector<OpenSlot> protocol::NodeLine::* list, Effect start, Effect end) {
    for (const OpenSlot& open : current().*list) {
      if (contains(old().*list, open)) continue;
      // Only its master can open a slot on a replica.
      const bool is_copy =
          old().replica && current().replica && !contains_slot(old().*list, open.slot);
      add({.effect = start,
           .trigger = is_copy ? Trigger::replication : Trigger::unknown,
           .peer = name(open.id),
           .slots = to_ranges({open})});
    }
    for (const OpenSlot& open : old().*list) {
      if (contains_slot(current().*list, open.slot)) continue;
      const bool is_stable = is_setslot(open.slot, "STABLE");
      add({.effect = end,
           .trigger = is_stable ? Trigger::command : Trigger::unknown,
           .slots = to_ranges({open}),
           .command = is_stable ? "SETSLOT STABLE" : ""});
      observe_keys(&node_, to_ranges({open}));
      observe_keys(find_by_id(open.id), to_ranges({open}));
    }
  }

  void add_follow() {
    const Trigger trigger =
        find_command({"REPLICATE"}).empty() ? Trigger::unknown : Trigger::command;
    add({.effect = Effect::follow,
         .trigger = evidence_.role.value_or(trigger),
         .peer = name(current().master_id)});
    if (const Node* const master = find_by_id(current().master_id)) node_.shard = master->shard;
  }

  ReasonRecorder& recorder_;
  Node& node_;
  const SharedView& before_;
  const Evidence& evidence_;
};

void ReasonRecorder::record_differences(Node& node, const SharedView& before,
                                        const Evidence& evidence) {
  ViewComparer(*this, node, before, evidence).record();
}

}  // namespace slotlab::run
