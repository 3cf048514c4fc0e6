#include "tools/servers/test/gossip_search.h"

#include <fmt/format.h>

#include "models/properties/violation_kinds.h"
#include "models/scenario/import.h"
#include "sim/base/quantities.h"
#include "tools/check/search/engines.h"
#include "tools/cluster/monitor/membership.h"
#include "tools/servers/test/topology.h"

namespace slotlab::test {
namespace {

// Whether all members run and know each other, and slot-has-owner holds before the search.
bool is_searchable(const ClusterSnapshot& members) {
  const auto knows_all = [&](const NodeSnapshot& node) {
    return node.view->nodes.size() == members.nodes.size() &&
           std::ranges::none_of(node.view->nodes, &protocol::NodeLine::handshake);
  };
  return are_all_running(members) && std::ranges::all_of(members.nodes, knows_all) &&
         properties::evaluate_property(properties::kSlotHasOwner, members).verdict ==
             sim::Verdict::holds;
}

std::string encode_epochs_and_flags(const ClusterSnapshot& members) {  // for the cache key
  std::string out;
  for (const NodeSnapshot& node : members.nodes) {
    out += fmt::format("\n{}", node.view->current_epoch);
    for (const protocol::NodeLine& line : node.view->nodes) {
      out += fmt::format(" {} {:d}{:d}{:d}", line.epoch, line.replica, line.pfail, line.fail);
    }
  }
  return out;
}

// Keeps only the nodes that some view lists as a master or as the peer of an open slot.
ClusterSnapshot remove_replicas(ClusterSnapshot members) {
  std::set<std::string> kept;
  for (const NodeSnapshot& node : members.nodes) {
    for (const protocol::NodeLine& line : node.view->nodes) {
      kept.insert(line.replica ? line.master_id : line.id);
      for (const protocol::OpenSlot& open : line.open_slots()) kept.insert(open.id);
    }
  }
  const auto is_removed = [&](const protocol::NodeLine& line) { return !kept.contains(line.id); };
  std::erase_if(members.nodes,
                [&](const NodeSnapshot& node) { return is_removed(node.view->myself()); });
  for (NodeSnapshot& node : members.nodes) std::erase_if(node.view->nodes, is_removed);
  return members;
}

properties::SnapshotResult search_gossip(scenario::Scenario scenario,
                                         const ToolTestOptions& options) {
  scenario.checks = {{.property = {properties::kSlotHasOwner}, .then = {}}};
  sim::ExploreOptions explore;
  explore.max_states = options.max_states;
  explore.budget.interrupt = options.interrupt;
  const CheckTarget target = make_target(scenario);
  const sim::PropertyResult result =
      slotlab::search(target, ExhaustiveSearch{explore}).search.properties.front();
  if (result.verdict != sim::Verdict::violated) return {result.verdict};
  sim::World world(target.system);  // replays the counterexample, to describe its last state
  for (const sim::Action action : result.run->actions) world.take(action, sim::TraceLevel::none);
  return {result.verdict, properties::find_violation(target.properties.front(), world).value()};
}

}  // namespace

properties::SnapshotResult GossipSearch::search(const ClusterSnapshot& members,
                                                const std::string& dialect, protocol::Slot slot) {
  const std::string key =
      std::to_string(slot) + encode_topology(members) + encode_epochs_and_flags(members);
  std::unique_lock lock(mutex_);
  if (const auto* known = find_or_null(results_, key)) return *known;
  lock.unlock();  // Other threads may search meanwhile. The first result for a key is kept.
  std::vector<scenario::NodesTable> tables;
  for (const NodeSnapshot& node : members.nodes) {
    tables.push_back(
        {node.name, {node.view->nodes, node.view->current_epoch, /*last_vote_epoch=*/0}});
  }
  const scenario::ImportOptions import{.dialect = dialect, .slots = {{slot, slot}}};
  properties::SnapshotResult result =
      search_gossip(scenario::import_tables(std::move(tables), import), options_);
  lock.lock();
  return results_.emplace(key, std::move(result)).first->second;
}

void GossipSearch::check(serve::ClusterServer& server, protocol::Slot slot, ProgramContext& context,
                         TestRun& run) {
  const ClusterSnapshot members = cluster::Membership().select_members(server.cluster().snapshot());
  if (!server.has_model_nodes() || !is_searchable(members)) {
    run.search_skipped = true;
    return;
  }
  properties::SnapshotResult result = search(members, server.options().dialect, slot);
  // The state limit was reached. Search the much smaller cluster of the masters instead.
  if (result.verdict == sim::Verdict::inconclusive) {
    run.search_skipped = true;
    result = search(remove_replicas(members), server.options().dialect, slot);
  }
  if (result.verdict == sim::Verdict::violated) {
    result.violation.kind = properties::Violation::Kind::unowned_in_some_order;
    context.report(result.violation, {ViolationPeriod::Origin::after_exit});
  } else if (result.verdict != sim::Verdict::holds) {
    run.outcome.unchecked.insert(
        fmt::format("the search of gossip interleavings after the program's exit stopped at {}; "
                    "raise the state limit",
                    format_count(options_.max_states, "state")));
  }
}

}  // namespace slotlab::test
