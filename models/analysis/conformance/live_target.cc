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
using live::real_now;
using live::sleep_unless;

constexpr Milliseconds kStable = 2200, kStableThoughOdd = 8000, kPoll = 120, kPollWait = 50;

std::string field(const std::map<std::string, std::string>& lines, const char* key) {
  const auto at = lines.find(key);
  return at == lines.end() ? "" : at->second;
}

}  // namespace

RealTarget::RealTarget(const Transcript& transcript, const std::string& binary,
                       const std::string& dialect, const std::atomic<bool>* interrupt)
    : transcript_(transcript), binary_(binary), interrupt_(interrupt) {
  const std::vector<scenario::NodeSpec>& nodes = transcript.cluster.nodes;
  const std::vector<std::uint16_t> ports = live::free_ports(nodes.size());
  for (std::size_t i = 0; i < ports.size(); ++i) {
    const std::string& name = nodes[i].name.value;
    names_.add(name, nodes[i].id->value, ports[i]);
    fs::create_directory(folder_.path() / name);
    servers_[name] = std::make_unique<live::Server>(binary, folder_.path() / name, ports[i]);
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

void RealTarget::write_files(const std::string& dialect) const {
  const live::ServerVersion version = live::version_of(binary_);
  const scenario::Built built =
      scenario::build(transcript_.cluster, {.dialect = dialect, .live = scenario::LiveOptions{}});
  node::NodeSettings settings = *built.node_settings;
  for (protocol::Identity& identity : settings.directory.identities) {
    identity.port = servers_.at(built.system->name(identity.actor))->port();
  }
  for (const sim::ActorId actor : built.cast->nodes) {
    const std::string& name = built.system->name(actor);
    const auto& node = dynamic_cast<const node::Node&>(*built.system->spec().actors[index(actor)]);
    std::ofstream(folder_.path() / name / "nodes.conf")
        << node::nodes_conf_text(node.state().config, settings);
    std::ofstream(folder_.path() / name / "server.conf") << config_text(name, version);
  }
}

std::string RealTarget::config_text(const std::string& node,
                                    const live::ServerVersion& version) const {
  const bool old_words = version.major < 5 && !version.valkey;
  std::map<std::string, std::string> config = {
      {"cluster-enabled", "yes"},
      {"cluster-config-file", "nodes.conf"},
      {"cluster-node-timeout", "1000"},
      {old_words ? "cluster-slave-validity-factor" : "cluster-replica-validity-factor", "0"},
      {"cluster-require-full-coverage", "yes"},
      {"repl-diskless-sync-delay", "0"},
      {old_words ? "repl-ping-slave-period" : "repl-ping-replica-period", "1"},
      {"appendonly", transcript_.cluster.servers.persist_keys ? "yes" : "no"},
      {"appendfsync", "always"},
      {"auto-aof-rewrite-percentage", "0"},
      {"save", "\"\""},
      {"daemonize", "no"},
      {"bind", "127.0.0.1"},
      {"port", std::to_string(servers_.at(node)->port())},
      {"dir", (folder_.path() / node).string()},
      {"logfile", "log"}};
  if (version.major >= 4) config["protected-mode"] = "no";
  if (version.major >= 7) config["cluster-allow-replica-migration"] = "yes";
  for (const auto& [key, value] : transcript_.config) config[key] = value;
  std::string text;
  for (const auto& [key, value] : config) text += fmt::format("{} {}\n", key, value);
  return text;
}

Json RealTarget::command(const CommandStep& step) {
  const bool plain = step.record != Record::jobs && step.record != Record::status;
  if (!step.later.empty() || !step.task.empty() || !plain) {
    throw InputError(std::string(kVirtualOnly));
  }
  std::vector<std::string> words;
  for (const std::string& word : step.words) words.push_back(names_.plain(word));
  Json reply = {{"type", "none"}};
  try {
    const protocol::Reply answer = server(step.at).call(step.connection, words);
    reply = recorded(names_.tidy(reply_json(answer)), step.record);
    if (is_hard_reset(words) && !answer.is_error()) {
      names_.renamed(step.at, server(step.at).ask({"CLUSTER", "MYID"}).text);
    }
  } catch (const ConnectionError&) {
    // The server is down, paused or has exited. Report no reply, as for a simulated node.
    reply = {{"type", "none"}};
  }
  return reply;
}

Json RealTarget::view(const std::string& name) {
  if (!server(name).running()) return {{"down", true}};
  if (server(name).paused()) return {{"paused", true}};
  try {
    return real_view(server(name), names_, transcript_.watch);
  } catch (const ConnectionError& error) {
    return {{"unreachable", error.what()}};
  }
}

RealTarget::Snapshot RealTarget::snapshot() {
  Snapshot now{.signature = {}, .calm = true};
  // Per unavailable node: the values of its FAIL flag across observers, which must agree.
  std::map<std::string, std::set<bool>> failed;
  for (const auto& [observer, process] : servers_) {
    if (!process->live()) continue;
    const Table table = table_of(*process, names_);
    now.signature += fmt::format("{} {} {}\n", observer, field(table.info, "cluster_state"),
                                 field(table.info, "cluster_current_epoch"));
    for (const auto& [name, row] : table.rows) {
      const auto peer = servers_.find(name);
      const bool gone = peer != servers_.end() && !peer->second->live();
      now.signature +=
          fmt::format("{} {} {} {} {} {} {}{}{}{}{}", name, row.epoch, gone || row.connected,
                      row.master_id, ranges_text(row.slots), row.master, row.replica, row.pfail,
                      row.fail, row.handshake, row.no_addr);
      for (const auto& open : row.migrating)
        now.signature += fmt::format(" {}>{}", open.slot, open.id);
      for (const auto& open : row.importing)
        now.signature += fmt::format(" {}<{}", open.slot, open.id);
      now.signature += "\n";
      if (row.myself) continue;
      const bool failing = row.fail || row.pfail;
      if (gone) {
        now.calm = now.calm && failing;
        failed[name].insert(row.fail);
      } else {
        now.calm = now.calm && !failing && row.connected && !row.handshake && !row.no_addr;
      }
    }
    const std::string master = names_.name_of(table.me().master_id);
    const auto at = servers_.find(master);
    if (at != servers_.end() && at->second->live()) {
      now.calm = now.calm && in_sync(observer, master);
    }
  }
  now.calm = now.calm && std::all_of(failed.begin(), failed.end(),
                                     [](const auto& seen) { return seen.second.size() == 1; });
  return now;
}

bool RealTarget::in_sync(const std::string& replica, const std::string& master) {
  const auto replication = [&](const std::string& name) {
    return lines_of(server(name).ask({"INFO", "replication"}));
  };
  const auto before = replication(replica);
  if (field(before, "master_link_status") != "up") return false;
  if (field(before, "master_sync_in_progress") != "0") return false;
  const auto of = replication(master);
  if (field(of, "role") != "master") return false;
  // Read the replica's offset after the master's, so that a synchronized replica is never behind.
  const std::string offset = field(replication(replica), "slave_repl_offset");
  const std::string wanted = field(of, "master_repl_offset");
  const auto has = read_number<std::int64_t>(offset), wants = read_number<std::int64_t>(wanted);
  return has && wants && *has >= *wants;
}

bool RealTarget::wait_until_stable(Milliseconds limit) {
  const Milliseconds end = real_now() + limit;
  std::string last;
  Milliseconds since = real_now();
  while (true) {
    Snapshot now;
    try {
      now = snapshot();
    } catch (const ConnectionError&) {
      now = {};
    }
    const Milliseconds time = real_now();
    if (now.signature != last || now.signature.empty()) {
      last = now.signature;
      since = time;
    }
    const bool answered = !now.signature.empty();
    if (answered && time - since >= (now.calm ? kStable : kStableThoughOdd)) return true;
    if (time > end) return false;
    sleep_unless(interrupt_, kPoll);
  }
}

bool RealTarget::holds(const Condition& condition) {
  using Kind = Condition::Kind;
  const Table table = table_of(server(condition.node), names_);
  const node::NodeLine& me = table.me();
  const std::string master = names_.name_of(me.master_id);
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
      return servers_.contains(master) && in_sync(condition.node, master);
    case Kind::job_is:
    case Kind::task_is:
    case Kind::task_retried:
      throw InputError(std::string(kVirtualOnly));
  }
  return false;
}

std::optional<std::string> RealTarget::wait(const WaitStep& step) {
  if (step.condition.kind == Condition::Kind::converged) {
    if (wait_until_stable(Milliseconds{step.timeout_s} * 1000)) return std::nullopt;
    return fmt::format("not converged after {} s", step.timeout_s);
  }
  const Milliseconds end = real_now() + Milliseconds{step.timeout_s} * 1000;
  while (real_now() < end) {
    try {
      if (holds(step.condition)) return std::nullopt;
    } catch (const ConnectionError&) {
      // The failure may be temporary; keep polling.
    }
    sleep_unless(interrupt_, kPollWait);
  }
  return fmt::format("timed out after {} s", step.timeout_s);
}

void RealTarget::fault(const FaultStep& step) {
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
