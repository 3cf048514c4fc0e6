// The assumptions of the model check of a plan, as a precondition on the real cluster. The model
// has one slot, synchronized replicas, one server version and default settings. Where that does not
// describe the cluster, a checked plan proves nothing, so none is made.
#pragma once

#include <vector>

#include "tools/analysis/diagnose/findings/diagnosis.h"

namespace slotlab::repair {

// Returns the reasons not to change the cluster, ordered by condition. Every node must be healthy,
// except for a failed master that its replica has replaced, and for an unreachable replica of a
// master that no finding involves. The other conditions apply only if there is a finding.
// REQUIRES: `diagnosis` was made from `evidence`.
std::vector<UnmetCondition> find_unmet_conditions(const Evidence& evidence,
                                                  const Diagnosis& diagnosis);

}  // namespace slotlab::repair
