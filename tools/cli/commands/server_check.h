// The --server option of `slotlab check`. It is behind an interface because the WebAssembly build
// has the command but cannot run processes.
#pragma once

#include <CLI/CLI.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tools/cli/report/suite_report.h"

namespace slotlab::cli {

struct ServerCheckOptions {
  std::vector<std::string> servers;    // [NAME=]PATH
  std::optional<std::size_t> stop_at;  // 1-based number of an event.
  bool measures_dialect = false;       // Test which rules the binary has; takes a few seconds.
};

// ERRORS: the functions throw InputError for an input that cannot run on the binary.
class ServerCheck {
 public:
  virtual ~ServerCheck() = default;
  // Returns the measured dialect, or else that of the binary's version.
  virtual const std::string& dialect() const = 0;
  virtual ServerReport replay_counterexamples(const CheckTarget& target,
                                              const CheckResult& result) const = 0;
  // Replays a saved trace. CaseReport::result is then a "slotlab-replay/1" report.
  virtual CaseReport replay_trace(const std::string& path) const = 0;
};

void add_server_check(CLI::App& command, ServerCheckOptions& options);
// REQUIRES: --server is given. ERRORS: throws InputError if the binary cannot be simulated.
std::shared_ptr<const ServerCheck> make_server_check(const ServerCheckOptions& options);

}  // namespace slotlab::cli
