// Lists the behaviour of real clusters that the model of a scenario excludes. A verdict is valid
// only under these assumptions, so every report prints them.
#pragma once

#include <string>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// The assumptions that are false in ordinary runs of servers, even without a stall.
inline constexpr const char* kOneConnection = "one-connection";
inline constexpr const char* kKeyOrder = "key-order";

struct Assumption {
  std::string name;  // stable identifier for JSON, such as "no-failure-detection"
  std::string text;  // short clause without final punctuation
};

// Whether a master can start or leave a minority, and something could notice that it then replies
// CLUSTERDOWN for some seconds. SOURCE: Redis 7.0.15, clusterUpdateState.
bool can_meet_rejoin_delay(const Scenario& scenario);

// Returns the assumptions that apply to `scenario`, the server version first. An empty `dialect`
// selects the scenario's first. Fault budgets are not included; see sim::System::bounds().
// ERRORS: throws InputError if the dialect is unknown.
std::vector<Assumption> assumptions(const Scenario& scenario, const std::string& dialect);

}  // namespace slotlab::scenario
