// Seeded scheduling strategies for the random driver. A chooser selects the next action from the
// enabled ones.
//
//   UniformChooser   selects every enabled action with equal probability
//   KindChooser      selects an action kind by weight, then an action of that kind uniformly, so
//                    that the many deliveries do not crowd out the few faults
//   PctChooser       probabilistic concurrency testing (PCT): runs the thread with the highest
//                    priority and changes priorities at a few random points
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "sim/random/random.h"
#include "sim/system/world.h"

namespace slotlab::sim {

class Chooser {
 public:
  virtual ~Chooser() = default;
  // Returns an index into `enabled`.
  // REQUIRES: `enabled` is not empty.
  virtual std::size_t choose(const World& world, const std::vector<Action>& enabled) = 0;
};

class UniformChooser : public Chooser {
 public:
  explicit UniformChooser(std::uint64_t seed);
  std::size_t choose(const World& world, const std::vector<Action>& enabled) override;

 private:
  Random random_;
};

// Relative weights among the kinds that have an enabled action. A kind with weight 0 is selected
// only if all enabled kinds have weight 0.
struct KindWeights {
  std::uint32_t deliver = 20;
  std::uint32_t step = 20;
  std::uint32_t fault = 1;     // Per fault kind, including dropped replies.
  std::uint32_t recovery = 2;  // Per recoverable fault kind.

  std::uint32_t weight_for(std::size_t group) const;
};

class KindChooser : public Chooser {
 public:
  KindChooser(std::uint64_t seed, KindWeights weights);
  std::size_t choose(const World& world, const std::vector<Action>& enabled) override;

 private:
  Random random_;
  KindWeights weights_;
};

struct PctOptions {
  // Bug depth: the number of ordering constraints that a bug needs; at least 1. A run has depth - 1
  // priority change points.
  std::uint32_t depth = 3;
  std::uint64_t expected_steps = 1000;  // Change points lie within this many events; at least 1.
  // A thread is demoted to the lowest priority each time it has run this many events. Heartbeats
  // are always enabled, so the first sender would otherwise starve all other threads.
  std::uint64_t quantum = 20;
};

// Each link, each actor's steps, each fault rule and each kind of recovery is one PCT thread.
// SOURCE: Burckhardt, Kothari, Musuvathi, Nagarakatte: A Randomized Scheduler with Probabilistic
// Guarantees of Finding Bugs, ASPLOS 2010. `quantum` is our extension, so the paper's probability
// bound applies only to runs shorter than that.
class PctChooser : public Chooser {
 public:
  // ERRORS: throws std::invalid_argument if an option is out of range.
  PctChooser(std::uint64_t seed, PctOptions options);
  std::size_t choose(const World& world, const std::vector<Action>& enabled) override;

 private:
  struct Thread {
    std::int64_t priority = 0;  // The highest priority runs first.
    std::uint64_t turns = 0;    // Events since the last demotion.
  };
  Thread& thread(std::uint64_t key);
  void demote(Thread& thread);

  Random priorities_;
  Random choices_;
  PctOptions options_;
  std::vector<std::uint64_t> change_points_;  // Indices of events preceded by a demotion.
  std::uint64_t events_ = 0;
  std::int64_t lowest_ = 0;
  std::map<std::uint64_t, Thread> threads_;
};

}  // namespace slotlab::sim
