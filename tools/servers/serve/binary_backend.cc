// Serves server binaries. Inside the simulation, each node has the address on which the frontend
// listens for it, so neither commands nor replies are rewritten.
#include <utility>

#include "tools/servers/serve/cluster_server.h"
#include "tools/servers/serve/operator_group.h"
#include "tools/servers/serve/reply_splitter.h"

namespace slotlab::serve {
namespace {

using sim::process::StreamId;

constexpr sim::Duration kUsualSetupTime = sim::seconds(2);  // virtual time for a server to start
constexpr sim::Duration kMaxSetupTime = sim::seconds(5);    // an upper bound of that time
constexpr std::uint64_t kMaxCatchUpMs = 60'000;  // beyond this, a restart is faster than idling
constexpr std::size_t kMaxSegmentBytes = std::size_t{256} << 10;  // a simulated socket's buffer

cluster::ProcessClusterOptions make_process_options(const ClusterServerOptions& options) {
  const scenario::ServerSpec& servers = options.scenario.servers;
  cluster::ProcessClusterOptions result{.binaries = options.binaries};
  result.password = servers.password;
  result.simulation.seed = options.seed;
  // As on a real loopback interface, replication is faster than a client's next command.
  result.simulation.latency = {.min = sim::microseconds(5), .max = sim::microseconds(25)};
  result.simulation.hang_cpu_time = sim::seconds(10);  // clients may send expensive commands
  if (servers.prefer_hostnames) result.config["cluster-preferred-endpoint-type"] = "hostname";
  return result;
}

class BinaryBackend final : public NodeBackend {
 public:
  explicit BinaryBackend(const ClusterServerOptions& options)
      : options_(options), scenario_(options.scenario) {
    cluster::keep_full_coverage(scenario_.servers);
  }

  void reset(std::optional<std::uint64_t> unix_time_ms) override {
    if (unix_time_ms && !options_.manual_clock) {
      reset_to_real_time(*unix_time_ms);
    } else if (snapshot_) {
      cluster_->restore(*snapshot_);  // faster than starting the servers again
    } else {
      start(unix_time_ms, kUsualSetupTime);
      snapshot_ = cluster_->save();
    }
    session_ = {};
    operators_.emplace(scenario_, options_.dialect, *cluster_);
  }

  cluster::Cluster& cluster() override { return *cluster_; }

  std::size_t count_keys(std::size_t node) override {
    // PING lets the server execute the commands that have already arrived, before it gets DBSIZE.
    cluster_->query(name(node), {"PING"});
    if (const auto keys = query_key_count(*cluster_, name(node))) session_.key_counts[node] = *keys;
    return session_.key_counts[node];
  }

  void inject(const sim::Fault& fault) override {
    cluster_->inject(fault);
    const std::size_t node = cluster_->node_index(fault.actor);
    const bool is_restart = fault.kind == sim::FaultKind::crash && fault.recovery;
    if (is_restart) {
      cluster_->await_start(fault.actor, kUsualSetupTime);
    } else if (fault.kind == sim::FaultKind::crash) {
      for (const auto& [id, stream] : std::map(session_.streams)) {  // a copy: close() erases
        if (session_.clients.at(stream).node == node) close(id);
      }
    }
    run_due_events();
  }

  void connect(ConnectionId id, std::size_t node) override {
    if (cluster_->status(name(node)) == sim::Status::down) return;
    const StreamId stream = cluster_->connect(name(node), /*immediate=*/true);  // no latency
    session_.streams[id] = stream;
    session_.clients[stream] = {.id = id, .node = node};
    run_due_events();
  }

  void submit(ConnectionId id, std::size_t, Args args) override {
    collect_output();
    if (!session_.streams.contains(id)) return;  // the node has closed the connection
    const StreamId stream = session_.streams.at(id);
    session_.clients.at(stream).splitter.begin_command(args);
    std::string bytes;
    protocol::append_request(bytes, std::exchange(args, {}));  // frees `args`, which may be large
    for (std::size_t sent = 0; sent < bytes.size(); sent += kMaxSegmentBytes) {
      simulation().write(stream, std::string_view(bytes).substr(sent, kMaxSegmentBytes));
    }
    run_due_events();  // delivers what the command has sent to other clients
    read(stream);
  }

  void disconnect(ConnectionId id, std::size_t) override {
    close(id);
    run_due_events();
  }

  std::vector<NamedOperator> operators() const override { return operators_->operators(); }
  bool step_operator(std::size_t position) override { return operators_->step(position); }

 private:
  struct ClientStream {
    ConnectionId id = 0;
    std::size_t node = 0;
    ReplySplitter splitter = {};
  };
  // The state that reset() discards.
  struct Session {
    std::map<ConnectionId, StreamId> streams;
    std::map<StreamId, ClientStream> clients;
    std::deque<NodeOutput> output;
    std::map<std::size_t, std::size_t> key_counts;         // by node: the last reply to DBSIZE
    std::size_t seen_terminations = 0, seen_failures = 0;  // how many collect_output() has handled
  };

  sim::process::Simulation& simulation() const { return cluster_->simulation(); }
  const std::string& name(std::size_t node) const { return scenario_.nodes[node].name.value; }
  std::uint64_t read_clock_ms() const { return start_ms_ + cluster_->now().us / 1000; }

  void run_due_events() { cluster_->advance({}); }  // takes no virtual time

  // Restored or newly started servers are behind `unix_time_ms`. A jump of their clock would
  // trigger their timeouts, so they catch up by running idle.
  void reset_to_real_time(std::uint64_t unix_time_ms) {
    if (snapshot_ && unix_time_ms <= snapshot_ms_ + kMaxCatchUpMs) {
      cluster_->restore(*snapshot_);
    } else {
      start(unix_time_ms, kMaxSetupTime);
    }
    if (unix_time_ms > read_clock_ms())
      cluster_->advance(sim::milliseconds(unix_time_ms - read_clock_ms()));
    snapshot_ = cluster_->save();  // a recent snapshot shortens the next catch-up
    snapshot_ms_ = read_clock_ms();
  }

  // The servers' clock begins `setup_time` early, to be near `unix_time_ms` when they are ready.
  void start(std::optional<std::uint64_t> unix_time_ms, sim::Duration setup_time) {
    cluster::ProcessClusterOptions options = make_process_options(options_);
    if (unix_time_ms) {
      const std::uint64_t setup_start_ms = *unix_time_ms - setup_time.us / 1000;
      options.simulation.start_unix_seconds = static_cast<std::int64_t>(setup_start_ms / 1000);
    }
    start_ms_ = static_cast<std::uint64_t>(options.simulation.start_unix_seconds) * 1000;
    auto started = std::make_unique<cluster::ProcessCluster>(scenario_, std::move(options));
    snapshot_.reset();
    cluster_ = std::move(started);
    write_hosts_files();
  }

  // Lets each server resolve the host names of the nodes, which a client may pass to MIGRATE.
  void write_hosts_files() {
    std::string hosts = "127.0.0.1 localhost\n";
    for (const cluster::Endpoint& node : cluster_->endpoints()) {
      if (!node.hostname.empty()) hosts += node.ip + " " + node.hostname + "\n";
    }
    for (const cluster::Endpoint& node : cluster_->endpoints())
      simulation().write_file(cluster_->host(node.name), ".hosts", hosts);  // its /etc/hosts
  }

  void close(ConnectionId id) {
    const auto entry = session_.streams.extract(id);
    if (entry.empty()) return;
    simulation().close(entry.mapped());
    session_.clients.erase(entry.mapped());
  }

  void read(StreamId stream) {
    ClientStream& client = session_.clients.at(stream);
    client.splitter.feed(simulation().read(stream));
    while (std::optional<NodeOutput> output = client.splitter.next()) {
      output->connection = client.id;
      session_.output.push_back(std::move(*output));
    }
    if (simulation().is_open(stream)) return;
    session_.output.push_back({NodeOutput::Kind::close, client.id});
    close(client.id);
  }

  std::deque<NodeOutput>& collect_output() override {  // new replies, closures and exits
    operators_->deliver_replies();
    for (const StreamId stream :
         std::set(simulation().network().readable())) {  // a copy: read() erases
      if (session_.clients.contains(stream)) read(stream);
    }
    while (session_.seen_terminations < simulation().terminations().size()) {
      const auto& end = simulation().terminations()[session_.seen_terminations++];
      for (std::size_t node = 0; node < scenario_.nodes.size(); ++node) {
        if (!end.is_child && end.host == cluster_->host(name(node)))  // not a fork, as for BGSAVE
          session_.output.push_back({.kind = NodeOutput::Kind::exit, .node = node});
      }
    }
    while (options_.on_failure && session_.seen_failures < cluster_->failures().size())
      options_.on_failure(cluster_->failures()[session_.seen_failures++]);
    return session_.output;
  }

  const ClusterServerOptions& options_;
  scenario::Scenario scenario_;
  std::unique_ptr<cluster::ProcessCluster> cluster_;
  std::shared_ptr<const cluster::ProcessCluster::SavedState> snapshot_;
  std::uint64_t start_ms_ = 0, snapshot_ms_ = 0;  // Unix times on the servers' clock
  std::optional<OperatorGroup> operators_;
  Session session_;
};

}  // namespace

std::unique_ptr<NodeBackend> make_binary_backend(const ClusterServerOptions& options) {
  return std::make_unique<BinaryBackend>(options);
}

}  // namespace slotlab::serve
