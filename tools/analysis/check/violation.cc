#include "tools/analysis/check/violation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "sim/drive/run.h"
#include "sim/explain/shrink.h"
#include "tools/analysis/check/classifier.h"
#include "tools/analysis/check/event_clause.h"
#include "tools/analysis/check/needed_delays.h"

namespace slotlab {
namespace {

using properties::Milestone;

constexpr std::size_t kMaxEarlierEvents = 3;  // Named in a cause.
// Each probe replays the run with all its gossip, so the cost grows with events times links.
constexpr std::size_t kMaxProbedSize = 200'000;

sim::Run make_prefix(const std::vector<sim::Action>& actions, std::size_t events) {
  sim::Run run{.actions = actions};
  run.actions.resize(std::min(events, actions.size()));
  return run;
}

// Whether the run stays within the scenario's budgets and link capacities.
bool fits_scenario(const CheckTarget& target, const sim::Run& run) {
  sim::World world(target.system);
  for (const sim::Action action : make_prefix(run.actions, run.cycle_start).actions) {
    if (!world.is_enabled(action)) return false;
    world.take(action, sim::TraceLevel::none);
  }
  return !world.capacity_hit();
}

// For example "A, B and C".
std::string join_with_and(std::vector<std::string> parts) {
  const std::string last = std::move(parts.back());
  parts.pop_back();
  return parts.empty() ? last : fmt::format("{} and {}", fmt::join(parts, ", "), last);
}

// Describes one classified run. Positions count events; position 0 is the initial state.
class RunDescriber {
 public:
  RunDescriber(Classifier& classifier, std::size_t property, const sim::Run& run,
               const sim::Budget& budget)
      : classifier_(classifier),
        system_(classifier.continuation().space().system()),
        property_(property),
        budget_(budget),
        result_(classifier.evaluate(property, run)),
        stem_(make_prefix(result_.actions, std::min(run.cycle_start, run.actions.size()))),
        labels_(list_labels(result_)) {}

  RunSummary describe() {
    RunSummary summary;
    if (!result_.is_violation) return summary;
    summary.is_violation = true;
    summary.severity = result_.severity;
    summary.outcome = result_.outcome;
    if (result_.severity == sim::Severity::transient && result_.recovery) {
      summary.outcome = fmt::format("the violation ends when {}, and nothing is lost",
                                    describe_event(*result_.recovery));
    }
    summary.decisive_event = result_.onset;
    summary.cause = describe_cause(result_.onset, "");
    if (stem_.actions.size() * system_.link_count() > kMaxProbedSize) {
      summary.delays = {"not analyzed: the run is too long for a cluster of this size"};
      return summary;
    }
    try {
      probe(summary);
    } catch (const sim::BudgetExceeded&) {
      summary.delays = {"not analyzed: a limit or an interrupt stopped the analysis"};
    }
    return summary;
  }

 private:
  bool has_same_outcome(const sim::Run& run) {
    budget_.check();
    return classifier_.evaluate(property_, run).has_same_outcome(result_);
  }

  // Finds the event from which on the default schedule leads to the outcome, and the delays.
  void probe(RunSummary& summary) {
    if (!has_same_outcome(stem_)) {
      summary.delays = {"the order of events in the cycle must repeat forever"};
      return;
    }
    std::size_t fork = stem_.actions.size();
    while (fork > 0 && has_same_outcome(make_prefix(stem_.actions, fork - 1))) --fork;
    if (fork > 0) {
      std::size_t decisive = fork;
      while (decisive < result_.onset && !is_key_event(decisive)) ++decisive;
      summary.decisive_event = decisive;
      summary.cause = describe_cause(decisive, describe_preempted_event(fork, decisive));
    } else if (!result_.recovery && result_.severity == sim::Severity::permanent) {
      summary.cause += ", and no later event restores the property";
    }
    summary.delays = describe_delays(
        find_needed_delays(classifier_.continuation(), stem_.actions,
                           [&](const sim::Run& run) { return has_same_outcome(run); }));
  }

  std::vector<sim::EventLabel> list_labels(const Classification& run) const {
    Continuation& continuation = classifier_.continuation();
    continuation.restart();
    std::vector<sim::EventLabel> labels;
    for (const sim::Action action : run.actions) {
      labels.push_back(continuation.space().describe(continuation.state().components, action));
      continuation.take(action);
    }
    return labels;
  }

  // Returns the most significant milestone of an event, or null.
  const Milestone* find_milestone(std::size_t position) const {
    const Milestone* best = nullptr;
    for (const Milestone& milestone : result_.milestones) {
      if (milestone.event != position) continue;
      if (best == nullptr || milestone.kind < best->kind) best = &milestone;
    }
    return best;
  }

  bool is_fault_or_recovery(std::size_t position) const {
    const sim::ActionKind kind = result_.actions[position - 1].kind();
    return sim::is_fault(kind) || kind == sim::ActionKind::recovery;
  }

  bool is_key_event(std::size_t position) const {
    return is_fault_or_recovery(position) || find_milestone(position) != nullptr;
  }

  static std::string describe_milestone(const Milestone& milestone, const sim::EventLabel& label) {
    if (!label.step.empty()) {
      return fmt::format("{} ({})", milestone.text, format_operator_step(label));
    }
    const bool names_sender =
        label.id.kind == sim::EventKind::deliver && milestone.kind == Milestone::Kind::claim;
    return milestone.text + (names_sender ? " on a message from " + label.from : "");
  }

  std::string describe_event(std::size_t position) const {
    const sim::EventLabel& label = labels_[position - 1];
    const sim::ActionKind kind = result_.actions[position - 1].kind();
    const Milestone* const milestone = find_milestone(position);
    if (milestone != nullptr && !is_fault_or_recovery(position)) {
      return describe_milestone(*milestone, label);
    }
    if (kind != sim::ActionKind::deliver) return format_event_clause(label, kind);
    return fmt::format("{} receives a message from {}", label.to, label.from);
  }

  // Returns the first milestone of the default schedule from before `fork` that the run has not
  // reached at `decisive`, or "". If that event changes a node, only this node counts.
  std::string describe_preempted_event(std::size_t fork, std::size_t decisive) {
    if (result_.severity == sim::Severity::transient && is_fault_or_recovery(decisive)) return {};
    const Classification safe =
        classifier_.evaluate(property_, make_prefix(stem_.actions, fork - 1));
    const Milestone* const own =
        is_fault_or_recovery(decisive) ? nullptr : find_milestone(decisive);
    for (const Milestone& milestone : safe.milestones) {
      if (milestone.event < fork || (own != nullptr && milestone.node != own->node)) continue;
      const auto same = std::ranges::find_if(result_.milestones, [&](const Milestone& other) {
        return other.event >= fork && other.event <= decisive && other.text == milestone.text;
      });
      if (same == result_.milestones.end()) {
        return describe_milestone(milestone, list_labels(safe)[milestone.event - 1]);
      }
      if (same->event == decisive) break;  // The default schedule has the same order.
    }
    return {};
  }

  // Returns the most significant events before `position`, in order. Ties go to later events.
  std::vector<std::string> describe_earlier_events(std::size_t position) const {
    std::multimap<Milestone::Kind, std::size_t> ranked;
    for (std::size_t i = position - 1; i > 0; --i) {
      if (sim::is_fault(result_.actions[i - 1].kind())) {
        ranked.emplace(Milestone::Kind::promotion, i);
      } else if (const Milestone* const milestone = find_milestone(i)) {
        ranked.emplace(milestone->kind, i);
      }
    }
    std::set<std::size_t> selected;
    for (const auto& [kind, event] : ranked) {
      if (selected.size() >= (kind == Milestone::Kind::open_slot ? 1 : kMaxEarlierEvents)) break;
      selected.insert(event);
    }
    std::vector<std::string> clauses;
    for (const std::size_t event : selected) clauses.push_back(describe_event(event));
    return clauses;
  }

  std::string describe_cause(std::size_t decisive, const std::string& preempted) const {
    if (decisive == 0) return "the violation exists from the initial state";
    std::string text = describe_event(decisive);
    const std::vector<std::string> earlier = describe_earlier_events(decisive);
    if (!earlier.empty()) text += " after " + join_with_and(earlier);
    if (!preempted.empty()) text += (earlier.empty() ? " before " : ", but before ") + preempted;
    if (result_.onset > decisive) text += "; then " + describe_event(result_.onset);
    return text;
  }

  // Whether the delay lasts from a fault until a node detects it.
  bool spans_node_timeout(const Delay& delay) const {
    bool has_fault = false;
    for (std::size_t i = delay.first; i < delay.end; ++i) {
      has_fault = has_fault || sim::is_fault(stem_.actions[i].kind());
      const std::vector<std::string>& args = labels_[i].id.args;
      if (has_fault && !args.empty() && args.front() == "suspect") return true;
    }
    return false;
  }

  // Returns one clause per kind of delay and receiver.
  std::vector<std::string> describe_delays(const std::vector<Delay>& delays) const {
    static constexpr const char* kNames[] = {"gossip", "replication", "traffic"};
    std::map<std::pair<Delay::Kind, sim::ActorId>, std::vector<Delay>> groups;
    for (const Delay& delay : delays) groups[{delay.kind, delay.to}].push_back(delay);
    std::vector<std::string> clauses;
    for (const auto& [key, group] : groups) {
      std::vector<std::string> senders;
      std::size_t end = 0;
      bool is_long = false;
      for (const Delay& delay : group) {
        senders.push_back(system_.name(delay.from));
        end = std::max(end, delay.end);
        is_long = is_long || spans_node_timeout(delay);
      }
      const std::string& receiver = system_.name(key.second);
      const std::string subject =
          key.first == Delay::Kind::timers
              ? "a timer of " + receiver
              : fmt::format("{} from {} to {}", kNames[static_cast<std::size_t>(key.first)],
                            join_with_and(senders), receiver);
      clauses.push_back(fmt::format("{}, until {}{}", subject, describe_event(end),
                                    is_long ? " (longer than the node timeout)" : ""));
    }
    return clauses;
  }

  Classifier& classifier_;
  const sim::System& system_;
  const std::size_t property_;
  const sim::Budget& budget_;
  const Classification result_;
  const sim::Run stem_;
  const std::vector<sim::EventLabel> labels_;  // Of result_.actions.
};

// Moves operator commands before the first fault, as long as they make no node send a message. The
// fault then occurs at the step where it matters, and no delay is added.
sim::Run postpone_fault(const CheckTarget& target, sim::Run run,
                        const std::function<bool(const sim::Run&)>& keeps_outcome) {
  const auto is_command = [&](sim::Action action) {
    return action.kind() == sim::ActionKind::step &&
           std::ranges::count(target.roles->operators, static_cast<sim::ActorId>(action.a())) > 0;
  };
  for (sim::Run next = run;; run = next) {
    const auto fault = std::ranges::find(next.actions, sim::ActionKind::fault, &sim::Action::kind);
    const auto command = std::find_if(fault, next.actions.end(), is_command);
    if (command == next.actions.end()) return run;
    std::rotate(fault, command, command + 1);
    if (!fits_scenario(target, next) || !keeps_outcome(next)) return run;
    sim::World world(target.system);
    const auto steps = sim::execute_actions(world, {next.actions.begin(), fault + 1});
    if (!steps.back().event.sent_on.empty()) return run;
  }
}

// Returns a short run with the outcome of result.run.
sim::Run shrink_violation(const CheckTarget& target, Classifier& classifier, std::size_t property,
                          const sim::PropertyResult& result, const sim::Budget& budget) {
  sim::Run run = *result.run;
  const Classification original = classifier.evaluate(property, run);
  bool shows_outcome = false;
  if (result.modality == sim::Modality::always && original.evidence <= run.actions.size()) {
    shows_outcome = true;
  } else if (result.modality == sim::Modality::always) {
    const sim::Run extended = make_prefix(original.actions, original.evidence);
    shows_outcome = fits_scenario(target, extended);
    if (shows_outcome) run = extended;
  }
  if (result.found_by == sim::SearchStage::exhaustive && run == *result.run) return run;
  const auto keeps_outcome = [&](const sim::Run& candidate) {
    const Classification found = classifier.evaluate(property, candidate);
    return found.has_same_outcome(original) &&
           (!shows_outcome || found.evidence <= candidate.actions.size()) &&
           fits_scenario(target, candidate);
  };
  const sim::SystemSpace space(target.system, {target.properties[property]});
  run = sim::shrink(space, run,
                    {.system = target.system.get(), .budget = budget, .accept = keeps_outcome});
  return shows_outcome ? postpone_fault(target, run, keeps_outcome) : run;
}

// A new role implies the changes in a node's election and replication state.
void hide_role_details(TimelineEvent& event) {
  if (std::ranges::count(event.gained, "role", &sim::Fact::subject) == 0) return;
  for (std::vector<sim::Fact>* const facts : {&event.gained, &event.lost}) {
    for (sim::Fact& fact : *facts) {
      if (fact.subject == "election" || fact.subject == "replication") fact.routine = true;
    }
  }
}

// Returns the activity to which a timer or packet of a node belongs, or "".
std::string find_routine_activity(const sim::EventId& id) {
  static const std::map<std::string, std::set<std::string>> kActivities = {
      {"gossip", {"heartbeat", "heartbeat-reply", "ping", "HEARTBEAT", "PING", "PONG", "UPDATE"}},
      {"failure detection",
       {"suspect", "report-timeout", "fail-undo-timeout", "update-state", "rejoin", "FAIL"}},
      {"election",
       {"election-start", "election-continue", "election-due", "vote-cooldown", "AUTH_REQUEST",
        "AUTH_ACK"}},
      {"replication",
       {"ack", "full-sync", "sync-request", "sync-data", "load-snapshot", "detach",
        "replica-crashed"}}};
  const bool is_call = id.kind != sim::EventKind::deliver && !id.peer.empty();
  for (const auto& [activity, names] : kActivities) {
    if (!is_call && !id.args.empty() && names.contains(id.args.front())) return activity;
  }
  return {};
}

}  // namespace

ViolationSummary summarize_violation(const CheckTarget& target, std::size_t property,
                                     const sim::Budget& budget, sim::PropertyResult& result) {
  Classifier classifier(target);
  result.run = shrink_violation(target, classifier, property, result, budget);
  const sim::Run& run = *result.run;
  std::size_t depth = std::min(run.cycle_start, run.actions.size());
  if (result.modality == sim::Modality::always) {
    depth = classifier.evaluate(property, run).first_violation;
  }
  result.depth = static_cast<std::uint32_t>(depth);
  const sim::Property& checked = target.properties[property];
  sim::World world(target.system);
  for (std::size_t i = 0; i < depth; ++i) world.take(run.actions[i], sim::TraceLevel::none);
  if (checked.explain && checked.modality != sim::Modality::leads_to && !checked.holds(world)) {
    result.explanation = checked.explain(world);
  }
  const RunSummary summary = RunDescriber(classifier, property, run, budget).describe();
  result.severity = summary.severity;
  return summary;
}

void summarize_violations(const CheckTarget& target, const sim::Budget& budget,
                          CheckResult& result) {
  result.violations.assign(result.search.properties.size(), std::nullopt);
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    sim::PropertyResult& property = result.search.properties[i];
    if (property.verdict == sim::Verdict::violated && property.run) {
      result.violations[i] = summarize_violation(target, i, budget, property);
    } else {
      property.severity.reset();
    }
  }
}

RunSummary summarize_run(const CheckTarget& target, std::size_t property, const sim::Run& run) {
  Classifier classifier(target);
  const sim::Budget unlimited;
  return RunDescriber(classifier, property, run, unlimited).describe();
}

bool needs_delay_bound(const scenario::Scenario& scenario) {
  constexpr std::size_t kMaxExhaustiveNodes = 3;
  return scenario.max_delays ||
         (scenario::has_failure_detection(scenario) && scenario.nodes.size() > kMaxExhaustiveNodes);
}

void mark_routine_events(const CheckTarget& target, std::size_t keep, Timeline& timeline) {
  std::set<std::string> subjects = {"role"};
  for (std::size_t i = 0; i < target.roles->slots.count(); ++i) {
    protocol::SlotSet slot;
    slot.add(static_cast<protocol::SlotClass>(i));
    const std::string name = protocol::format_slots(target.roles->slots, slot);
    subjects.insert("keys of " + name);
    if (target.roles->anchor_owner[i] == sim::kNoActor) subjects.insert("owner of " + name);
  }
  const auto is_significant = [&](const sim::Fact& fact) {
    return fact.authoritative || !fact.gained_text.empty() || subjects.contains(fact.subject);
  };
  for (std::size_t i = 0; i < timeline.events.size(); ++i) {
    TimelineEvent& event = timeline.events[i];
    hide_role_details(event);
    if (i + 1 == keep || !event.replies.empty() ||
        std::ranges::any_of(event.gained, is_significant) ||
        std::ranges::any_of(event.lost, is_significant)) {
      continue;
    }
    event.routine_activity = find_routine_activity(event.label.id);
  }
}

}  // namespace slotlab
