#include "tools/cli/report/report.h"

#include <fmt/format.h>

#include <filesystem>

#include "models/properties/violation_text.h"
#include "sim/base/text.h"
#include "tools/check/answer/decision.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/saved/trace_file.h"
#include "tools/cli/mpi_context.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/output.h"

namespace slotlab::cli {
namespace {

std::string make_log_path(const std::string& trace, const std::string& name) {
  return std::filesystem::path(trace).replace_extension(name + ".log").string();
}

}  // namespace

void ReportOptions::check_files() const {
  if (junit) require_writable("--junit", *junit, kJunitFile);
  if (sarif) require_writable("--sarif", *sarif, kSarifFile);
}

CommandReport make_target_report(const CheckTarget& target, const char* format,
                                 AnalysisStatus status) {
  return {.format = format, .status = status, .details = make_json_header(target, format)};
}

std::string join_assumptions(const std::vector<scenario::Assumption>& assumptions) {
  return join(map_to_vector(assumptions, &scenario::Assumption::text), "; ");
}

std::string format_assumptions(const std::vector<scenario::Assumption>& assumptions) {
  return assumptions.empty() ? "" : wrap_text("Assumes:    ", join_assumptions(assumptions));
}

Json assumptions_to_json(const std::vector<scenario::Assumption>& assumptions) {
  auto json = Json::object();
  for (const auto& assumption : assumptions) json[assumption.name] = assumption.text;
  return json;
}

Json tolerated_to_json(const properties::Violation& violation) {
  return {{"property", violation.property}, {"severity", sim::severity_name(violation.severity)}};
}

std::string format_sample_banner(AnalysisStatus status,
                                 const std::optional<properties::Violation>& damage,
                                 std::vector<std::string> clauses, const std::string& wording) {
  const std::string unknown = format_banner(yellow("INCONCLUSIVE"), join(clauses, "\n"));
  std::string word = green("NO FAILURE FOUND");
  if (damage) {
    word = yellow(answer_name(make_documented_answer(damage->outcome())));
    clauses.insert(clauses.begin(), make_sentence(fmt::format(
                                        "{}: {}", outcome_name(damage->outcome()),
                                        wording.empty() ? format_with_excuse(*damage) : wording)));
  }
  if (status == AnalysisStatus::inconclusive)  // The damage stands, as in `check`.
    return (damage ? format_banner(word, clauses.front()) : "") + unknown;
  return format_banner(status == AnalysisStatus::failed ? red("FAIL") : word, join(clauses, "\n"));
}

void require_writable_logs(const std::string& trace, const std::vector<std::string>& names) {
  if (trace.empty() || sim::is_stream(trace)) return;
  for (const std::string& name : names)
    require_writable("--trace", make_log_path(trace, name), kLogFile);
}

void save_run(const std::string& path, const sim::Trace& trace,
              const std::map<std::string, std::string>& logs) {
  for (const auto& [name, log] : logs) require_writable_logs(path, {name});
  if (is_root_rank()) write_trace_file(trace, path);
  if (sim::is_stream(path)) return;
  for (const auto& [name, log] : logs) {
    write_file("--trace", make_log_path(path, name), kLogFile,
               fmt::format("# slotlab log of {}\n{}", name, log));
  }
}

std::string add_unchecked_keys(CommandReport& report, const std::set<std::string>& phrases) {
  const std::vector<std::string> all(phrases.begin(), phrases.end());
  if (!all.empty()) report.unchecked.push_back("keys: " + join(all, ", "));
  return all.empty() ? "" : describe_unchecked_keys(phrases) + "\n";
}

std::string describe_unchecked_keys(const std::set<std::string>& phrases) {
  constexpr std::size_t kMaxShown = 5;
  std::vector<std::string> shown(phrases.begin(), phrases.end());
  if (shown.size() > kMaxShown) {
    shown.resize(kMaxShown);
    shown.push_back(fmt::format("and {} more", phrases.size() - kMaxShown));
  }
  return "Unchecked keys: " + join(shown, ", ");
}

std::string format_early_stop(std::optional<sim::StopCause> cause) {
  if (!cause) return "";
  if (cause == sim::StopCause::interrupt) return " (interrupted)";
  return fmt::format(" (stopped by the limit on {})", sim::to_text(*cause));
}

std::string join_causes(const Finding& finding) {
  return join_with_spaces(finding.chain.empty() ? map_to_vector(finding.story, &StoryLine::text)
                                                : finding.list_causes());
}

Json finding_to_json(const Finding& finding, const std::string& reproduce) {
  return {{"property", finding.violation.property},
          {"severity",
           finding.has_violation() ? Json(severity_name(finding.violation.severity)) : Json()},
          {"outcome", text_or_null(finding.headline)},
          {"cause", text_or_null(join_causes(finding))},
          {"seed", value_or_null(finding.seed)},
          {"reproduce", text_or_null(reproduce)}};
}

Json report_to_json(const CommandReport& report) {
  Json json = {{"format", report.format},
               {"status", result_status_name(report.status)},
               {"findings", report.findings},
               {"unchecked", report.unchecked},
               {"assumptions", assumptions_to_json(report.assumptions)}};
  json.update(report.details);
  return json;
}

ExitStatus write_report(const CommandReport& report, const ReportOptions& options) {
  if (options.junit)
    write_file("--junit", *options.junit, kJunitFile, format_junit_xml(report.cases));
  if (options.sarif) {
    write_file("--sarif", *options.sarif, kSarifFile, format_json(make_sarif_report(report.cases)));
  }
  write_out(options.json ? format_json(report_to_json(report)) : report.text);
  return to_exit_status(report.status);
}

}  // namespace slotlab::cli
