// Tells the story of docs/reference/api.md with many seeds. usage: stories MASTERS SEEDS
#include <slotlab.h>

#include <string>

int main(int argc, char** argv) {
  if (argc != 3) return 2;
  const auto masters = static_cast<unsigned>(std::stoul(argv[1]));
  for (unsigned long seed = std::stoul(argv[2]); seed > 0; --seed) {
    slotlab::TestCluster cluster({.masters = masters, .replicas = 1, .seed = seed});
    cluster.migrate(7, "A", "B").through_step(3);
    cluster.run("hold B any; B> CLUSTER SETSLOT 7 NODE B; crash B forever");
    cluster.run("A> CLUSTER SETSLOT 7 NODE B; settle");
    if (!cluster.claimants(7).empty()) return 2;
  }
}
