// The --server option of `slotlab check`. It is behind an interface because the WebAssembly build
// has the command but cannot run processes.
#pragma once

#include <CLI/CLI.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/frequency/ordinary_run.h"
#include "tools/cli/report/suite_report.h"

namespace slotlab::cli {

struct ServerCheckOptions {
  std::vector<std::string> servers;         // [NAME=]PATH
  std::optional<std::string> against;       // An older binary; its failures are not reported.
  std::optional<std::uint64_t> runs, seed;  // Of the timed runs, also those on the model.
  std::optional<std::size_t> stop_at;       // 1-based number of an event.
};

// ERRORS: the functions throw InputError for an input that cannot run on the binary.
class ServerCheck {
 public:
  virtual ~ServerCheck() = default;
  // Tests which rules the binary has. The first call takes a few seconds.
  virtual const std::string& measure_dialect() = 0;
  virtual frequency::Backend make_backend() const = 0;  // for the timed runs
  // Whether the file is a trace, or a scenario that only binaries can run.
  virtual bool skips_search(const std::string& path) const = 0;
  virtual CaseReport check_file(const std::string& path, const AnswerParts& parts,
                                const AnalysisContext& context) const = 0;
  // `file` is set if the target is that file without changes.
  virtual CaseReport check_model(const CheckTarget& target, const SearchResult& result,
                                 const std::optional<std::string>& file, const AnswerParts& parts,
                                 const AnalysisContext& context) const = 0;
};

void add_server_check(CLI::App& command, ServerCheckOptions& options);
// REQUIRES: --server is given. ERRORS: throws InputError if the binary cannot be simulated.
std::shared_ptr<ServerCheck> make_server_check(const ServerCheckOptions& options,
                                               const SearchOptions& search);

}  // namespace slotlab::cli
