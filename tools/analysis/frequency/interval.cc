#include "tools/analysis/frequency/interval.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/math/distributions/binomial.hpp>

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

std::string format_percentage(double probability) {
  const double percent = 100 * probability;
  if (percent == 0 || percent == 100 || (percent >= 2 && percent <= 99))
    return fmt::format("{:.0f} %", percent);
  return fmt::format("{:.1f} %", std::clamp(percent, 0.1, 99.9));
}

}  // namespace slotlab::frequency
