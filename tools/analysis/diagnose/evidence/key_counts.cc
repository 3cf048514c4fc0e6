// Counts the keys in each slot of one node, while clients may be writing.
// Some servers hide keys: COUNTKEYSINSLOT replies 0 for a slot that they neither own nor import. If
// INFO keyspace has 10 keys and the slots add up to 8, either 2 are hidden or a client wrote in
// between. The counting functions rule out the latter, by a transaction or by two equal passes.

#include <ranges>

#include "models/protocol/key_slot.h"
#include "models/protocol/rules.h"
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
const Args kScanCommand = {"SCAN", "0", "COUNT", std::to_string(10 * kSmallDatabaseKeys)};

using CountsBySlot = std::map<Slot, std::int64_t>;  // without empty slots

struct KeyCounts {
  CountsBySlot by_slot;
  std::int64_t uncounted = 0;  // INFO keyspace minus the sum of by_slot
  bool operator==(const KeyCounts&) const = default;
};

// Returns COUNTKEYSINSLOT for each of the slots, followed by INFO keyspace.
std::vector<Args> make_count_commands(const auto& slots) {
  std::vector<Args> commands;
  for (const Slot slot : slots)
    commands.push_back({"CLUSTER", "COUNTKEYSINSLOT", std::to_string(slot)});
  commands.push_back({"INFO", "keyspace"});
  return commands;
}

// Returns the key count of each database, from a reply such as "db0:keys=5,expires=0".
std::map<std::uint32_t, std::int64_t> parse_keyspace(const Reply& reply) {
  require_type(reply, Reply::Type::bulk, "INFO keyspace");
  NodeFacts facts;
  const bool is_valid = reply.text.starts_with("# Keyspace") && read_info_text(reply.text, facts);
  if (!is_valid || !facts.databases) throw ConnectionError("INFO keyspace: unexpected reply");
  return *facts.databases;
}

// In this function and the next, `replies` starts with those to make_count_commands(slots).
CountsBySlot parse_slot_counts(const auto& slots, const std::vector<Reply>& replies) {
  const std::string command = "CLUSTER COUNTKEYSINSLOT";
  CountsBySlot counts;
  for (std::size_t next = 0; const Slot slot : slots) {
    require_type(replies[next], Reply::Type::integer, command);
    const std::int64_t count = replies[next++].number;
    if (count < 0 || count > kMaxKeyCount) throw ConnectionError(command + ": count out of range");
    if (count > 0) counts[slot] = count;
  }
  return counts;
}

KeyCounts parse_counts(const auto& slots, const std::vector<Reply>& replies,
                       std::uint32_t database) {
  const std::int64_t total = parse_keyspace(replies[slots.size()])[database];
  KeyCounts counts{.by_slot = parse_slot_counts(slots, replies), .uncounted = total};
  for (const auto& [slot, count] : counts.by_slot) counts.uncounted -= count;
  return counts;
}

// Returns the results, or nullopt if the server refuses the transaction.
std::optional<std::vector<Reply>> run_transaction(Session& session,
                                                  const std::vector<Args>& commands) {
  if (session.call({"MULTI"}).is_error()) return std::nullopt;
  session.call_all(commands);
  Reply results = session.call({"EXEC"});
  if (results.items.size() != commands.size()) return std::nullopt;
  return std::move(results.items);
}

// The `slots` that `scan` has shown do not add up to INFO keyspace. Either the other keys are
// hidden, or a client has added them since. Counting again, with a SCAN in the same transaction,
// tells which. Returns the new counts only if the keys are hidden.
std::optional<KeyCounts> confirm_hidden_keys(Session& session, const std::set<Slot>& slots,
                                             const Reply& scan) {
  std::vector<Args> commands = make_count_commands(slots);
  commands.push_back(kScanCommand);
  const auto results = run_transaction(session, commands);
  if (!results) return std::nullopt;
  const bool is_scan_complete = scan.items[0].text == "0";  // the cursor
  const bool is_scan_unchanged = results->back() == scan;
  // SCAN skips an expired key that INFO still counts, and such a key would look hidden.
  const std::string& keyspace = results->at(slots.size()).text;
  const bool has_expiring_keys = keyspace.find(",expires=0,") == keyspace.npos;
  if (!is_scan_complete || !is_scan_unchanged || has_expiring_keys) return std::nullopt;
  return parse_counts(slots, *results, /*database=*/0);  // servers that hide keys have no other
}

// The shortcut for a small database: one SCAN shows which slots to count. Returns nullopt if other
// slots may have visible keys too.
std::optional<KeyCounts> count_scanned_slots(Session& session, std::uint32_t database,
                                             bool hides_keys) {
  const Reply scan = session.call(kScanCommand);
  if (scan.items.size() != 2) return std::nullopt;  // the cursor and the keys
  std::set<Slot> slots;
  for (const Reply& key : scan.items[1].items) slots.insert(protocol::key_slot(key.text));
  const auto results = run_transaction(session, make_count_commands(slots));
  if (!results) return std::nullopt;
  const KeyCounts counts = parse_counts(slots, *results, database);
  if (counts.uncounted == 0) return counts;  // the usual case, which needs no second SCAN
  return hides_keys ? confirm_hidden_keys(session, slots, scan) : std::nullopt;
}

// Clients can write during a pass. The callers still try one before a transaction, because a
// transaction of 16,384 commands blocks the server's clients.
KeyCounts count_in_pass(Session& session, std::uint32_t database) {
  static const std::vector<Args> commands = make_count_commands(kAllSlots);
  return parse_counts(kAllSlots, session.call_all(commands), database);
}

std::optional<KeyCounts> count_in_transaction(Session& session, std::uint32_t database) {
  const auto results = run_transaction(session, make_count_commands(kAllSlots));
  if (!results) return std::nullopt;
  return parse_counts(kAllSlots, *results, database);
}

// On a server that hides no keys, a difference that does not repeat is due to writes.
KeyCounts count_without_hidden_keys(Session& session, std::uint32_t database) {
  const KeyCounts first = count_in_pass(session, database);
  if (first.uncounted == 0) return first;
  if (const auto exact = count_in_transaction(session, database)) return *exact;
  const bool is_repeated = count_in_pass(session, database) == first;
  return {.by_slot = first.by_slot, .uncounted = is_repeated ? first.uncounted : 0};
}

// Here even a pass that adds up must be repeated, because deletions during it can mask hidden keys.
KeyCounts count_with_hidden_keys(Session& session, std::uint32_t database) {
  const KeyCounts first = count_in_pass(session, database);
  if (first.uncounted == 0 && count_in_pass(session, database) == first) return first;
  if (const auto exact = count_in_transaction(session, database)) return *exact;
  if (count_in_pass(session, database) == first) return first;  // the last resort, without MULTI
  throw QueryRefused("key counts are changing, and the server refuses MULTI/EXEC");
}

void add_counts(const CountsBySlot& counts, NodeKeys& keys) {
  for (const auto& [slot, count] : counts)
    keys.slots[slot].count += static_cast<std::uint64_t>(count);
}

}  // namespace

void query_key_counts(Session& session, NodeFacts& facts) {
  const auto dialect = protocol::find_dialect(find_nearest_dialect(facts.version));
  const bool hides_keys = !dialect || dialect->has(protocol::Rule::unowned_keys_hidden);
  const Reply keyspace = session.call({"INFO", "keyspace"});
  if (keyspace.is_error()) {  // without the list of databases, only database 0 can be counted
    const std::vector<Reply> replies = session.call_all(make_count_commands(kAllSlots));
    add_counts(parse_slot_counts(kAllSlots, replies), facts.keys);
    throw QueryRefused("INFO keyspace: " + keyspace.text);
  }
  facts.databases = parse_keyspace(keyspace);
  NodeKeys keys{.complete = true};
  std::int64_t uncounted = 0;
  for (const auto& [database, total] : *facts.databases) {
    if (database != 0) query(session, {"SELECT", std::to_string(database)}, Reply::Type::status);
    std::optional<KeyCounts> counts;
    if (total <= kSmallDatabaseKeys) counts = count_scanned_slots(session, database, hides_keys);
    const auto count_all_slots = hides_keys ? count_with_hidden_keys : count_without_hidden_keys;
    if (!counts) counts = count_all_slots(session, database);
    uncounted += counts->uncounted;
    add_counts(counts->by_slot, keys);
  }
  facts.keys = std::move(keys);
  facts.uncounted = uncounted;
}

}  // namespace slotlab::repair
