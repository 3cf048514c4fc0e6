// The result of a command that gives a verdict, such as check, fuzz or test, in the form that they
// all share: a status, findings (the violations), and what was not checked or was assumed.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/properties/violation.h"
#include "models/scenario/assumptions.h"
#include "sim/trace/trace.h"
#include "tools/cli/report/ci_formats.h"
#include "tools/cluster/cause/finding.h"

namespace slotlab::cli {

// Shell commands that accompany a finding. Either may be empty.
struct FindingCommands {
  std::string reproduce = {};  // Repeats the run or the search.
  std::string replay = {};     // Shows the saved trace.
};

// Returns the keys that the entries of `findings` have in all commands. `reproduce` is a command.
Json finding_to_json(const Finding& finding, const std::string& reproduce = {});
std::string join_causes(const Finding& finding);  // its chain of reasons, or else its story

struct CommandReport {
  const char* format = "";  // The name and version of the JSON object.
  AnalysisStatus status = AnalysisStatus::inconclusive;
  std::vector<Json> findings = {};
  std::vector<std::string> unchecked = {};  // Reasons for an inconclusive status come first.
  std::vector<scenario::Assumption> assumptions = {};
  Json details = Json::object();  // Further keys of the JSON object.
  std::string text = {};
  std::vector<TestReportCase> cases = {};        // For JUnit and SARIF.
  std::optional<sim::Trace> trace = {};          // Of the run that a check tells.
  std::map<std::string, std::string> logs = {};  // Of that run on binaries, by node.
};

struct ReportOptions {
  bool json = false;                                  // Print JSON instead of text.
  std::optional<std::string> junit = {}, sarif = {};  // Output files.

  // Call it before the analysis. ERRORS: throws InputError; see cli::require_writable().
  void check_files() const;
};

// Returns a report whose details are the keys format, target, title and dialect.
CommandReport make_target_report(const CheckTarget& target, const char* format,
                                 AnalysisStatus status);

std::string join_assumptions(const std::vector<scenario::Assumption>& assumptions);  // with "; "
// Returns a wrapped, newline-terminated paragraph labelled "Assumes:"; empty for an empty list.
std::string format_assumptions(const std::vector<scenario::Assumption>& assumptions);
// Returns an object that maps the name of each assumption to its text.
Json assumptions_to_json(const std::vector<scenario::Assumption>& assumptions);

// Describes a violation that is too mild to be a finding.
Json tolerated_to_json(const properties::Violation& violation);

// Returns the first lines of `fuzz` and `test`, which try only some runs and so never say PASS:
//   FAIL  Outage: slot 7 has no owner.   <- the failure, or else documented damage, if any
//         Tested 20 runs.                <- one line for each of `clauses`
// `wording` replaces the usual text of the violation.
std::string format_sample_banner(AnalysisStatus status,
                                 const std::optional<properties::Violation>& damage,
                                 std::vector<std::string> clauses, const std::string& wording = {});

// Adds the keys that no automatic check has judged, as phrases like "'k' after INCR", to `report`.
// Returns the line that names them below the verdict, or "" if there are none.
std::string add_unchecked_keys(CommandReport& report, const std::set<std::string>& phrases);
// Returns only that line, without its newline. REQUIRES: there are some.
std::string describe_unchecked_keys(const std::set<std::string>& phrases);
// Returns a suffix for the verdict, such as " (interrupted)", or "" if there is no cause.
std::string format_early_stop(std::optional<sim::StopCause> cause);

// Like require_writable(), for the logs of these nodes. An empty `trace` means that none is saved.
void require_writable_logs(const std::string& trace, const std::vector<std::string>& names);
// Writes the trace to `path`, and each log to a file beside it, unless `path` is a stream.
// ERRORS: throws InputError. If it refuses one of the paths, it writes nothing.
void save_run(const std::string& path, const sim::Trace& trace,
              const std::map<std::string, std::string>& logs);

// Returns an object with the keys format, status, findings, unchecked and assumptions, followed by
// the details.
Json report_to_json(const CommandReport& report);
// Writes the requested files, and prints the text or the JSON object.
ExitStatus write_report(const CommandReport& report, const ReportOptions& options);

}  // namespace slotlab::cli
