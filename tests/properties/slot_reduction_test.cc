// Compares the search of a reduced scenario with that of the whole one, on random operations that
// are small enough for both. The whole one comes from expand_ranges(), as that of a timed run does.
#include "tools/check/reduction/slot_reduction.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "models/properties/view.h"
#include "models/scenario/load.h"
#include "models/scenario/ranges.h"
#include "models/scenario/write.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/continuation.h"
#include "tools/check/question/check.h"

namespace slotlab {
namespace slot_reduction_test {

using protocol::Slot;
using scenario::Scenario;

int pick(int low, int high) { return *rc::gen::resize(100, rc::gen::inRange(low, high + 1)); }
bool one_in(int count) { return pick(1, count) == count; }
std::string pick(const std::vector<std::string>& choices) {
  return choices[static_cast<std::size_t>(pick(0, static_cast<int>(choices.size()) - 1))];
}

struct Range {
  int first, last;
  std::string text() const { return fmt::format("{}-{}", first, last); }
  Range pick_part(int min_size) const {
    const int start = pick(first, last - min_size + 1);
    return {start, pick(start + min_size - 1, last)};
  }
};

// A has the slots from 0, and most moves go to B.
class OperationGenerator {
 public:
  std::string generate() {
    std::string text = "title: random\ndialect: " + dialect_ + "\n" + generate_cluster();
    text += "operators:\n  one: {fair: true, " + generate_operator() + "}\n";
    const bool has_second = one_in(4), waits = has_replica_ || !one_in(4);
    if (has_second) {
      text += fmt::format("  two: {{fair: true, {}{}}}\n", waits ? "wait-for: one, " : "",
                          generate_second_operator());
    }
    const bool has_fault = (!has_second || waits) && (has_replica_ || one_in(3));
    if (has_fault) text += "faults: [{" + generate_fault() + "}]\n";
    if (one_in(2)) {  // The default properties often fail for a second reason.
      text += "check: " + pick({"{always: [no-key-loss]}\n", "{always: [no-key-loss]}\n",
                                "{always: [slot-has-owner]}\n",
                                "{eventually-always: [no-open-slots, no-orphaned-keys]}\n"});
    }
    return text + (has_fault || has_second || one_in(2) ? "max-delays: 0\n" : "max-delays: 1\n");
  }

  // Returns correct operators that run one after the other.
  std::string generate_sequence() const {
    const std::string slots = one_in(2) ? moved_.text() : std::to_string(moved_.last);
    std::string text = "title: random\ndialect: " + dialect_ + "\n" + generate_cluster();
    text += "operators:\n  one: {" + (one_in(2) ? generate_tool("B") : "to: B, migrate: " + slots);
    return text + "}\n  two: {wait-for: one, " + generate_tool(pick({"B", "C"})) + "}\n";
  }

 private:
  // The ranges can overlap, and are in no order.
  std::string generate_keys(Range slots) const {
    std::vector<std::string> ranges, entries;
    for (int count = pick(1, 3); count > 0; --count)
      append_if_absent(ranges, (one_in(4) ? slots : slots.pick_part(1)).text());
    if (one_in(3))
      ranges = {Range{slots.last, slots.last}.text(),
                Range{slots.first + 1, slots.last - 1}.pick_part(1).text()};
    if (one_in(5)) ranges.push_back(std::to_string(pick(slots.first, slots.last)));
    for (const std::string& range : ranges)
      entries.push_back(range + ": " + pick({"1", "2", "5", "6"}));
    return join(entries, ", ");
  }

  std::string generate_cluster() const {
    std::string text = fmt::format("cluster:\n  A: {{slots: [{}], keys: {{{}}}}}\n", source_.text(),
                                   generate_keys(source_));
    text += "  B: {slots: [20-23]}\n";
    text += "  C: {slots: [30-33], keys: {" + (one_in(2) ? generate_keys({30, 33}) : "") + "}}\n";
    if (has_replica_) return text + "  A1: {replica-of: A}\n";
    return text + (one_in(5) ? "  D: {slots: [40-43]}\n  E: {slots: [50-53]}\n" : "");
  }

  std::string generate_operator() const {
    const std::string batch = "batch: " + pick({"2", "4", "10"}) + ", ";
    const int kind = pick(1, 10);
    if (kind <= 3) return batch + generate_tool("B");
    if (kind == 4 && moved_.first > 0)  // A drained source would refuse step 5.
      return batch + "to: B, migrate: " + moved_.text();
    if (kind <= 7) return batch + "slots: " + moved_.text() + ", " + generate_steps(false);
    return batch + generate_steps(true);
  }

  std::string generate_tool(const std::string& to) const {
    std::string version = dialect_ == "valkey-9" ? "8.0" : "7.0";
    if (one_in(5)) version = dialect_ == "valkey-9" ? "9.1 atomic" : "8.10";
    if (one_in(3)) {
      const std::string weight = pick({"A: 0", to + ": 2", to + ": 3"});
      return fmt::format("tool: rebalance {}, weights: {{{}}}", version, weight);
    }
    const char* const from = to == "B" && one_in(3) ? "[A, C]" : "A";
    return fmt::format("tool: reshard {}, slots: {}, from: {}, to: {}", version,
                       one_in(3) ? source_.last + 1 : pick(3, 5), from, to);
  }

  // Returns the documented steps, of which some can be omitted, swapped or conditional. If
  // `is_ranged`, each is taken for a range of slots, which can be too small. A procedure that
  // always stops has no verdict, so this one goes on if A refuses step 5.
  std::string generate_steps(bool is_ranged) const {
    std::vector<std::string> steps;
    for (const char* step :
         {"1, to: B, send: CLUSTER SETSLOT # IMPORTING A",
          "2, to: A, send: CLUSTER SETSLOT # MIGRATING B", "3, migrate-keys: #, from: A, to: B",
          "4, to: B, send: CLUSTER SETSLOT # NODE B",
          "5, to: A, send: CLUSTER SETSLOT # NODE B, ignore-errors: ERR"}) {
      const Range range = steps.size() > 1 && one_in(6) ? moved_.pick_part(2) : moved_;
      replace_all(steps.emplace_back(step), "#",
                  is_ranged ? range.text() : std::to_string(moved_.first));
    }
    const int slot = is_ranged ? pick(0, source_.last) : moved_.first;
    const std::vector<std::pair<std::string, std::string>> tests = {
        {fmt::format("CLUSTER COUNTKEYSINSLOT {}", slot), pick({"at least 4", "is 5", "is not 0"})},
        {fmt::format("CLUSTER COUNTKEYSINSLOT {}", slot), "at least 5"},
        {"CLUSTER NODES", fmt::format("owner {} A", slot)},
        {"DBSIZE", pick({"at least 12", "is not 0"})}};
    const auto& [query, condition] = tests[static_cast<std::size_t>(pick(0, 3))];
    const bool has_condition = one_in(2);
    if (has_condition) steps[one_in(2) ? 2 : 3] += ", if: n " + condition;
    if (one_in(8)) std::swap(steps[3], steps[4]);
    if (one_in(4)) steps.pop_back();
    if (one_in(2)) steps.erase(steps.begin() + (one_in(4) ? 3 : 2));
    if (has_condition) steps.insert(steps.begin(), "n, to: A, send: " + query);
    return "steps: [{step: " + join(steps, "}, {step: ") + "}]";
  }

  std::string generate_second_operator() const {
    const int kind = pick(1, 4);
    if (kind == 1) {  // C takes some of the same slots by force.
      return fmt::format(
          "steps: [{{step: x, to: C, send: CLUSTER SETSLOT {} NODE C, ignore-errors: ERR}}]",
          source_.pick_part(2).text());
    }
    if (kind <= 3) return generate_tool(pick({"B", "C"}));
    return fmt::format("steps: [{{step: x, to: B, send: CLUSTER DELSLOTS {}}}]",
                       pick(0, source_.last));
  }

  std::string generate_fault() const {
    if (has_replica_) return pick({"crash: A, restart: never", "failover: A", "crash: A1"});
    return pick({"abort: one", "drop-reply: one", "crash: B", "crash: C, restart: never"});
  }

  const std::string dialect_ = pick({"redis-8", "valkey-9", "redis-7.0"});
  const Range source_ = {0, pick(4, 7)};
  const Range moved_ = one_in(4) ? source_ : source_.pick_part(4);
  const bool has_replica_ = one_in(5);
};

// Reduces the target no further.
Answer find_answer(const CheckTarget& target) {
  SearchOptions options;
  options.adds_clients = false;  // They are searched only in a sample of the runs.
  const Question question{.target = target, .search = options, .timed_runs = TimedRuns::none};
  return make_result(question, run_jobs(question)).decision.answer;
}

// Whether only the number of alike slots can have hidden a failure: `reduced` has a slot of each
// kind that moves, and does not fail even if its slots have all their keys and batches.
bool needs_more_alike_slots(const Scenario& whole, Scenario reduced) {
  const std::map<Slot, std::uint32_t> keys = count_keys(whole);
  const protocol::SlotRanges moved = list_moved_slots(whole);
  std::map<std::vector<bool>, bool> is_kept;  // by kind
  for (const Slot slot : protocol::list_slots(moved)) {
    auto kind = map_to_vector(moved, [&](auto range) { return range.contains(slot); });
    kind.push_back(keys.contains(slot));
    is_kept[kind] |= reduced.find_owner(slot) != nullptr;
  }
  for (const auto& [slot, count] : keys) add_keys(reduced, {{{slot, slot}}, count});
  return std::ranges::all_of(is_kept | std::views::values, std::identity()) &&
         find_answer(make_target(reduced)) != Answer::fail;
}

struct Tally {
  int total = 0, failing = 0, clear = 0, inconclusive = 0, needing_more_slots = 0;
};

void compare_searches(Tally& tally) {
  const std::string text = OperationGenerator().generate();
  RC_LOG() << text;
  const Scenario whole = scenario::load_text(text, "random");
  const Scenario written_out = expand_ranges(whole);
  const bool is_written_out = !find_repeated_slots(written_out).classes.empty() && one_in(3);
  CheckTarget reduced =
      make_target(is_written_out ? written_out : whole, {}, {}, {.max_selectable_slots = 0});
  RC_PRE(is_written_out || !reduced.kept_slots.empty());
  reduce_search(reduced);
  RC_LOG() << "\nis reduced to\n\n" << to_yaml(*reduced.scenario);
  const CheckTarget unreduced = make_target(written_out);
  RC_ASSERT(!unreduced.unreduced);
  const Answer expected = find_answer(unreduced), found = find_answer(reduced);
  RC_LOG() << answer_name(found) << ", but in the whole scenario " << answer_name(expected);
  ++tally.total;
  if (expected == Answer::fail && found != Answer::fail) {
    RC_ASSERT(needs_more_alike_slots(whole, *reduced.scenario));
    ++tally.needing_more_slots;
    fmt::print("This failure needs more alike slots:\n{}", text);
  } else if (expected == Answer::inconclusive || found == Answer::inconclusive) {
    RC_ASSERT(found != Answer::fail);
    ++tally.inconclusive;
  } else {
    RC_ASSERT((found == Answer::fail) == (expected == Answer::fail));
    ++(found == Answer::fail ? tally.failing : tally.clear);
  }
}

TEST(SlotReduction, PreservesFailures) {
  Tally tally;
  ASSERT_TRUE(rc::check([&] { compare_searches(tally); }));
  fmt::print("Of {} scenarios, {} fail, {} do not, {} are inconclusive, and {} need more slots.\n",
             tally.total, tally.failing, tally.clear, tally.inconclusive, tally.needing_more_slots);
  if (tally.total < 500) return;
  // About 40 % fail, and 1 % are inconclusive, so a false alarm is below 1e-6.
  EXPECT_GE(tally.failing, tally.total / 4);
  EXPECT_GE(tally.clear, tally.total / 4);
  EXPECT_LE(tally.inconclusive, tally.total / 20);
  EXPECT_LE(tally.needing_more_slots, tally.total / 50);
}

// Returns the owner of each of `slots` after the run without faults and delays, as B sees it.
std::vector<std::string> list_final_owners(const CheckTarget& target,
                                           const std::vector<Slot>& slots) {
  Continuation run(target);
  RC_ASSERT(run.finish(/*is_fair_only=*/false, [](sim::Action) {}));
  std::vector<std::string> owners;
  run.visit([&](const sim::SystemView& view) {
    const auto& roles = *target.roles;
    const auto& config = properties::node_state(view, roles.nodes[1]).config;
    for (const Slot slot : slots)
      owners.push_back(roles.directory[config.owner[*roles.slots.find_class(slot)]].name);
  });
  return owners;
}

// A verdict seldom shows that a tool has moved the wrong slots, or has drained a master.
RC_GTEST_PROP(SlotReduction, ToolsMoveTheSameSlots, ()) {
  const std::string text = OperationGenerator().generate_sequence();
  RC_LOG() << text;
  const Scenario whole = scenario::load_text(text, "random");
  const CheckTarget reduced = make_target(whole, {}, {}, {.max_selectable_slots = 0});
  std::vector<Slot> kept;
  for (const auto& node : reduced.scenario->nodes) append_range(kept, list_owned_slots(node));
  RC_ASSERT(list_final_owners(reduced, kept) ==
            list_final_owners(make_target(expand_ranges(whole)), kept));
}

}  // namespace slot_reduction_test
}  // namespace slotlab
