#include "tools/analysis/frequency/interval.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/math/distributions/binomial.hpp>
#include <cmath>

#include "sim/base/assert.h"

namespace slotlab::frequency {

Interval compute_interval(std::uint64_t count, std::uint64_t runs) {
  SIM_ASSERT(count <= runs && runs > 0);
  namespace policies =
      boost::math::policies;  // The width of `long double` depends on the platform.
  using Binomial =
      boost::math::binomial_distribution<double, policies::policy<policies::promote_double<false>>>;
  constexpr double kTail = 0.025;
  const auto trials = static_cast<double>(runs), successes = static_cast<double>(count);
  return {Binomial::find_lower_bound_on_p(trials, successes, kTail),
          Binomial::find_upper_bound_on_p(trials, successes, kTail)};
}

std::string format_percentage(double probability, Rounding rounding) {
  SIM_ASSERT(probability >= 0 && probability <= 1);
  const double percent = 100 * probability, distance = std::min(percent, 100 - percent);
  int decimals = 0;
  double scale = 1;
  if (distance > 0 && (percent < 2 || percent > 99)) {
    for (; distance * scale < 10; scale *= 10) ++decimals;
  }
  double units = std::nearbyint(percent * scale);
  if (rounding == Rounding::down) units = std::floor(percent * scale);
  if (rounding == Rounding::up) units = std::ceil(percent * scale);
  for (double rest = units; decimals > 0 && std::fmod(rest, 10) == 0; rest /= 10) --decimals;
  return fmt::format("{:.{}f} %", units / scale, decimals);
}

}  // namespace slotlab::frequency
