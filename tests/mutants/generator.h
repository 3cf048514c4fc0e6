// Generates the runs of `slotlab compare` from the instrumented model, and measures which branches
// the suite takes. See docs/internals/conformance.md.
#pragma once

#include <nlohmann/json.hpp>

namespace slotlab::generator {

// Returns the branches that the suite takes in the "dialects" of the request, without its walks.
nlohmann::json list_suite_branches(const nlohmann::json& request);

// Returns the "runs" for one product. The request has the "dialects" with their numbers of
// "attempts", the "server" that must agree with each run, the "events" to insert, the "mutants" and
// "branches" of mutate.py, the earlier "runs", and a "seed". Reports progress on standard error.
nlohmann::json generate_runs(const nlohmann::json& request);

}  // namespace slotlab::generator
