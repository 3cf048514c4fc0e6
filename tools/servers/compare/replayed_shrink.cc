// Shortens a run in which the two sides of a comparison differ. It removes the events after the
// difference, then lines of the script, if the run has one, and then single events.
//
// A run executes its `actions_`, one per event. Its constructor derives them from the script: the
// line "gossip A B" gives several. A command gives one, and an operator of the scenario sends it.
#include <set>

#include "sim/shrink.h"
#include "sim/statespace/system_space.h"
#include "tools/servers/compare/replayed_run.h"

namespace slotlab::compare {

// `best_` is always the shortest run so far in which the sides differ. Only its actions are
// executed. Its script may give more of them, and serves only to make further candidates.
class ReplayedRun::Shrinker {
 public:
  // With `keeps_last_event`, a candidate must end with an event like the last one of `start`.
  Shrinker(const ReplayedRun& start, bool keeps_last_event,
           const std::function<bool(const TestCase&)>& still_differs)
      : still_differs_(still_differs), best_(std::make_shared<ReplayedRun>(start)) {
    if (keeps_last_event) required_end_ = list_events(start).back();
  }

  TestCasePtr run() {
    try_fewer_lines();
    try_fewer_actions();
    return best_;
  }

 private:
  struct Event {
    std::string from, to, kind, text;
    bool is_like(const Event& other) const {
      return from == other.from && to == other.to && kind == other.kind;
    }
    auto operator<=>(const Event&) const = default;
  };

  ReplayedRun make_run(const std::vector<scenario::Step>& script) const {
    scenario::Scenario cluster = best_->scenario_;
    cluster.operators.clear();  // The constructor makes new ones from the script.
    return ReplayedRun(best_->name, best_->dialect, cluster, steps::make_optional(script));
  }

  // An operator cannot skip a command, so only a change of the script can remove one.
  void try_fewer_lines() {
    std::vector<scenario::Step> script = best_->script_;
    const auto is_last_line_unused = [&] {
      return make_run({script.begin(), script.end() - 1}).actions_.size() >= best_->actions_.size();
    };
    while (!script.empty() && is_last_line_unused()) script.pop_back();
    remove_items(script, [&](const auto& fewer) { return keep_if_better(make_run(fewer)); });
  }

  // sim::shrink() proposes only runs that violate a property, so it gets one that never holds. Its
  // own result is not used, because keep_if_better() also cuts off the end of a candidate.
  void try_fewer_actions() {
    const ReplayedRun start = *best_;
    const auto never = [](const sim::SystemView&) { return false; };
    const sim::SystemSpace space(start.system_, {{.name = "false", .holds = never, .then = {}}});
    const auto offer = [&](const sim::Run& fewer) {
      ReplayedRun candidate = start;
      candidate.actions_ = fewer.actions;
      return keep_if_better(std::move(candidate));
    };
    sim::shrink(space, {.actions = start.actions_}, {.system = &start.system(), .accept = offer});
  }

  // Cuts the candidate at the required end. It becomes `best_` if it is shorter and still differs.
  bool keep_if_better(ReplayedRun candidate) {
    std::vector<Event> events = list_events(candidate);
    while (required_end_ && !events.empty() && !events.back().is_like(*required_end_))
      events.pop_back();
    candidate.actions_.resize(events.size());
    if (events.empty() || events.size() >= best_->actions_.size()) return false;
    const bool is_new = tried_.insert(events).second;
    if (!is_new || !still_differs_(candidate)) return false;
    best_ = std::make_shared<ReplayedRun>(std::move(candidate));
    return true;
  }

  static std::vector<Event> list_events(const ReplayedRun& run) {
    std::vector<Event> events;
    sim::World world(run.system_);
    for (const sim::Action action : run.actions_) {
      const sim::EventLabel label = world.describe(action);
      events.push_back({label.from, label.to, classify_label(label), label.text()});
      world.take(action, sim::TraceLevel::none);
    }
    return events;
  }

  const std::function<bool(const TestCase&)>& still_differs_;
  std::shared_ptr<const ReplayedRun> best_;
  std::optional<Event> required_end_;
  std::set<std::vector<Event>> tried_;
};

TestCasePtr ReplayedRun::shrink(std::size_t differing_event,
                                const std::function<bool(const TestCase&)>& accept) const {
  // Events 1 to N are the N actions. After them, a replay of two binaries lets the servers idle.
  const bool differs_before_last_action = differing_event < actions_.size();
  const bool differs_while_idle = differing_event > actions_.size();
  const auto start = std::make_shared<ReplayedRun>(*this);
  if (differs_before_last_action) {
    start->actions_.resize(differing_event);
    // A replay plans the servers' clocks from the whole run, so even later events can matter.
    if (!accept(*start)) start->actions_ = actions_;
  }
  if (start->actions_.empty()) return start;
  return Shrinker(*start, /*keeps_last_event=*/!differs_while_idle, accept).run();
}

}  // namespace slotlab::compare
