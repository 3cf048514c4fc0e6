// Tables of per-release rule changes, intermediate versions and version-specific strings.
#include "models/protocol/dialect.h"

#include <initializer_list>

#include "models/protocol/rules.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::protocol {
namespace {

constexpr std::uint8_t kFirstValkeyRdbVersion = 80;

constexpr RuleSet add_rules(RuleSet set, std::initializer_list<Rule> rules) {
  for (const Rule rule : rules) set[static_cast<std::size_t>(rule)] = true;
  return set;
}
constexpr RuleSet make_rule_set(std::initializer_list<Rule> rules) { return add_rules({}, rules); }

struct ReleaseRow {
  Release release;
  std::string_view name;
  std::optional<Release> parent;
  RuleSet added;    // rules added since the parent
  RuleSet removed;  // rules removed since the parent
};

// Indexed by Release. Parents precede their children.
constexpr std::array<ReleaseRow, 6> kReleases = {{
    {Release::redis_3_0,
     "redis-3.0",
     std::nullopt,
     make_rule_set({Rule::importing_slot_pinned, Rule::bump_on_import,
                    Rule::epoch_collision_resolved, Rule::update_to_stale_sender,
                    Rule::update_to_replicas, Rule::foreign_keys_mark_importing,
                    Rule::replica_header_raises_epoch, Rule::votes_survive_reparenting,
                    Rule::votes_rate_limited, Rule::cluster_down_checked_first,
                    Rule::replica_reads_by_flag, Rule::todo_read_live}),
     {}},
    {Release::redis_7_0, "redis-7.0", Release::redis_3_0,
     make_rule_set({Rule::not_claiming_remembered,
                    Rule::update_masks_not_claiming,
                    Rule::broadcast_after_import,
                    Rule::setslot_checks_replica_target,
                    Rule::last_slot_demotes_source,
                    Rule::demote_only_if_all_claimed,
                    Rule::follow_grand_master,
                    Rule::vote_persisted,
                    Rule::replicas_broadcast_fail,
                    Rule::replica_epoch_is_masters,
                    Rule::ask_with_missing_keys_tryagain,
                    Rule::exec_reroutes,
                    Rule::immediate_manual_failover,
                    Rule::gossip_adds_nodes,
                    Rule::migrate_ttl_per_key,
                    Rule::subcommands_in_table,
                    Rule::extended_command_options,
                    Rule::slots_parsed_first,
                    Rule::slots_listed_in_order,
                    Rule::resync_across_failover,
                    Rule::longer_strings_embedded}),
     make_rule_set(
         {Rule::cluster_down_checked_first, Rule::replica_reads_by_flag, Rule::todo_read_live})},
    {Release::redis_7_2,
     "redis-7.2",
     Release::redis_7_0,
     make_rule_set({Rule::delslot_clears_not_claiming, Rule::dirty_deletion_propagated,
                    Rule::forget_gossiped, Rule::config_file_atomic, Rule::single_master_marks_fail,
                    Rule::first_eval_counts_zero_masters, Rule::shard_ids,
                    Rule::wait_covers_own_writes}),
     {}},
    {Release::valkey_8_0, "valkey-8.0", Release::redis_7_2,
     make_rule_set({Rule::addslot_clears_not_claiming, Rule::bus_clears_migrating,
                    Rule::open_slots_follow_failover, Rule::auto_finalise_import,
                    Rule::setslot_replicated_first, Rule::same_shard_keeps_slots,
                    Rule::slotless_master_failover, Rule::equal_offsets_ranked_by_id,
                    Rule::reports_need_slots, Rule::same_shard_keeps_open_slots,
                    Rule::demote_within_shard, Rule::grand_master_at_role_change,
                    Rule::promotion_always_updates, Rule::replicate_broadcasts,
                    Rule::replicas_know_open_slots, Rule::setslot_takes_timeout}),
     make_rule_set({Rule::importing_slot_pinned, Rule::update_to_replicas,
                    Rule::demote_only_if_all_claimed, Rule::follow_grand_master,
                    Rule::foreign_keys_mark_importing, Rule::replica_header_raises_epoch,
                    Rule::votes_survive_reparenting})},
    {Release::redis_8, "redis-8", Release::redis_7_2,
     make_rule_set({Rule::addslot_clears_not_claiming, Rule::same_shard_keeps_slots,
                    Rule::failover_moves_slots, Rule::epoch_change_broadcast, Rule::crossslot_first,
                    Rule::unowned_keys_hidden}),
     make_rule_set({Rule::foreign_keys_mark_importing})},
    {Release::valkey_9, "valkey-9", Release::valkey_8_0,
     make_rule_set({Rule::failover_moves_slots,
                    Rule::stale_role_ignored,
                    Rule::epoch_change_broadcast,
                    Rule::denied_vote_updates,
                    Rule::no_vote_after_restart,
                    Rule::failed_masters_ranked,
                    Rule::short_election_delay,
                    Rule::best_replica_skips_delay,
                    Rule::promotion_checks_keys,
                    Rule::meet_without_inbound_link,
                    Rule::setslot_not_to_self,
                    Rule::crossslot_first,
                    Rule::exec_checks_key_presence,
                    Rule::demotion_keeps_blocked_clients,
                    Rule::granted_slot_accepts_any_claim,
                    Rule::snapshot_matches_replica,
                    Rule::forced_failover_immediate,
                    Rule::suspicion_counts_reports,
                    Rule::any_report_checks_quorum,
                    Rule::failed_node_ignores_reports,
                    Rule::replica_shard_is_masters,
                    Rule::stale_election_restarts,
                    Rule::empty_master_deletes_keys}),
     make_rule_set({Rule::votes_rate_limited})},
}};

constexpr const ReleaseRow& row(Release release) {
  return kReleases[static_cast<std::size_t>(release)];
}

constexpr RuleSet compute_rules(const ReleaseRow& release) {
  if (!release.parent) return release.added;
  RuleSet rules = compute_rules(row(*release.parent));
  for (std::size_t i = 0; i < kRuleCount; ++i)
    rules[i] = (rules[i] && !release.removed[i]) || release.added[i];
  return rules;
}

constexpr bool is_release_table_valid() {
  for (std::size_t r = 0; r < kReleases.size(); ++r) {
    const ReleaseRow& release = kReleases[r];
    if (static_cast<std::size_t>(release.release) != r) return false;
    if (release.parent && *release.parent >= release.release) return false;
    const RuleSet before = release.parent ? compute_rules(row(*release.parent)) : RuleSet{};
    for (std::size_t i = 0; i < kRuleCount; ++i) {
      if ((release.added[i] && before[i]) || (release.removed[i] && !before[i])) return false;
    }
  }
  return true;
}
static_assert(is_release_table_valid(),
              "a release may only add rules that its parent lacks and remove rules that it has");

using Version = std::array<std::uint32_t, 3>;  // major, minor, patch

// A range of server versions with the same rules. It ends where the product's next row begins.
struct VersionRow {
  std::string_view name;  // dialect name
  Version first;
  std::string_view modelled;  // the version that the model represents and reports
  Release base;
  RuleSet flipped = {};          // relative to `base`
  std::string_view caveat = {};  // a known limit of the model of `modelled`
  std::string_view family = {};  // a row that differs so little that its expectations apply
};

// SOURCE: src/cluster.c at the Redis tags from 6.0.0 to 7.2.6.
constexpr RuleSet kAddedAfter7_0_12 =
    make_rule_set({Rule::not_claiming_remembered, Rule::update_masks_not_claiming});
constexpr RuleSet kAddedAfter7_0_2 = add_rules(
    kAddedAfter7_0_12, {Rule::ask_with_missing_keys_tryagain, Rule::replica_reloads_masters_epoch});
constexpr RuleSet kAddedAfter6_2 =
    add_rules(kAddedAfter7_0_2,
              {Rule::setslot_checks_replica_target, Rule::last_slot_demotes_source,
               Rule::follow_grand_master, Rule::subcommands_in_table, Rule::slots_parsed_first});
constexpr RuleSet kAddedAfter6_0 =
    add_rules(kAddedAfter6_2, {Rule::broadcast_after_import, Rule::immediate_manual_failover});
// SOURCE: transcripts of Redis 7.2.11 and 7.4.7.
constexpr RuleSet kFailoverInShard =
    make_rule_set({Rule::same_shard_keeps_slots, Rule::failover_moves_slots});

constexpr std::string_view kUntested = "not conformance-tested";

// In ascending order within each product.
constexpr VersionRow kVersions[] = {
    {"redis-3.0", {3, 0, 0}, "3.0.7", Release::redis_3_0},
    {"redis-6.0", {6, 0, 0}, "6.0.20", Release::redis_7_0, kAddedAfter6_0, kUntested},
    {"redis-6.2",
     {6, 2, 0},
     "6.2.6",
     Release::redis_7_0,
     add_rules(kAddedAfter6_2, {Rule::failover_pause_persists})},
    {"redis-6.2.8", {6, 2, 8}, "6.2.8", Release::redis_7_0, kAddedAfter6_2, kUntested, "redis-6.2"},
    {"redis-7.0.2", {7, 0, 0}, "7.0.2", Release::redis_7_0, kAddedAfter7_0_2, kUntested},
    {"redis-7.0.12", {7, 0, 3}, "7.0.12", Release::redis_7_0, kAddedAfter7_0_12, kUntested},
    {"redis-7.0", {7, 0, 13}, "7.0.15", Release::redis_7_0},
    {"redis-7.2.3",
     {7, 2, 0},
     "7.2.3",
     Release::redis_7_2,
     make_rule_set({Rule::delslot_clears_not_claiming, Rule::single_master_marks_fail}),
     kUntested},
    {"redis-7.2.4",
     {7, 2, 4},
     "7.2.4",
     Release::redis_7_2,
     make_rule_set({Rule::single_master_marks_fail}),
     {},
     "redis-7.2"},
    {"redis-7.2", {7, 2, 5}, "7.2.6", Release::redis_7_2},
    // It is not known which release after 7.2.6 brought these rules. They can lose a slot, so the
    // releases in between are assumed to have them.
    {"redis-7.2.11", {7, 2, 7}, "7.2.11", Release::redis_7_2, kFailoverInShard},
    {"redis-7.4", {7, 4, 0}, "7.4.7", Release::redis_7_2, kFailoverInShard},
    {"redis-8.0", {8, 0, 0}, "8.0.0", Release::redis_7_2, kFailoverInShard, kUntested},
    {"redis-8.2",
     {8, 2, 0},
     "8.2.0",
     Release::redis_7_2,
     add_rules(kFailoverInShard, {Rule::addslot_clears_not_claiming}),
     kUntested},
    {"redis-8.4",
     {8, 4, 0},
     "8.4.0",
     Release::redis_8,
     make_rule_set({Rule::epoch_change_broadcast}),
     kUntested},
    {"redis-8", {8, 6, 0}, "8.6.2", Release::redis_8},
    {"redis-8.8",
     {8, 8, 0},
     "8.8.0",
     Release::redis_8,
     make_rule_set({Rule::export_waits_for_trim, Rule::pause_timeout_names_limit}),
     {},
     "redis-8"},
    {"valkey-7.2", {7, 2, 0}, "7.2.6", Release::redis_7_2, {}, kUntested},
    {"valkey-8.0", {8, 0, 0}, "8.0.1", Release::valkey_8_0},
    {"valkey-8.1",
     {8, 1, 0},
     "8.1.0",
     Release::valkey_8_0,
     make_rule_set({Rule::stale_role_ignored, Rule::epoch_change_broadcast,
                    Rule::denied_vote_updates, Rule::failed_masters_ranked,
                    Rule::meet_without_inbound_link, Rule::votes_rate_limited,
                    Rule::stale_election_restarts, Rule::empty_master_deletes_keys}),
     kUntested},
    {"valkey-9.0",
     {9, 0, 0},
     "9.0.3",
     Release::valkey_9,
     make_rule_set({Rule::no_vote_after_restart, Rule::best_replica_skips_delay,
                    Rule::setslot_not_to_self, Rule::snapshot_matches_replica})},
    {"valkey-9", {9, 1, 0}, "9.1.0", Release::valkey_9},
};

constexpr VersionRow kHandover = {
    kHandoverDialect,
    {9, 1, 0},
    "9.1.0",
    Release::valkey_9,
    make_rule_set({Rule::slot_records, Rule::epochs_per_shard, Rule::source_hands_over,
                   Rule::target_pinned, Rule::setslot_waits_for_shard,
                   Rule::restore_waits_for_shard, /*without*/ Rule::forget_gossiped})};

// The wording of a server string from release `since` onwards. Braces are format placeholders.
struct TextRow {
  ServerString text;
  Release since;
  std::string_view wording;
};

constexpr TextRow kTextRows[] = {
    {ServerString::replica, Release::redis_3_0, "slave"},
    {ServerString::replica, Release::redis_7_0, "replica"},
    {ServerString::node_address, Release::redis_3_0, "{0}:{1}"},
    {ServerString::node_address, Release::redis_7_0, "{0}:{1}@{2}"},
    {ServerString::unknown_command, Release::redis_3_0, "unknown command '{0}'"},
    {ServerString::unknown_command, Release::redis_7_0,
     "unknown command '{0}', with args beginning with: {1}"},
    {ServerString::unknown_command_no_args, Release::redis_3_0, "unknown command '{0}'"},
    {ServerString::unknown_command_no_args, Release::redis_7_0,
     "unknown command '{0}', with args beginning with: "},
    {ServerString::unknown_command_no_args, Release::redis_8, "unknown command '{0}'"},
    {ServerString::unknown_subcommand, Release::redis_3_0,
     "Wrong CLUSTER subcommand or number of arguments"},
    {ServerString::unknown_subcommand, Release::redis_7_0,
     "unknown subcommand '{0}'. Try {1} HELP."},
    {ServerString::setslot_action, Release::redis_3_0,
     "Invalid CLUSTER SETSLOT action or number of arguments"},
    {ServerString::setslot_action, Release::redis_7_0,
     "Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP"},
    // Redis 3.0 prints the wrong argument here.
    {ServerString::unknown_source, Release::redis_3_0, "I don't know about node {1}"},
    {ServerString::unknown_source, Release::redis_7_0, "I don't know about node {0}"},
    {ServerString::invalid_port, Release::redis_3_0, "Invalid TCP port specified: {1}"},
    {ServerString::invalid_port, Release::redis_7_0, "Invalid TCP {0} port specified: {1}"},
    {ServerString::invalid_port, Release::redis_7_2, "Invalid {0} port specified: {1}"},
    {ServerString::port_out_of_range, Release::redis_3_0,
     "Invalid node address specified: {0}:{1}"},
    {ServerString::port_out_of_range, Release::valkey_9, "Port number is out of range"},
    {ServerString::invalid_expiry, Release::redis_3_0, "invalid expire time in SET"},
    {ServerString::invalid_expiry, Release::redis_7_0, "invalid expire time in 'set' command"},
    {ServerString::odd_mset, Release::redis_3_0, "wrong number of arguments for MSET"},
    {ServerString::odd_mset, Release::redis_7_0, "wrong number of arguments for '{0}' command"},
    {ServerString::invalid_database, Release::redis_3_0, "invalid DB index"},
    {ServerString::invalid_database, Release::redis_7_0, "value is not an integer or out of range"},
    {ServerString::other_database, Release::redis_3_0, "SELECT is not allowed in cluster mode"},
    {ServerString::other_database, Release::valkey_9, "DB index is out of range"},
    {ServerString::end_of_info, Release::redis_3_0, ""},
    {ServerString::end_of_info, Release::redis_7_0,
     "total_cluster_links_buffer_limit_exceeded:0\r\n"},
    {ServerString::server, Release::redis_3_0, "redis"},
    {ServerString::server, Release::valkey_8_0, "valkey"},
    {ServerString::versions, Release::redis_3_0, "redis_version:{0}\r\n"},
    {ServerString::versions, Release::valkey_8_0,
     "redis_version:7.2.4\r\nserver_name:valkey\r\nvalkey_version:{0}\r\n"},
};

// Returns the rule with the longest name that is a prefix of `text` and is followed by '+', '-' or
// the end.
std::optional<Rule> match_rule_prefix(std::string_view text) {
  std::optional<Rule> best;
  for (std::size_t i = 0; i < kRuleCount; ++i) {
    const auto rule = static_cast<Rule>(i);
    const std::string_view name = rule_name(rule);
    if (!text.starts_with(name)) continue;
    const std::string_view rest = text.substr(name.size());
    if (!rest.empty() && rest[0] != '+' && rest[0] != '-') continue;
    if (!best || name.size() > rule_name(*best).size()) best = rule;
  }
  return best;
}

// Applies suffixes such as "+rule-a-rule-b" to `base`. Returns nullopt if a suffix is unknown or
// has no effect.
std::optional<Dialect> apply_switches(Dialect base, std::string_view switches) {
  while (!switches.empty()) {
    const bool on = switches[0] == '+';
    if (!on && switches[0] != '-') return std::nullopt;
    const auto rule = match_rule_prefix(switches.substr(1));
    if (!rule || base.has(*rule) == on) return std::nullopt;
    base = base.with(*rule, on);
    switches.remove_prefix(1 + rule_name(*rule).size());
  }
  return base;
}

// A dialect name, split: "redis-7.4.2+some-rule" is "redis-", "7.4.2" and "+some-rule".
struct ParsedName {
  std::string_view product, number, switches;
  const VersionRow* row = nullptr;  // null if the version is unknown
};

// Accepts the name of a row; a major version; a minor version of a row that is named after a major
// one ("8.8"); and any full version, as a server reports it, that is not older than the product's
// first row.
ParsedName parse_name(std::string_view name) {
  if (name.starts_with(kHandover.name)) {
    return {"valkey-", kHandover.modelled, name.substr(kHandover.name.size()), &kHandover};
  }
  const std::size_t number_at = name.find('-') + 1;  // 0 without a dash
  const std::string_view base = name.substr(0, name.find_first_of("+-", number_at));
  ParsedName parsed{name.substr(0, number_at), base.substr(number_at), name.substr(base.size())};
  parsed.row = find_by(kVersions, &VersionRow::name, base);
  if (parsed.row != nullptr) return parsed;

  const auto parts = split(parsed.number, '.');
  Version version{};
  if (number_at == 0 || parts.size() > version.size()) return {};
  if (parts.size() == 1) {  // the last row of a major version
    parsed.row = find_last_if(kVersions, [&](const VersionRow& each) {
      return each.name.starts_with(std::string(base) + ".");
    });
    return parsed.row ? parsed : ParsedName{};
  }
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const auto part = read_digits<std::uint32_t>(parts[i]);
    if (!part) return {};
    version[i] = *part;
  }
  bool known = parts.size() == version.size();
  for (const VersionRow& each : kVersions) {
    if (each.name.starts_with(parsed.product) && each.first <= version) parsed.row = &each;
    known = known || each.name == base.substr(0, base.find('.'));
  }
  return known ? parsed : ParsedName{};
}

std::string find_family_name(const Dialect& dialect) {
  const ParsedName parsed = parse_name(dialect.name);
  if (parsed.row->family.empty()) return dialect.name;
  return std::string(parsed.row->family).append(parsed.switches);
}

}  // namespace

Dialect Dialect::with(Rule rule, bool on) const {
  Dialect copy = *this;
  copy.rules[static_cast<std::size_t>(rule)] = on;
  copy.name += on ? '+' : '-';
  copy.name += rule_name(rule);
  return copy;
}

bool Dialect::descends_from(Release ancestor) const {
  std::optional<Release> current = release;
  while (current && *current != ancestor) current = row(*current).parent;
  return current.has_value();
}

std::string_view Dialect::text(ServerString id) const {
  if (id == ServerString::server_version) {
    const VersionRow* version = parse_name(name).row;
    SIM_ASSERT(version != nullptr, name);
    return version->modelled;
  }
  if (id == ServerString::unknown_subcommand && name.starts_with("redis-6.")) {
    return "Unknown subcommand or wrong number of arguments for '{0}'. Try {1} HELP.";
  }
  for (std::optional<Release> current = release; current; current = row(*current).parent) {
    for (const TextRow& each : kTextRows) {
      if (each.text == id && each.since == *current) return each.wording;
    }
  }
  SIM_ASSERT(false, std::string("server string is not defined for this release"));
}

std::optional<Dialect> find_dialect(std::string_view name) {
  const ParsedName parsed = parse_name(name);
  if (parsed.row == nullptr) return std::nullopt;
  RuleSet rules = compute_rules(row(parsed.row->base));
  for (std::size_t i = 0; i < kRuleCount; ++i) rules[i] = rules[i] != parsed.row->flipped[i];
  const auto release = static_cast<int>(100 * parsed.row->first[0] + parsed.row->first[1]);
  const std::string_view product = parsed.product.substr(0, parsed.product.size() - 1);
  const std::uint8_t rdb_version = find_rdb_version(product, release);
  return apply_switches({std::string(parsed.row->name), parsed.row->base, rules, rdb_version},
                        parsed.switches);
}

std::uint8_t find_rdb_version(std::string_view product, int release) {
  if (product == "valkey") return release >= 900 ? kFirstValkeyRdbVersion : kLastCommonRdbVersion;
  constexpr std::pair<int, std::uint8_t> kSince[] = {{808, 14}, {806, 13}, {704, 12}, {702, 11},
                                                     {700, 10}, {500, 9},  {400, 8},  {302, 7}};
  for (const auto& [first_release, version] : kSince) {
    if (release >= first_release) return version;
  }
  return 6;
}

bool can_load_rdb(std::uint8_t own, std::uint8_t written) {
  const bool is_foreign = own >= kFirstValkeyRdbVersion && written < kFirstValkeyRdbVersion &&
                          written > kLastCommonRdbVersion;
  return written <= own && !is_foreign;
}

std::string strip_switches(std::string_view name) {
  return std::string(name.substr(0, name.size() - parse_name(name).switches.size()));
}

bool is_same_dialect(std::string_view a, std::string_view b) {
  const auto first = find_dialect(a);
  const auto second = find_dialect(b);
  return first && second && find_family_name(*first) == find_family_name(*second);
}

std::string find_stand_in(std::string_view name) {
  const ParsedName parsed = parse_name(name);
  if (parsed.row == nullptr) return {};
  const std::string modelled(parsed.row->modelled);
  if ((modelled + ".").starts_with(std::string(parsed.number) + ".")) return {};
  return (parsed.product == "redis-" ? "Redis " : "Valkey ") + modelled;
}

std::string describe_approximation(std::string_view name) {
  const ParsedName parsed = parse_name(name);
  if (parsed.row == nullptr) return {};
  if (parsed.row == &kHandover) return "handover is a proposal that no server implements";
  const std::string number(parsed.number), modelled(parsed.row->modelled);
  const std::string given = std::string(parsed.product) + number;
  std::string caveat(parsed.row->caveat);
  // "redis-7.2" also covers later patch releases, which have a row of their own.
  const VersionRow* next = parsed.row + 1;
  if (next != std::end(kVersions) && next->family.empty() && next->name.starts_with(given + ".")) {
    caveat = std::string(next->name) + " behaves differently";
  }
  if (caveat.empty() && find_stand_in(name).empty()) return {};
  if (number == modelled) return given + " " + caveat;
  return given + " modelled as " + (parsed.product == "redis-" ? "Redis " : "Valkey ") + modelled +
         (caveat.empty() ? "" : " (" + caveat + ")");
}

std::vector<std::string> dialect_names() {
  std::vector<std::string> names = {std::string(row(kBaseline).name)};
  for (const ReleaseRow& each : kReleases) {
    if (each.release != kBaseline) names.emplace_back(each.name);
  }
  return names;
}

std::vector<std::string> version_names() {
  std::vector<std::string> names = dialect_names();
  for (const VersionRow& each : kVersions) {
    if (each.name != row(each.base).name) names.emplace_back(each.name);
  }
  return names;
}

}  // namespace slotlab::protocol
