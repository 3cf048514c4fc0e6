#include "tools/analysis/explain/cause.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <set>

#include "sim/explain/reasons.h"
#include "tools/analysis/explain/event_summary.h"

namespace slotlab::explain {
namespace {

using sim::Fact;
using sim::LabelId;
using sim::Reason;

// A subordinate clause of the cause: "before it has learned D's new config epoch 4".
struct ReasonClause {
  std::string text;
  int cost = 0;                      // Lower is more informative.
  std::optional<LabelId> late = {};  // An event that should have occurred earlier.
};

class CauseFinder {
 public:
  CauseFinder(const CheckTarget& target, const sim::EventGraph& graph, std::size_t property,
              const sim::Explanation& explanation)
      : space_(*target.space),
        graph_(graph),
        property_(property),
        explanation_(explanation),
        summarizer_(space_, graph, explanation) {
    if (target.roles) {
      for (const sim::ActorId node : target.roles->nodes) nodes_.insert(target.system->name(node));
    }
    states_.push_back(0);
    for (const std::uint32_t edge : explanation.run) states_.push_back(graph.target[edge]);
  }

  Cause find() {
    if (explanation_.point_of_no_return == 0) return explain_unavoidable();
    const std::uint32_t edge = explanation_.run[explanation_.point_of_no_return - 1];
    return graph_.fault[graph_.label[edge]] != 0 ? explain_faults() : explain_event(edge);
  }

 private:
  // For `P leads to Q`, the predicate to explain is Q.
  bool holds(std::uint32_t state) const {
    return space_.property_modality(property_) == sim::Modality::leads_to
               ? graph_.goal_holds(state, property_)
               : graph_.holds(state, property_);
  }

  // Records both events in `cause` if they are steps of the same operator.
  void set_steps(LabelId early, LabelId late, Cause& cause) const {
    const sim::EventLabel& first = graph_.event_labels[early];
    const sim::EventLabel& second = graph_.event_labels[late];
    if (first.step.empty() || second.step.empty() || first.from != second.from) return;
    cause.operator_name = first.from;
    cause.early_step = first.step;
    cause.late_step = second.step;
  }

  void set_step(LabelId early, Cause& cause) const {
    const sim::EventLabel& label = graph_.event_labels[early];
    if (!label.step.empty()) cause.operator_name = label.from;
    cause.early_step = label.step;
  }

  // Case 1: no run is safe. Report the events that falsify and restore the predicate.

  Cause explain_unavoidable() const {
    std::size_t index = states_.size() - 1;  // Start of the suffix in which the predicate is false.
    while (index > 0 && !holds(states_[index - 1])) --index;
    const std::optional<LabelId> recovery = find_recovery_event(states_[index]);
    Cause cause;
    if (index == 0) {
      cause.text = "the violation exists from the initial state" +
                   (recovery ? " until " + summarizer_.summarize_label(*recovery).text()
                             : std::string(", and no later event restores the property"));
      return cause;
    }
    const std::uint32_t edge = explanation_.run[index - 1];
    const EventSummary summary = summarizer_.summarize({states_[index - 1], edge});
    cause.text = summary.text();
    set_step(graph_.label[edge], cause);
    if (!recovery) {
      cause.text += ", and no later event restores the property";
      return cause;
    }
    cause.text += fmt::format(" before {}, in every run",
                              summarizer_.summarize_label(*recovery).text(summary.actor));
    set_steps(graph_.label[edge], *recovery, cause);
    return cause;
  }

  // Returns the last event of the cheapest path from `from` that restores the predicate.
  std::optional<LabelId> find_recovery_event(std::uint32_t from) const {
    sim::Outcome unrestricted;
    unrestricted.stop.assign(graph_.state_count(), 0);
    std::vector<std::uint8_t> goal(graph_.state_count());
    for (std::uint32_t s = 0; s < graph_.state_count(); ++s) goal[s] = holds(s) ? 1 : 0;
    const auto path =
        sim::find_cheapest_run(graph_, unrestricted, sim::allow_all(graph_), {from}, goal);
    if (!path || path->empty()) return std::nullopt;
    return graph_.label[path->back()];
  }

  // Case 2: the decisive event is a fault. Report the window in which it causes the violation.

  // For example "after A releases slot 7 (step 5) and before B takes slot 7 (step 4)".
  std::string format_fault_window(const sim::FaultCase& fault_case, LabelId fault,
                                  Cause& cause) const {
    std::vector<sim::Ordering> orderings = fault_case.orderings;
    orderings.insert(orderings.end(), fault_case.fault_window.begin(),
                     fault_case.fault_window.end());
    std::vector<std::string> constraints;
    std::optional<LabelId> begin, end;
    for (const sim::Ordering& ordering : orderings) {
      if (ordering.after != fault) continue;
      constraints.push_back("after " + summarizer_.summarize_label(ordering.before).text());
      begin = ordering.before;
    }
    for (const sim::Ordering& ordering : orderings) {
      if (ordering.before != fault || ordering.after == sim::kNoLabel) continue;
      constraints.push_back("before " + summarizer_.summarize_label(ordering.after).text());
      end = ordering.after;
    }
    if (begin && end) set_steps(*begin, *end, cause);
    return fmt::format("{}", fmt::join(constraints, " and "));
  }

  // Groups faults that have the same window.
  Cause explain_faults() const {
    Cause cause;
    std::vector<std::pair<std::string, std::vector<std::string>>> windows;
    for (const sim::FaultCase& fault_case : explanation_.cases) {
      if (fault_case.faults.size() != 1) continue;
      const std::string when = format_fault_window(fault_case, fault_case.faults.front(), cause);
      auto it = std::find_if(windows.begin(), windows.end(),
                             [&](const auto& element) { return element.first == when; });
      if (it == windows.end()) it = windows.insert(it, {when, {}});
      it->second.push_back(graph_.event_labels[fault_case.faults.front()].text());
    }
    std::vector<std::string> clauses;
    for (const auto& [when, faults] : windows) {
      clauses.push_back(
          fmt::format("{}{}{}", fmt::join(faults, " or "), when.empty() ? "" : " ", when));
    }
    if (clauses.empty()) {
      clauses.push_back(
          summarizer_
              .summarize_label(graph_.label[explanation_.run[explanation_.point_of_no_return - 1]])
              .text());
    }
    cause.text = fmt::format("{}", fmt::join(clauses, ", or "));
    return cause;
  }

  // Case 3: the decisive event is safe in other states. Report how this state differs.

  // Returns the first transition in run[first, end) that changes the fact named by `reason`, or the
  // last one if `last` is true.
  std::optional<EventSummarizer::Transition> find_view_change(const std::vector<std::uint32_t>& run,
                                                              std::size_t first, std::size_t end,
                                                              const Reason& reason,
                                                              bool last) const {
    const auto matching_facts = [&](std::uint32_t state) {
      std::vector<Fact> facts = summarizer_.local_views(state);
      std::erase_if(facts, [&](const Fact& fact) {
        return fact.actor != reason.actor || fact.subject != reason.subject;
      });
      return facts;
    };
    std::optional<EventSummarizer::Transition> found;
    std::uint32_t state = 0;
    for (std::size_t i = 0; i < end && (last || !found); ++i) {
      const EventSummarizer::Transition transition{state, run[i]};
      state = graph_.target[run[i]];
      if (i >= first && matching_facts(transition.from) != matching_facts(state))
        found = transition;
    }
    return found;
  }

  // If two actors disagree on a gossiped fact and only one of their views has changed during the
  // run, describes the update that the other actor has not yet received.
  std::optional<ReasonClause> describe_stale_view(const Reason& a, const Reason& b) const {
    const bool differ =
        a.subject == b.subject && a.actor != b.actor && a.fact.value != b.fact.value;
    if (!differ) return std::nullopt;
    const auto changed = [&](const Reason& reason) {
      return find_view_change(explanation_.run, 0, explanation_.point_of_no_return - 1, reason,
                              true)
          .has_value();
    };
    if (changed(a) == changed(b)) return std::nullopt;
    const Reason& from = changed(a) ? a : b;
    const Reason& to = changed(a) ? b : a;
    if (!from.fact.gossiped) return std::nullopt;
    const std::string own = describe_own_update(from.fact, to.actor);
    return ReasonClause{
        .text = fmt::format(
            "before {} has learned {}", to.actor == main_clause_.actor ? "it" : to.actor,
            own.empty() ? fmt::format("that the {} is {}", from.subject, from.fact.value)
                        : fmt::format("{}'s new {}", from.actor, own)),
        .cost = own.empty() ? 1 : 0};
  }

  // Looks for a fact about the updated node itself that has the same value and is stale at `to`,
  // and returns its text. This is more specific: a new current epoch is often the node's own
  // "config epoch 4".
  std::string describe_own_update(const Fact& update, const std::string& to) const {
    const std::vector<Fact> facts =
        summarizer_.local_views(states_[explanation_.point_of_no_return - 1]);
    for (const Fact& own : facts) {
      if (own.actor != update.actor || !own.authoritative || own.value != update.value) continue;
      for (const Fact& other : facts) {
        const bool is_stale =
            other.actor == to && other.subject == own.subject && other.value != own.value;
        if (is_stale) return own.text;
      }
    }
    return {};
  }

  ReasonClause describe_reason(const Reason& reason) const {
    const std::size_t decisive_index = explanation_.point_of_no_return - 1;
    for (const Fact& fact : summarizer_.local_views(states_[decisive_index])) {
      if (const auto stale = describe_stale_view({fact.actor, fact.subject, fact}, reason))
        return *stale;
    }
    const auto describe_change = [&](const char* conjunction,
                                     const EventSummarizer::Transition& transition) {
      const EventSummary summary = summarizer_.summarize(transition);
      // A gossiped fact that is not stale here is only correlated with the cause.
      return ReasonClause{
          .text = fmt::format("{} {}", conjunction, summary.text(main_clause_.actor)),
          .cost = (summary.has_named_effect ? 2 : 4) + (reason.fact.gossiped ? 1 : 0)};
    };
    if (const auto change = find_view_change(explanation_.run, 0, decisive_index, reason, true)) {
      return describe_change("after", *change);
    }
    if (explanation_.safe_run) {
      const std::vector<std::uint32_t>& safe = *explanation_.safe_run;
      if (const auto change = find_view_change(safe, decisive_index, safe.size(), reason, false)) {
        ReasonClause result = describe_change("before", *change);
        result.late = graph_.label[change->edge];
        return result;
      }
    }
    return {.text = reason.fact.text.empty()
                        ? fmt::format("while {}'s view has no '{}'", reason.actor, reason.subject)
                        : fmt::format("while {}'s view has '{}'", reason.actor, reason.fact.text),
            .cost = 6};
  }

  std::vector<ReasonClause> describe_reasons(std::vector<Reason> reasons) const {
    std::vector<ReasonClause> clauses;
    while (!reasons.empty()) {
      const Reason reason = reasons.back();
      reasons.pop_back();
      const auto other = std::find_if(reasons.begin(), reasons.end(), [&](const Reason& element) {
        return describe_stale_view(element, reason).has_value();
      });
      if (other != reasons.end()) {
        clauses.push_back(*describe_stale_view(*other, reason));
        reasons.erase(other);
        continue;
      }
      clauses.push_back(describe_reason(reason));
      // Prefer facts about nodes, since operator and client state derives from them.
      if (!nodes_.empty() && !nodes_.contains(reason.actor)) clauses.back().cost += 6;
    }
    std::reverse(clauses.begin(), clauses.end());
    return clauses;
  }

  // Returns the clauses of the reason set with the lowest total cost.
  std::vector<ReasonClause> select_best_clauses(
      const EventSummarizer::Transition& transition) const {
    const sim::Outcome outcome = sim::compute_outcome(
        graph_, property_, explanation_.violation_kind, sim::allow_all(graph_));
    // In-flight messages can also determine the outcome. If the first comparison finds no reason,
    // compare only with the transitions after which no violation is possible.
    std::vector<std::uint8_t> at_risk = outcome.cannot_violate;
    for (std::uint8_t& element : at_risk) element = element != 0 ? 0 : 1;
    std::vector<ReasonClause> best;
    int min_cost = 0;
    for (const std::vector<std::uint8_t>& unsafe : {outcome.must_violate, at_risk}) {
      for (const auto& set :
           sim::find_reasons(space_, graph_, outcome, unsafe, transition.from, transition.edge)) {
        std::vector<ReasonClause> candidate = describe_reasons(set);
        int cost = 0;
        for (const ReasonClause& entry : candidate) cost += 10 + entry.cost;
        if (!best.empty() && cost >= min_cost) continue;
        best = std::move(candidate);
        min_cost = cost;
      }
      if (!best.empty()) break;
    }
    return best;
  }

  // Describes the first view-changing event that the safe run executes before `deciding`, starting
  // where the runs diverge. Returns nullopt if the safe run never executes `deciding`.
  std::optional<ReasonClause> contrast_with_safe_run(LabelId deciding) const {
    if (!explanation_.safe_run) return std::nullopt;
    std::optional<ReasonClause> first;
    std::uint32_t state = 0;
    for (std::size_t i = 0; i < explanation_.safe_run->size(); ++i) {
      const EventSummarizer::Transition transition{state, (*explanation_.safe_run)[i]};
      state = graph_.target[transition.edge];
      if (i + 1 < explanation_.point_of_no_return) continue;
      const LabelId label = graph_.label[transition.edge];
      if (label == deciding) return first;
      if (first || summarizer_.local_views(transition.from) == summarizer_.local_views(state))
        continue;
      first = ReasonClause{
          .text = "before " + summarizer_.summarize(transition).text(main_clause_.actor),
          .late = label};
    }
    return std::nullopt;
  }

  Cause explain_event(std::uint32_t edge) {
    const EventSummarizer::Transition transition{states_[explanation_.point_of_no_return - 1],
                                                 edge};
    const LabelId deciding = graph_.label[edge];
    main_clause_ = summarizer_.summarize(transition);
    std::vector<ReasonClause> clauses = select_best_clauses(transition);
    if (clauses.empty()) {
      if (const auto fallback = contrast_with_safe_run(deciding)) clauses.push_back(*fallback);
    }
    Cause cause{
        .text = main_clause_.text(), .early_step = {}, .late_step = {}, .operator_name = {}};
    set_step(deciding, cause);
    for (std::size_t i = 0; i < clauses.size(); ++i) {
      cause.text += (i == 0 ? " " : " and ") + clauses[i].text;
      if (clauses[i].late) set_steps(deciding, *clauses[i].late, cause);
    }
    return cause;
  }

  const sim::Space& space_;
  const sim::EventGraph& graph_;
  const std::size_t property_;
  const sim::Explanation& explanation_;
  const EventSummarizer summarizer_;
  std::set<std::string> nodes_;        // Names of the cluster nodes; empty for textbook models.
  std::vector<std::uint32_t> states_;  // The states along the counterexample.
  EventSummary main_clause_;           // Summary of the decisive event.
};

}  // namespace

Cause find_violation_cause(const CheckTarget& target, const sim::EventGraph& graph,
                           std::size_t property, const sim::Explanation& explanation) {
  return CauseFinder(target, graph, property, explanation).find();
}

}  // namespace slotlab::explain
