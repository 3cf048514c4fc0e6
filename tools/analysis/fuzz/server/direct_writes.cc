#include "tools/analysis/fuzz/server/direct_writes.h"

#include <algorithm>

#include "models/properties/violation_kinds.h"
#include "models/scenario/script.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::fuzz::server {
namespace {

using properties::kNoLostWrites;

constexpr std::int64_t kNoTtl = -1, kNoSuchKey = -2;             // replies to PTTL
constexpr std::int64_t kMaxTtlMs = std::int64_t{1} << 50;        // fits in a sim::Instant
constexpr sim::Duration kTtlTolerance = sim::milliseconds(100);  // servers round and cache the time

sim::Duration parse_ttl(const protocol::Reply& ttl) {
  return sim::milliseconds(
      static_cast<std::uint64_t>(std::clamp<std::int64_t>(ttl.number, 0, kMaxTtlMs)));
}

bool may_write_any_key(const protocol::Args& args) {
  const std::string command = to_upper(args[0]);
  return command == "EXEC" || command.starts_with("EVAL") || command.starts_with("FCALL");
}

// Whether the command explains why a key has left the node. If not, it may have been migrated.
bool may_delete_key(const protocol::Args& args) {
  const std::string command = to_upper(args[0]);
  return command == "DEL" || command == "UNLINK" || command == "GETDEL" || may_write_any_key(args);
}

}  // namespace

DirectWrites::DirectWrites(cluster::Cluster& cluster, const scenario::Scenario& scenario,
                           cluster::Values& values, cluster::History& history)
    : cluster_(cluster),
      values_(values),
      history_(history),
      client_keys_(scenario::list_client_keys(scenario)) {
  for (const auto& entry : values.registers) {
    if (!client_keys_.contains(entry.first)) initial_keys_.insert(entry.first);
  }
  known_keys_ = initial_keys_;
}

DirectWrites::Digests DirectWrites::read_digests(const std::string& node,
                                                 const protocol::Args& args) const {
  if (!scenario::may_write_keys(args[0])) return {};
  std::vector<std::string> keys(args.begin() + 1, args.end());  // any argument may be a key
  if (may_write_any_key(args)) keys.insert(keys.end(), known_keys_.begin(), known_keys_.end());
  std::erase_if(keys, [&](const std::string& key) { return client_keys_.contains(key); });
  const std::optional<cluster::StoredKeys> stored = cluster_.read_stored_keys(node, keys);
  Digests digests;
  for (const std::string& key : keys) {
    digests[key] = stored && stored->contains(key) ? stored->at(key).digest : "";
  }
  return digests;
}

// Reads from a node that owns or imports the slot.
cluster::Exchange DirectWrites::read_on(const std::string& node, const protocol::Args& args) const {
  cluster_.query(node, {"ASKING"});
  return {node, args, cluster_.query(node, args)};
}

// Returns the replies of the nodes that serve a read of one key: its owners, and the importing node
// if an owner replies ASK. Takes no time.
std::vector<cluster::Exchange> DirectWrites::read_as_client(const protocol::Args& args) const {
  const bool has_migrated = std::ranges::any_of(cluster_.endpoints(), [&](const auto& node) {
    const cluster::Exchange read{node.name, args, cluster_.query(node.name, args)};
    return read.redirection() && read.redirection()->is_ask;
  });
  std::vector<cluster::Exchange> reads;
  for (const cluster::Endpoint& node : cluster_.endpoints()) {
    if (has_migrated) cluster_.query(node.name, {"ASKING"});
    const cluster::Exchange read{node.name, args, cluster_.query(node.name, args)};
    if (read.succeeded()) reads.push_back(read);
  }
  return reads;
}

// Checks the value that a write on `node` would replace.
cluster::Judgement DirectWrites::check_value(const std::string& node, const std::string& key) {
  const cluster::Judgement unknown{
      .unchecked = {{kNoLostWrites, "the value of " + printable(key) + " before a write"}}};
  const bool is_any_value_valid =
      values_.registers.at(key).possible_values().contains(cluster::kKeyExists);
  const std::vector<cluster::Exchange> reads = read_as_client({"EXISTS", key});
  if (reads.empty()) return unknown;
  const auto own = std::ranges::find(reads, node, &cluster::Exchange::node);
  const cluster::Exchange& exists = own != reads.end() ? *own : reads.front();
  if (is_any_value_valid && exists.reply->number == 1) return {};
  const cluster::Exchange get = read_on(exists.node, {"GET", key});
  if (!get.succeeded()) return unknown;
  history_.record_reply(get);  // a wrong value is rated by the last read of its key
  const auto violation = values_.check_read(key, *get.reply, /*is_final=*/false);
  if (!violation) return {};
  if (pending_writes_[key] > 0) return unknown;  // another command may have just changed it
  return {.violations = {*violation}};
}

// A TTL must not appear, vanish or shrink. It may grow, since MIGRATE sends it as a duration.
void DirectWrites::check_ttl(const std::string& key) {
  if (pending_writes_[key] > 0 || unknown_ttls_.contains(key)) return;
  const bool expects_ttl = expiries_.contains(key);
  for (const auto& [node, args, ttl] : read_as_client({"PTTL", key})) {
    if (ttl->number == kNoSuchKey || (ttl->number == kNoTtl && !expects_ttl)) continue;
    const bool is_comparable = expects_ttl && ttl->number != kNoTtl;
    if (is_comparable && cluster_.now() + parse_ttl(*ttl) + kTtlTolerance >= expiries_.at(key))
      continue;
    if (history_.was_disrupted()) {  // History cannot tell whether a fault excuses an older TTL
      judgement_.unchecked.emplace(kNoLostWrites, "the changed TTL of " + printable(key));
      continue;
    }
    judgement_.violations.push_back(
        {.property = kNoLostWrites,
         .kind = properties::Violation::Kind::wrong_ttl,
         .key = key,
         .nodes = {node},
         .values = {ttl->number == kNoTtl ? "no TTL" : "a TTL that ends too early"}});
  }
}

void DirectWrites::note_unchecked_databases(const std::string& node) {
  const std::optional<protocol::Reply> reply = cluster_.query(node, {"INFO", "keyspace"});
  if (!reply) return;
  for (const std::string_view line : split(reply->text, '\n')) {  // "db1:keys=2,..."
    if (!line.starts_with("db") || line.starts_with("db0:")) continue;
    judgement_.unchecked.emplace(kNoLostWrites, "the keys outside database 0");
  }
}

// From now on, the key must be absent, until a write is recorded.
void DirectWrites::reset_key(const std::string& key) {
  values_.registers[key] = client::Register();
  known_keys_.insert(key);
  unknown_values_.erase(key);
  expiries_.erase(key);
  unknown_ttls_.erase(key);
  expiring_hashes_.erase(key);
  replaced_.insert(key);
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
    if (needs_proof && read_on(exchange.node, {"GET", key}).reply != protocol::Reply::bulk(value))
      continue;
    changed.erase(key);
    if (exchange.reply) {  // only the new value is valid from now on
      reset_key(key);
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
    const std::vector<cluster::Exchange> reads = read_as_client({"EXISTS", key});
    const bool is_served =
        std::ranges::any_of(reads, [](const auto& read) { return read.reply->number == 1; });
    const bool may_have_migrated = (is_served || reads.empty()) && !may_delete_key(exchange.args);
    if (!may_have_migrated) {
      // The key stays required if it is an initial one, or if only a second copy was deleted.
      if (!initial_keys_.contains(key) && !is_served) reset_key(key);
      return;
    }
  }
  replaced_.insert(key);
  values_.registers.erase(key);  // the value is unknown, but the key must still exist
  if (exchange.reply) values_.registers.try_emplace(key, cluster::kKeyExists);
  if (exchange.reply && !unknown_values_.contains(key)) written_.push_back(key);
  if (initial_keys_.contains(key)) values_.ttl_suspects.insert(key);  // must end without a TTL
  unknown_values_[key] = to_upper(exchange.args[0]);
}

// A digest does not show the length of a TTL, so this follows every command that may have set one.
void DirectWrites::update_expiry(const cluster::Exchange& exchange, const std::string& key,
                                 bool exists) {
  static const std::set<std::string> kFieldExpiries = {"HEXPIRE",    "HEXPIREAT", "HPEXPIRE",
                                                       "HPEXPIREAT", "HGETEX",    "HSETEX"};
  if (kFieldExpiries.contains(to_upper(exchange.args[0]))) expiring_hashes_.insert(key);
  if (!exists && may_delete_key(exchange.args)) return;
  // Prefer the copy that clients see: the key may have migrated since the command.
  std::vector<cluster::Exchange> reads = read_as_client({"PTTL", key});
  if (reads.empty()) unknown_ttls_.insert(key);
  std::erase_if(reads, [](const auto& read) { return read.reply->number == kNoSuchKey; });
  if (reads.empty() && !exists) return;
  const auto ttl = reads.size() == 1 ? reads.front() : read_on(exchange.node, {"PTTL", key});
  if (!ttl.succeeded()) return;
  unknown_ttls_.erase(key);
  expiries_[key] = cluster_.now() + parse_ttl(*ttl.reply);
  if (ttl.reply->number == kNoTtl) expiries_.erase(key);
}

bool DirectWrites::may_have_expired(const std::string& key) const {
  const bool is_due = expiries_.contains(key) && expiries_.at(key) <= cluster_.now();
  return is_due || expiring_hashes_.contains(key);
}

DirectWrites::KeysBefore DirectWrites::record_request(const std::string& node,
                                                      const protocol::Args& args) {
  KeysBefore before{.digests = read_digests(node, args), .judgements = {}};
  for (const auto& [key, digest] : before.digests) {
    if (values_.registers.contains(key) && !may_have_expired(key)) {
      before.judgements[key] = check_value(node, key);
      check_ttl(key);
    }
    ++pending_writes_[key];
  }
  return before;
}

void DirectWrites::end_request(const KeysBefore& before) {
  for (const auto& [key, digest] : before.digests) --pending_writes_[key];
}

std::vector<std::string> DirectWrites::record_reply(const cluster::Exchange& exchange,
                                                    std::uint32_t connection,
                                                    const KeysBefore& before) {
  const auto& [node, args, reply] = exchange;
  end_request(before);
  note_unchecked_databases(node);
  Session& session = sessions_[{node, connection}];
  if (equals_ignore_case(args[0], "SELECT")) session.has_selected = true;
  if (reply && reply->text == "QUEUED") {
    session.queued.push_back(args);
    known_keys_.insert(args.begin() + 1, args.end());
    return {};
  }
  const std::vector<protocol::Args> queued = std::exchange(session.queued, {});
  // A refused command has written nothing, but a Lua script may fail after a write.
  if (reply && reply->is_error() && !may_write_any_key(args)) return {};
  // Keep the keys whose digest has changed. Without a reply, keep all: the command may still run.
  const Digests after = read_digests(node, args);
  Digests changed = after;
  std::erase_if(changed, [&](const auto& entry) {
    const auto old = before.digests.find(entry.first);
    return exchange.reply && (old == before.digests.end() || old->second == entry.second);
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
    const bool may_set_ttl = unknown_values_.contains(key) || !queued.empty();
    if (may_set_ttl) update_expiry(exchange, key, !digest.empty());
  }
  // The check before the write counts only if the final read can no longer show the old value.
  for (const auto& [key, found] : before.judgements) {
    const bool may_hide_loss = !reply && !found.violations.empty();
    if (replaced_.contains(key) || may_hide_loss) judgement_.merge(found);
  }
  replaced_.clear();
  return std::exchange(written_, {});
}

cluster::Judgement DirectWrites::finish() {
  pending_writes_.clear();  // commands to nodes outside the cluster never get record_reply()
  for (const std::string& key : known_keys_) {
    if (client_keys_.contains(key) || !values_.registers.contains(key)) continue;
    check_ttl(key);
    const bool is_unreadable = expiries_.contains(key) && read_as_client({"PTTL", key}).empty();
    if (is_unreadable || unknown_ttls_.contains(key))
      judgement_.unchecked.emplace(kNoLostWrites, "the TTL of " + printable(key));
  }
  for (const auto& [key, command] : unknown_values_) {
    if (values_.registers.contains(key)) continue;
    judgement_.unchecked.emplace(kNoLostWrites, printable(key + " after an unanswered " + command));
  }
  return judgement_;
}

}  // namespace slotlab::fuzz::server
