// The NodeBackend that executes the commands of real clients on model nodes.
#include "models/operator/operator.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/servers/serve/cluster_server.h"

namespace slotlab::serve {
namespace {

class ModelBackend final : public NodeBackend {
 public:
  explicit ModelBackend(const ClusterServerOptions& options) : options_(options) {}

  void reset(std::optional<std::uint64_t> unix_time_ms) override {
    cluster::ClusterOptions options{
        .dialect = options_.dialect,
        .seed = options_.seed,
        .settle = false,
        .unix_time_ms = unix_time_ms.value_or(sim::process::kStartUnixSeconds * 1000)};
    // Each slot is modelled individually, because clients may use any.
    for (protocol::Slot slot = 0; slot < protocol::kSlots; ++slot)
      options.slots.push_back({slot, slot});
    cluster_ = std::make_unique<cluster::SimulatedCluster>(options_.scenario, options);
    output_.clear();
  }

  cluster::Cluster& cluster() override { return *cluster_; }
  void inject(const sim::Fault& fault) override { cluster_->inject(fault); }

  std::size_t count_keys(std::size_t node) override {
    std::size_t count = 0;
    for (const node::Keys& keys : get_node(node).state().keys.by_slot()) count += keys.size();
    return count;
  }

  // A model node learns of a connection from its first command.
  void connect(ConnectionId, std::size_t) override {}

  void submit(ConnectionId id, std::size_t node, Args args) override {
    // Reject HTTP, because a web page can make a browser send a request to a loopback port.
    // SOURCE: Redis 7.0.15, securityWarningCommand in src/networking.c.
    if (equals_ignore_case(args[0], "POST") || equals_ignore_case(args[0], "Host:")) {
      return output_.push_back({NodeOutput::Kind::close, id});
    }
    if (equals_ignore_case(args[0], "QUIT")) {
      output_.push_back({NodeOutput::Kind::reply, id, "+OK\r\n", "+OK"});
      output_.push_back({NodeOutput::Kind::close, id});
      return;
    }
    auto command = std::make_shared<protocol::Command>();
    command->args = std::move(args);
    command->connection = id;
    command->external = true;  // the node requires the password, if it has one
    cluster_->post(cluster_->nodes()[node], std::move(command));
  }

  void disconnect(ConnectionId id, std::size_t node) override {
    auto closed = std::make_shared<protocol::ConnectionClosed>();
    closed->connection = id;
    cluster_->post(cluster_->nodes()[node], std::move(closed));
  }

  std::deque<NodeOutput>& collect_output() override {
    for (const cluster::ClientEvent& event : cluster_->take_events())
      output_.push_back(serialize(event));
    return output_;
  }

  std::vector<NamedOperator> operators() const override {
    const sim::World& world = cluster_->world();
    return map_to_vector(cluster_->operators(), [&](sim::ActorId id) -> NamedOperator {
      return {world.system().name(id), &dynamic_cast<const oper::Operator&>(world.actor(id))};
    });
  }

  bool step_operator(std::size_t position) override {
    return cluster_->step_operator(cluster_->operators()[position]);
  }

 private:
  const node::Node& get_node(std::size_t node) const {
    return cluster::get_node(cluster_->world(), cluster_->nodes()[node]);
  }

  NodeOutput serialize(const cluster::ClientEvent& event) const {
    if (!event.reply) return {NodeOutput::Kind::reset, event.connection};  // the call has failed
    NodeOutput output{.kind = event.solicited ? NodeOutput::Kind::reply : NodeOutput::Kind::push,
                      .connection = event.connection,
                      .summary = protocol::to_text(*event.reply),
                      .is_unmodelled = event.reply->is_unmodelled};
    const auto& connections = get_node(index(event.node)).state().memory.connections;
    const auto it =
        connections.find({.actor = cluster_->external_client(), .connection = event.connection});
    const int resp_version = it == connections.end() ? 2 : it->second.protocol;  // set by HELLO
    protocol::append_reply(output.bytes, *event.reply, resp_version);
    return output;
  }

  const ClusterServerOptions& options_;
  std::unique_ptr<cluster::SimulatedCluster> cluster_;
  std::deque<NodeOutput> output_;
};

}  // namespace

std::unique_ptr<NodeBackend> make_model_backend(const ClusterServerOptions& options) {
  return std::make_unique<ModelBackend>(options);
}

}  // namespace slotlab::serve
