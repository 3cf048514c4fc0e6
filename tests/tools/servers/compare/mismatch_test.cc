// How the records of two sides are compared.
#include "tools/servers/compare/mismatch.h"

#include <gtest/gtest.h>

namespace slotlab::compare {
namespace mismatch_test {

Record make_record(std::vector<replay::ObservedValue> observations) {
  return {.events = std::vector<RecordedEvent>(3), .observations = std::move(observations)};
}

Record make_crash(std::size_t event, const std::string& text) {
  Record record = make_record({});
  record.end = {event, "A", {FieldKind::crash, "process"}, text, "runs"};
  return record;
}

TEST(Mismatch, OfTwoErrorTextsCannotCauseALaterOne) {
  Mismatch mismatch{.node = "A",
                    .field = {FieldKind::reply, "reply to SET"},
                    .old_value = "ERR a",
                    .new_value = "ERR b"};
  EXPECT_FALSE(mismatch.affects_state());
  mismatch.new_value = "OK";
  EXPECT_TRUE(mismatch.affects_state());
}

TEST(Mismatch, OfALongerAndAShorterTtlHaveDifferentSymptoms) {
  const auto symptom = [](const char* name, const char* ttl) {
    replay::Field field{FieldKind::key_read, name};
    field.label = "PTTL";
    return Mismatch{.field = field, .old_value = "about 90 s", .new_value = ttl}.symptom();
  };
  const std::string longer = symptom("read PTTL {b}1", "about 100 s");
  EXPECT_EQ(longer, symptom("read ASKING; PTTL foo", "about 91 s"));
  EXPECT_NE(longer, symptom("read PTTL {b}1", "about 9 s"));
}

TEST(Mismatch, HasTheSameSymptomForEveryKey) {
  for (const char* key : {"{b}1", "foo", "two words"}) {
    const Mismatch lost{
        .field = {FieldKind::keys, "key", key}, .old_value = "v0", .new_value = "none"};
    EXPECT_EQ(lost.symptom(), "key:  > none") << key;
  }
}

TEST(Mismatch, HasASubjectForEveryKindOfField) {
  for (int kind = 0; kind <= static_cast<int>(FieldKind::impossible_event); ++kind) {
    const Mismatch mismatch{.field = {static_cast<FieldKind>(kind), "down"}};
    EXPECT_EQ(mismatch.subject() == "down", mismatch.field.kind == FieldKind::other) << kind;
  }
  const Mismatch sync{.field = replay::other_field("snapshot", "snapshot from", "A")};
  EXPECT_EQ(sync.subject(), "snapshot");
}

TEST(Mismatch, HasTheNearestLogLinesAndNoneOfTheStartup) {
  const Record record{.logs = {{0, "A", {}, "1:M * Redis is starting"},
                               {2, "A", {}, "1:M * one\n1:M * two\n1:M * three"},
                               {3, "A", {}, "1:M # four\n1:M * shared"}}};
  const Record other{.logs = {{3, "A", {}, "2:M * shared"}}};
  EXPECT_TRUE(list_own_log_lines({.event = 1, .node = "A"}, record, other).empty());
  EXPECT_EQ(list_own_log_lines({.event = 3, .node = "A"}, record, other),
            (std::vector<std::string>{"two", "three", "four"}));
}

TEST(CompareRecords, ReportsEachChangeOfAFieldThatDiffers) {
  const std::vector<Mismatch> found =
      compare_records(make_record({{0, "A", replay::kCurrentEpochField, "1"}}),
                      make_record({{0, "A", replay::kCurrentEpochField, "2"},
                                   {3, "A", replay::kCurrentEpochField, "5"}}))
          .mismatches;
  ASSERT_EQ(found.size(), 2u);
  EXPECT_EQ(found[1].old_value, "1");
  EXPECT_EQ(found[1].new_value, "5");
}

TEST(CompareRecords, UsesTheDefaultOfAnOutputThatOneSideLacks) {
  const std::vector<Mismatch> found =
      compare_records(make_record({{1, "A", {FieldKind::reply, "reply to SET"}, "-ERR", "+OK"}}),
                      make_record({{2, "A", {FieldKind::reply, "reply to SET"}, "-ERR", "+OK"}}))
          .mismatches;
  ASSERT_EQ(found.size(), 2u);
  EXPECT_EQ(found[0].new_value, "+OK");
  EXPECT_EQ(found[1].old_value, "+OK");
}

TEST(CompareRecords, FinishesARunInWhichBothSidesCrashAlike) {
  const RunComparison result = compare_records(make_crash(2, "assertion failed: cluster.c:10"),
                                               make_crash(2, "assertion failed: cluster.c:12"));
  EXPECT_TRUE(result.mismatches.empty());
  EXPECT_FALSE(result.why_incomplete);
  EXPECT_TRUE(result.shared_crash);
}

TEST(CompareRecords, DistinguishesCrashes) {
  const Record hang = make_crash(2, "hangs");
  EXPECT_EQ(compare_records(hang, make_crash(2, "crashed")).mismatches.size(), 1u);
  const Mismatch earlier = compare_records(hang, make_crash(1, "hangs")).mismatches.at(0);
  EXPECT_TRUE(earlier.ends_new_run);
  EXPECT_FALSE(earlier.ends_old_run);
}

}  // namespace mismatch_test
}  // namespace slotlab::compare
