// Nodes are queried in rounds. The results of a round are merged in a fixed order, so the evidence
// does not depend on the order in which replies arrive.
#include "models/repair/evidence/cluster_probe.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/repair/evidence/node_queries.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"

namespace slotlab::repair {
namespace {

constexpr std::uint64_t kMaxKeyNames = 10000;       // per slot and node
constexpr std::size_t kMaxKeyNameBytes = 4u << 20;  // per node; no further slot is read after that
constexpr std::size_t kMaxErrorBytes = 240;

struct NodeProbe {
  Address address;
  std::string id = {};  // expected; empty for a seed
  std::optional<View> view = {};
  NodeFacts facts = {};
  std::vector<MigrationJob> jobs = {};
};

// Returns the error that ended `queries`, safe for printing, or an empty string.
std::string catch_query_error(const std::function<void()>& queries) {
  try {
    queries();
    return {};
  } catch (const backend::ConnectionError& error) {
    return printable(std::string_view(error.what()).substr(0, kMaxErrorBytes));
  } catch (const InputError& error) {
    return "CLUSTER NODES: " + printable(error.message().substr(0, kMaxErrorBytes));
  }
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
    read_key_names();
    out_.dialect_guessed = out_.versions.empty();
    if (out_.dialect.empty()) {
      out_.dialect =
          out_.dialect_guessed ? kDefaultDialect : find_nearest_dialect(*out_.versions.begin());
    }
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
      } else if (!out_.nodes.contains(seed.id)) {
        merge(seed);
      }
    }
    if (!out_.views.empty()) return;
    throw InputError(fmt::format("cannot query {}; {}", out_.unknown.front(),
                                 suggest_for_seed(seeds.front().facts.failure)));
  }

  // Nodes with a broken link go last: by then another view may have flagged them, or may list a
  // newer address.
  std::vector<NodeProbe> select_round() {
    if (out_.nodes.size() + pending_.size() > kMaxClusterNodes) {
      throw InputError(
          fmt::format("the cluster lists more than {} nodes, the maximum", kMaxClusterNodes));
    }
    const bool any_connected =
        std::ranges::any_of(pending_, [](const auto& each) { return each.second.connected; });
    const bool skip_flagged = !options_.query_failed && !transport_.migrate_auth().empty();
    std::vector<NodeProbe> round;
    for (const auto& [id, line] : pending_) {
      if (any_connected && !line.connected) continue;
      round.push_back({get_address(line), id});
      if (skip_flagged && flagged_.contains(id)) {
        round.back().facts.failure =
            "not queried: the password is sent to a failing node only with --query-failed";
      }
    }
    return round;
  }

  void query_round(std::vector<NodeProbe>& round) const {
    transport_.run_tasks(round.size(), [&](std::size_t i) {
      std::string& failure = round[i].facts.failure;
      if (!round[i].id.empty() && budget_.exhausted()) failure = "interrupted";
      if (failure.empty()) failure = catch_query_error([&] { query_node(round[i]); });
    });
  }

  void query_node(NodeProbe& probe) const {
    const std::unique_ptr<Session> session = transport_.connect(probe.address);
    View view = query_view(*session, probe.address);
    const node::NodeLine self = *view.self();
    if (!probe.id.empty() && self.id != probe.id) {
      throw backend::ConnectionError(
          fmt::format("another node ({}) replies at this address; to inspect it, add --from {}",
                      self.id, probe.address.text()));
    }
    probe.id = self.id;
    query_status(*session, probe.view.emplace(std::move(view)), probe.facts);
    if (options_.scope == ProbeScope::topology) return;
    probe.facts.peer_port = query_peer_port(*session, self, transport_.uses_tls());
    if (self.replica) return;
    query_key_counts(*session, probe.facts);
    probe.jobs = query_jobs(*session, probe.facts.version);
    probe.facts.jobs_listed = true;
    query_write_pause(*session, self, probe.facts);
  }

  void merge(NodeProbe& probe) {
    pending_.erase(probe.id);
    const NodeFacts& facts = out_.nodes[probe.id] = std::move(probe.facts);
    if (!probe.view) return;
    for (const node::NodeLine& line : probe.view->table.nodes) {
      if (line.fail || line.pfail) flagged_.insert(line.id);
      if (!get_address(line).is_known() || line.handshake || line.no_addr) continue;
      if (!out_.nodes.contains(line.id) && !pending_[line.id].connected) pending_[line.id] = line;
    }
    if (!facts.version.empty()) {
      out_.versions.insert(facts.version);
      // With mixed versions, the plans must cover the databases of every master.
      if ((out_.dialect.empty() || facts.uses_other_databases()) && !probe.view->self()->replica) {
        out_.dialect = find_nearest_dialect(facts.version);
      }
    }
    out_.other_databases = out_.other_databases || facts.uses_other_databases();
    out_.jobs.insert(out_.jobs.end(), probe.jobs.begin(), probe.jobs.end());
    out_.views.push_back(*std::move(probe.view));
  }

  // Names only serve to rule out keys that exist on two masters. Without them, such keys are
  // assumed to exist, so a failure here is ignored.
  void read_key_names() {
    std::vector<int> holders(protocol::kSlots);
    for (const auto& [id, facts] : out_.nodes) {
      for (const auto& [slot, keys] : facts.keys.slots) ++holders[slot];
    }
    transport_.run_tasks(out_.views.size(), [&](std::size_t i) {
      catch_query_error([&] { read_shared_slots(out_.views[i], holders); });
    });
  }

  void read_shared_slots(const View& view, const std::vector<int>& holders) {
    NodeFacts& facts = out_.nodes.at(view.self()->id);
    if (!facts.failure.empty() || facts.uses_other_databases()) return;
    std::unique_ptr<Session> session;
    std::size_t bytes = 0;
    for (auto& [slot, keys] : facts.keys.slots) {
      if (holders[slot] < 2 || keys.count > kMaxKeyNames) continue;
      if (bytes > kMaxKeyNameBytes || budget_.exhausted()) return;
      if (!session) session = transport_.connect(view.reached_at);
      query_key_names(*session, slot, keys);
      for (const std::string& name : keys.names) bytes += sizeof name + name.size();
    }
  }

  Transport& transport_;
  const ProbeOptions& options_;
  const sim::Budget& budget_;
  std::map<std::string, node::NodeLine> pending_;  // listed and not queried yet, by id
  std::set<std::string> flagged_;                  // ids
  Evidence out_{.live = true};
};

}  // namespace

Evidence probe_cluster(Transport& transport, const ProbeOptions& options,
                       const sim::Budget& budget) {
  Evidence evidence = ClusterProbe(transport, options, budget).run();
  const std::size_t auth_args = transport.migrate_auth().size();
  if (auth_args == 2) evidence.migrate_auth = {"AUTH", "<password>"};
  if (auth_args == 3) evidence.migrate_auth = {"AUTH2", "<user>", "<password>"};
  return evidence;
}

}  // namespace slotlab::repair
