// Each state in which the event is safe differs from the given state in a set of subjects. The
// reasons are the minimum hitting sets of those differences.
#include "sim/explain/reasons.h"

#include <algorithm>
#include <map>
#include <set>

namespace slotlab::sim {

namespace {

constexpr std::size_t kMaxReasonFacts = 3;

using FactKey = std::pair<std::string, std::string>;  // (actor, subject)
// A composite actor may report several facts about the same subject.
using FactsByKey = std::map<FactKey, std::vector<Fact>>;
using FactKeys = std::set<FactKey>;

FactsByKey group_by_subject(const std::vector<Fact>& facts) {
  FactsByKey views;
  for (const Fact& fact : facts) views[{fact.actor, fact.subject}].push_back(fact);
  return views;
}

// Routine facts, such as the operator's progress, differ in most states and are never a cause.
bool is_routine(const std::vector<Fact>& facts) {
  return std::any_of(facts.begin(), facts.end(), [](const Fact& fact) { return fact.routine; });
}

FactKeys differences(const FactsByKey& current, const FactsByKey& other) {
  FactKeys subjects;
  const auto add = [&](const FactsByKey& lhs, const FactsByKey& rhs) {
    for (const auto& [subject, facts] : lhs) {
      const auto at = rhs.find(subject);
      if (is_routine(facts) || (at != rhs.end() && is_routine(at->second))) continue;
      if (at == rhs.end() || at->second != facts) subjects.insert(subject);
    }
  };
  add(current, other);
  add(other, current);
  return subjects;
}

// Removes supersets: a set that hits the subset also hits the superset.
void remove_supersets(std::vector<FactKeys>& sets) {
  std::sort(sets.begin(), sets.end(), [](const FactKeys& a, const FactKeys& b) {
    return std::pair(a.size(), a) < std::pair(b.size(), b);
  });
  std::vector<FactKeys> kept;
  for (FactKeys& set : sets) {
    const bool is_superset = std::any_of(kept.begin(), kept.end(), [&](const FactKeys& subset) {
      return std::includes(set.begin(), set.end(), subset.begin(), subset.end());
    });
    if (!is_superset) kept.push_back(std::move(set));
  }
  sets = std::move(kept);
}

// Adds to `found` the extensions of `chosen` by at most `size` subjects that hit every difference
// from index `first` on.
void find_hitting_sets(const std::vector<FactKeys>& differences, std::size_t first,
                       std::size_t size, FactKeys& chosen, std::set<FactKeys>& found) {
  while (first < differences.size() &&
         std::any_of(
             chosen.begin(), chosen.end(),
             [&](const FactKey& each) { return differences[first].contains(each); })) {
    ++first;
  }
  if (first == differences.size()) {
    found.insert(chosen);
    return;
  }
  if (size == 0) return;
  for (const FactKey& subject : differences[first]) {
    if (!chosen.insert(subject).second) continue;
    find_hitting_sets(differences, first + 1, size - 1, chosen, found);
    chosen.erase(subject);
  }
}

}  // namespace

std::vector<std::vector<Reason>> find_reasons(const Space& space, const EventGraph& graph,
                                              const Outcome& outcome,
                                              const std::vector<std::uint8_t>& unsafe_states,
                                              std::uint32_t from, std::uint32_t edge) {
  const FactsByKey current = group_by_subject(space.local_view(graph.tuple(from)));
  std::set<FactKeys> different;
  for (const std::uint32_t s : outcome.order) {
    if (outcome.must_violate[s] != 0) continue;
    for (std::uint32_t e = graph.first_edge[s]; e < graph.first_edge[s + 1]; ++e) {
      if (graph.label[e] != graph.label[edge] || unsafe_states[graph.target[e]] != 0) continue;
      different.insert(differences(current, group_by_subject(space.local_view(graph.tuple(s)))));
    }
  }
  std::vector<FactKeys> sets(different.begin(), different.end());
  remove_supersets(sets);
  std::vector<std::vector<Reason>> found;
  if (sets.empty() || sets.front().empty()) return found;
  for (std::size_t size = 1; size <= kMaxReasonFacts && found.empty(); ++size) {
    std::set<FactKeys> hitting;
    FactKeys chosen;
    find_hitting_sets(sets, 0, size, chosen, hitting);
    for (const FactKeys& subjects : hitting) {
      std::vector<Reason>& set = found.emplace_back();
      for (const auto& [actor, subject] : subjects) {
        const auto at = current.find({actor, subject});
        set.push_back({actor, subject, at == current.end() ? Fact{} : at->second.front()});
      }
    }
  }
  return found;
}

}  // namespace slotlab::sim
