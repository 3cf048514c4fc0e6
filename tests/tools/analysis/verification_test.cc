// The model checks with which `diagnose` finds unsafe actions.
#include "tools/analysis/diagnose/plan/verification.h"

#include <gtest/gtest.h>

#include "tools/analysis/diagnose/evidence/saved_views.h"

namespace slotlab::repair {
namespace verification_test {

// Slot 7 is migrating between two masters.
Evidence make_open_slot() {
  const std::string a(40, 'a'), b(40, 'b');
  const std::string source =
      a + " 127.0.0.1:7001@17001 myself,master - 0 0 1 connected 0-99 [7->-" + b + "]\n" + b +
      " 127.0.0.1:7002@17002 master - 0 0 2 connected 100-16383\n";
  const std::string target =
      b + " 127.0.0.1:7002@17002 myself,master - 0 0 2 connected 100-16383 [7-<-" + a + "]\n" + a +
      " 127.0.0.1:7001@17001 master - 0 0 1 connected 0-99\n";
  return parse_saved_views({{"source", source}, {"target", target}});
}

TEST(UnsafeActions, ClusterFixIsInconclusiveIfTheSearchWithoutItIs) {
  const Evidence evidence = make_open_slot();
  const Topology topology = merge_views(evidence);
  SlotStatus status = group_slots_by_status(topology).begin()->first;
  status.holders = status.list_nodes();
  VerificationCache cache;
  const SlotContext context{
      .evidence = evidence, .topology = topology, .status = status, .slot = 7, .cache = &cache};
  const UnsafeCandidate fix{.name = "fix", .plan = {}, .runs_cluster_fix = true};
  EXPECT_NE(check_unsafe_action(context, fix).verdict, sim::Verdict::inconclusive);

  ASSERT_EQ(cache.entries.size(), 1u);  // the search without the tool
  cache.entries[0].second.verdict = sim::Verdict::inconclusive;
  EXPECT_EQ(check_unsafe_action(context, fix).verdict, sim::Verdict::inconclusive);
}

}  // namespace verification_test
}  // namespace slotlab::repair
