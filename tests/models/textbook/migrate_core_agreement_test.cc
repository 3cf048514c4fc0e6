// Compares the verdicts for MigrateCore's liveness property with reference results from TLC and an
// SCC-based search of the full graph. Covers a fair and an unfair admin, both step orders, all
// initial epochs and each rule disabled, with and without dropping inert messages.
#include <gtest/gtest.h>

#include "models/textbook/migrate_core.h"
#include "sim/explorer.h"

namespace slotlab::textbook {
namespace migrate_core_agreement_test {

// Each string has two verdicts, for an unfair and a fair admin: '+' holds, '-' violated.
struct Row {
  bool right_order;
  InitialEpochs epochs;
  const char* all_on;
  const char* collision_off;
  const char* pins_off;
  const char* bump_off;
};

constexpr Row kAgreementRows[] = {
    {true, InitialEpochs::distinct, "++", "++", "++", "++"},
    {true, InitialEpochs::bc_equal, "++", "++", "++", "++"},
    {true, InitialEpochs::ab_equal, "--", "++", "--", "--"},
    {true, InitialEpochs::all_equal, "--", "-+", "--", "--"},
    {false, InitialEpochs::distinct, "-+", "-+", "-+", "-+"},
    {false, InitialEpochs::bc_equal, "-+", "-+", "-+", "-+"},
    {false, InitialEpochs::ab_equal, "--", "-+", "--", "--"},
    {false, InitialEpochs::all_equal, "--", "-+", "--", "--"},
};

char check_agreement(const MigrateCore& core) {
  const auto space = make_migrate_core(core);
  const sim::ExploreResult result = sim::explore(*space, {});
  switch (result.properties[2].verdict) {
    case sim::Verdict::holds:
      return '+';
    case sim::Verdict::violated:
      return '-';
    case sim::Verdict::bounded:
    case sim::Verdict::inconclusive:
      break;
  }
  return '?';
}

void expect_table(bool drop_inert) {
  for (const Row& row : kAgreementRows) {
    // The full graphs of all-equal have more than a million states each.
    if (!drop_inert && row.epochs == InitialEpochs::all_equal) continue;
    MigrateCore core;
    core.right_order = row.right_order;
    core.epochs = row.epochs;
    core.drop_inert = drop_inert;
    const auto check_variant = [&](MigrateCore variant) {
      std::string text;
      for (const bool fair : {false, true}) {
        variant.fair_admin = fair;
        text += check_agreement(variant);
      }
      return text;
    };
    MigrateCore no_collision = core, no_pins = core, no_bump = core;
    no_collision.collision = false;
    no_pins.importing_pins = false;
    no_bump.bump = false;
    const std::string context = std::string(row.right_order ? "right" : "wrong") +
                                " order, epochs " + std::to_string(static_cast<int>(row.epochs)) +
                                (drop_inert ? ", inert dropped" : "");
    EXPECT_EQ(check_variant(core), row.all_on) << context;
    EXPECT_EQ(check_variant(no_collision), row.collision_off) << context;
    EXPECT_EQ(check_variant(no_pins), row.pins_off) << context;
    EXPECT_EQ(check_variant(no_bump), row.bump_off) << context;
  }
}

TEST(MigrateCoreAgreement, FullSearch) { expect_table(false); }
TEST(MigrateCoreAgreement, WithInertMessagesDropped) { expect_table(true); }

TEST(MigrateCoreAgreement, MatchesExpectedVerdictsUnderFaults) {
  for (const bool right : {true, false}) {
    for (const std::uint8_t crashes : {std::uint8_t{0}, std::uint8_t{1}}) {
      for (const std::uint8_t aborts : {std::uint8_t{0}, std::uint8_t{1}}) {
        for (const bool fair : {false, true}) {
          MigrateCore core;
          core.right_order = right;
          core.max_crashes = crashes;
          core.max_admin_aborts = aborts;
          core.fair_admin = fair;
          const bool holds = right || (aborts == 0 && fair);
          EXPECT_EQ(check_agreement(core), holds ? '+' : '-');
          core.drop_inert = true;
          EXPECT_EQ(check_agreement(core), holds ? '+' : '-');
        }
      }
    }
  }
}

}  // namespace migrate_core_agreement_test
}  // namespace slotlab::textbook
