// Serializes a Scenario to YAML, for example after importing or shrinking it.
#pragma once

#include <string>

#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// Whole lines, such as "# The nodes.\n", that precede these keys if the scenario has them.
struct YamlComments {
  std::string dialect, cluster, single_operator, faults, max_delays;
};

// Guarantees load_text(to_yaml(s), "") == s for every loaded scenario. Most default values are
// omitted, and comments are not preserved.
std::string to_yaml(const Scenario& scenario, const YamlComments& comments = {});

}  // namespace slotlab::scenario
