// A procedure that has stopped is done if the cluster already has all that its remaining steps were
// to do, as after a failed step 6 or a recovery. See docs/reference/results.md, "Outcomes".
#pragma once

#include "models/operator/operator.h"
#include "tools/cluster/run/run_context.h"

namespace slotlab::run {

// Whether `op`, which runs `spec`, has a step left whose effect `members` lack. That includes each
// step whose effect is unknown. The caller checks that no slot is open and that the views agree.
bool has_remaining_work(const RunContext& context, const scenario::OperatorSpec& spec,
                        const oper::Operator& op, const properties::ClusterSnapshot& members);

}  // namespace slotlab::run
