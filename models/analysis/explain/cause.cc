#include "models/analysis/explain/cause.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <set>

#include "models/analysis/explain/event_summary.h"
#include "sim/explain/reasons.h"

namespace slotlab::cli {
namespace {

using sim::Fact;
using sim::Label;
using sim::Reason;

// A subordinate clause of the cause: "before it has learned D's new config epoch 4".
struct Part {
  std::string text;
  int cost = 0;  // Lower is more informative.
  std::optional<Label> late = {};  // An event that should have occurred earlier.
};

class CauseFinder {
 public:
  CauseFinder(const Subject& subject, const sim::EventGraph& graph, std::size_t property,
              const sim::Explanation& why)
      : space_(*subject.space),
        graph_(graph),
        property_(property),
        why_(why),
        deeds_(space_, graph, why) {
    if (subject.cast) {
      for (const sim::ActorId node : subject.cast->nodes) nodes_.insert(subject.system->name(node));
    }
    states_.push_back(0);
    for (const std::uint32_t edge : why.run) states_.push_back(graph.target[edge]);
  }

  Cause find() {
    if (why_.no_return == 0) return of_every_run();
    const std::uint32_t edge = why_.run[why_.no_return - 1];
    return graph_.fault[graph_.label[edge]] != 0 ? of_faults() : of_event(edge);
  }

 private:
  // For `P leads to Q`, the predicate to explain is Q.
  bool holds(std::uint32_t state) const {
    return space_.property_modality(property_) == sim::Modality::leads_to
               ? graph_.then(state, property_)
               : graph_.holds(state, property_);
  }

  // Records both events in `cause` if they are steps of the same operator.
  void set_steps(Label early, Label late, Cause& cause) const {
    const sim::Sentence& first = graph_.sentences[early];
    const sim::Sentence& second = graph_.sentences[late];
    if (first.step.empty() || second.step.empty() || first.from != second.from) return;
    cause.who = first.from;
    cause.early = first.step;
    cause.late = second.step;
  }

  void set_step(Label early, Cause& cause) const {
    const sim::Sentence& sentence = graph_.sentences[early];
    if (!sentence.step.empty()) cause.who = sentence.from;
    cause.early = sentence.step;
  }

  // Case 1: no run is safe. Report the events that falsify and restore the predicate.

  Cause of_every_run() const {
    std::size_t at = states_.size() - 1;  // Start of the suffix in which the predicate is false.
    while (at > 0 && !holds(states_[at - 1])) --at;
    const std::optional<Label> mends = next_to_mend(states_[at]);
    Cause cause;
    if (at == 0) {
      cause.text = "the violation exists from the initial state" +
                   (mends ? " until " + deeds_.of(*mends).text()
                          : std::string(", and no recovery is possible"));
      return cause;
    }
    const std::uint32_t edge = why_.run[at - 1];
    const Deed deed = deeds_.at({states_[at - 1], edge});
    cause.text = deed.text();
    set_step(graph_.label[edge], cause);
    if (!mends) {
      cause.text += ", and no recovery is possible";
      return cause;
    }
    cause.text += fmt::format(" before {}, in every run", deeds_.of(*mends).text(deed.who));
    set_steps(graph_.label[edge], *mends, cause);
    return cause;
  }

  // Returns the last event of the cheapest path from `from` that restores the predicate.
  std::optional<Label> next_to_mend(std::uint32_t from) const {
    sim::Outcome everywhere;
    everywhere.stop.assign(graph_.state_count(), 0);
    std::vector<std::uint8_t> good(graph_.state_count());
    for (std::uint32_t s = 0; s < graph_.state_count(); ++s) good[s] = holds(s) ? 1 : 0;
    const auto way = sim::cheapest_run(graph_, everywhere, sim::allow_all(graph_), {from}, good);
    if (!way || way->empty()) return std::nullopt;
    return graph_.label[way->back()];
  }

  // Case 2: the decisive event is a fault. Report the window in which it causes the violation.

  // For example "after A releases slot 7 (step 5) and before B takes slot 7 (step 4)".
  std::string window(const sim::FaultCase& one, Label fault, Cause& cause) const {
    std::vector<sim::Ordering> all = one.orderings;
    all.insert(all.end(), one.around.begin(), one.around.end());
    std::vector<std::string> sides;
    std::optional<Label> begin, end;
    for (const sim::Ordering& o : all) {
      if (o.after != fault) continue;
      sides.push_back("after " + deeds_.of(o.before).text());
      begin = o.before;
    }
    for (const sim::Ordering& o : all) {
      if (o.before != fault || o.after == sim::kNoLabel) continue;
      sides.push_back("before " + deeds_.of(o.after).text());
      end = o.after;
    }
    if (begin && end) set_steps(*begin, *end, cause);
    return fmt::format("{}", fmt::join(sides, " and "));
  }

  // Groups faults that have the same window.
  Cause of_faults() const {
    Cause cause;
    std::vector<std::pair<std::string, std::vector<std::string>>> windows;
    for (const sim::FaultCase& one : why_.cases) {
      if (one.faults.size() != 1) continue;
      const std::string when = window(one, one.faults.front(), cause);
      auto at = std::find_if(windows.begin(), windows.end(),
                             [&](const auto& each) { return each.first == when; });
      if (at == windows.end()) at = windows.insert(at, {when, {}});
      at->second.push_back(graph_.sentences[one.faults.front()].text());
    }
    std::vector<std::string> parts;
    for (const auto& [when, faults] : windows) {
      parts.push_back(
          fmt::format("{}{}{}", fmt::join(faults, " or "), when.empty() ? "" : " ", when));
    }
    if (parts.empty()) {
      parts.push_back(deeds_.of(graph_.label[why_.run[why_.no_return - 1]]).text());
    }
    cause.text = fmt::format("{}", fmt::join(parts, ", or "));
    return cause;
  }

  // Case 3: the decisive event is safe in other states. Report how this state differs.

  // Returns the first transition in run[first, end) that changes the fact named by `reason`, or the
  // last one if `last` is true.
  std::optional<Deeds::Place> changed_in(const std::vector<std::uint32_t>& run, std::size_t first,
                                         std::size_t end, const Reason& reason, bool last) const {
    const auto said = [&](std::uint32_t state) {
      std::vector<Fact> facts = deeds_.beliefs(state);
      std::erase_if(facts, [&](const Fact& fact) {
        return fact.who != reason.who || fact.subject != reason.subject;
      });
      return facts;
    };
    std::optional<Deeds::Place> found;
    std::uint32_t state = 0;
    for (std::size_t i = 0; i < end && (last || !found); ++i) {
      const Deeds::Place place{state, run[i]};
      state = graph_.target[run[i]];
      if (i >= first && said(place.from) != said(state)) found = place;
    }
    return found;
  }

  // If two actors disagree on a gossiped fact and only one of their views has changed during the
  // run, describes the update that the other actor has not yet received.
  std::optional<Part> news(const Reason& a, const Reason& b) const {
    const bool differ = a.subject == b.subject && a.who != b.who && a.fact.value != b.fact.value;
    if (!differ) return std::nullopt;
    const auto changed = [&](const Reason& reason) {
      return changed_in(why_.run, 0, why_.no_return - 1, reason, true).has_value();
    };
    if (changed(a) == changed(b)) return std::nullopt;
    const Reason& from = changed(a) ? a : b;
    const Reason& to = changed(a) ? b : a;
    if (!from.fact.news) return std::nullopt;
    const std::string own = own_news(from.fact, to.who);
    return Part{.text = fmt::format(
                    "before {} has learned {}", to.who == lead_.who ? "it" : to.who,
                    own.empty() ? fmt::format("that the {} is {}", from.subject, from.fact.value)
                                : fmt::format("{}'s new {}", from.who, own)),
                .cost = own.empty() ? 1 : 0};
  }

  // Looks for a fact about the updated node itself that has the same value and is stale at `to`,
  // and returns its text. This is more specific: a new current epoch is often the node's own
  // "config epoch 4". Such facts are recognized by their wording, which differs from a peer's.
  std::string own_news(const Fact& news, const std::string& to) const {
    const std::vector<Fact> here = deeds_.beliefs(states_[why_.no_return - 1]);
    for (const Fact& own : here) {
      if (own.who != news.who || !own.news || own.value != news.value) continue;
      for (const Fact& other : here) {
        const bool lacks =
            other.who == to && other.subject == own.subject && other.value != own.value;
        if (lacks && other.text.size() - other.value.size() != own.text.size() - own.value.size()) {
          return own.text;
        }
      }
    }
    return {};
  }

  Part part(const Reason& reason) const {
    const std::size_t here = why_.no_return - 1;
    for (const Fact& fact : deeds_.beliefs(states_[here])) {
      if (const auto both = news({fact.who, fact.subject, fact}, reason)) return *both;
    }
    const auto told = [&](const char* word, const Deeds::Place& place) {
      const Deed deed = deeds_.at(place);
      // A gossiped fact that is not stale here is only correlated with the cause.
      return Part{.text = fmt::format("{} {}", word, deed.text(lead_.who)),
                  .cost = (deed.named ? 2 : 4) + (reason.fact.news ? 1 : 0)};
    };
    if (const auto change = changed_in(why_.run, 0, here, reason, true)) {
      return told("after", *change);
    }
    if (why_.safe_run) {
      const std::vector<std::uint32_t>& safe = *why_.safe_run;
      if (const auto change = changed_in(safe, here, safe.size(), reason, false)) {
        Part part = told("before", *change);
        part.late = graph_.label[change->edge];
        return part;
      }
    }
    return {.text = reason.fact.text.empty()
                        ? fmt::format("while {}'s view has no '{}'", reason.who, reason.subject)
                        : fmt::format("while {}'s view has '{}'", reason.who, reason.fact.text),
            .cost = 6};
  }

  std::vector<Part> parts(std::vector<Reason> reasons) const {
    std::vector<Part> parts;
    while (!reasons.empty()) {
      const Reason one = reasons.back();
      reasons.pop_back();
      const auto other = std::find_if(reasons.begin(), reasons.end(), [&](const Reason& each) {
        return news(each, one).has_value();
      });
      if (other != reasons.end()) {
        parts.push_back(*news(*other, one));
        reasons.erase(other);
        continue;
      }
      parts.push_back(part(one));
      // Prefer facts about nodes, since operator and client state derives from them.
      if (!nodes_.empty() && !nodes_.contains(one.who)) parts.back().cost += 6;
    }
    std::reverse(parts.begin(), parts.end());
    return parts;
  }

  // Returns the clauses of the reason set with the lowest total cost.
  std::vector<Part> best_parts(const Deeds::Place& place) const {
    const sim::Outcome outcome =
        sim::outcome_of(graph_, property_, why_.question, sim::allow_all(graph_));
    // In-flight messages can also determine the outcome. If the first comparison finds no reason,
    // compare only with the transitions after which no violation is possible.
    std::vector<std::uint8_t> open = outcome.saved;
    for (std::uint8_t& each : open) each = each != 0 ? 0 : 1;
    std::vector<Part> best;
    int least = 0;
    for (const std::vector<std::uint8_t>& harmful : {outcome.doomed, open}) {
      for (const auto& set :
           sim::reasons(space_, graph_, outcome, harmful, place.from, place.edge)) {
        std::vector<Part> told = parts(set);
        int cost = 0;
        for (const Part& part : told) cost += 10 + part.cost;
        if (!best.empty() && cost >= least) continue;
        best = std::move(told);
        least = cost;
      }
      if (!best.empty()) break;
    }
    return best;
  }

  // Describes the first view-changing event that the safe run executes before `deciding`, starting
  // where the runs diverge. Returns nullopt if the safe run never executes `deciding`.
  std::optional<Part> as_in_safe_run(Label deciding) const {
    if (!why_.safe_run) return std::nullopt;
    std::optional<Part> first;
    std::uint32_t state = 0;
    for (std::size_t i = 0; i < why_.safe_run->size(); ++i) {
      const Deeds::Place place{state, (*why_.safe_run)[i]};
      state = graph_.target[place.edge];
      if (i + 1 < why_.no_return) continue;
      const Label label = graph_.label[place.edge];
      if (label == deciding) return first;
      if (first || deeds_.beliefs(place.from) == deeds_.beliefs(state)) continue;
      first = Part{.text = "before " + deeds_.at(place).text(lead_.who), .late = label};
    }
    return std::nullopt;
  }

  Cause of_event(std::uint32_t edge) {
    const Deeds::Place place{states_[why_.no_return - 1], edge};
    const Label deciding = graph_.label[edge];
    lead_ = deeds_.at(place);
    std::vector<Part> parts = best_parts(place);
    if (parts.empty()) {
      if (const auto part = as_in_safe_run(deciding)) parts.push_back(*part);
    }
    Cause cause{.text = lead_.text(), .early = {}, .late = {}, .who = {}};
    set_step(deciding, cause);
    for (std::size_t i = 0; i < parts.size(); ++i) {
      cause.text += (i == 0 ? " " : " and ") + parts[i].text;
      if (parts[i].late) set_steps(deciding, *parts[i].late, cause);
    }
    return cause;
  }

  const sim::Space& space_;
  const sim::EventGraph& graph_;
  const std::size_t property_;
  const sim::Explanation& why_;
  const Deeds deeds_;
  std::set<std::string> nodes_;  // Names of the cluster nodes; empty for textbook models.
  std::vector<std::uint32_t> states_;  // The states along the counterexample.
  Deed lead_;  // Summary of the decisive event.
};

}  // namespace

Cause cause_of(const Subject& subject, const sim::EventGraph& graph, std::size_t property,
               const sim::Explanation& why) {
  return CauseFinder(subject, graph, property, why).find();
}

}  // namespace slotlab::cli
