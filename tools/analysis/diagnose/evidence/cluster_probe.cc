// Nodes are queried in rounds. The results of a round are merged in a fixed order, so the evidence
// does not depend on the order in which replies arrive.
#include "tools/analysis/diagnose/evidence/cluster_probe.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/analysis/diagnose/evidence/node_queries.h"

namespace slotlab::repair {
namespace {

constexpr std::uint64_t kMaxKeyNames = 10000;       // per slot and node
constexpr std::size_t kMaxKeyNameBytes = 4u << 20;  // per node; no further slot is read after that
constexpr std::size_t kMaxErrorBytes = 240;

struct NodeProbe {
  Address address;
  std::string id = {};  // the id that other nodes list for this address; empty for a seed
  std::optional<View> view = {};
  NodeFacts facts = {};
  std::vector<MigrationJob> jobs = {};
};

std::string format_query_error(std::string_view message) {
  return printable(message.substr(0, kMaxErrorBytes));
}

// Returns the error that ended `queries`, safe for printing, or an empty string. The text does not
// repeat `shown`, an address that the caller prints.
std::string catch_query_error(const std::function<void()>& queries,
                              const std::optional<Address>& shown = {}) {
  try {
    queries();
    return {};
  } catch (const cluster::ConnectionError& error) {
    const bool is_shown = shown && error.address == shown->text();
    return format_query_error(is_shown ? error.reason : error.what());
  } catch (const InputError& error) {  // only the parser of the node table throws this
    return "CLUSTER NODES: " + format_query_error(error.message());
  }
}

std::string omit_final_period(std::string error) {
  if (error.ends_with('.')) error.pop_back();
  return error;
}

// Whether the reply to CLUSTER NODES comes from the node with this id.
bool is_table_of(const protocol::Reply& reply, const std::string& id) {
  return std::ranges::any_of(split(reply.text, '\n'), [&](std::string_view line) {
    return line.starts_with(id) && line.find(" myself,") != line.npos;
  });
}

const char* suggest_for_seed(const std::string& failure) {
  const auto has = [&](const char* code) { return failure.find(code) != failure.npos; };
  if (has("NOAUTH")) return "set REDISCLI_AUTH, or use --askpass";
  if (has("without any password configured")) return "unset REDISCLI_AUTH";
  if (has("WRONGPASS")) return "check --user and the password";
  if (has("NOPERM")) return "grant the ACL rules in docs/reference/diagnose.md";
  return "check the address and the TLS options, or try another node";
}

class ClusterProbe {
 public:
  ClusterProbe(Transport& transport, const ProbeOptions& options, const sim::Budget& budget)
      : transport_(transport), options_(options), budget_(budget) {}

  Evidence run() {
    query_seeds();
    while (!pending_.empty()) {
      std::vector<NodeProbe> round = select_round();
      query_round(round);
      for (NodeProbe& probe : round) merge(probe);
    }
    if (options_.scope == ProbeScope::topology_and_data) {
      check_announced_addresses();
      watch_lagging_replicas();
      read_key_names();
    }
    if (!out_.versions.empty()) out_.dialect = find_nearest_dialect(*out_.versions.begin());
    if (budget_.exhausted()) out_.unknown.emplace_back("the diagnosis was interrupted");
    return std::move(out_);
  }

 private:
  void query_seeds() {
    std::vector<NodeProbe> seeds;
    for (const Address& address : options_.seeds) seeds.push_back({address});
    query_round(seeds);
    for (NodeProbe& seed : seeds) {
      if (!seed.view) {
        out_.unknown.push_back(seed.address.text() + ": " + seed.facts.failure);
      } else if (!out_.nodes.contains(seed.id)) {  // two seeds may be the same node
        merge(seed);
      }
    }
    if (!out_.views.empty()) return;
    throw InputError(fmt::format("cannot query {}; {}", out_.unknown.front(),
                                 suggest_for_seed(seeds.front().facts.failure)));
  }

  // Nodes that are listed as disconnected are queried last: by then another view may have flagged
  // them as failing, or may list a newer address.
  std::vector<NodeProbe> select_round() {
    if (out_.nodes.size() + pending_.size() > kMaxClusterNodes) {
      throw InputError(
          fmt::format("the cluster lists more than {} nodes, the maximum", kMaxClusterNodes));
    }
    const bool any_connected =
        std::ranges::any_of(pending_, [](const auto& each) { return each.second.connected; });
    // Another server may have taken over a failing node's address, and must not get the password.
    const bool has_password = !transport_.migrate_auth().empty();
    std::vector<NodeProbe> round;
    for (const auto& [id, line] : pending_) {
      if (any_connected && !line.connected) continue;
      round.push_back({get_address(line), id});
      if (has_password && flagged_.contains(id))
        round.back().facts.failure = "a flagged node gets the password only if --from names it";
    }
    return round;
  }

  // Queries the nodes, except those to which select_round() has already given a failure.
  void query_round(std::vector<NodeProbe>& round) const {
    transport_.run_tasks(round.size(), [&](std::size_t i) {
      std::string& failure = round[i].facts.failure;
      const bool is_seed = round[i].id.empty();  // without a seed, there would be nothing to report
      if (!is_seed && budget_.exhausted()) failure = "interrupted";
      if (!failure.empty()) return;
      const std::string error = catch_query_error([&] { query_node(round[i]); }, round[i].address);
      if (failure.empty()) failure = omit_final_period(error);
    });
  }

  void query_node(NodeProbe& probe) const {
    const std::unique_ptr<Session> session = transport_.connect(probe.address);
    View view = query_view(*session, probe.address);
    const protocol::NodeLine self = *view.self();
    if (!probe.id.empty() && self.id != probe.id) {
      throw cluster::ConnectionError(
          fmt::format("another node ({}) replies at this address; to inspect it, add --from {}",
                      self.id, probe.address.text()));
    }
    probe.id = self.id;
    View& own = probe.view.emplace(std::move(view));
    NodeFacts& facts = probe.facts;
    // After an error reply, the session is still usable, so the other queries continue.
    const auto attempt = [&](const std::function<void()>& queries) {
      try {
        queries();
      } catch (const QueryRefused& error) {
        if (facts.failure.empty()) facts.failure = format_server_error(error.reason);
      }
    };
    attempt([&] { query_cluster_state(*session, own, facts); });
    attempt([&] { query_status(*session, own, facts); });
    if (options_.scope == ProbeScope::topology) return;
    query_statistics(*session, facts);  // this and the next two ignore error replies themselves
    facts.peer_port = query_peer_port(*session, self, transport_.uses_tls());
    facts.prefers_hostnames = query_prefers_hostnames(*session);
    if (self.replica) return;
    attempt([&] { query_key_counts(*session, facts); });
    if (facts.version.empty()) return;  // INFO was refused, and the rest depends on the version
    attempt([&] { probe.jobs = query_jobs(*session, facts.version); });
    query_write_pause(*session, self, facts);  // last, because it may leave the session unusable
  }

  void merge(NodeProbe& probe) {
    pending_.erase(probe.id);
    const NodeFacts& facts = out_.nodes[probe.id] = std::move(probe.facts);
    if (!probe.view) return;
    for (const protocol::NodeLine& line : probe.view->table.nodes) {
      if (line.fail || line.pfail) flagged_.insert(line.id);
      if (!get_address(line).is_known() || line.handshake || line.no_addr) continue;
      if (out_.nodes.contains(line.id)) continue;  // It has been queried already.
      // Queue the node. Once a connected peer has listed its address, keep that one.
      protocol::NodeLine& queued = pending_.try_emplace(line.id, line).first->second;
      if (!queued.connected) queued = line;
    }
    if (!facts.version.empty()) out_.versions.insert(facts.version);
    // Both the source and the target list a job.
    for (const MigrationJob& job : probe.jobs) {
      if (!contains(out_.jobs, job.id, &MigrationJob::id)) out_.jobs.push_back(job);
    }
    out_.views.push_back(*std::move(probe.view));
  }

  // Returns the address to which other nodes redirect the clients of this node, if the probe used
  // another one, such as a seed at 127.0.0.1. No client is redirected to a node without slots.
  std::optional<Address> find_untried_address(const View& own) const {
    const protocol::NodeLine& self = *own.self();
    if (self.slots.empty() || flagged_.contains(self.id)) return std::nullopt;
    for (const View& view : out_.views) {
      const auto* line = find_by(view.table.nodes, &protocol::NodeLine::id, self.id);
      if (line == nullptr || line->myself || !line->connected) continue;
      const Address address = get_address(*line);
      if (address.is_known() && address.text() != own.reached_at.text()) return address;
    }
    return std::nullopt;
  }

  // Tries the address that the node announces to clients. A wrong one causes no failure flag, since
  // the cluster bus has its own port. If another server replies, sets NodeFacts::failure. If none
  // does, clients may still have a route that the probe lacks, so this only returns the error.
  std::string try_announced_address(const View& view) {
    const std::optional<Address> address = find_untried_address(view);
    NodeFacts& facts = out_.nodes.at(view.self()->id);
    if (!address || !facts.failure.empty() || budget_.exhausted()) return "";
    const auto check_identity = [&] {
      const protocol::Reply reply = transport_.connect(*address)->call({"CLUSTER", "NODES"});
      if (is_table_of(reply, view.self()->id)) return;
      if (reply.is_error()) {  // from a server without cluster mode, or from the node at maxclients
        facts.failure =
            "another server may be at this address, which the node announces to clients: " +
            omit_final_period(format_query_error(reply.text));
        return;
      }
      facts.failure =
          "another server replies at this address, which the node announces to clients (check "
          "cluster-announce-ip and cluster-announce-port)";
    };
    const std::string error = catch_query_error(check_identity, address);
    if (error.empty()) return "";
    return fmt::format(
        "the node at {} announces {} to clients, but was not reached there (for a port-forward, "
        "use --map): {}",
        view.reached_at.text(), address->text(), omit_final_period(error));
  }

  void check_announced_addresses() {
    std::vector<std::string> errors(out_.views.size());
    transport_.run_tasks(errors.size(),
                         [&](std::size_t i) { errors[i] = try_announced_address(out_.views[i]); });
    std::erase(errors, "");
    append_range(out_.unknown, errors);
  }

  // A replica that is behind its master is watched until it makes progress. After a full sync, the
  // stream can start a second late.
  void watch_lagging_replicas() {
    constexpr int kAttempts = 16;  // 3 s in total
    constexpr sim::Duration kInterval = sim::milliseconds(200);
    const auto is_stalled = [](const auto& each) { return each.second.stalled; };
    for (int attempt = 0; attempt < kAttempts && !budget_.exhausted(); ++attempt) {
      if (attempt > 0) transport_.wait(kInterval);
      transport_.run_tasks(out_.views.size(), [&](std::size_t i) {
        if (attempt == 0 || out_.nodes.at(out_.views[i].self()->id).stalled)
          reread_replica(out_.views[i]);
      });
      if (std::ranges::none_of(out_.nodes, is_stalled)) return;
    }
  }

  // Rereads a replica and its master if they seem out of sync, and sets NodeFacts::stalled. Clients
  // may have written between the first readings; two in quick succession leave less time for that.
  void reread_replica(const View& replica) {
    const auto id_of = [](const View& view) { return view.self()->id; };
    const View* master = find_by(out_.views, id_of, replica.self()->master_id);
    if (master == nullptr || master->self()->replica) return;
    NodeFacts& facts = out_.nodes.at(replica.self()->id);
    if (facts.master_link_down || !facts.failure.empty()) return;
    const ReplicationState replica_before = facts.replication;
    const ReplicationState& master_before = out_.nodes.at(master->self()->id).replication;
    const bool was_behind = replica_before.offset && replica_before.offset < master_before.offset;
    // Key counts are comparable only at equal offsets. Otherwise, a lower count is read again.
    const bool may_lack_keys =
        replica_before.offset != master_before.offset && replica_before.keys < master_before.keys;
    if (replica_before.id == master_before.id && !was_behind && !may_lack_keys) return;
    facts.failure = catch_query_error([&] {
      const auto to_master = transport_.connect(master->reached_at);
      const auto to_replica = transport_.connect(replica.reached_at);
      const ReplicationState master_now = query_replication(*to_master);
      const ReplicationState replica_now = query_replication(*to_replica);
      facts.replication = replica_now;  // The diagnosis compares these two readings.
      facts.master_replication = master_now;
      const bool has_advanced = replica_now.offset != replica_before.offset;
      facts.stalled = was_behind && replica_now.id == master_now.id && !has_advanced;
    });
  }

  // Key names only serve to rule out keys that exist on two masters. Without names, such keys are
  // assumed to exist, so a failure here is ignored.
  void read_key_names() {
    std::vector<int> holders(protocol::kSlots);  // by slot, the number of nodes with keys in it
    for (const auto& [id, facts] : out_.nodes) {
      for (const auto& [slot, keys] : facts.keys.slots) ++holders[slot];
    }
    transport_.run_tasks(out_.views.size(), [&](std::size_t i) {
      catch_query_error([&] { read_names_in_shared_slots(out_.views[i], holders); });
    });
  }

  void read_names_in_shared_slots(const View& view, const std::vector<int>& holders) {
    NodeFacts& facts = out_.nodes.at(view.self()->id);
    if (!facts.failure.empty() || facts.uses_other_databases()) return;
    std::unique_ptr<Session> session;
    std::size_t bytes = 0;
    for (auto& [slot, keys] : facts.keys.slots) {
      if (holders[slot] < 2 || keys.count > kMaxKeyNames) continue;
      if (bytes > kMaxKeyNameBytes || budget_.exhausted()) return;
      if (!session) session = transport_.connect(view.reached_at);
      query_key_names(*session, slot, keys);
      for (const std::string& name : keys.names) bytes += sizeof(std::string) + name.size();
    }
  }

  Transport& transport_;
  const ProbeOptions& options_;
  const sim::Budget& budget_;
  std::map<std::string, protocol::NodeLine> pending_;  // listed and not queried yet, by id
  std::set<std::string> flagged_;                      // ids that some view flags as fail or fail?
  Evidence out_{.live = true};
};

}  // namespace

std::string format_server_error(std::string_view message) {
  return omit_final_period(format_query_error(message));
}

Evidence probe_cluster(Transport& transport, const ProbeOptions& options,
                       const sim::Budget& budget) {
  SIM_ASSERT(!options.seeds.empty());
  Evidence evidence = ClusterProbe(transport, options, budget).run();
  // MIGRATE takes "AUTH password" or "AUTH2 user password". Plans show these with placeholders.
  const std::size_t auth_args = transport.migrate_auth().size();
  if (auth_args == 2) evidence.migrate_auth = {"AUTH", "<password>"};
  if (auth_args == 3) evidence.migrate_auth = {"AUTH2", "<user>", "<password>"};
  return evidence;
}

}  // namespace slotlab::repair
