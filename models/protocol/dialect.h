// Differences between server versions, expressed as named boolean rules. A dialect is a named set
// of rules. Handlers test rules, never versions. Scenarios can toggle individual rules to study
// their effect.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace slotlab::protocol {

enum class Rule : std::uint8_t;  // rules.h

inline constexpr std::size_t kMaxRules = 128;
using RuleSet = std::array<bool, kMaxRules>;

// The modelled server releases. They form a tree: each inherits its parent's rules, with the
// differences listed in dialect.cc.
enum class Release : std::uint8_t {
  redis_3_0,
  redis_7_0,
  redis_7_2,
  valkey_8_0,
  redis_8,
  valkey_9,
};
inline constexpr Release kBaseline = Release::redis_7_0;

// Server strings whose wording differs between releases. Numbers identify format arguments.
enum class ServerString : std::uint8_t {
  replica,                  // "slave" or "replica"
  node_address,             // 0: ip, 1: port, 2: bus port
  unknown_command,          // 0: name, 1: arguments
  unknown_command_no_args,  // for a command without arguments. 0: name
  unknown_subcommand,       // 0: name, 1: parent command
  setslot_action,
  unknown_source,     // SETSLOT IMPORTING. 0: node id, 1: the preceding argument
  invalid_port,       // MEET. 0: "base" or "bus", 1: the port argument
  invalid_expiry,     // SET
  odd_mset,           // 0: name of the command
  port_out_of_range,  // MEET. 0: address, 1: port
  invalid_database,   // SELECT
  other_database,     // SELECT with a nonzero index
  end_of_info,        // the extra last line of CLUSTER INFO, if any
  server,             // the server name in HELLO
  server_version,
  versions,  // the version lines of INFO
};
// Must refer to the last enumerator.
inline constexpr std::size_t kServerStringCount =
    static_cast<std::size_t>(ServerString::versions) + 1;

struct Dialect {
  std::string name;
  Release release = kBaseline;
  RuleSet rules{};
  std::uint8_t rdb_version = 0;  // of the DUMP payloads and snapshots that a server writes
  bool has(Rule rule) const { return rules[static_cast<std::size_t>(rule)]; }
  // Two rules that matter outside the node. With these, its users need not include rules.h.
  bool uses_handover() const;
  bool replicates_setslot() const;
  Dialect with(Rule rule, bool on) const;  // returns a copy named "...+rule" or "...-rule"
  // Returns true if the release is `ancestor` or derives from it. Intended for tables that record
  // the release that introduced a feature. Handlers should test rules instead.
  bool descends_from(Release ancestor) const;
  std::string_view text(ServerString id) const;  // a format string with {0}, {1} ... placeholders
};

// The dialect of every command that is given neither a dialect nor a server. A scenario file that
// lists its nodes and omits `dialect` gets the baseline instead, so that its expectations keep
// their meaning when this constant moves to a newer release.
inline constexpr const char* kDefaultDialect = "redis-8";
// Valkey 9 with the rules of docs/handover.md. No server implements it, so dialect_names() and
// version_names() omit it.
inline constexpr const char* kHandoverDialect = "handover";

// Looks up a dialect such as "redis-7.0". Suffixes "+RULE" and "-RULE" enable and disable rules, as
// in "redis-7.0-bump-on-import". A server version ("redis-6.2", "redis-7.2.11") gets all rule
// differences that are known for it. Returns nullopt if the name is unknown or a suffix has no
// effect.
std::optional<Dialect> find_dialect(std::string_view name);
std::string strip_switches(std::string_view name);  // "redis-7.0" for "redis-7.0-bump-on-import"
bool is_same_dialect(std::string_view a, std::string_view b);  // compares canonical names
// Returns the release whose rules stand in for a version that the model does not have, such as
// "Redis 8.8.0" for "redis-8.12"; otherwise an empty string.
std::string find_stand_in(std::string_view name);
// Returns a short clause if the model only approximates the named version, such as
// "redis-8.12 modelled as Redis 8.8.0"; otherwise an empty string.
std::string describe_approximation(std::string_view name);
// Returns the RDB version of a release of "redis" or "valkey". `release` is 100 * major + minor.
// SOURCE: RDB_VERSION in src/rdb.h, and the files that Redis 6.2 to 8.8 and Valkey 9 write.
std::uint8_t find_rdb_version(std::string_view product, int release);
// Returns true if a server with RDB version `own` accepts a payload or snapshot of version
// `written`. SOURCE: Redis 7.0.15, verifyDumpPayload; Valkey 9.0.3, rdbIsVersionAccepted.
bool can_load_rdb(std::uint8_t own, std::uint8_t written);
inline constexpr std::uint8_t kLastCommonRdbVersion = 11;  // of Redis and Valkey

std::vector<std::string> dialect_names();  // baseline first
std::vector<std::string> version_names();  // dialect_names(), then the intermediate versions
std::vector<Rule> list_rules();            // those of servers first, then those of the proposal
std::string_view rule_name(Rule rule);     // such as "bump-on-import"
std::string rule_description(Rule rule);   // the summary, and any further sentences
std::optional<Rule> find_rule(std::string_view name);
// Returns true if the rule affects slot ownership. Each such rule decides the verdict of some
// built-in scenario.
bool rule_affects_ownership(Rule rule);
bool is_proposed_rule(Rule rule);            // Only kHandoverDialect has it.
std::vector<Rule> list_handover_premises();  // the rules of servers on which the proposal builds

}  // namespace slotlab::protocol
