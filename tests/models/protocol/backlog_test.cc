// Tests the backlog against a plain vector.
#include "models/protocol/backlog.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <memory>
#include <string>
#include <vector>

namespace slotlab::protocol {
namespace backlog_test {

StreamEntry make_entry(std::size_t value) {
  auto command = std::make_shared<ReplicatedCommand>();
  command->args = {"SET", "k", std::to_string(value)};
  return {command};
}

Backlog make_backlog(const std::vector<StreamEntry>& entries) {
  Backlog backlog;
  for (const StreamEntry& entry : entries) backlog.push_back(entry);
  return backlog;
}

RC_GTEST_PROP(Backlog, EqualsAVector, ()) {
  std::vector<StreamEntry> entries(*rc::gen::inRange<std::size_t>(1, 200));
  for (std::size_t i = 0; i < entries.size(); ++i) entries[i] = make_entry(i);
  Backlog backlog = make_backlog(entries);
  const auto position = *rc::gen::inRange<std::size_t>(0, entries.size());
  const std::vector tail(entries.begin() + static_cast<std::ptrdiff_t>(position), entries.end());
  RC_ASSERT(backlog.size() == entries.size());
  RC_ASSERT(backlog.back() == entries.back());
  RC_ASSERT(backlog.read_last(tail.size()) == tail);

  entries[position] = make_entry(1000);
  RC_ASSERT(backlog != make_backlog(entries));
  RC_ASSERT(sim::canonical_bytes(backlog) != sim::canonical_bytes(make_backlog(entries)));
  backlog.keep_last(tail.size());
  RC_ASSERT(backlog == make_backlog(tail));
}

TEST(Backlog, EncodingDoesNotGrowWithTheLength) {
  const auto measure = [](std::size_t length) {
    return sim::canonical_bytes(make_backlog(std::vector(length, make_entry(0)))).size();
  };
  EXPECT_EQ(measure(4096), measure(64));
}

}  // namespace backlog_test
}  // namespace slotlab::protocol
