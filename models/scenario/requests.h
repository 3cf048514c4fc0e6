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
  power_loss,
  fault_groups,  // 'crash: A+B1'
};

// Names everything in `scenario` that needs a feature outside `honoured` or a kind of fault outside
// `faults`, such as "option hz". The result is sorted and has no duplicates.
std::vector<std::string> list_unhonoured(const Scenario& scenario,
                                         std::span<const Feature> honoured,
                                         std::span<const sim::FaultKind> faults);

// Names what the system of build() does not honour in a search.
std::vector<std::string> list_unmodelled(const Scenario& scenario);

}  // namespace slotlab::scenario
