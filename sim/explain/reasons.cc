// Each state in which the event is safe differs from the given state in a set of subjects. The
// reasons are the minimum hitting sets of those differences.
#include "sim/explain/reasons.h"

#include <algorithm>
#include <map>
#include <set>

namespace slotlab::sim {

namespace {

constexpr std::size_t kFactsMax = 3;

using Subject = std::pair<std::string, std::string>;  // (actor, subject)
// A composite actor may report several facts about the same subject.
using Beliefs = std::map<Subject, std::vector<Fact>>;
using Subjects = std::set<Subject>;

Beliefs by_subject(const std::vector<Fact>& facts) {
  Beliefs beliefs;
  for (const Fact& fact : facts) beliefs[{fact.who, fact.subject}].push_back(fact);
  return beliefs;
}

// Routine facts, such as the operator's progress, differ in most states and are never a cause.
bool is_routine(const std::vector<Fact>& facts) {
  return std::any_of(facts.begin(), facts.end(), [](const Fact& fact) { return fact.routine; });
}

Subjects differences(const Beliefs& here, const Beliefs& there) {
  Subjects subjects;
  const auto add = [&](const Beliefs& these, const Beliefs& those) {
    for (const auto& [subject, facts] : these) {
      const auto at = those.find(subject);
      if (is_routine(facts) || (at != those.end() && is_routine(at->second))) continue;
      if (at == those.end() || at->second != facts) subjects.insert(subject);
    }
  };
  add(here, there);
  add(there, here);
  return subjects;
}

// Removes supersets: a set that hits the subset also hits the superset.
void keep_smallest(std::vector<Subjects>& sets) {
  std::sort(sets.begin(), sets.end(), [](const Subjects& a, const Subjects& b) {
    return std::pair(a.size(), a) < std::pair(b.size(), b);
  });
  std::vector<Subjects> kept;
  for (Subjects& set : sets) {
    const bool known = std::any_of(kept.begin(), kept.end(), [&](const Subjects& small) {
      return std::includes(set.begin(), set.end(), small.begin(), small.end());
    });
    if (!known) kept.push_back(std::move(set));
  }
  sets = std::move(kept);
}

// Adds to `found` the extensions of `chosen` by at most `size` subjects that hit every difference
// from index `first` on.
void hit(const std::vector<Subjects>& differences, std::size_t first, std::size_t size,
         Subjects& chosen, std::set<Subjects>& found) {
  while (first < differences.size() &&
         std::any_of(chosen.begin(), chosen.end(),
                     [&](const Subject& each) { return differences[first].contains(each); })) {
    ++first;
  }
  if (first == differences.size()) {
    found.insert(chosen);
    return;
  }
  if (size == 0) return;
  for (const Subject& subject : differences[first]) {
    if (!chosen.insert(subject).second) continue;
    hit(differences, first + 1, size - 1, chosen, found);
    chosen.erase(subject);
  }
}

}  // namespace

std::vector<std::vector<Reason>> reasons(const Space& space, const EventGraph& graph,
                                         const Outcome& outcome,
                                         const std::vector<std::uint8_t>& harmful,
                                         std::uint32_t from, std::uint32_t edge) {
  const Beliefs here = by_subject(space.beliefs(graph.tuple(from)));
  std::set<Subjects> different;
  for (const std::uint32_t s : outcome.order) {
    if (outcome.doomed[s] != 0) continue;
    for (std::uint32_t e = graph.first_edge[s]; e < graph.first_edge[s + 1]; ++e) {
      if (graph.label[e] != graph.label[edge] || harmful[graph.target[e]] != 0) continue;
      different.insert(differences(here, by_subject(space.beliefs(graph.tuple(s)))));
    }
  }
  std::vector<Subjects> sets(different.begin(), different.end());
  keep_smallest(sets);
  std::vector<std::vector<Reason>> found;
  if (sets.empty() || sets.front().empty()) return found;
  for (std::size_t size = 1; size <= kFactsMax && found.empty(); ++size) {
    std::set<Subjects> hitting;
    Subjects chosen;
    hit(sets, 0, size, chosen, hitting);
    for (const Subjects& subjects : hitting) {
      std::vector<Reason>& set = found.emplace_back();
      for (const auto& [who, subject] : subjects) {
        const auto at = here.find({who, subject});
        set.push_back({who, subject, at == here.end() ? Fact{} : at->second.front()});
      }
    }
  }
  return found;
}

}  // namespace slotlab::sim
