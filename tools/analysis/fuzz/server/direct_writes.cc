#include "tools/analysis/fuzz/server/direct_writes.h"

#include <algorithm>

#include "models/scenario/script.h"
#include "sim/base/text.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::fuzz::server {

DirectWrites::DirectWrites(cluster::Cluster& cluster, const scenario::Scenario& scenario,
                           cluster::Values& values)
    : cluster_(cluster), values_(values), client_keys_(scenario::list_client_keys(scenario)) {
  for (const auto& entry : values.registers) {
    if (!client_keys_.contains(entry.first)) initial_keys_.insert(entry.first);
  }
  known_keys_ = initial_keys_;
}

DirectWrites::Digests DirectWrites::read_digests(const std::string& node,
                                                 const protocol::Args& args) const {
  if (!scenario::may_write_keys(args[0])) return {};
  const std::string command = to_upper(args[0]);
  const bool may_write_any_key =
      command == "EXEC" || command.starts_with("EVAL") || command.starts_with("FCALL");
  std::vector<std::string> keys(args.begin() + 1, args.end());  // any argument may be a key
  if (may_write_any_key) keys.insert(keys.end(), known_keys_.begin(), known_keys_.end());
  std::erase_if(keys, [&](const std::string& key) { return client_keys_.contains(key); });
  const std::optional<cluster::StoredKeys> stored = cluster_.read_stored_keys(node, keys);
  Digests digests;
  for (const std::string& key : keys) {
    digests[key] = stored && stored->contains(key) ? stored->at(key).digest : "";
  }
  return digests;
}

bool DirectWrites::has_value(const std::string& node, const std::string& key,
                             const std::string& value) const {
  cluster_.query(node, {"ASKING"});
  const std::optional<protocol::Reply> reply = cluster_.query(node, {"GET", key});
  return reply && reply->text == value;
}

// Whether another node owns the key's slot and has the key. A non-owner replies with an error.
bool DirectWrites::is_spare_copy(const std::string& node, const std::string& key) const {
  return std::ranges::any_of(cluster_.endpoints(), [&](const cluster::Endpoint& other) {
    if (other.name == node) return false;
    const std::optional<protocol::Reply> reply = cluster_.query(other.name, {"EXISTS", key});
    return reply && !reply->is_error() && reply->number == 1;
  });
}

void DirectWrites::record_values(const cluster::Exchange& exchange, bool needs_proof,
                                 Digests& changed) {
  const protocol::Args& args = exchange.args;
  const std::string command = to_upper(args[0]);
  const bool is_plain_set = command == "SET" && args.size() == 3;
  if (!is_plain_set && command != "MSET") return;
  if (exchange.reply && exchange.reply->is_error()) return;
  for (std::size_t i = 1; i + 1 < args.size(); i += 2) {
    const std::string &key = args[i], &value = args[i + 1];
    if (client_keys_.contains(key)) continue;
    if (needs_proof && !has_value(exchange.node, key, value)) continue;
    changed.erase(key);
    if (exchange.reply) {  // only the new value is valid from now on
      values_.registers[key] = client::Register();
      known_keys_.insert(key);
      unknown_values_.erase(key);
      written_.push_back(key);
    }
    // Without a reply, a key that is being checked may have its old or its new value.
    if (values_.registers.contains(key))
      cluster::record_write(values_.registers[key], value, exchange.reply);
  }
}

// Records that a command other than SET or MSET has deleted or changed a key, or may have.
void DirectWrites::record_change(const cluster::Exchange& exchange, const std::string& key,
                                 bool exists) {
  if (exchange.reply && exists) known_keys_.insert(key);
  if (!known_keys_.contains(key)) return;
  if (exchange.reply && !exists) {
    // The key stays required if it is an initial one, or if only a second copy was deleted.
    if (initial_keys_.contains(key) || is_spare_copy(exchange.node, key)) return;
    values_.registers[key] = client::Register();  // from now on, the key must be absent
    unknown_values_.erase(key);
    return;
  }
  values_.registers.erase(key);  // the value is unknown, but the key must still exist
  if (exchange.reply) values_.registers.try_emplace(key, cluster::kKeyExists);
  if (exchange.reply && !unknown_values_.contains(key)) written_.push_back(key);
  if (initial_keys_.contains(key)) values_.ttl_suspects.insert(key);
  unknown_values_[key] = to_upper(exchange.args[0]);
}

// A digest does not show the length of a TTL, so this follows every command that may have set one.
void DirectWrites::update_expiry(const cluster::Exchange& exchange, const std::string& key) {
  static const std::set<std::string> kFieldExpiries = {"HEXPIRE",    "HEXPIREAT", "HPEXPIRE",
                                                       "HPEXPIREAT", "HGETEX",    "HSETEX"};
  if (kFieldExpiries.contains(to_upper(exchange.args[0]))) expiring_hashes_.insert(key);
  cluster_.query(exchange.node, {"ASKING"});
  const std::optional<protocol::Reply> ttl = cluster_.query(exchange.node, {"PTTL", key});
  if (!ttl || ttl->is_error()) return;
  const auto ms = static_cast<std::uint64_t>(std::clamp<std::int64_t>(ttl->number, 0, INT32_MAX));
  expiries_[key] = cluster_.now() + sim::milliseconds(ms);
  if (ttl->number == -1) expiries_.erase(key);  // no TTL
}

bool DirectWrites::may_have_expired(const std::string& key) const {
  const bool is_due = expiries_.contains(key) && expiries_.at(key) <= cluster_.now();
  return unknown_values_.contains(key) && (is_due || expiring_hashes_.contains(key));
}

std::vector<std::string> DirectWrites::record_reply(const cluster::Exchange& exchange,
                                                    std::uint32_t connection,
                                                    const Digests& before) {
  const auto& [node, args, reply] = exchange;
  Session& session = sessions_[{node, connection}];
  if (equals_ignore_case(args[0], "SELECT")) session.has_selected = true;
  if (reply && reply->text == "QUEUED") {
    session.queued.push_back(args);
    known_keys_.insert(args.begin() + 1, args.end());
    return {};
  }
  const std::vector<protocol::Args> queued = std::exchange(session.queued, {});
  // Keep the keys whose digest has changed. Without a reply, keep all: the command may still run.
  const Digests after = read_digests(node, args);
  Digests changed = after;
  std::erase_if(changed, [&](const auto& entry) {
    const auto old = before.find(entry.first);
    return exchange.reply && (old == before.end() || old->second == entry.second);
  });
  record_values(exchange, /*needs_proof=*/session.has_selected, changed);
  // Verify the values of a transaction, because a later command in it may have replaced them.
  if (equals_ignore_case(args[0], "EXEC") && reply && reply->items.size() == queued.size()) {
    for (std::size_t i = 0; i < queued.size(); ++i) {
      record_values({node, queued[i], reply->items[i]}, /*needs_proof=*/true, changed);
    }
  }
  for (const auto& [key, digest] : changed) record_change(exchange, key, !digest.empty());
  for (const auto& [key, digest] : after) {
    if (!digest.empty() && unknown_values_.contains(key)) update_expiry(exchange, key);
  }
  return std::exchange(written_, {});
}

}  // namespace slotlab::fuzz::server
