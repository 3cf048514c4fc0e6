// Tests the version matrix of ownership rules, and dialect and rule lookup by name.
#include "models/protocol/dialect.h"

#include <gtest/gtest.h>

#include <set>

#include "models/protocol/rules.h"

namespace slotlab::protocol {
namespace dialect_test {

// Returns one character per release: 'y' if it has the rule, otherwise '-'.
std::string versions(Rule rule) {
  std::string found;
  for (const char* name :
       {"redis-3.0", "redis-7.0", "redis-7.2", "valkey-8.0", "redis-8", "valkey-9"}) {
    found += find_dialect(name).value().has(rule) ? 'y' : '-';
  }
  return found;
}

TEST(Dialects, ListBaselineFirst) {
  EXPECT_EQ(dialect_names(), (std::vector<std::string>{"redis-7.0", "redis-3.0", "redis-7.2",
                                                       "valkey-8.0", "redis-8", "valkey-9"}));
  EXPECT_EQ(find_dialect("valkey-8.0")->release, Release::valkey_8_0);
}

TEST(Dialects, MatchOwnershipRuleMatrix) {
  const std::vector<std::pair<Rule, std::string>> matrix = {
      {Rule::setslot_checks_replica_target, "-yyyyy"},
      {Rule::broadcast_after_import, "-yyyyy"},
      {Rule::last_slot_demotes_source, "-yyyyy"},
      {Rule::importing_slot_pinned, "yyy-y-"},
      {Rule::not_claiming_remembered, "-yyyyy"},
      {Rule::delslot_clears_not_claiming, "--yyyy"},
      {Rule::addslot_clears_not_claiming, "---yyy"},
      {Rule::update_masks_not_claiming, "-yyyyy"},
      {Rule::bus_clears_migrating, "---y-y"},
      {Rule::auto_finalise_import, "---y-y"},
      {Rule::setslot_replicated_first, "---y-y"},
      {Rule::foreign_keys_mark_importing, "yyy---"},
      {Rule::dirty_deletion_propagated, "--yyyy"},
      {Rule::same_shard_keeps_slots, "---yyy"},
      {Rule::replica_header_raises_epoch, "yyy-y-"},
      {Rule::update_to_replicas, "yyy-y-"},
      {Rule::vote_persisted, "-yyyyy"},
      {Rule::votes_survive_reparenting, "yyy-y-"},
      {Rule::forget_gossiped, "--yyyy"},
      {Rule::config_file_atomic, "--yyyy"},
      {Rule::single_master_marks_fail, "--yyyy"},
      {Rule::slotless_master_failover, "---y-y"},
      {Rule::failover_moves_slots, "----yy"},
      {Rule::denied_vote_updates, "-----y"},
  };
  for (const auto& [rule, expected] : matrix)
    EXPECT_EQ(versions(rule), expected) << rule_name(rule);
}

TEST(Dialects, TrackReleaseAncestry) {
  const Dialect redis = find_dialect("redis-7.2-bump-on-import").value();
  EXPECT_TRUE(redis.descends_from(Release::redis_7_2));
  EXPECT_TRUE(redis.descends_from(Release::redis_3_0));
  EXPECT_FALSE(redis.descends_from(Release::valkey_8_0));
}

TEST(Dialects, AreFoundByServerVersion) {
  const std::pair<const char*, const char*> cases[] = {
      {"redis-5.0.14", "redis-3.0"},
      {"redis-6.2.14", "redis-6.2.8"},
      {"redis-7.0.1", "redis-7.0.2"},
      {"redis-7.0.11", "redis-7.0.12"},
      {"redis-7.0.13", "redis-7.0"},
      {"redis-7.2.1", "redis-7.2.3"},
      {"redis-7.2.6", "redis-7.2"},
      {"redis-7.2.7", "redis-7.2.11"},
      {"redis-7.2.12", "redis-7.2.11"},
      {"redis-7.4.0", "redis-7.4"},
      {"redis-8.4.1", "redis-8.4"},
      {"redis-8.10", "redis-8.8"},
      {"valkey-9.0.3", "valkey-9.0"},
      {"valkey-10.0.0", "valkey-9"},
      {"redis-6.2.6-bump-on-import", "redis-6.2-bump-on-import"}};
  for (const auto& [version, dialect] : cases) {
    ASSERT_TRUE(find_dialect(version).has_value()) << version;
    EXPECT_EQ(find_dialect(version)->name, dialect);
    EXPECT_TRUE(is_same_dialect(version, dialect));
  }
  EXPECT_FALSE(is_same_dialect("redis-7.2", "redis-7.2.11"));
  EXPECT_TRUE(is_same_dialect("redis-8-shard-ids", "redis-8.8.0-shard-ids"));
  EXPECT_FALSE(is_same_dialect("redis-8", "redis-8.8.0-shard-ids"));
  for (const char* unknown :
       {"", "7.4.7", "redis-2.8.0", "redis", "redis-", "valkey-6.2", "valkey-6", "redis-6.2.x",
        "redis-7.4.", "redis-7.4.7.1", "other-7.4.7"}) {
    EXPECT_FALSE(find_dialect(unknown).has_value()) << unknown;
  }
}

TEST(Dialects, ReportAVersionThatSelectsThem) {
  for (const std::string& name : version_names()) {
    const std::string version(find_dialect(name).value().text(ServerString::server_version));
    EXPECT_EQ(find_dialect(name.substr(0, name.find('-') + 1) + version).value().name, name);
  }
}

TEST(Dialects, ReportApproximatedVersions) {
  for (const char* exact : {"redis-7.0", "redis-7.0.15", "redis-7.2.6", "redis-7.2.11", "redis-7.4",
                            "redis-8.6", "valkey-9.1.0-shard-ids"}) {
    EXPECT_EQ(describe_approximation(exact), "") << exact;
  }
  EXPECT_EQ(describe_approximation("redis-8.10-bump-on-import"),
            "redis-8.10 modelled as Redis 8.8.0");
  EXPECT_EQ(describe_approximation("valkey-9.0.1"), "valkey-9.0.1 modelled as Valkey 9.0.3");
  EXPECT_EQ(describe_approximation("redis-7.2"),
            "redis-7.2 modelled as Redis 7.2.6 (redis-7.2.11 behaves differently)");
  for (const char* approximated : {"redis-6.2.5", "redis-7.0.1", "redis-7.2.8", "valkey-8.1"}) {
    EXPECT_NE(describe_approximation(approximated), "") << approximated;
  }
}

TEST(Dialects, DefineEveryServerString) {
  for (const std::string& name : dialect_names()) {
    const Dialect dialect = find_dialect(name).value();
    // asserts if missing
    for (std::size_t i = 0; i < kServerStringCount; ++i) dialect.text(static_cast<ServerString>(i));
  }
  EXPECT_EQ(find_dialect("redis-7.2")->text(ServerString::invalid_port),
            "Invalid {0} port specified: {1}");
  EXPECT_EQ(find_dialect("valkey-8.0")->text(ServerString::invalid_port),
            find_dialect("redis-7.2")->text(ServerString::invalid_port));
}

TEST(Rules, HaveUniqueNamesAndDescriptions) {
  std::set<std::string_view> names;
  for (std::size_t i = 0; i < kRuleCount; ++i) {
    const auto rule = static_cast<Rule>(i);
    EXPECT_TRUE(names.insert(rule_name(rule)).second) << rule_name(rule);
    EXPECT_EQ(find_rule(rule_name(rule)), rule);
    EXPECT_EQ(rule_name(rule).find('_'), std::string_view::npos);
    EXPECT_TRUE(rule_description(rule).ends_with('.')) << rule_name(rule);
  }
  EXPECT_EQ(find_rule("no-such-rule"), std::nullopt);
}

TEST(Rules, CanBeSwitchedOnACopy) {
  const Dialect base = find_dialect("redis-7.0").value();
  const Dialect changed =
      base.with(Rule::auto_finalise_import, true).with(Rule::bump_on_import, false);
  EXPECT_EQ(changed.name, "redis-7.0+auto-finalise-import-bump-on-import");
  EXPECT_TRUE(changed.has(Rule::auto_finalise_import));
  EXPECT_FALSE(changed.has(Rule::bump_on_import));
  EXPECT_FALSE(base.has(Rule::auto_finalise_import));
}

TEST(Rules, CanBeSwitchedByName) {
  const Dialect base = find_dialect("redis-7.0").value();
  for (std::size_t i = 0; i < kRuleCount; ++i) {
    for (std::size_t j = 0; j < kRuleCount; ++j) {
      const auto first = static_cast<Rule>(i);
      const auto second = static_cast<Rule>(j);
      Dialect changed = base.with(first, !base.has(first));
      if (i != j) changed = changed.with(second, !base.has(second));
      const auto found = find_dialect(changed.name);
      ASSERT_TRUE(found.has_value()) << changed.name;
      EXPECT_EQ(found->rules, changed.rules) << changed.name;
      EXPECT_EQ(found->name, changed.name);
    }
  }
  for (const char* bad : {"redis-7.0-", "redis-7.0+", "redis-7.0-no-such-rule",
                          "redis-7.0bump-on-import", "redis-7.0+bump-on-import",
                          "redis-7.0-bump-on-import-bump-on-import", "redis-7.0-bump-on-imports"}) {
    EXPECT_FALSE(find_dialect(bad).has_value()) << bad;
  }
}

}  // namespace dialect_test
}  // namespace slotlab::protocol
