// Counts the keys in each slot of one node, while clients may be writing.
// Some servers hide keys: COUNTKEYSINSLOT replies 0 for a slot that they neither own nor import. If
// INFO keyspace has 10 keys and the slots add up to 8, either 2 are hidden or a client wrote in
// between. The counting functions rule out the latter, by a transaction or by two equal passes.
#include <ranges>

#include "models/protocol/dialect.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/rules.h"
#include "sim/base/text.h"
#include "tools/analysis/diagnose/evidence/info_text.h"
#include "tools/analysis/diagnose/evidence/node_queries.h"

namespace slotlab::repair {
namespace {

using cluster::ConnectionError;
using protocol::Args;
using protocol::Reply;
using protocol::Slot;

constexpr auto kAllSlots = std::views::iota(Slot{0}, Slot{protocol::kSlots});
constexpr std::int64_t kSmallDatabaseKeys = 100;  // up to this size, try count_scanned_slots()

// Key counts by database, from the reply to INFO keyspace: "db0:keys=5,expires=0".
std::map<std::uint32_t, std::int64_t> parse_keyspace(const Reply& reply) {
  require_type(reply, Reply::Type::bulk, "INFO keyspace");
  NodeFacts facts;
  const bool is_valid = reply.text.starts_with("# Keyspace") && read_info_text(reply.text, facts);
  if (!is_valid || !facts.databases) throw ConnectionError("INFO keyspace: unexpected reply");
  return *facts.databases;
}

struct KeyCounts {
  std::map<Slot, std::int64_t> by_slot;  // without empty slots
  std::int64_t uncounted = 0;            // INFO keyspace minus the sum of by_slot
  bool operator==(const KeyCounts&) const = default;
};

// Returns the results, or nothing if the server refuses the transaction.
std::vector<Reply> run_transaction(Session& session, const std::vector<Args>& commands) {
  if (session.call({"MULTI"}).is_error()) return {};
  session.call_all(commands);
  Reply results = session.call({"EXEC"});
  if (results.items.size() != commands.size()) return {};
  return std::move(results.items);
}

// Returns COUNTKEYSINSLOT for each of the slots, followed by INFO keyspace.
std::vector<Args> make_count_commands(const auto& slots) {
  std::vector<Args> commands;
  for (const Slot slot : slots)
    commands.push_back({"CLUSTER", "COUNTKEYSINSLOT", std::to_string(slot)});
  commands.push_back({"INFO", "keyspace"});
  return commands;
}

// Parses the replies to make_count_commands(slots). Further replies may follow those.
KeyCounts parse_counts(const auto& slots, const std::vector<Reply>& replies,
                       std::uint32_t database) {
  const std::string command = "CLUSTER COUNTKEYSINSLOT";
  KeyCounts counts;
  counts.uncounted = parse_keyspace(replies[slots.size()])[database];
  for (std::size_t next = 0; const Slot slot : slots) {
    require_type(replies[next], Reply::Type::integer, command);
    const std::int64_t count = replies[next++].number;
    if (count < 0 || count > kMaxKeyCount) throw ConnectionError(command + ": count out of range");
    if (count > 0) counts.by_slot[slot] = count;
    counts.uncounted -= count;
  }
  return counts;
}

// In a small database, one SCAN shows which slots to count. Returns nullopt unless these slots
// account for all visible keys at one instant. Servers that hide keys have only database 0.
std::optional<KeyCounts> count_scanned_slots(Session& session, std::uint32_t database,
                                             bool hides_keys) {
  const Args scan_command = {"SCAN", "0", "COUNT", std::to_string(10 * kSmallDatabaseKeys)};
  const Reply scan = session.call(scan_command);
  if (scan.items.size() != 2) return std::nullopt;  // the cursor and the keys
  std::set<Slot> slots;
  for (const Reply& key : scan.items[1].items) slots.insert(protocol::key_slot(key.text));
  std::vector<Args> commands = make_count_commands(slots);
  std::vector<Reply> results = run_transaction(session, commands);
  if (results.empty()) return std::nullopt;
  if (auto counts = parse_counts(slots, results, database); counts.uncounted == 0) return counts;
  if (!hides_keys) return std::nullopt;
  // The other keys are hidden, or in slots that the SCAN did not show. They are hidden if a SCAN
  // within the transaction is complete and has the same result. But SCAN skips expired keys.
  commands.push_back(scan_command);
  results = run_transaction(session, commands);
  const bool is_scan_complete = scan.items[0].text == "0";
  if (results.empty() || results.back() != scan || !is_scan_complete) return std::nullopt;
  const std::string& keyspace = results[slots.size()].text;
  if (keyspace.find(",expires=0,") == keyspace.npos) return std::nullopt;
  return parse_counts(slots, results, /*database=*/0);
}

// Tries without a transaction first, because one with 16,384 commands blocks the server's clients.
KeyCounts count_all_slots(Session& session, std::uint32_t database, bool hides_keys) {
  static const std::vector<Args> commands = make_count_commands(kAllSlots);
  const auto count = [&] { return parse_counts(kAllSlots, session.call_all(commands), database); };
  KeyCounts counts = count();
  // Concurrent writes can mask hidden keys in one pass, so confirm the counts with a second.
  if (counts.uncounted == 0 && (!hides_keys || count() == counts)) return counts;
  const std::vector<Reply> results = run_transaction(session, commands);
  if (!results.empty()) return parse_counts(kAllSlots, results, database);
  // The server refuses transactions, so only a second, equal pass can confirm the counts.
  if (count() == counts) return counts;
  if (hides_keys) throw QueryRefused("key counts are changing, and the server refuses MULTI/EXEC");
  counts.uncounted = 0;  // every slot was counted, and writes explain the difference
  return counts;
}

}  // namespace

void query_key_counts(Session& session, NodeFacts& facts) {
  const auto dialect = protocol::find_dialect(find_nearest_dialect(facts.version));
  const bool hides_keys = !dialect || dialect->has(protocol::Rule::unowned_keys_hidden);
  const Reply keyspace = session.call({"INFO", "keyspace"});
  // If INFO is refused, parse_keyspace() throws below. First store what can be read: database 0.
  if (keyspace.is_error()) {
    std::vector<Reply> replies = session.call_all(make_count_commands(kAllSlots));
    replies.back() = Reply::bulk("# Keyspace");  // an empty section replaces the error
    for (const auto& [slot, count] : parse_counts(kAllSlots, replies, /*database=*/0).by_slot)
      facts.keys.slots[slot].count = static_cast<std::uint64_t>(count);
  }
  facts.databases = parse_keyspace(keyspace);
  NodeKeys keys{.complete = true};
  std::int64_t uncounted = 0;
  for (const auto& [database, total] : *facts.databases) {
    const Args select = {"SELECT", std::to_string(database)};
    if (database != 0)
      require_type(session.call(select), Reply::Type::status, join_with_spaces(select));
    std::optional<KeyCounts> counts;
    if (total <= kSmallDatabaseKeys) counts = count_scanned_slots(session, database, hides_keys);
    if (!counts) counts = count_all_slots(session, database, hides_keys);
    uncounted += counts->uncounted;
    for (const auto& [slot, count] : counts->by_slot)
      keys.slots[slot].count += static_cast<std::uint64_t>(count);
  }
  facts.keys = std::move(keys);
  facts.uncounted = uncounted;
}

}  // namespace slotlab::repair
