#include "tools/cluster/workload/routing_client.h"

#include <utility>

#include "models/protocol/key_slot.h"
#include "models/protocol/slot_ranges.h"
#include "sim/base/ranges.h"

namespace slotlab::cluster {
namespace {

constexpr unsigned kMaxClientRedirections = 5;

// Returns what the node would reply if it did not consider the cluster down, if that is known.
std::optional<protocol::Reply> read_from_down_cluster(Cluster& cluster, const std::string& node,
                                                      const protocol::Args& args, bool is_asking) {
  if (is_asking) cluster.query(node, {"ASKING"});
  if (const auto first = cluster.query(node, args)) {
    if (first->text != "CLUSTERDOWN The cluster is down") return is_asking ? first : std::nullopt;
    cluster.query(node, {"CONFIG", "SET", "cluster-allow-reads-when-down", "yes"});
    if (is_asking) cluster.query(node, {"ASKING"});
    const auto reply = cluster.query(node, args);
    cluster.query(node, {"CONFIG", "SET", "cluster-allow-reads-when-down", "no"});
    return reply;
  }
  // A model node answers no query, but reveals its values.
  const protocol::Slot slot = protocol::key_slot(args[1]);
  const auto view = cluster.snapshot_node(node).view;
  if ((args[0] != "GET" && args[0] != "MGET") || !view) return {};
  const protocol::NodeLine& myself = view->myself();
  if (!view->claims(slot) && !(is_asking && contains_slot(myself.importing, slot))) return {};
  const std::vector<std::string> keys(args.begin() + 1, args.end());
  const auto stored = cluster.read_stored_keys(node, keys);
  if (!stored) return {};
  std::vector<protocol::Reply> values;
  for (const std::optional<StoredKey>& key : *stored) {
    if (key ? !key->value : contains_slot(myself.migrating, slot)) return {};
    values.push_back(key ? protocol::Reply::bulk(*key->value) : protocol::Reply::nil());
  }
  return args[0] == "GET" ? values.front() : protocol::Reply::array(std::move(values));
}

// Returns the node to which the owner `node` redirects a client with ASK, or "".
std::string find_ask_target(Cluster& cluster, const std::string& node, const std::string& key) {
  const protocol::Slot slot = protocol::key_slot(key);
  const auto view = cluster.snapshot_node(node).view;
  if (!view || !view->claims(slot)) return "";
  const auto* open = find_by(view->myself().migrating, &protocol::OpenSlot::slot, slot);
  const protocol::NodeLine* target = open ? view->find_node(open->id) : nullptr;
  const auto stored = target ? cluster.read_stored_keys(node, {key}) : std::nullopt;
  return stored && !stored->front() ? cluster.find_name(target->address()) : "";
}

}  // namespace

RoutingClient::RoutingClient(EventLoop& loop, ExchangeHandler observer, ClientTiming timing)
    : loop_(loop),
      observer_(std::move(observer)),
      timing_(std::move(timing)),
      connection_(loop.allocate_connection()) {}

std::string RoutingClient::select_node(protocol::Slot slot) const {
  if (const std::string* const owner = find_or_null(owners_, slot)) return *owner;
  // Ask a seed node that is known to be in this cluster. Each failure selects the next node.
  const std::vector<Endpoint>& nodes = loop_.cluster().endpoints();
  for (std::size_t skipped = 0; skipped < nodes.size(); ++skipped) {
    const std::string& seed = nodes[(failures_ + skipped) % nodes.size()].name;
    if (!loop_.foreign_nodes.contains(seed)) return seed;
  }
  return nodes[failures_ % nodes.size()].name;  // all nodes may be foreign
}

void RoutingClient::execute(protocol::Args args, ExchangeHandler on_done) {
  const std::string node = select_node(protocol::key_slot(args.at(1)));
  execute_on(node, std::move(args), std::move(on_done));
}

void RoutingClient::execute_on(const std::string& node, protocol::Args args,
                               ExchangeHandler on_done) {
  args_ = std::move(args);
  on_done_ = std::move(on_done);
  redirections_ = 0;
  send_to(node);
}

void RoutingClient::send_to(const std::string& node) {
  node_ = node;
  loop_.call(node, args_, connection_, timing_.timeout,
             [this](const auto& reply) { on_reply({node_, std::move(args_), reply}); });
}

bool RoutingClient::follow(const protocol::Redirection& redirection) {
  std::string target = loop_.cluster().find_name(redirection.address);
  for (const Endpoint& node : loop_.cluster().endpoints()) {
    if (target.empty() && !node.hostname.empty() &&
        redirection.address == node.hostname + ":" + std::to_string(node.port))
      target = node.name;
  }
  if (target.empty() || ++redirections_ > kMaxClientRedirections) return false;
  if (!redirection.is_ask) owners_[redirection.slot] = target;
  const auto send = [this, target, is_ask = redirection.is_ask] {
    if (!is_ask) return send_to(target);
    const auto resend = [this, target](const auto&) { send_to(target); };
    loop_.call(target, {"ASKING"}, connection_, timing_.timeout, resend);
  };
  timing_.sample_round_trip ? loop_.schedule(timing_.sample_round_trip(), send) : send();
  return true;
}

void RoutingClient::on_reply(Exchange exchange) {
  if (observer_) observer_(exchange);
  const auto redirection = exchange.redirection();
  if (redirection) {
    args_.swap(exchange.args);
    if (follow(*redirection)) return;
    args_.swap(exchange.args);
  }
  if (!exchange.succeeded()) {
    owners_.erase(protocol::key_slot(exchange.args[1]));
    ++failures_;
  }
  std::exchange(on_done_, {})(exchange);  // cleared first: the handler may call execute() again
}

Exchange RoutingClient::call(const std::string& node, protocol::Args args) {
  std::optional<Exchange> last;
  execute_on(node, std::move(args), [&](const Exchange& exchange) { last = exchange; });
  while (!last) loop_.run(timing_.timeout, [&] { return last.has_value(); });
  return *std::move(last);
}

std::optional<protocol::Reply> RoutingClient::read(const protocol::Args& args) {
  // One attempt for the cached owner, and one for each node as the first contact.
  for (std::size_t attempt = 0; attempt <= loop_.cluster().endpoints().size(); ++attempt) {
    Exchange exchange = call(select_node(protocol::key_slot(args.at(1))), args);
    if (exchange.succeeded()) return std::move(exchange.reply);
  }
  return std::nullopt;
}

std::optional<protocol::Reply> RoutingClient::read_even_if_down(const protocol::Args& args) {
  if (auto reply = read(args)) return reply;
  return read_while_down(args);
}

std::optional<protocol::Reply> RoutingClient::read_while_down(const protocol::Args& args) {
  Cluster& cluster = loop_.cluster();
  for (const Endpoint& node : cluster.endpoints()) {
    if (loop_.foreign_nodes.contains(node.name)) continue;
    const std::string target = find_ask_target(cluster, node.name, args[1]);
    Exchange exchange{target.empty() ? node.name : target, args, {}};
    exchange.reply = read_from_down_cluster(cluster, exchange.node, args, !target.empty());
    if (!exchange.succeeded()) continue;
    if (observer_) observer_(exchange);
    return std::move(exchange.reply);
  }
  return std::nullopt;
}

}  // namespace slotlab::cluster
