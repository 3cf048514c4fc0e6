// After a command, observe() reads its keys on the node, classify() names the Effect on each, and
// apply() updates the key's register: the set of values that the monitor accepts when it reads the
// key at the end of the run.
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

// Whether the absence of `key` after the transaction can be intended. A flush is a loss.
bool may_delete_by_name(const std::vector<protocol::Args>& transaction, const std::string& key) {
  const auto may_name_key = [&](const auto& args) {
    return contains(args, key) || may_write_any_key(args);
  };
  return std::ranges::any_of(transaction, may_name_key) &&
         std::ranges::none_of(transaction, cluster::is_flush);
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
  if (const auto key = scenario::find_shared_key(scenario))
    judgement_.unchecked.emplace(kNoLostWrites, "the clients' key " + printable(key->value));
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
  KeysBefore before{.digests = read_digests(node, args)};
  for (const auto& [key, digest] : before.digests) {
    if (keys_.contains(key) && keys_.at(key).is_checked() && !may_have_expired(key)) {
      before.early_checks[key] = check_value(node, key);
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
  std::vector<std::string> written = record_writes(exchange, session, before);
  // Inside MULTI, a command that is not queued ends the transaction, unless it is refused.
  if (!reply || !reply->is_error() || is_call_of(args, "EXEC")) session.queued.clear();
  return written;
}

std::vector<std::string> DirectWrites::record_writes(const cluster::Exchange& exchange,
                                                     const Session& session,
                                                     const KeysBefore& before) {
  // A refused command has written nothing, but a Lua script may fail after a write.
  if (exchange.reply && exchange.reply->is_error() && !may_write_any_key(exchange.args)) return {};
  std::vector<std::string> written;
  for (const ObservedKey& observed : observe(exchange, session, before.digests)) {
    const std::string& key = observed.key;
    const Effect effect = classify(exchange, observed);
    // Only the existence of a modified key is checked, so only its first modification must survive.
    const bool is_first_modification =
        effect == Effect::modified && !find_or_default(keys_, key).has_unknown_value();
    if (effect == Effect::set || is_first_modification) written.push_back(key);
    report_early_check(effect, find_or_default(before.early_checks, key));
    apply(effect, observed, exchange.args[0]);
    if (keys_.contains(key)) update_ttl(exchange, session.queued, observed);
  }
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

std::vector<DirectWrites::ObservedKey> DirectWrites::observe(const cluster::Exchange& exchange,
                                                             const Session& session,
                                                             const Digests& before) const {
  const Digests after = read_digests(exchange.node, exchange.args);
  const ValuesByKey set_values = list_set_values(exchange, session);
  std::vector<ObservedKey> observed;
  for (const auto& [key, digest] : after) {
    const bool has_changed = before.contains(key) && before.at(key) != digest;
    observed.push_back({.key = key, .is_on_node = !digest.empty(), .has_changed = has_changed});
    if (is_call_of(exchange.args, "EXEC") && digest.empty())
      observed.back().may_be_deleted = may_delete_by_name(session.queued, key);
    if (set_values.contains(key)) observed.back().set_value = set_values.at(key);
  }
  return observed;
}

DirectWrites::Effect DirectWrites::classify(const cluster::Exchange& exchange,
                                            const ObservedKey& observed) const {
  const bool is_tracked = keys_.contains(observed.key);
  if (!observed.may_be_deleted) return Effect::none;
  if (!exchange.reply) {  // The command may have executed, or may still do so.
    if (!is_tracked) return Effect::none;
    return observed.set_value ? Effect::maybe_set : Effect::unknown;
  }
  if (observed.set_value) return Effect::set;
  if (!observed.has_changed) return Effect::none;
  if (observed.is_on_node) return Effect::modified;
  return is_tracked ? classify_disappearance(exchange.args, observed.key) : Effect::none;
}

// The node had the key before the command, and lacks it after the reply.
DirectWrites::Effect DirectWrites::classify_disappearance(const protocol::Args& args,
                                                          const std::string& key) const {
  const std::vector<cluster::Exchange> reads = read_on_serving_nodes(cluster_, {"EXISTS", key});
  const bool exists_elsewhere = std::ranges::any_of(reads, has_found_key);
  // After INCR k on A, k may have migrated to B before the reply arrived.
  const bool may_have_migrated = exists_elsewhere || reads.empty();
  if (may_have_migrated && !may_delete_key(args)) return Effect::modified;
  if (exists_elsewhere) return Effect::none;  // DEL k after MIGRATE COPY leaves the other copy.
  return keys_.at(key).is_initial ? Effect::lost : Effect::deleted;
}

void DirectWrites::report_early_check(Effect effect, const cluster::Judgement& check) {
  if (effect == Effect::none || effect == Effect::lost) return;  // The final read replaces it.
  // The final read may still see the old value, so here the early check may be inconclusive.
  if (effect == Effect::maybe_set && check.violations.empty()) return;
  judgement_.merge(check);
}

void DirectWrites::apply(Effect effect, const ObservedKey& observed, const std::string& command) {
  const std::string& key = observed.key;
  switch (effect) {
    case Effect::none:
    case Effect::lost:
      return;
    case Effect::set:
      return expect_value(key, observed.set_value);
    case Effect::deleted:
      return expect_value(key, std::nullopt);
    case Effect::modified:
      return forget_value(key, TrackedKey::any_value, command);
    case Effect::maybe_set:
      if (!keys_.at(key).is_checked()) return;
      return cluster::record_write(values_.registers.at(key), observed.set_value,
                                   /*reply=*/std::nullopt);
    case Effect::unknown:
      return forget_value(key, TrackedKey::unanswered, command);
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

// `transaction` has the commands that MULTI has queued before this one, which is usually EXEC.
void DirectWrites::update_ttl(const cluster::Exchange& exchange,
                              const std::vector<protocol::Args>& transaction,
                              const ObservedKey& observed) {
  const std::string& key = observed.key;
  if (!observed.is_on_node && may_delete_key(exchange.args)) return;  // A deletion leaves no TTL.
  // A known value stems from a plain SET and has no TTL, unless the same transaction has added one.
  if (!keys_.at(key).has_unknown_value() && transaction.empty()) return;
  ttls_.expect_current_ttl(key, exchange.node, observed.is_on_node);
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
