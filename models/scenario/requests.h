// Accounts for what a scenario asks of the backend that runs it. Each backend lists the features
// that it honours, and anything else makes its result inconclusive. A new feature is therefore
// unhonoured until a backend claims it.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// The parts of a scenario that some backend lacks.
enum class Feature : std::uint8_t {
  server_options,  // 'options'
  binaries,        // 'binary' without a 'dialect', and 'restart-binary'
  client_access,   // 'password' and 'prefer-hostnames'
  full_sync,       // 'partial-resync: false'
  clients,
  crash,
  power_loss,
  pause,
  partition,
  delay,
  reset,
  drop_reply,
  abort,
};

// What the system of build() honours in a search.
inline constexpr Feature kModelFeatures[] = {
    Feature::clients,   Feature::crash,      Feature::power_loss, Feature::pause,
    Feature::partition, Feature::drop_reply, Feature::abort,      Feature::full_sync};

// Names everything in `scenario` that needs a feature outside `honoured`, such as "option hz".
// The result is sorted and has no duplicates.
std::vector<std::string> list_unhonoured(const Scenario& scenario,
                                         std::span<const Feature> honoured);

}  // namespace slotlab::scenario
