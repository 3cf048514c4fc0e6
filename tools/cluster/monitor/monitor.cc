// Records a run and takes snapshots of it. final_checks.cc and ratings.cc judge its final state.
#include "tools/cluster/monitor/monitor.h"

#include "models/protocol/key_slot.h"
#include "sim/base/text.h"

namespace slotlab::cluster {
namespace {

bool hides_log_notices(std::string_view option, std::string_view value) {
  return equals_ignore_case(option, "loglevel") &&
         (equals_ignore_case(value, "warning") || equals_ignore_case(value, "nothing"));
}

}  // namespace

Monitor::Monitor(Cluster& cluster, const scenario::Scenario& scenario, Subcommand subcommand,
                 std::vector<scenario::CheckSpec> named)
    : cluster_(cluster),
      scenario_(scenario),
      membership_(scenario),
      checks_(std::move(named)),
      history_(cluster, scenario),
      values_(scenario, history_),
      verdicts_(scenario, history_, values_, subcommand) {
  for (const std::string& name : properties::list_default_checks(subcommand)) {
    const properties::PropertyInfo& property = *properties::find_property(name);
    // finish() has its own code for cluster_state:ok and for the properties of a whole run.
    const bool is_built_in = name == properties::kStateOk || !property.has_predicate();
    if (!is_built_in && !is_checked(name))
      checks_.push_back({.property = {name}, .then = {}, .modality = property.modality});
  }
  for (const scenario::NodeSpec& node : scenario.nodes) {
    for (const auto* options : {&scenario.servers.options, &node.options}) {
      for (const scenario::ServerOption& option : *options) {
        if (hides_log_notices(option.name.value, option.value))
          incomplete_logs_.insert(node.name.value);
      }
    }
  }
}

bool Monitor::is_checked(const std::string& name) const {
  return contains(checks_, name, &scenario::CheckSpec::name);
}

std::optional<Violation> Monitor::record_reply(const Exchange& exchange) {
  history_.record_reply(exchange);
  if (exchange.reply) values_.record_reply(*exchange.reply);
  return check_redirection(cluster_, exchange);
}

void Monitor::record_command(const std::string& node, const protocol::Args& args) {
  if (is_call_of(args, "CLUSTER FORGET")) has_forgotten_node_ = true;
  if (is_call_of(args, "CLUSTER ADDSLOTS") || is_call_of(args, "CLUSTER ADDSLOTSRANGE")) {
    for (const Endpoint& peer : cluster_.endpoints()) {
      if (cluster_.status(peer.name) >= sim::Status::down) down_at_addslots_.insert(peer.name);
    }
  }
  if (is_call_of(args, "CONFIG SET")) {
    for (std::size_t i = 3; i < args.size(); i += 2) {
      if (hides_log_notices(args[i - 1], args[i])) incomplete_logs_.insert(node);
    }
  }
  history_.record_command(node, args);
}

bool Monitor::has_incomplete_log(const std::string& node) {
  return incomplete_logs_.contains(node) ||
         hides_log_notices("loglevel", query_setting(cluster_, node, "loglevel").value_or(""));
}

void Monitor::record_removal(const std::string& node) {
  has_forgotten_node_ = true;
  membership_.record_removal(node);
}

void Monitor::record_new_identity(const std::string& node) {
  NodeSnapshot old = cluster_.snapshot_node(node);
  membership_.record_removal(node);  // with its new ID, it starts outside the cluster
  if (!old.view) return;
  old.name = name_old_identity(node);
  old.status = sim::Status::permanently_down;
  old_identities_.push_back(std::move(old));
}

Quiescence Monitor::await_quiescence(const QuiescenceOptions& options) {
  // A scenario's script can dissolve the initial cluster and create another one.
  if (scenario_.script) membership_.adopt_new_cluster(cluster_, scenario_);
  membership_.mark_promised_nodes_joined();  // so that the checks notice a failed join
  const PrecedingRun run{.node_timeout = sim::milliseconds(scenario_.servers.node_timeout_ms),
                         .was_disrupted = history_.was_disrupted(),
                         .has_forgotten_node = has_forgotten_node_,
                         .membership = membership_};
  const Quiescence result = cluster::await_quiescence(cluster_, run, options);
  if (history_.was_disrupted()) history_.observe_all();  // to learn which keys have survived
  return result;
}

void Monitor::sample_premises() {
  for (const scenario::CheckSpec& check : checks_) {
    // A finished procedure stays finished, so for this premise the final state suffices.
    if (check.property.value == properties::kProcedureDone) continue;
    if (check.modality == sim::Modality::leads_to) verdicts_.sample_leads_to(check, take_members());
  }
}

ClusterSnapshot Monitor::take_members(const std::vector<protocol::Slot>& key_slots) {
  return membership_.select_members(take_snapshot(key_slots));
}

ClusterSnapshot Monitor::take_final_members() {
  ClusterSnapshot snapshot = take_snapshot(values_.list_slots());
  for (NodeSnapshot& node : snapshot.nodes) {
    if (verdicts_.do_down_nodes_stay_down() && node.status == sim::Status::down)
      node.status = sim::Status::permanently_down;
  }
  return membership_.select_members(std::move(snapshot));
}

// Where a node lists no keys in a slot, it may be hiding them, so this looks up the known keys.
// SOURCE: Redis 8.8.0, clusterCommand, which counts no keys in a slot that the node does not serve.
ClusterSnapshot Monitor::take_snapshot(const std::vector<protocol::Slot>& key_slots) {
  ClusterSnapshot snapshot = cluster_.snapshot(key_slots);
  for (NodeSnapshot& node : snapshot.nodes) {
    if (!node.view || node.keys.empty()) continue;  // it has not answered for any slot
    if (node.in_sync.value_or(false)) continue;     // such a replica is judged by its master's keys
    const auto candidates = filter_to_vector(history_.keys(), [&](const std::string& key) {
      const auto* const listed = find_or_null(node.keys, protocol::key_slot(key));
      return listed && listed->empty();
    });
    const std::optional<StoredKeys> hidden = cluster_.read_stored_keys(node.name, candidates);
    if (!hidden) node.error = kUnknownKeys;
    for (const auto& entry : hidden.value_or(StoredKeys{})) {
      node.keys[protocol::key_slot(entry.first)].push_back(entry.first);
    }
  }
  append_range(snapshot.nodes, old_identities_);
  return snapshot;
}

}  // namespace slotlab::cluster
