// The uncertainty of a frequency that is estimated from independent runs.
#pragma once

#include <cstdint>
#include <string>

namespace slotlab::frequency {

struct Interval {
  double low = 0, high = 1;  // probabilities, 0..1
};

// Returns the two-sided 95 % Clopper-Pearson interval, which UPPAAL's statistical queries also use.
// It contains the true probability in at least 95 % of all samples.
// REQUIRES: count <= runs, and runs > 0.
Interval compute_interval(std::uint64_t count, std::uint64_t runs);

// Returns "58 %" or "0.5 %". Only 0 and 1 are shown as "0 %" and "100 %".
std::string format_percentage(double probability);

}  // namespace slotlab::frequency
