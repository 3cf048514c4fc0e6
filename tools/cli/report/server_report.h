// The part of the report of `slotlab check` that --server adds.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/replay/confirmation.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

struct ServerReport {
  std::size_t confirmed = 0, diverged = 0, inconclusive = 0;  // replays
  std::string release = {};                                   // Such as "redis 7.0.15".
  std::string problem = {};   // One line about the first replay that was not confirmed.
  std::string verdicts = {};  // The result of each replay, and what was not run on the binary.
  std::string method = {};    // What a confirmation means, or what to do about a divergence.
  Json json = {};
};

// `model_only` names the properties whose verdicts involved no replay.
ServerReport make_server_report(const cluster::ServerBinary& binary,
                                const cluster::ServerBinaries& named_binaries,
                                const CheckTarget& target,
                                const std::vector<replay::Confirmation>& confirmations,
                                const std::vector<std::string>& model_only);

}  // namespace slotlab::cli
