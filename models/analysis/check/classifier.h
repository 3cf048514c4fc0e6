// Determines the severity of a violation: continues its run without further faults until the
// cluster is quiescent, and inspects the damage that remains. See docs/reference/severity.md.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "models/analysis/check/target.h"
#include "sim/property/severity.h"

namespace slotlab {

struct Classification {
  sim::Severity severity = sim::Severity::permanent;
  std::string outcome = {};  // "the failover from B to B1 is undone"
};

// Caches transitions, so it is not thread-safe. Results do not depend on earlier calls.
class Classifier {
 public:
  // REQUIRES: `target` is a scenario and outlives the classifier.
  explicit Classifier(const CheckTarget& target);
  ~Classifier();

  // `run` may continue past the first violation of an invariant. Returns nullopt if it does not
  // violate the invariant.
  // REQUIRES: `run` is a path of the unreduced system, and `property` equals an element of
  // target.properties that is not a `sometimes` property. For a liveness property, `run` is a
  // counterexample.
  std::optional<Classification> classify(const sim::Property& property, const sim::Run& run);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace slotlab
