// Tests the linearizability checker on histories with known verdicts.
#include "models/client/history.h"

#include <gtest/gtest.h>

namespace slotlab::client {
namespace history_test {

Op write(const char* value) { return {.kind = OpKind::write, .value = value}; }
Op read() { return {.kind = OpKind::read, .value = {}}; }
Op remove() { return {.kind = OpKind::remove, .value = {}}; }

TEST(Register, AcceptsReadOfLastWrite) {
  Register reg("v0");
  EXPECT_TRUE(reg.complete(reg.begin(write("v1")), "OK"));
  EXPECT_TRUE(reg.complete(reg.begin(read()), "v1"));
  EXPECT_EQ(reg.possible_values(), (std::set<RegisterValue>{"v1"}));
}

TEST(Register, DetectsStaleRead) {
  Register reg("v0");
  EXPECT_TRUE(reg.complete(reg.begin(write("v1")), "OK"));
  EXPECT_FALSE(reg.complete(reg.begin(read()), "v0"));
  EXPECT_TRUE(reg.is_violated());
  EXPECT_TRUE(reg.has_invalid_read());
  EXPECT_EQ(reg.possible_values(), (std::set<RegisterValue>{"v1"}));
}

TEST(Register, DetectsReadOfDeletedValue) {
  Register reg("v0");
  EXPECT_TRUE(reg.complete(reg.begin(remove()), "1"));
  EXPECT_FALSE(reg.complete(reg.begin(read()), "v0"));
}

TEST(Register, PendingWriteMayTakeEffectLater) {
  Register reg("v0");
  const OpId lost = reg.begin(write("v1"));
  EXPECT_TRUE(reg.complete(reg.begin(read()), "v0"));
  EXPECT_TRUE(reg.complete(reg.begin(read()), "v1"));
  EXPECT_FALSE(reg.complete(reg.begin(read()), "v0"));  // The write cannot be undone.
  (void)lost;
}

TEST(Register, DetectsReadOfRejectedWrite) {
  Register reg("v0");
  const OpId id = reg.begin(write("v1"));
  EXPECT_TRUE(reg.reject(id));
  EXPECT_FALSE(reg.complete(reg.begin(read()), "v1"));
}

TEST(Register, DetectsRejectionOfObservedWrite) {
  Register reg("v0");
  const OpId id = reg.begin(write("v1"));
  EXPECT_TRUE(reg.complete(reg.begin(read()), "v1"));
  EXPECT_FALSE(reg.reject(id));
  EXPECT_FALSE(reg.has_invalid_read());
}

TEST(Register, AllowsConcurrentWritesInEitherOrder) {
  Register reg;
  const OpId a = reg.begin(write("a"));
  const OpId b = reg.begin(write("b"));
  EXPECT_EQ(reg.possible_values(), (std::set<RegisterValue>{std::nullopt, "a", "b"}));
  EXPECT_TRUE(reg.complete(a, "OK"));
  EXPECT_TRUE(reg.complete(b, "OK"));
  EXPECT_EQ(reg.possible_values(), (std::set<RegisterValue>{"a", "b"}));
}

TEST(Register, DiscardsLostRead) {
  Register reg("v0");
  reg.mark_lost(reg.begin(read()));
  EXPECT_EQ(reg, Register("v0"));
}

// A checker that enumerates subsets of the pending operations would take exponential time here.
TEST(Register, HandlesHundredsOfPendingOperations) {
  Register reg("v0");
  std::vector<OpId> writes;
  std::vector<OpId> reads;
  for (int i = 0; i < 200; ++i) {
    writes.push_back(reg.begin(write(std::to_string(i).c_str())));
    reads.push_back(reg.begin(read()));
  }
  for (std::size_t i = 0; i < 200; ++i) {
    EXPECT_TRUE(reg.complete(writes[i], "OK"));
    EXPECT_TRUE(reg.complete(reads[i], std::to_string(i)));
  }
  EXPECT_EQ(reg.possible_values().size(), 200u);
  EXPECT_TRUE(reg.is_exact());
  EXPECT_TRUE(reg.complete(reg.begin(read()), "7"));
  EXPECT_FALSE(reg.complete(reg.begin(read()), "8"));
}

// Each remove may have deleted any write, which gives too many mappings to enumerate.
TEST(Register, OverApproximatesBeyondMappingLimit) {
  Register reg;
  std::vector<OpId> pending;
  for (int i = 0; i < 100; ++i) {
    pending.push_back(reg.begin(write("v")));
    pending.push_back(reg.begin(remove()));
  }
  for (const OpId id : pending) EXPECT_TRUE(reg.complete(id, "1"));
  EXPECT_FALSE(reg.is_exact());
  EXPECT_EQ(reg.possible_values(), (std::set<RegisterValue>{std::nullopt, "v"}));
  EXPECT_FALSE(reg.complete(reg.begin(read()), "w"));
}

}  // namespace history_test
}  // namespace slotlab::client
