#include "sim/statespace/inert.h"

#include "sim/base/ranges.h"

namespace slotlab::sim {

InertMessages::InertMessages(std::size_t actors, IsNoOp is_no_op)
    : is_no_op_(std::move(is_no_op)), actors_(actors) {}

void InertMessages::add_edge(ActorId actor, Id from, Id to) {
  Graph& known = actors_[index(actor)].known;
  if (from == to) return;
  if (known.size() <= from) known.resize(from + 1);
  append_if_absent(known[from], to);
}

bool InertMessages::is_inert(const Graph& graph, ActorId actor, Id state, Id input) const {
  std::vector<Id> stack{state};
  std::set<Id> seen{state};
  while (!stack.empty()) {
    const Id current = stack.back();
    stack.pop_back();
    if (!is_no_op_(actor, current, input)) return false;
    if (current >= graph.size()) continue;
    for (const Id next : graph[current]) {
      if (seen.insert(next).second) stack.push_back(next);
    }
  }
  return true;
}

bool InertMessages::try_drop(ActorId actor, Id state, Id input) {
  PerActor& table = actors_[index(actor)];
  const auto [result, inserted] = table.results.try_emplace(pair_key(state, input), 0);
  if (inserted && is_inert(table.frozen, actor, state, input)) {
    result->second = 1;
    dropped_.emplace(actor, state, input);
  }
  return result->second != 0;
}

bool InertMessages::validate_drops() const {
  return std::ranges::all_of(dropped_, [&](const auto& entry) {
    const auto& [actor, state, input] = entry;
    return is_inert(actors_[index(actor)].known, actor, state, input);
  });
}

void InertMessages::begin_round() {
  for (PerActor& actor : actors_) {
    actor.frozen = actor.known;
    actor.results.clear();
  }
  dropped_.clear();
}

}  // namespace slotlab::sim
