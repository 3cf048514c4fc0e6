#include "tools/cluster/monitor/elections.h"

#include "models/properties/violation_kinds.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"

namespace slotlab::cluster {

void Elections::record(const NodeEvent& event, Cluster& cluster) {
  if (event.kind == NodeEvent::Kind::candidacy) candidacies_[event.node] = event.epoch;
  if (event.kind == NodeEvent::Kind::vote) {
    voters_[{event.epoch, event.candidate_id}].insert(event.node);
  }
  if (event.kind != NodeEvent::Kind::victory || violation_) return;
  const auto view = cluster.snapshot_node(event.node).view;
  if (!view || !candidacies_.contains(event.node)) return;
  const protocol::Epoch epoch = candidacies_.at(event.node);
  const std::string& id = view->myself().id;
  const auto can_vote = [](const auto& line) { return line.master && !line.slots.empty(); };
  const auto masters = static_cast<std::size_t>(std::ranges::count_if(view->nodes, can_vote));
  const std::size_t votes = voters_[{epoch, id}].size();
  // An earlier winner counts only if this node knows it: separate clusters have their own epochs.
  const auto* const winner = find_first_if(winners_, [&](const auto& earlier) {
    return earlier.first == epoch && view->find_node(earlier.second.id) != nullptr;
  });
  if (winner) {
    violation_ = properties::Violation{.property = properties::kValidElections,
                                       .kind = properties::Violation::Kind::second_winner,
                                       .nodes = {event.node, winner->second.name},
                                       .epoch = epoch};
  } else if (2 * votes <= masters) {  // no majority
    violation_ = properties::Violation{
        .property = properties::kValidElections,
        .nodes = {event.node},
        .epoch = epoch,
        .values = {format_count(votes, "vote"), format_count(masters, "master")}};
  }
  winners_.emplace(epoch, Winner{event.node, id});
}

}  // namespace slotlab::cluster
