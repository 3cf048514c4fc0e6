// Inert-message reduction: drops in-flight messages that can no longer affect their receiver.
//
// A message is inert in local state l if delivering it causes no state change and no output in
// every state reachable from l in the receiver's local transition graph. The search runs in rounds.
// Each round uses the graph known at its start. At its end, every drop is validated against the
// current graph, and another round starts if any drop was unsound. See docs/internals/search.md
// for the soundness argument and its conditions.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <tuple>
#include <vector>

#include "sim/statespace/ids.h"
#include "sim/system/actor.h"

namespace slotlab::sim {

class InertMessages {
 public:
  using IsNoOp = std::function<bool(ActorId, Id state, Id input)>;
  InertMessages(std::size_t actors, IsNoOp is_no_op);

  // Records a local transition taken by the search.
  void add_edge(ActorId actor, Id from, Id to);
  // Returns true if message `input` is inert for `actor` in `state`, and if so records the drop.
  bool try_drop(ActorId actor, Id state, Id input);
  // Returns true if all messages dropped in this round are still inert in the current graph.
  bool validate_drops() const;
  void begin_round();

 private:
  using Graph = std::vector<std::vector<Id>>;  // adjacency lists, without self-loops
  struct PerActor {
    Graph known;
    Graph frozen;   // snapshot of `known` at the start of the round
    IdMap results;  // (state, input) -> 1 if inert in `frozen`, otherwise 0
  };
  bool is_inert(const Graph& graph, ActorId actor, Id state, Id input) const;

  IsNoOp is_no_op_;
  std::vector<PerActor> actors_;
  std::set<std::tuple<ActorId, Id, Id>> dropped_;  // (actor, state, input) in this round
};

}  // namespace slotlab::sim
