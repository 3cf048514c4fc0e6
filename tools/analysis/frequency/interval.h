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

// A lower bound is rounded down and an upper bound up, so that the printed claim still holds.
enum class Rounding : std::uint8_t { nearest, down, up };

// Returns "58 %". Below 2 % and above 99 %, the distance from 0 or 100 has two significant digits,
// as in "0.012 %" or "99.98 %". Only 0 and 1 are shown as "0 %" and "100 %".
// REQUIRES: 0 <= probability <= 1.
std::string format_percentage(double probability, Rounding rounding = Rounding::nearest);

}  // namespace slotlab::frequency
