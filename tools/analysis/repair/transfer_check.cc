#include "tools/analysis/repair/transfer_check.h"

#include <fmt/format.h>

#include "tools/analysis/repair/key_checks.h"

namespace slotlab::repair {
namespace {

using protocol::Args;
using protocol::Reply;

// Takes sessions of its own, because an oversized reply closes the connection.
std::optional<KeyBackup> read_backup(Sessions sessions, const std::string& node,
                                     std::uint32_t database, const std::string& key) try {
  std::vector<Args> commands = {{"ASKING"}, {"PTTL", key}, {"ASKING"}, {"DUMP", key}};
  if (database != 0) commands.insert(commands.begin(), Args{"SELECT", std::to_string(database)});
  auto replies = sessions.call_all(node, commands);
  if (replies.back().type != Reply::Type::bulk) return std::nullopt;
  const Reply& pttl = replies[replies.size() - 3];
  return KeyBackup{node, database, key, parse_ttl_ms(pttl), std::move(replies.back().text)};
} catch (const RepairStop&) {
  return std::nullopt;  // the key then moves without a backup
}

}  // namespace

std::uint64_t parse_ttl_ms(const Reply& pttl) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(pttl.number, 0));
}

Reply TransferCheck::test_route(const std::string& source, const Member& target,
                                const oper::StepCursor& batch,
                                const std::function<Reply()>& send_migrate) {
  backup_ = read_backup(Sessions(environment_.transport, sessions_.topology()), source,
                        batch.database(), batch.keys.back());
  Reply reply;
  try {
    const std::optional<std::uint64_t> restores_before = sessions_.count_restores(target.name);
    reply = send_migrate();
    if (reply != Reply::ok()) backup_.reset();  // The key has not moved.
    // Even a RESTORE that the target refuses proves the route. Without statistics, it is trusted.
    if (!restores_before || sessions_.count_restores(target.name) != restores_before)
      tested_sources_.insert(source);
  } catch (const RepairStop&) {  // It is unknown where the key is.
    if (backup_) environment_.observer.save(*backup_);
    throw;
  }
  const bool has_moved_elsewhere = reply == Reply::ok() && !is_route_tested(source);
  if (!has_moved_elsewhere) return reply;
  if (backup_) environment_.observer.save(*backup_);
  const std::string reason = fmt::format(
      "the target announces the address {}, but {} reaches another server there. That server "
      "now has one key of the slot{}. Correct cluster-announce-ip or cluster-announce-port, "
      "and restore the key",
      target.peer_address.text(), source,
      backup_ ? ", and so has the journal's duplicates file" : "");
  throw RepairStop{.reason = reason};
}

void TransferCheck::start_watching_replicas(const Member& target) {
  earlier_drops_ = await_replicas(environment_, sessions_, target);
}

void TransferCheck::require_replication(const Member& target) try {
  const std::uint64_t drops = await_replicas(environment_, sessions_, target);
  if (drops > earlier_drops_) {
    throw RepairStop{.reason =
                         "a replica of " + target.name +
                         " has rejected a command or evicted a key, so it may lack moved keys. "
                         "Read its log, and give it a full sync before any failover"};
  }
  earlier_drops_ = drops;
  backup_.reset();
} catch (RepairStop& stop) {  // Its reason is empty after an interrupt.
  if (!backup_) throw;
  environment_.observer.save(*backup_);
  if (!stop.reason.empty()) stop.reason += ". The last key moved is also in the duplicates file";
  throw;
}

}  // namespace slotlab::repair
