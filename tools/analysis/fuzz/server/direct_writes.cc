// To learn what a command has written, the digests of its keys are compared before and after it.
// The result goes into the key's register: the set of values that the monitor accepts when it reads
// the key at the end of the run.
//
// That final read cannot show a loss before a write. So each key is also read before a command that
// may write it, and this early check is reported if the command turns out to hide the old value.
#include "tools/analysis/fuzz/server/direct_writes.h"

#include "models/scenario/script.h"
#include "sim/base/printable.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/analysis/fuzz/server/key_reads.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::fuzz::server {
namespace {

using cluster::is_call_of;
using properties::kNoLostWrites;

bool may_write_any_key(const protocol::Args& args) {
  const std::string command = to_upper(args[0]);
  return command == "EXEC" || command.starts_with("EVAL") || command.starts_with("FCALL");
}

bool may_delete_key(const protocol::Args& args) {
  const std::string command = to_upper(args[0]);
  return command == "DEL" || command == "UNLINK" || command == "GETDEL" || may_write_any_key(args);
}

bool has_found_key(const cluster::Exchange& exists) { return exists.reply->number == 1; }

}  // namespace

DirectWrites::DirectWrites(cluster::Cluster& cluster, const scenario::Scenario& scenario,
                           cluster::Values& values, cluster::History& history)
    : cluster_(cluster),
      values_(values),
      history_(history),
      ttls_(cluster, history),
      client_keys_(scenario::list_client_keys(scenario)) {
  for (const std::string& key : std::views::keys(values.registers)) {
    if (client_keys_.contains(key)) continue;
    keys_[key] = {.state = TrackedKey::known_value, .is_initial = true};
  }
}

DirectWrites::Digests DirectWrites::read_digests(const std::string& node,
                                                 const protocol::Args& args) const {
  if (!scenario::may_write_keys(args[0])) return {};
  std::vector<std::string> keys(args.begin() + 1, args.end());  // any argument may be a key
  if (may_write_any_key(args)) std::ranges::copy(std::views::keys(keys_), std::back_inserter(keys));
  std::erase_if(keys, [&](const std::string& key) { return client_keys_.contains(key); });
  const auto stored = cluster_.read_stored_keys(node, keys).value_or(cluster::StoredKeys{});
  Digests digests;
  for (const std::string& key : keys) digests[key] = find_or_default(stored, key).digest;
  return digests;
}

// Checks the value that a write on `node` is about to replace. Of several nodes that serve the key,
// it therefore prefers that one.
cluster::Judgement DirectWrites::check_value(const std::string& node, const std::string& key) {
  const cluster::Judgement unknown{
      .unchecked = {{kNoLostWrites, "the value of " + printable(key) + " before a write"}}};
  const std::vector<cluster::Exchange> reads = read_on_serving_nodes(cluster_, {"EXISTS", key});
  if (reads.empty()) return unknown;
  const cluster::Exchange* on_node = find_by(reads, &cluster::Exchange::node, node);
  const cluster::Exchange& exists = on_node ? *on_node : reads.front();
  if (keys_.at(key).state == TrackedKey::any_value && has_found_key(exists)) return {};
  // The key is missing, or must have a certain value. The monitor judges both by the reply to GET.
  const cluster::Exchange get = read_on_node(cluster_, exists.node, {"GET", key});
  if (!get.succeeded()) return unknown;
  history_.record_reply(get);  // The severity of a wrong value depends on which node returned it.
  const auto violation = values_.check_read(key, *get.reply, /*is_final=*/false);
  if (!violation) return {};
  if (pending_writes_[key] > 0) return unknown;  // Another command may have just changed it.
  return {.violations = {*violation}};
}

DirectWrites::KeysBefore DirectWrites::record_request(const std::string& node,
                                                      const protocol::Args& args) {
  KeysBefore before{.digests = read_digests(node, args), .value_checks = {}};
  for (const auto& [key, digest] : before.digests) {
    if (keys_.contains(key) && keys_.at(key).is_checked() && !may_have_expired(key)) {
      before.value_checks[key] = check_value(node, key);
      if (pending_writes_[key] == 0) judgement_.merge(ttls_.check(key));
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
  if (is_call_of(args, "SELECT")) session.may_use_other_database = true;
  if (reply == protocol::Reply::status("QUEUED")) {
    session.queued.push_back(args);
    for (const auto& [key, digest] : before.digests) keys_.try_emplace(key);  // for the EXEC
    return {};
  }
  if (!reply) record_unanswered(exchange, session, before);
  auto written = reply ? record_answered(exchange, session, before) : std::vector<std::string>();
  // Inside MULTI, a command that is not queued ends the transaction, unless it is refused.
  if (!reply || !reply->is_error() || is_call_of(args, "EXEC")) session.queued.clear();
  return written;
}

// Returns the values that the command, or the transaction that it executes, gives to keys by MSET
// or by SET without options. In a transaction, a later command may replace such a value, and after
// SELECT it may go to another database. In these cases, it counts only if a GET confirms it.
DirectWrites::ValuesByKey DirectWrites::list_set_values(const cluster::Exchange& exchange,
                                                        const Session& session) const {
  const auto& [node, sent, reply] = exchange;
  const bool is_transaction = is_call_of(sent, "EXEC") && reply && !reply->items.empty();
  const bool is_certain = !is_transaction && !session.may_use_other_database;
  const auto commands = is_transaction ? session.queued : std::vector<protocol::Args>{sent};
  ValuesByKey values;
  for (const protocol::Args& args : commands) {
    const bool is_plain_set = is_call_of(args, "SET") && args.size() == 3;
    if (!is_plain_set && !is_call_of(args, "MSET")) continue;
    for (std::size_t i = 1; i + 1 < args.size(); i += 2) {
      const std::string &key = args[i], &value = args[i + 1];
      if (is_certain ||
          read_on_node(cluster_, node, {"GET", key}).reply == protocol::Reply::bulk(value))
        values[key] = value;
    }
  }
  return values;
}

// Infers from the node's digests what a command other than SET or MSET has done to a key.
DirectWrites::Effect DirectWrites::infer_effect(const protocol::Args& args, const std::string& key,
                                                const Digests& before, const Digests& after) const {
  if (!before.contains(key)) return Effect::none;  // A concurrent command has introduced the key.
  if (before.at(key) == after.at(key)) return Effect::none;
  if (!after.at(key).empty()) return Effect::modified;
  return keys_.contains(key) ? explain_disappearance(args, key) : Effect::none;
}

// The node had the key before the command, and lacks it after the reply.
DirectWrites::Effect DirectWrites::explain_disappearance(const protocol::Args& args,
                                                         const std::string& key) const {
  const std::vector<cluster::Exchange> reads = read_on_serving_nodes(cluster_, {"EXISTS", key});
  const bool exists_elsewhere = std::ranges::any_of(reads, has_found_key);
  // After INCR k on A, k may have migrated to B before the reply arrived.
  const bool may_have_migrated = exists_elsewhere || reads.empty();
  if (may_have_migrated && !may_delete_key(args)) return Effect::modified;
  // DEL k after MIGRATE COPY removes only one of two copies. An initial key may never be deleted.
  const bool must_still_exist = exists_elsewhere || keys_.at(key).is_initial;
  return must_still_exist ? Effect::none : Effect::deleted;
}

std::vector<std::string> DirectWrites::record_answered(const cluster::Exchange& exchange,
                                                       const Session& session,
                                                       const KeysBefore& before) {
  const auto& [node, args, reply] = exchange;
  // A refused command has written nothing, but a Lua script may fail after a write.
  if (reply->is_error() && !may_write_any_key(args)) return {};
  const Digests after = read_digests(node, args);
  const ValuesByKey set_values = list_set_values(exchange, session);
  std::vector<std::string> written;
  for (const auto& [key, digest] : after) {
    const Effect effect =
        set_values.contains(key) ? Effect::set : infer_effect(args, key, before.digests, after);
    if (effect == Effect::set) {
      expect_value(key, set_values.at(key));
      written.push_back(key);
    } else if (effect == Effect::deleted) {
      expect_value(key, std::nullopt);
    } else if (effect == Effect::modified) {
      // Only the key's existence is checked, so only its first modification must survive.
      if (!keys_[key].has_unknown_value()) written.push_back(key);
      forget_value(key, TrackedKey::any_value, args[0]);
    }
    const cluster::Judgement* early_check = find_or_null(before.value_checks, key);
    if (early_check && effect != Effect::none) judgement_.merge(*early_check);
    if (keys_.contains(key)) update_ttl(exchange, session, key, digest);
  }
  return written;
}

// A command without a reply may have executed, or may still do so.
void DirectWrites::record_unanswered(const cluster::Exchange& exchange, const Session& session,
                                     const KeysBefore& before) {
  const ValuesByKey set_values = list_set_values(exchange, session);
  for (const auto& [key, digest] : read_digests(exchange.node, exchange.args)) {
    if (!keys_.contains(key)) continue;
    const cluster::Judgement early_check = find_or_default(before.value_checks, key);
    if (const std::string* value = find_or_null(set_values, key)) {
      // The final read accepts both the old and the new value, so it could miss a wrong old one.
      if (keys_.at(key).is_checked())
        cluster::record_write(values_.registers.at(key), *value, /*reply=*/std::nullopt);
      if (!early_check.violations.empty()) judgement_.merge(early_check);
    } else {  // The key may even be gone, so the early check is its last one.
      forget_value(key, TrackedKey::unanswered, exchange.args[0]);
      judgement_.merge(early_check);
    }
    update_ttl(exchange, session, key, digest);
  }
}

void DirectWrites::expect_value(const std::string& key, const std::optional<std::string>& value) {
  keys_[key].state = TrackedKey::known_value;
  values_.registers[key] = client::Register(value);
  ttls_.expect_no_ttl(key);
}

// `state` is `any_value`, or `unanswered`, in which the key has no register and so no final read.
void DirectWrites::forget_value(const std::string& key, TrackedKey::State state,
                                const std::string& command) {
  keys_[key].state = state;
  keys_[key].command = to_upper(command);
  values_.registers.erase(key);
  if (state == TrackedKey::any_value) values_.registers.emplace(key, cluster::kKeyExists);
  // The command may have set a TTL. Ask the monitor to check that an initial key ends without one.
  if (keys_[key].is_initial) values_.ttl_suspects.insert(key);
}

void DirectWrites::update_ttl(const cluster::Exchange& exchange, const Session& session,
                              const std::string& key, const std::string& digest) {
  const bool is_on_node = !digest.empty();
  if (!is_on_node && may_delete_key(exchange.args)) return;  // A deletion leaves no TTL to read.
  // A known value stems from a plain SET and has no TTL, unless the same transaction has added one.
  if (!keys_.at(key).has_unknown_value() && session.queued.empty()) return;
  ttls_.record_field_ttls(key, exchange.args);
  for (const protocol::Args& command : session.queued) ttls_.record_field_ttls(key, command);
  ttls_.expect_current_ttl(key, exchange.node, is_on_node);
}

cluster::Judgement DirectWrites::finish() {
  for (const auto& [key, tracked] : keys_) {
    if (tracked.is_checked()) {
      judgement_.merge(ttls_.check(key));
      if (!ttls_.can_check(key))
        judgement_.unchecked.emplace(kNoLostWrites, "the TTL of " + printable(key));
    } else if (tracked.state == TrackedKey::unanswered) {
      const std::string subject = key + " after an unanswered " + tracked.command;
      judgement_.unchecked.emplace(kNoLostWrites, printable(subject));
    }
  }
  return judgement_;
}

}  // namespace slotlab::fuzz::server
