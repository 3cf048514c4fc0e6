// The initial epochs that a search tries, and the inputs that it names instead.
#include "tools/check/target/initial_orders.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "models/scenario/load.h"

namespace slotlab {
namespace initial_orders_test {

using Lines = std::vector<std::string>;

constexpr const char* kMove = "operator: {migrate: 7, from: A, to: B}\n";

// Each of `epochs` belongs to a master, and is empty if it is open. A has slot 7.
CheckTarget make_case(const Lines& epochs, const std::string& sections) {
  std::string text = "title: t\ncluster:\n";
  for (std::size_t i = 0; i < epochs.size(); ++i) {
    text += fmt::format("  {}: {{slots: [{}]{}}}\n", scenario::name_master(i),
                        i == 0 ? "7, anchor" : "anchor",
                        epochs[i].empty() ? "" : ", epoch: " + epochs[i]);
  }
  return make_target(scenario::load_text(text + sections, "t"), "redis-8");
}

Lines list_orders(const Lines& epochs, const std::string& sections = kMove) {
  const CheckTarget target = make_case(epochs, sections);
  Lines lines;
  for (const InitialOrder& order : list_epoch_orders(target, /*is_for_proof=*/true).list) {
    const auto current = make_ordered_target(target, order).scenario->current_epoch;
    lines.push_back(fmt::format("{}{}", fmt::join(order.epochs, " "),
                                current ? fmt::format(", current {}", current->value) : ""));
  }
  return lines;
}

Lines list_inputs(const Lines& epochs, const std::string& sections) {
  return map_to_vector(list_unvaried_inputs(make_case(epochs, sections)),
                       &scenario::Assumption::name);
}

TEST(InitialOrders, AddsOnlyNewClassesOfRuns) {
  EXPECT_EQ(list_orders({"", "", ""}).size(), 3u);  // With C as the greatest, B bumps already.
  EXPECT_EQ(list_orders({"", ""}), (Lines{"1 2", "2 1", "1 2, current 3"}));
  EXPECT_EQ(list_orders({"1", ""}), (Lines{"1 2", "1 0", "1 2, current 3"}));
  EXPECT_EQ(list_orders({"2", ""}), (Lines{"2 3", "2 1", "2 3, current 4"}));
  EXPECT_EQ(list_orders({"0", ""}), (Lines{"0 2", "0 2, current 3"}));
  EXPECT_EQ(list_orders({"1", "2"}), (Lines{"1 2"}));
  EXPECT_EQ(list_orders({"", ""}, "views: {A: {migrating: {7: B}}}\n"), (Lines{"1 2", "2 1"}));
}

TEST(UnvariedInputs, NamesTheCurrentEpochIfItDecidesABump) {
  EXPECT_EQ(list_inputs({"1", "2"}, kMove), Lines{"current-epoch"});
  EXPECT_EQ(list_inputs({"2", "1"}, kMove), Lines{});
  EXPECT_EQ(list_inputs({"", ""}, kMove), Lines{"distinct-epochs"});
  EXPECT_EQ(list_inputs({"1", "2"}, std::string(kMove) + "current-epoch: 2\n"), Lines{});
}

TEST(UnvariedInputs, NamesTheOrderOfAToolIfItHasAChoice) {
  const std::string reshard =
      "operator: {tool: reshard 7.0, slot: 7, from: A, to: B}\ncurrent-epoch: 4\n";
  EXPECT_EQ(list_inputs({"3", "2", "1"}, reshard), Lines{});
  EXPECT_EQ(list_inputs({"4", "3", "2", "1"}, reshard), Lines{"tool-order"});
}

TEST(UnvariedInputs, NamesTheFirstNodeOfAToolIfSomeNodeLacksAnother) {
  const std::string fix = "operator: {tool: fix 7.0}\ncurrent-epoch: 2\n";
  EXPECT_EQ(list_inputs({"2", "1"}, fix), Lines{});
  EXPECT_EQ(list_inputs({"2", "1"}, fix + "views: {A: {unknown: [B]}}\n"), Lines{"tool-node"});
  EXPECT_EQ(list_inputs({"2", "1"}, fix + "views: {A: {failed: [B]}}\n"), Lines{"tool-node"});
}

TEST(UnvariedInputs, NamesTheMapOfAClient) {
  const std::string client = "clients: {sessions: {c: {program: [\"SET {41432} 1\"]";
  const std::string with_map = client + ", map: {7: A}}}}\n";
  const Lines epochs = {"2", "1"};
  EXPECT_EQ(list_inputs(epochs, client + "}}}\n"), Lines{"client-maps"});
  EXPECT_EQ(list_inputs(epochs, with_map), Lines{});
}

}  // namespace initial_orders_test
}  // namespace slotlab
