// To learn what a command has written, the digests of its keys are compared before and after it.
// A key's register then holds the values that the final read may return.
#include "tools/analysis/fuzz/server/direct_writes.h"

#include <algorithm>
#include <ranges>

#include "models/properties/violation_kinds.h"
#include "models/scenario/script.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/analysis/fuzz/server/excerpt.h"
#include "tools/analysis/fuzz/server/timeline.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::fuzz::server {
namespace {

using properties::kNoLostWrites;
using SetValues = std::map<std::string, std::string>;  // by key

constexpr std::int64_t kNoTtl = -1, kNoSuchKey = -2;             // replies to PTTL
constexpr std::int64_t kMaxTtlMs = std::int64_t{1} << 50;        // fits in a sim::Instant
constexpr sim::Duration kTtlTolerance = sim::milliseconds(100);  // servers round and cache the time

std::optional<sim::Instant> parse_expiry(const protocol::Reply& ttl, sim::Instant now) {
  if (ttl.number == kNoTtl) return std::nullopt;
  const auto ms = std::clamp<std::int64_t>(ttl.number, 0, kMaxTtlMs);
  return now + sim::milliseconds(static_cast<std::uint64_t>(ms));
}

// A TTL must not appear, vanish or shrink. It may grow, since MIGRATE sends it as a duration.
bool is_valid_expiry(std::optional<sim::Instant> found, std::optional<sim::Instant> expected) {
  return found && expected ? *found + kTtlTolerance >= *expected : found == expected;
}

// Whether the command, or the Lua script that it contains, may give a TTL to fields of `key`.
bool may_expire_fields(const protocol::Args& args, const std::string& key) {
  if (std::find(args.begin() + 1, args.end(), key) == args.end()) return false;
  const std::string code = to_upper(is_call_of(args, "EVAL") ? args[1] : args[0]);
  const bool only_reads_ttl = code == "HEXPIRETIME" || code == "HPEXPIRETIME";
  return !only_reads_ttl && contains_any(code, {"HEXPIRE", "HPEXPIRE", "HGETEX", "HSETEX"});
}

bool may_write_any_key(const protocol::Args& args) {
  const std::string command = to_upper(args[0]);
  return command == "EXEC" || command.starts_with("EVAL") || command.starts_with("FCALL");
}

bool may_delete_key(const protocol::Args& args) {
  const std::string command = to_upper(args[0]);
  return command == "DEL" || command == "UNLINK" || command == "GETDEL" || may_write_any_key(args);
}

// Reads from a node that owns or imports the slot.
cluster::Exchange read_on(cluster::Cluster& cluster, const std::string& node,
                          const protocol::Args& args) {
  cluster.query(node, {"ASKING"});
  return {node, args, cluster.query(node, args)};
}

// Returns the replies of the nodes that serve a read of one key: its owners, and the importing node
// if an owner replies ASK. Takes no time.
std::vector<cluster::Exchange> read_as_client(cluster::Cluster& cluster,
                                              const protocol::Args& args) {
  const bool has_migrated = std::ranges::any_of(cluster.endpoints(), [&](const auto& node) {
    const cluster::Exchange read{node.name, args, cluster.query(node.name, args)};
    return read.redirection() && read.redirection()->is_ask;
  });
  std::vector<cluster::Exchange> reads;
  for (const cluster::Endpoint& node : cluster.endpoints()) {
    if (has_migrated) cluster.query(node.name, {"ASKING"});
    const cluster::Exchange read{node.name, args, cluster.query(node.name, args)};
    if (read.succeeded()) reads.push_back(read);
  }
  return reads;
}

// Returns the values of each MSET and each SET without options. With `verifies`, omits those that a
// GET does not find: they have gone to another database, or a later command has replaced them.
SetValues list_set_values(cluster::Cluster& cluster, const std::string& node,
                          const std::vector<protocol::Args>& commands, bool verifies) {
  SetValues values;
  for (const protocol::Args& args : commands) {
    const bool is_plain_set = is_call_of(args, "SET") && args.size() == 3;
    if (!is_plain_set && !is_call_of(args, "MSET")) continue;
    for (std::size_t i = 1; i + 1 < args.size(); i += 2) {
      const std::string &key = args[i], &value = args[i + 1];
      if (!verifies || read_on(cluster, node, {"GET", key}).reply == protocol::Reply::bulk(value))
        values[key] = value;
    }
  }
  return values;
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
  for (const std::string& key : initial_keys_) keys_[key] = {};
}

DirectWrites::Digests DirectWrites::read_digests(const std::string& node,
                                                 const protocol::Args& args) const {
  if (!scenario::may_write_keys(args[0])) return {};
  std::vector<std::string> keys(args.begin() + 1, args.end());  // any argument may be a key
  if (may_write_any_key(args)) std::ranges::copy(std::views::keys(keys_), std::back_inserter(keys));
  std::erase_if(keys, [&](const std::string& key) { return client_keys_.contains(key); });
  const std::optional<cluster::StoredKeys> stored = cluster_.read_stored_keys(node, keys);
  Digests digests;
  for (const std::string& key : keys) {
    digests[key] = stored && stored->contains(key) ? stored->at(key).digest : "";
  }
  return digests;
}

// Checks the value that a write on `node` would replace. That write is not yet pending.
cluster::Judgement DirectWrites::check_value(const std::string& node, const std::string& key) {
  const cluster::Judgement unknown{
      .unchecked = {{kNoLostWrites, "the value of " + printable(key) + " before a write"}}};
  const bool is_any_value_valid =
      values_.registers.at(key).possible_values().contains(cluster::kKeyExists);
  const std::vector<cluster::Exchange> reads = read_as_client(cluster_, {"EXISTS", key});
  if (reads.empty()) return unknown;
  const auto own = std::ranges::find(reads, node, &cluster::Exchange::node);
  const cluster::Exchange& exists = own != reads.end() ? *own : reads.front();
  if (is_any_value_valid && exists.reply->number == 1) return {};
  const cluster::Exchange get = read_on(cluster_, exists.node, {"GET", key});
  if (!get.succeeded()) return unknown;
  history_.record_reply(get);  // a wrong value is rated by the last read of its key
  const auto violation = values_.check_read(key, *get.reply, /*is_final=*/false);
  if (!violation) return {};
  if (pending_writes_[key] > 0) return unknown;  // another command may have just changed it
  return {.violations = {*violation}};
}

void DirectWrites::check_ttl(const std::string& key) {
  if (pending_writes_[key] > 0 || keys_.at(key).is_ttl_unknown) return;
  for (const auto& [node, args, ttl] : read_as_client(cluster_, {"PTTL", key})) {
    if (ttl->number == kNoSuchKey) continue;  // the check of its value finds a missing key
    if (is_valid_expiry(parse_expiry(*ttl, cluster_.now()), keys_.at(key).expiry)) continue;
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

DirectWrites::KeysBefore DirectWrites::record_request(const std::string& node,
                                                      const protocol::Args& args) {
  KeysBefore before{.digests = read_digests(node, args), .value_checks = {}};
  for (const auto& [key, digest] : before.digests) {
    if (values_.registers.contains(key) && !may_have_expired(key)) {
      before.value_checks[key] = check_value(node, key);
      check_ttl(key);
    }
    ++pending_writes_[key];
  }
  return before;
}

void DirectWrites::forget_request(const KeysBefore& before) {
  for (const auto& [key, digest] : before.digests) --pending_writes_[key];
}

std::vector<std::string> DirectWrites::record_reply(const cluster::Exchange& exchange,
                                                    std::uint32_t connection,
                                                    const KeysBefore& before) {
  const auto& [node, args, reply] = exchange;
  forget_request(before);
  if (!list_other_databases(cluster_, node).empty())
    judgement_.unchecked.emplace(kNoLostWrites, "the keys outside database 0");
  Session& session = sessions_[{node, connection}];
  if (is_call_of(args, "SELECT")) session.has_selected = true;
  if (reply == protocol::Reply::status("QUEUED")) {
    session.queued.push_back(args);
    for (const auto& [key, digest] : before.digests) keys_.try_emplace(key);  // EXEC may write it
    return {};
  }
  std::vector<std::string> written;
  if (reply) {
    written = record_answered(exchange, session, before);
  } else {
    record_unanswered(exchange, session, before);
  }
  // An error before EXEC, such as that of a nested MULTI, leaves the transaction open.
  if (!reply || !reply->is_error() || is_call_of(args, "EXEC")) session.queued.clear();
  return written;
}

std::vector<std::string> DirectWrites::record_answered(const cluster::Exchange& exchange,
                                                       const Session& session,
                                                       const KeysBefore& before) {
  const auto& [node, args, reply] = exchange;
  // A refused command has written nothing, but a Lua script may fail after a write.
  if (reply->is_error() && !may_write_any_key(args)) return {};
  const Digests after = read_digests(node, args);
  const bool is_transaction = is_call_of(args, "EXEC") && !reply->items.empty();
  const SetValues set = is_transaction
                            ? list_set_values(cluster_, node, session.queued, /*verifies=*/true)
                            : list_set_values(cluster_, node, {args}, session.has_selected);
  std::vector<std::string> written;
  for (const auto& [key, digest] : after) {
    const Effect effect =
        set.contains(key) ? Effect::set : find_effect(args, key, before.digests, after);
    if (effect == Effect::set) {
      keys_[key] = {};
      values_.registers[key] = client::Register(set.at(key));
      written.push_back(key);
    } else if (effect == Effect::deleted) {
      keys_[key] = {};
      values_.registers[key] = client::Register(std::nullopt);
    } else if (effect == Effect::modified) {
      // Only the key's existence is checked, so only its first modification must survive.
      if (keys_[key].modified_by.empty()) written.push_back(key);
      mark_value_unknown(key, args[0]);
      values_.registers[key] = client::Register(cluster::kKeyExists);
    }
    // The final read cannot show a loss before this write, so the earlier check counts instead.
    if (effect != Effect::none && before.value_checks.contains(key))
      judgement_.merge(before.value_checks.at(key));
    update_expiry(exchange, session, key, /*is_on_node=*/!digest.empty());
  }
  return written;
}

// A command without a reply may have executed, or may still do so.
void DirectWrites::record_unanswered(const cluster::Exchange& exchange, const Session& session,
                                     const KeysBefore& before) {
  const SetValues set =
      list_set_values(cluster_, exchange.node, {exchange.args}, session.has_selected);
  for (const auto& [key, digest] : read_digests(exchange.node, exchange.args)) {
    if (!keys_.contains(key)) continue;
    if (!set.contains(key)) {
      mark_value_unknown(key, exchange.args[0]);
      values_.registers.erase(key);  // it may even be gone, so finish() reports it as unchecked
    } else if (values_.registers.contains(key)) {  // both the old and the new value are valid
      cluster::record_write(values_.registers[key], set.at(key), /*reply=*/std::nullopt);
    }
    update_expiry(exchange, session, key, /*is_on_node=*/!digest.empty());
  }
  // An earlier check counts if the key gets no final read, or if it has found a wrong value, which
  // the command may overwrite.
  for (const auto& [key, check] : before.value_checks) {
    if (!set.contains(key) || !check.violations.empty()) judgement_.merge(check);
  }
}

// Infers from the node's digests what a command other than SET or MSET has done to a key.
DirectWrites::Effect DirectWrites::find_effect(const protocol::Args& args, const std::string& key,
                                               const Digests& before, const Digests& after) const {
  if (!before.contains(key)) return Effect::none;  // a concurrent command has added it to keys_
  if (before.at(key) == after.at(key)) return Effect::none;
  if (!after.at(key).empty()) return Effect::modified;
  if (!keys_.contains(key)) return Effect::none;
  // The key has left the node. Either the command has deleted it, or it has been migrated since.
  const std::vector<cluster::Exchange> reads = read_as_client(cluster_, {"EXISTS", key});
  const bool exists_elsewhere =
      std::ranges::any_of(reads, [](const auto& read) { return read.reply->number == 1; });
  const bool may_have_migrated = exists_elsewhere || reads.empty();
  if (may_have_migrated && !may_delete_key(args)) return Effect::modified;
  // The key stays required if only a second copy was deleted, or if it is an initial one.
  return exists_elsewhere || initial_keys_.contains(key) ? Effect::none : Effect::deleted;
}

void DirectWrites::mark_value_unknown(const std::string& key, const std::string& command) {
  keys_[key].modified_by = to_upper(command);
  if (initial_keys_.contains(key)) values_.ttl_suspects.insert(key);  // it must end without a TTL
}

// Reads the TTL that a command has left on a key, because a digest does not show its length.
void DirectWrites::update_expiry(const cluster::Exchange& exchange, const Session& session,
                                 const std::string& key, bool is_on_node) {
  if (!keys_.contains(key) || (!is_on_node && may_delete_key(exchange.args))) return;
  KeyState& state = keys_.at(key);
  // A known value stems from a plain SET and has no TTL, unless the same transaction has added one.
  if (state.modified_by.empty() && session.queued.empty()) return;
  const auto expires_fields = [&](const auto& args) { return may_expire_fields(args, key); };
  if (expires_fields(exchange.args) || std::ranges::any_of(session.queued, expires_fields))
    state.has_field_ttls = true;
  std::vector<cluster::Exchange> copies = read_as_client(cluster_, {"PTTL", key});
  const bool is_slot_served = !copies.empty();
  std::erase_if(copies, [](const auto& read) { return read.reply->number == kNoSuchKey; });
  // The key may have migrated since the command, so the copy that clients see is preferred. If they
  // see several, or miss the one on the command's node, that node decides.
  const bool is_ambiguous = copies.size() > 1 || (copies.empty() && is_on_node);
  if (is_ambiguous) copies = {read_on(cluster_, exchange.node, {"PTTL", key})};
  if (!copies.empty() && copies.front().succeeded()) {
    state.expiry = parse_expiry(*copies.front().reply, cluster_.now());
    state.is_ttl_unknown = false;
  } else if (!is_slot_served) {
    state.is_ttl_unknown = true;
  }
}

bool DirectWrites::may_have_expired(const std::string& key) const {
  if (!keys_.contains(key)) return false;
  const KeyState& state = keys_.at(key);
  return state.has_field_ttls || (state.expiry && *state.expiry <= cluster_.now());
}

cluster::Judgement DirectWrites::finish() {
  pending_writes_.clear();  // a command that never ends must not suppress the last check_ttl()
  for (const auto& [key, state] : keys_) {
    if (values_.registers.contains(key)) {
      check_ttl(key);
      const bool is_unreadable = state.expiry && read_as_client(cluster_, {"PTTL", key}).empty();
      if (is_unreadable || state.is_ttl_unknown)
        judgement_.unchecked.emplace(kNoLostWrites, "the TTL of " + printable(key));
    } else if (!state.modified_by.empty()) {
      judgement_.unchecked.emplace(kNoLostWrites,
                                   printable(key + " after an unanswered " + state.modified_by));
    }
  }
  return judgement_;
}

}  // namespace slotlab::fuzz::server
