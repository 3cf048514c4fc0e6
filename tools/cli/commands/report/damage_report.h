// Words a comparison of damage, for `compare`, `check --against` and `fuzz --against`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/cli/report/report.h"
#include "tools/servers/campaign/comparison.h"

namespace slotlab::cli {

struct DamageInvocation {
  std::string new_name, old_name;  // as given on the command line
  std::vector<std::pair<std::string, std::string>> named_servers = {};  // the name and the path
  std::optional<sim::Severity> fail_on = {};
  std::string compare_command = {};  // if the command is `compare`: what repeats it
};

// These return a clause for the first line.
std::string describe_damage_finding(const run::DamageFinding& finding, bool is_worse);
// Returns why it is unknown whether the new build is worse. Empty if it is known.
std::vector<std::string> list_damage_doubts(const run::DamageComparison& result);

// Returns an entry for each finding, with its run and the command that repeats it.
std::string format_damage_findings(const run::DamageComparison& result,
                                   const DamageInvocation& invocation);
// Returns labelled paragraphs about the runs, the chance of a false alarm, and what is left open.
std::string format_damage_scope(const run::DamageComparison& result);

std::vector<Json> damage_findings_to_json(const std::vector<run::DamageFinding>& findings,
                                          bool is_worse, const DamageInvocation& invocation);
Json damage_to_json(const run::DamageComparison& result, const DamageInvocation& invocation);
// Returns a JUnit case for each finding, and one for the rest of the comparison.
std::vector<TestReportCase> list_damage_cases(const run::DamageComparison& result,
                                              const DamageInvocation& invocation);

// Returns the first line of a comparison: `word` in the colour of `status`, and `text`.
std::string format_comparison_banner(const std::string& word, AnalysisStatus status,
                                     const std::string& text);
// Returns a "slotlab-against/1" report, for a command that compares nothing but damage.
CommandReport make_damage_report(const run::DamageComparison& result,
                                 const DamageInvocation& invocation);

}  // namespace slotlab::cli
