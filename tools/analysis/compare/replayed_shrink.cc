// Shortens a run in which the two sides of a comparison differ. The run is a list of model actions,
// one per event. It may come from a script, in which each line stands for some of the actions.
#include <set>

#include "sim/explain/shrink.h"
#include "sim/statespace/system_space.h"
#include "tools/analysis/compare/replayed_run.h"

namespace slotlab::compare {

// Removes the events after the difference, then lines of the script, and then single actions.
class ReplayedRun::Shrinker {
 public:
  Shrinker(const ReplayedRun& original, const std::function<bool(const TestRun&)>& still_differs)
      : original_(original),
        still_differs_(still_differs),
        best_(std::make_shared<ReplayedRun>(original)) {}

  TestRunPtr run(std::size_t differing_event) {  // Events are numbered from 1.
    if (differing_event < original_.actions_.size()) {
      best_->actions_.resize(differing_event);
      // A replay plans the servers' clocks from the whole run, so even later events can matter.
      if (!still_differs_(*best_)) best_->actions_ = original_.actions_;
    }
    if (best_->actions_.empty()) return best_;
    // The last action is needed for the difference, so a shorter run must end with a similar one.
    // That does not hold if the difference is in the final waits that a replay appends to a run.
    const bool is_appended_event = differing_event > original_.actions_.size();
    if (!is_appended_event) required_end_ = list_events(*best_).back();
    remove_script_lines();
    remove_actions();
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

  // An operator cannot skip a command, so only a change of the script can remove one.
  void remove_script_lines() {
    scenario::Scenario cluster = original_.scenario_;
    cluster.operators.clear();  // The constructor of a run makes them from its script.
    const auto make_run = [&](const replay::EventScript& lines) {
      return ReplayedRun(original_.name, original_.dialect, cluster, lines);
    };
    replay::EventScript script = original_.script_;
    while (!script.empty()) {  // Drops the final lines, whose actions have been removed already.
      const ReplayedRun without_last_line = make_run({script.begin(), script.end() - 1});
      if (without_last_line.actions_.size() < best_->actions_.size()) break;
      script.pop_back();
    }
    remove_items(script, [&](const auto& fewer) { return try_candidate(make_run(fewer)); });
  }

  // sim::shrink() keeps only runs that violate a property, so it gets one that never holds.
  void remove_actions() {
    const ReplayedRun start = *best_;
    const auto never = [](const sim::SystemView&) { return false; };
    const sim::SystemSpace space(start.system_, {{.name = "false", .holds = never, .then = {}}});
    const auto accept = [&](const sim::Run& fewer) {
      ReplayedRun candidate = start;
      candidate.actions_ = fewer.actions;
      return try_candidate(std::move(candidate));
    };
    sim::shrink(space, {.actions = start.actions_}, {.system = &start.system(), .accept = accept});
  }

  // Cuts the candidate at the required end, and keeps it if it is shorter and still differs.
  bool try_candidate(ReplayedRun candidate) {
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

  const ReplayedRun& original_;
  const std::function<bool(const TestRun&)>& still_differs_;
  std::shared_ptr<ReplayedRun> best_;
  std::optional<Event> required_end_;
  std::set<std::vector<Event>> tried_;
};

TestRunPtr ReplayedRun::shrink(std::size_t differing_event,
                               const std::function<bool(const TestRun&)>& accept) const {
  return Shrinker(*this, accept).run(differing_event);
}

}  // namespace slotlab::compare
