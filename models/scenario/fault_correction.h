// Suggestions for an item of `faults` that is written like an option of the command line or like a
// step of a script, such as {restart: B}.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "models/scenario/scenario.h"
#include "models/scenario/tree.h"

namespace slotlab::scenario {

// Returns what `fault` may mean, as YAML such as "{crash: B, restart: anytime}", with the most
// likely form first. The forms are not validated, so the caller must read one before suggesting it.
std::vector<std::string> list_fault_corrections(const Tree& fault, const Scenario& scenario);

// Returns the kinds of fault that `key` is an option or the recovery of, such as "crash" for
// "restart". The list is empty for a key that every fault has, or none.
std::vector<std::string> list_faults_with_key(std::string_view key);

}  // namespace slotlab::scenario
