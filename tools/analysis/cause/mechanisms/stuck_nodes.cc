// Explains why `c.node` ends the run as the replica of a master that is gone, or with an open slot.
// `c.peer` is that master, or the other node of the migration. For example: "A is gone, and its
// replica A1 does not replace it: no majority can elect it, as only 1 of 3 is left."
#include "sim/base/printable.h"
#include "tools/analysis/cause/mechanisms/wrong_views.h"

namespace slotlab::cause {
namespace {

constexpr Mechanism kNoElection{"A replica wins no election"};
constexpr Mechanism kUnfinished{"A migration is left unfinished"};

// For example ", as only 1 of 3 is left". Empty if a majority of the masters with slots is running.
std::string describe_missing_majority(const Candidate& c) {
  unsigned running = 0, total = 0;
  for (const protocol::NodeLine& line : c.view_after->nodes) {  // the final view of the node
    if (line.slots.empty()) continue;
    const History::Node* const voter = c.history->find_node(c.history->find_name(line.id));
    if (voter != nullptr && voter->view && c.history->is_running(*voter)) ++running;
    ++total;
  }
  if (2 * running > total) return {};
  if (running == 0) return ", as no master is left";
  return c.format(", as only {} of {} {} left", running, total, running == 1 ? "is" : "are");
}

// Whether the import begins right after a restart: a node then opens foreign slots that have keys.
// SOURCE: Redis 7.0.15, verifyClusterConfigWithData.
bool is_opened_at_start(const Candidate& c) {
  const Change* const opening = c.find_prior_for_slot(c.node, Kind::import);
  const Change* const restart = c.find_prior(c.node, Kind::restart);
  return precedes(restart, opening) && opening->time <= restart->time + kMaxReplyLatency &&
         !c.history->find_node(c.node)->keys.empty();
}

bool was_demoted_with_open_slot(const Candidate& c) {
  const Change* const demotion = c.find_prior(c.node, Kind::follow);
  return c.self_after().replica && demotion && demotion->self_before().master &&
         (c.is_importing(demotion->view_after) || c.is_migrating(demotion->view_after));
}

bool last_setslot_closes_slot(const Candidate& c) {
  const Change* const last = c.find_prior([&](const Change& each) {
    return each.is(Kind::request, c.node) && each.is_setslot(c.damage.slot);
  });
  return last && (last->calls("SETSLOT NODE") || last->calls("SETSLOT STABLE"));
}

}  // namespace

// SOURCE: Redis 7.0.15, clusterSendFailoverAuthIfNeeded.
OptionalMatch match_missing_failover(const Candidate& c) {
  const bool is_synced = c.sync == Sync::done;
  const auto match = [&](Mechanism mechanism, const std::string& reason) {
    return c.match(mechanism, "{peer} is gone, and its {replica} {}does not replace it{}.",
                   is_synced ? "" : "has not synced and ", reason);
  };
  const protocol::NodeLine& master = *c.find_peer_in_view();  // in the replica's CLUSTER NODES
  const std::string no_majority = describe_missing_majority(c);
  const bool has_majority = no_majority.empty();
  const Change* const election = c.find_prior(c.node, Kind::candidacy);
  if (!c.history->has_automatic_failover() && has_majority)
    return match("Automatic failover is off", ": automatic failover is off");
  if (!master.fail && master.no_addr)
    return match({"A master without an address is never flagged as failing", kSeeCampaignPage},
                 ": another ID has replied at its address before it was flagged as failing");
  if (!master.fail)
    return match("A failure is not confirmed by a majority",
                 ": no majority of the masters reports the failure" + no_majority);
  if (!has_majority)
    return match("A failover lacks a majority", ": no majority can elect it" + no_majority);
  if (c.self_after().no_failover)
    return match("A replica is not allowed to fail over", ": cluster-replica-no-failover is set");
  if (!is_synced)
    return match({"A replica that has not synced does not fail over", kSeeCampaignPage},
                 ", as it has restarted or changed its master");
  if (is_after(c.find_prior(c.node, Kind::stale_data), election))
    return match("A replica is too stale to fail over",
                 ": it starts no election, because it has been disconnected for longer than "
                 "cluster-replica-validity-factor allows. That is documented behaviour");
  if (c.peer_view && master.epoch < c.peer_view->myself().epoch)
    return c.match(kNoElection,
                   "The {replica} has missed the new config epoch of {peer}, and is denied the "
                   "votes to replace it.");
  if (!is_after(election, c.find_prior(c.node, Kind::follow))) return {};
  return match(kNoElection, ": it starts an election, but does not win it");
}

OptionalMatch match_demoted_master(const Candidate& c) {
  const bool is_peer_replica = c.peer_view && c.peer_view->myself().replica;
  if (!is_peer_replica || !c.find_prior(c.peer, Kind::follow)) return {};
  return c.match("A replica follows a replica",
                 "{peer} becomes a replica of {}, but {node} does not follow. As the replica of a "
                 "replica, it cannot be elected.",
                 c.mention_id(c.peer_view->myself().master_id));
}

OptionalMatch match_slot_left_by_tool(const Candidate& c) {
  const std::string last_output = printable(c.violation->values.at(1));
  return c.match({"A tool reports success and leaves a slot open", kSeeCampaignPage},
                 "The tool does not close the slot. Its last output is: {}", last_output);
}

OptionalMatch match_open_slot(const Candidate& c) {
  const char* const state = c.is_importing(c.view_after) ? "importing state" : "migrating state";
  if (c.find_prior(Kind::refusal))  // An error reply has ended the procedure.
    return c.match(kUnfinished, "Nothing clears the {} of {node}.", state);
  if (was_demoted_with_open_slot(c))
    return c.match("A demoted master keeps its open slot",
                   "{node} keeps its {} when it becomes a replica, and nothing clears it.", state);
  if (c.self_after().replica)
    return c.match("A replica keeps the open slot of its master",
                   "{node} copies the {} from its master, and nothing clears it afterwards.",
                   state);
  if (is_opened_at_start(c))
    return c.match("A node marks the slot of its leftover keys as importing",
                   "At startup, {node} finds its keys of a slot that {peer} owns, marks the slot "
                   "as importing, and never clears that.");
  if (c.peer_view && c.peer_view->myself().replica)
    return c.match(kUnfinished, "The {} on {node} does not follow the failover of {peer}.", state);
  if (last_setslot_closes_slot(c))
    return c.match(kUnfinished, "{node} gets {command}, but ends in the {}.", state);
  return c.match(kUnfinished, "{node} stays in the {} until it gets SETSLOT NODE or STABLE.",
                 state);
}

}  // namespace slotlab::cause
