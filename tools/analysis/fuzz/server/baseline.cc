#include "tools/analysis/fuzz/server/baseline.h"

#include <algorithm>
#include <boost/math/distributions/binomial.hpp>

namespace slotlab::fuzz::server {

bool Signature::covers(const Signature& other) const {
  return check == other.check && severity == other.severity && detail == other.detail &&
         std::ranges::includes(other.operations, operations);
}

bool is_more_frequent(const std::string& check, const FailureCounts& current,
                      const FailureCounts& reference) {
  const auto count_failures = [&](const FailureCounts& counts) {
    const auto entry = counts.failing_runs.find(check);
    return entry == counts.failing_runs.end() ? 0.0 : static_cast<double>(entry->second);
  };
  const double failures = count_failures(current), expected = count_failures(reference);
  const auto runs = static_cast<double>(current.runs);
  const auto reference_runs = static_cast<double>(reference.runs);
  if (failures == 0 || reference.runs == 0) return false;
  // The runs of a group share a cluster and are not independent, so both limits are generous.
  if (failures / runs < 2 * expected / reference_runs) return false;
  const boost::math::binomial share(failures + expected, runs / (runs + reference_runs));
  return cdf(complement(share, failures - 1)) < 1e-6;
}

}  // namespace slotlab::fuzz::server
