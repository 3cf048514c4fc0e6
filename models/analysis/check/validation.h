// A search of the nodes that matter finds runs of these few. Before any is reported it is done
// again in the whole cluster, where those left out do nothing but obey the operator: that turns the
// argument for leaving them out into a check.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/analysis/check/timeline.h"
#include "models/analysis/check/target.h"

namespace slotlab::cli {

// The run of `whole` with the events of `told`, and what the operators tell those left out in
// between. None if it is not possible there, or does not show what `property` was found to do: for
// what a run can stay in for ever, all nodes then speak until nothing changes any more.
std::optional<sim::Run> run_in_whole(const Subject& whole, const Timeline& told,
                                     std::size_t property);

}  // namespace slotlab::cli
