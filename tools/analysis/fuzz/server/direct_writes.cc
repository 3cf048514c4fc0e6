#include "tools/analysis/fuzz/server/direct_writes.h"

#include "models/scenario/script.h"
#include "sim/base/printable.h"
#include "sim/base/ranges.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::fuzz::server {
namespace {

using properties::kNoLostWrites;

// Returns the replies to GET of the nodes that would serve the key to a client: the owners of its
// slot, and the importing node if an owner replies ASK. Takes no virtual time.
std::vector<cluster::Exchange> read_on_serving_nodes(cluster::Cluster& cluster,
                                                     const std::string& key) {
  const protocol::Args get = {"GET", key};
  const bool has_migrated = std::ranges::any_of(cluster.endpoints(), [&](const auto& node) {
    const cluster::Exchange read{node.name, get, cluster.query(node.name, get)};
    return read.redirection() && read.redirection()->is_ask;
  });
  std::vector<cluster::Exchange> reads;
  for (const cluster::Endpoint& node : cluster.endpoints()) {
    if (has_migrated) cluster.query(node.name, {"ASKING"});
    const cluster::Exchange read{node.name, get, cluster.query(node.name, get)};
    if (read.succeeded()) reads.push_back(read);
  }
  return reads;
}

}  // namespace

DirectWrites::DirectWrites(cluster::Cluster& cluster, cluster::History& history)
    : cluster_(cluster),
      history_(history),
      client_keys_(scenario::list_client_keys(history.scenario)) {
  if (const auto key = scenario::find_shared_key(history.scenario)) {
    values_.before_writes.unchecked.emplace(kNoLostWrites,
                                            "the clients' key " + printable(key->value));
  }
}

// Checks the value that a write on `node` is about to replace. Of several nodes that serve the key,
// it therefore prefers that one.
cluster::Judgement DirectWrites::check_value(const std::string& node, const std::string& key) {
  const cluster::Judgement unknown{
      .unchecked = {{kNoLostWrites, "the value of " + printable(key) + " before a write"}}};
  const std::vector<cluster::Exchange> reads = read_on_serving_nodes(cluster_, key);
  if (reads.empty()) return unknown;
  const cluster::Exchange* on_node = find_by(reads, &cluster::Exchange::node, node);
  const cluster::Exchange& get = on_node ? *on_node : reads.front();
  history_.record_reply(get);  // The severity of a wrong value depends on which node returned it.
  history_.record_read(key, *get.reply);
  const auto violation = check_read(history_, key, *get.reply);
  if (!violation) return {};
  if (pending_writes_[key] > 0) return unknown;  // Another command may have just changed it.
  return {.violations = {*violation}};
}

DirectWrites::Request DirectWrites::record_request(const std::string& node,
                                                   scenario::KeyWrite write) {
  values_.record_request(write);
  if (write.kind != scenario::KeyWrite::plain) return {};
  std::erase_if(write.keys, [&](const auto& entry) {
    return client_keys_.contains(entry.first) || values_.is_unchecked(entry.first);
  });
  Request request{std::move(write)};
  for (const auto& [key, value] : request.write.keys) {
    if (values_.registers.contains(key)) request.early_checks[key] = check_value(node, key);
    ++pending_writes_[key];
  }
  return request;
}

// Whether a DEL with this reply, or without one, counts as the deletion of `key`.
bool DirectWrites::has_deleted(const std::string& key,
                               const std::optional<protocol::Reply>& reply) {
  if (values_.scenario_keys.contains(key) || !values_.registers.contains(key)) return false;
  if (!reply) return true;
  // After MIGRATE COPY, it may have removed only one of two copies.
  const auto is_nil = [](const auto& get) { return get.reply->type == protocol::Reply::Type::nil; };
  return reply->number > 0 && std::ranges::all_of(read_on_serving_nodes(cluster_, key), is_nil);
}

std::vector<std::string> DirectWrites::record_reply(const Request& request,
                                                    const std::optional<protocol::Reply>& reply) {
  std::vector<std::string> written;
  for (const auto& [key, value] : request.write.keys) {
    --pending_writes_[key];
    if ((reply && reply->is_error()) || (!value && !has_deleted(key, reply))) continue;
    const cluster::Judgement early_check = find_or_default(request.early_checks, key);
    // Without a reply, the final read may still see the old value, and so replace the early check.
    if (reply || !early_check.violations.empty()) values_.before_writes.merge(early_check);
    if (reply) {
      values_.registers[key] = client::Register(value);
      if (value) written.push_back(key);
    } else if (values_.registers.contains(key)) {  // It may have the old or the new value.
      cluster::record_write(values_.registers.at(key), value, reply);
    }
  }
  return written;
}

}  // namespace slotlab::fuzz::server
