// Tests the conditions on a CLUSTER NODES reply.
#include "models/operator/condition.h"

#include <gtest/gtest.h>

namespace slotlab::oper {
namespace condition_test {

TEST(Condition, TestsANodeTable) {
  const StepResult reply{StepResult::Status::ok,
                         "A :1@2 master,fail? - 0 0 4 connected 0-7 17\n"
                         "B :3@4 myself,master - 0 0 2 connected 8-16 [7-<-A] [10->-A]\n"
                         "B1 :5@6 slave,nofailover B 0 0 9 connected\n"};
  const auto holds = [&](const char* text) {
    const Condition condition = parse_condition(text).value();
    EXPECT_EQ(format_condition(condition), text);
    EXPECT_FALSE(matches({StepResult::Status::ok, "OK"}, condition)) << text;
    return matches(reply, condition, {{"A", 5}, {"B", 2}});
  };
  for (const char* text :
       {"myself B", "master A", "replica B1", "healthy B1", "failing A", "epoch 2 B",
        "greatest-epoch A", "knows-epoch B", "owner 7 B or A", "owner 17 A", "owner 18 none",
        "importing 7 A", "migrating 10 A", "migrating 0 none"}) {
    EXPECT_TRUE(holds(text)) << text;
  }
  for (const char* text :
       {"myself B1", "master B1", "replica B", "healthy A", "healthy C", "failing B1", "epoch 4 B",
        "greatest-epoch B", "knows-epoch A", "knows-epoch B1", "owner 7 B or none",
        "importing 7 none", "importing 10 A", "migrating 7 A", "at least 0"}) {
    EXPECT_FALSE(holds(text)) << text;
  }
  for (const char* text : {"owner A", "owner 16384 A", "master A B", "master A or", "at least x"}) {
    EXPECT_FALSE(parse_condition(text)) << text;
  }
}

TEST(Condition, FindsTheNewestMigrationOfASlot) {
  const StepResult reply{StepResult::Status::ok,
                         "name c slot_ranges 0-2 7-7 create_time 9 state waiting-to-pause message "
                         "name b slot_ranges 5-9 create_time 3 state failed message no slots left "
                         "id a slots 20-30 source A state completed"};
  const auto holds = [&](const char* text) {
    const Condition condition = parse_condition(text).value();
    EXPECT_EQ(format_condition(condition), text);
    return matches(reply, condition);
  };
  EXPECT_TRUE(holds("migration 7 running or success"));
  EXPECT_FALSE(holds("migration 7 failed"));
  EXPECT_TRUE(holds("migration 9 failed"));
  EXPECT_TRUE(holds("migration 30 completed"));
  EXPECT_FALSE(holds("migration 3 running or failed or completed"));
  for (const char* text : {"migration 7", "migration 7 done", "migration 16384 failed"}) {
    EXPECT_FALSE(parse_condition(text)) << text;
  }
}

}  // namespace condition_test
}  // namespace slotlab::oper
