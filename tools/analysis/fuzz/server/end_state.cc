#include "tools/analysis/fuzz/server/end_state.h"

#include "tools/analysis/fuzz/server/server_checks.h"

namespace slotlab::fuzz::server {
namespace {

constexpr sim::Duration kFirstPoll = sim::milliseconds(150);
constexpr sim::Duration kForgetTimeout = sim::seconds(60);  // CLUSTER_BLACKLIST_TTL

// The part of a CLUSTER NODES line on which all nodes should eventually agree.
struct AgreedEntry {
  std::string master_id;
  protocol::Epoch epoch = 0;
  bool pfail = false, fail = false;
  std::vector<protocol::SlotRange> slots;
  bool operator==(const AgreedEntry&) const = default;
};

struct Observation {
  std::vector<std::map<std::string, AgreedEntry>> views;  // of the running nodes, by node ID
  bool is_complete = true;                                // no running node is blocked
  bool is_serving = true;  // the cluster state is ok, and replicas are in sync

  bool has_converged() const {
    return is_serving && std::ranges::adjacent_find(views, std::not_equal_to{}) == views.end();
  }
};

Observation observe(const properties::ClusterSnapshot& snapshot) {
  Observation result;
  for (const properties::NodeSnapshot& node : snapshot.nodes) {
    if (node.status != sim::Status::up) continue;
    if (!node.view) {
      result.is_complete = false;
      continue;
    }
    const bool is_behind = node.view->myself().replica && node.in_sync != true;
    if (is_behind || !node.view->state_ok) result.is_serving = false;
    auto& view = result.views.emplace_back();
    for (const node::NodeLine& line : node.view->nodes) {
      if (line.handshake) continue;
      view[line.id] = {line.master_id, line.slots.empty() ? 0 : line.epoch, line.pfail, line.fail,
                       line.slots};
    }
  }
  return result;
}

std::vector<Violation> run_server_checks(RunContext& context,
                                         const properties::ClusterSnapshot& snapshot) {
  std::vector<Violation> violations;
  bool has_all_replies = true;
  const auto add = [&](const std::optional<Violation>& violation) {
    if (violation && !context.is_skipped(violation->check)) violations.push_back(*violation);
  };
  for (const properties::NodeSnapshot& node : snapshot.nodes) {
    if (context.is_skipped(kTopologyRepliesAgree)) break;
    if (node.status != sim::Status::up || !node.view) continue;
    const auto query = [&](const std::string& subcommand) {
      const auto reply = context.cluster.query(node.name, {"CLUSTER", subcommand});
      if (reply && !reply->is_error()) return reply;
      context.outcome.unchecked.insert("CLUSTER " + subcommand + ": the command failed");
      has_all_replies = false;
      return std::optional<protocol::Reply>();
    };
    if (const auto slots = query("SLOTS")) add(check_slots_reply(node, *slots));
    if (context.cluster.binary(node.name).major < 7) continue;
    if (const auto shards = query("SHARDS")) add(check_shards_reply(node, *shards));
  }
  if (has_all_replies) context.outcome.covered.insert(make_check_goal(kTopologyRepliesAgree));
  const auto is_crash = [](const sim::Fault& fault) { return fault.kind == sim::FaultKind::crash; };
  if (std::ranges::all_of(context.active_faults(), is_crash)) add(check_failure_flags(snapshot));
  return violations;
}

// Returns the time without a change after which no timeout of the protocol is pending. An election
// is retried after 4 node timeouts, and a write pause ends after 10 s.
sim::Duration compute_long_period(const RunContext& context) {
  if (context.request.is_provisional) return context.node_timeout() + sim::seconds(2);
  const sim::Duration period = sim::Duration{4 * context.node_timeout().us} + sim::seconds(12);
  return context.has_forgotten_node ? period + kForgetTimeout : period;
}

}  // namespace

void check_end_state(RunContext& context, PropertyChecks& properties) {
  const sim::Duration long_period = compute_long_period(context);
  // A failed atomic migration is retried after 1 s, and an election starts within about 1 s.
  const sim::Duration short_period = sim::seconds(context.was_disrupted ? 2 : 1);
  const sim::Duration limit =
      context.elapsed() + sim::Duration{3 * long_period.us} + sim::seconds(60);
  context.advance(kFirstPoll);
  Observation previous = observe(properties.take_snapshot(/*is_final=*/true, /*with_keys=*/false));
  sim::Duration unchanged;
  for (bool is_last = false; !is_last;) {
    const sim::Duration interval = std::max(short_period, sim::Duration{unchanged.us / 2});
    context.advance(std::min(interval, sim::Duration{long_period.us - unchanged.us}));
    if (context.must_stop()) return;
    is_last = context.elapsed() >= limit;
    const auto snapshot = properties.take_snapshot(/*is_final=*/true, /*with_keys=*/true);
    Observation current = observe(snapshot);
    const bool is_same = current.is_complete && current.views == previous.views;
    unchanged = is_same ? unchanged + interval : sim::Duration{};
    previous = std::move(current);
    const bool has_timed_out = unchanged >= long_period;
    const bool looks_healthy = is_same && previous.has_converged() && properties.holds_in(snapshot);
    if (!has_timed_out && !looks_healthy && !is_last) continue;
    const std::vector<Violation> violations = run_server_checks(context, snapshot);
    const bool is_quiescent = has_timed_out || (looks_healthy && violations.empty());
    // Views that never stop changing can violate a check, but cannot pass it.
    const bool fails_at_limit =
        is_last && previous.is_complete && !(violations.empty() && properties.holds_in(snapshot));
    if (!is_quiescent && !fails_at_limit) continue;
    properties.report_end_state(snapshot);
    for (const Violation& violation : violations) context.report(violation);
    return;
  }
  context.outcome.unchecked.insert("the final state: the cluster did not become quiescent");
}

}  // namespace slotlab::fuzz::server
