#include "models/analysis/conformance/live_target.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>

#include <fmt/format.h>

#include "models/node/node.h"
#include "models/scenario/build.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::conform {
namespace {

namespace fs = std::filesystem;
using live::ConnectionError;
using live::Milliseconds;
using live::monotonic_ms;
using live::sleep_interruptibly;

constexpr Milliseconds kStablePeriodMs = 2200, kFallbackStablePeriodMs = 8000,
                       kStabilityPollMs = 120, kConditionPollMs = 50;

std::string field(const std::map<std::string, std::string>& lines, const char* key) {
  const auto it = lines.find(key);
  return it == lines.end() ? "" : it->second;
}

}  // namespace

LiveTarget::LiveTarget(const Transcript& transcript, const std::string& binary,
                       const std::string& dialect, const std::atomic<bool>* interrupt)
    : transcript_(transcript), binary_(binary), interrupt_(interrupt) {
  const std::vector<scenario::NodeSpec>& nodes = transcript.cluster.nodes;
  const std::vector<std::uint16_t> ports = live::find_free_ports(nodes.size());
  for (std::size_t i = 0; i < ports.size(); ++i) {
    const std::string& name = nodes[i].name.value;
    names_.add(name, nodes[i].id->value, ports[i]);
    fs::create_directory(directory_.path() / name);
    servers_[name] =
        std::make_unique<live::ServerProcess>(binary, directory_.path() / name, ports[i]);
  }
  write_files(dialect);
  // Start masters first: a replica that cannot reach its master waits a second before retrying.
  for (const bool replicas : {false, true}) {
    for (const scenario::NodeSpec& node : nodes) {
      if (node.replica_of.has_value() == replicas) server(node.name.value).start();
    }
  }
  if (!wait_until_stable(40000)) throw ServersStalled("the servers did not converge within 40 s");
}

void LiveTarget::write_files(const std::string& dialect) const {
  const live::ServerVersion version = live::query_version(binary_);
  const scenario::CompiledScenario compiled =
      scenario::build(transcript_.cluster, {.dialect = dialect, .live = scenario::LiveOptions{}});
  node::NodeSettings settings = *compiled.node_settings;
  for (protocol::Identity& identity : settings.directory.identities) {
    identity.port = servers_.at(compiled.system->name(identity.actor))->port();
  }
  for (const sim::ActorId actor : compiled.roles->nodes) {
    const std::string& name = compiled.system->name(actor);
    const auto& node =
        dynamic_cast<const node::Node&>(*compiled.system->spec().actors[index(actor)]);
    std::ofstream(directory_.path() / name / "nodes.conf")
        << node::format_nodes_conf(node.state().config, settings);
    std::ofstream(directory_.path() / name / "server.conf") << format_config(name, version);
  }
}

std::string LiveTarget::format_config(const std::string& node,
                                      const live::ServerVersion& version) const {
  const bool uses_slave_options = version.major < 5 && !version.valkey;
  std::map<std::string, std::string> config = {
      {"cluster-enabled", "yes"},
      {"cluster-config-file", "nodes.conf"},
      {"cluster-node-timeout", "1000"},
      {uses_slave_options ? "cluster-slave-validity-factor" : "cluster-replica-validity-factor",
       "0"},
      {"cluster-require-full-coverage", "yes"},
      {"repl-diskless-sync-delay", "0"},
      {uses_slave_options ? "repl-ping-slave-period" : "repl-ping-replica-period", "1"},
      {"appendonly", transcript_.cluster.servers.persist_keys ? "yes" : "no"},
      {"appendfsync", "always"},
      {"auto-aof-rewrite-percentage", "0"},
      {"save", "\"\""},
      {"daemonize", "no"},
      {"bind", "127.0.0.1"},
      {"port", std::to_string(servers_.at(node)->port())},
      {"dir", (directory_.path() / node).string()},
      {"logfile", "log"}};
  if (version.major >= 4) config["protected-mode"] = "no";
  if (version.major >= 7) config["cluster-allow-replica-migration"] = "yes";
  for (const auto& [key, value] : transcript_.config) config[key] = value;
  std::string text;
  for (const auto& [key, value] : config) text += fmt::format("{} {}\n", key, value);
  return text;
}

Json LiveTarget::execute(const CommandStep& step) {
  const bool is_supported_mode =
      step.record != RecordMode::jobs && step.record != RecordMode::status;
  if (!step.deferred_name.empty() || !step.task.empty() || !is_supported_mode) {
    throw InputError(std::string(kUnsupportedLiveStep));
  }
  std::vector<std::string> args;
  for (const std::string& arg : step.args) args.push_back(names_.expand(arg));
  Json reply = {{"type", "none"}};
  try {
    const protocol::Reply response = server(step.node).call(step.connection, args);
    reply = reduce_reply(names_.normalize(reply_json(response)), step.record);
    if (is_hard_reset(args) && !response.is_error()) {
      names_.change_id(step.node, server(step.node).query({"CLUSTER", "MYID"}).text);
    }
  } catch (const ConnectionError&) {
    // The server is down, paused or has exited. Report no reply, as for a simulated node.
    reply = {{"type", "none"}};
  }
  return reply;
}

Json LiveTarget::view(const std::string& name) {
  if (!server(name).is_running()) return {{"down", true}};
  if (server(name).is_paused()) return {{"paused", true}};
  try {
    return query_live_view(server(name), names_, transcript_.watched_slots);
  } catch (const ConnectionError& error) {
    return {{"unreachable", error.what()}};
  }
}

LiveTarget::Snapshot LiveTarget::take_snapshot() {
  Snapshot current{.signature = {}, .quiescent = true};
  // Per unavailable node: the values of its FAIL flag across observers, which must agree.
  std::map<std::string, std::set<bool>> fail_flags;
  for (const auto& [observer, process] : servers_) {
    if (!process->is_active()) continue;
    const NodeTable table = query_node_table(*process, names_);
    current.signature += fmt::format("{} {} {}\n", observer, field(table.info, "cluster_state"),
                                     field(table.info, "cluster_current_epoch"));
    for (const auto& [name, row] : table.rows) {
      const auto peer = servers_.find(name);
      const bool unavailable = peer != servers_.end() && !peer->second->is_active();
      current.signature +=
          fmt::format("{} {} {} {} {} {} {}{}{}{}{}", name, row.epoch, unavailable || row.connected,
                      row.master_id, format_ranges(row.slots), row.master, row.replica, row.pfail,
                      row.fail, row.handshake, row.no_addr);
      for (const auto& open : row.migrating)
        current.signature += fmt::format(" {}>{}", open.slot, open.id);
      for (const auto& open : row.importing)
        current.signature += fmt::format(" {}<{}", open.slot, open.id);
      current.signature += "\n";
      if (row.myself) continue;
      const bool failing = row.fail || row.pfail;
      if (unavailable) {
        current.quiescent = current.quiescent && failing;
        fail_flags[name].insert(row.fail);
      } else {
        current.quiescent =
            current.quiescent && !failing && row.connected && !row.handshake && !row.no_addr;
      }
    }
    const std::string master = names_.find_name(table.me().master_id);
    const auto it = servers_.find(master);
    if (it != servers_.end() && it->second->is_active()) {
      current.quiescent = current.quiescent && is_in_sync(observer, master);
    }
  }
  current.quiescent =
      current.quiescent && std::all_of(fail_flags.begin(), fail_flags.end(),
                                       [](const auto& entry) { return entry.second.size() == 1; });
  return current;
}

bool LiveTarget::is_in_sync(const std::string& replica, const std::string& master) {
  const auto replication = [&](const std::string& name) {
    return parse_info_fields(server(name).query({"INFO", "replication"}));
  };
  const auto replica_info = replication(replica);
  if (field(replica_info, "master_link_status") != "up") return false;
  if (field(replica_info, "master_sync_in_progress") != "0") return false;
  const auto master_info = replication(master);
  if (field(master_info, "role") != "master") return false;
  // Read the replica's offset after the master's, so that a synchronized replica is never behind.
  const std::string replica_field = field(replication(replica), "slave_repl_offset");
  const std::string master_field = field(master_info, "master_repl_offset");
  const auto replica_offset = read_number<std::int64_t>(replica_field),
             master_offset = read_number<std::int64_t>(master_field);
  return replica_offset && master_offset && *replica_offset >= *master_offset;
}

bool LiveTarget::wait_until_stable(Milliseconds limit) {
  const Milliseconds deadline = monotonic_ms() + limit;
  std::string last;
  Milliseconds since = monotonic_ms();
  while (true) {
    Snapshot current;
    try {
      current = take_snapshot();
    } catch (const ConnectionError&) {
      current = {};
    }
    const Milliseconds time = monotonic_ms();
    if (current.signature != last || current.signature.empty()) {
      last = current.signature;
      since = time;
    }
    const bool replied = !current.signature.empty();
    if (replied && time - since >= (current.quiescent ? kStablePeriodMs : kFallbackStablePeriodMs))
      return true;
    if (time > deadline) return false;
    sleep_interruptibly(interrupt_, kStabilityPollMs);
  }
}

bool LiveTarget::is_satisfied(const Condition& condition) {
  using Kind = Condition::Kind;
  const NodeTable table = query_node_table(server(condition.node), names_);
  const node::NodeLine& me = table.me();
  const std::string master = names_.find_name(me.master_id);
  const auto other = table.rows.find(condition.other);
  const bool known = other != table.rows.end();
  switch (condition.kind) {
    case Kind::converged:
      return false;
    case Kind::is_master:
      return me.master;
    case Kind::is_replica_of:
      return master == condition.other;
    case Kind::sees_fail:
      return known && other->second.fail;
    case Kind::sees_ok:
      return known && !other->second.fail && !other->second.pfail;
    case Kind::sees_slot_at:
      return known && std::ranges::any_of(other->second.slots, [&](protocol::SlotRange range) {
               return range.first <= condition.slot && condition.slot <= range.last;
             });
    case Kind::is_ok:
      return field(table.info, "cluster_state") == "ok";
    case Kind::is_down:
      return field(table.info, "cluster_state") == "fail";
    case Kind::in_sync:
      return servers_.contains(master) && is_in_sync(condition.node, master);
    case Kind::job_is:
    case Kind::task_is:
    case Kind::task_retried:
      throw InputError(std::string(kUnsupportedLiveStep));
  }
  return false;
}

std::optional<std::string> LiveTarget::wait(const WaitStep& step) {
  if (step.condition.kind == Condition::Kind::converged) {
    if (wait_until_stable(Milliseconds{step.timeout_s} * 1000)) return std::nullopt;
    return fmt::format("not converged after {} s", step.timeout_s);
  }
  const Milliseconds deadline = monotonic_ms() + Milliseconds{step.timeout_s} * 1000;
  while (monotonic_ms() < deadline) {
    try {
      if (is_satisfied(step.condition)) return std::nullopt;
    } catch (const ConnectionError&) {
      // The failure may be temporary; keep polling.
    }
    sleep_interruptibly(interrupt_, kConditionPollMs);
  }
  return fmt::format("timed out after {} s", step.timeout_s);
}

void LiveTarget::inject_fault(const FaultStep& step) {
  switch (step.kind) {
    case FaultStep::Kind::kill:
      return server(step.node).kill();
    case FaultStep::Kind::restart:
      return server(step.node).start();
    case FaultStep::Kind::pause:
      return server(step.node).pause();
    case FaultStep::Kind::resume:
      return server(step.node).resume();
  }
}

}  // namespace slotlab::conform
