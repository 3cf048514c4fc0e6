// The options that select server binaries. The default binary has the empty name.
#include "tools/cli/commands/server_option.h"

#include <fmt/format.h>

#include "models/scenario/server_options.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/options.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/servers/confirm/question_comparison.h"
#include "tools/servers/confirm/server_check.h"

namespace slotlab::cli {
namespace {

// "old=/bin/x" has the name "old". "default=/bin/x" and "/bin/x" have the empty name.
std::pair<std::string, std::string> split_server_option(const std::string& value) {
  const std::string prefix = value.substr(0, value.find('='));
  const bool has_name = prefix != value && scenario::is_binary_name(prefix);
  return {has_name && prefix != "default" ? prefix : "",
          has_name ? value.substr(prefix.size() + 1) : value};
}

}  // namespace

CLI::Option* add_against(CLI::App& command, std::optional<std::string>& path) {
  return add_value(command, "--against", "PATH", path,
                   "Ask only whether the server does more damage than this older binary");
}

run::DamageOptions load_compared_servers(const std::vector<std::string>& servers,
                                         const std::string& against) {
  const cluster::ServerBinaries binaries = load_servers(servers);
  run::DamageOptions options{binaries, binaries};
  const cluster::ServerBinary old =
      cluster::validate_server(against, {.interrupt = &Interrupt::flag()});
  for (auto& [name, binary] : options.old_binaries) {  // The new build can have a name as well.
    if (binary.path == binaries.at("").path) binary = old;
  }
  return options;
}

DamageInvocation describe_compared_servers(const std::vector<std::string>& servers,
                                           const std::string& against,
                                           std::optional<sim::Severity> fail_on) {
  DamageInvocation invocation{.new_name = {}, .old_name = against, .fail_on = fail_on};
  for (const std::string& value : servers) {
    const auto [name, path] = split_server_option(value);
    if (name.empty()) invocation.new_name = path;
    if (!name.empty()) invocation.named_servers.emplace_back(name, path);
  }
  return invocation;
}

void wait_for_debugger(std::size_t event, const std::string& label,
                       const std::vector<replay::DebugTarget>& targets) {
  std::vector<TableRow> rows;
  for (const replay::DebugTarget& target : targets) {
    rows.push_back({target.node, join_with_spaces(map_to_vector(target.command, shell_quote))});
  }
  write_err(
      fmt::format("Stopped before event {}: {}\n"
                  "In another terminal, attach to a node, set breakpoints and 'continue':\n{}"
                  "Press Enter to resume the run.\n",
                  event, printable(label), format_table(rows, /*indent=*/2)));
  read_line_unless_interrupted();
}

CLI::Option* add_server(CLI::App& command, std::vector<std::string>& values,
                        const std::string& purpose) {
  return add_repeatable(command, "--server", "[NAME=]PATH", values,
                        purpose + "; repeat with NAME= for each binary that the scenario names");
}

cluster::ServerBinaries load_servers(const std::vector<std::string>& values) {
  std::map<std::string, std::string> paths;
  for (const std::string& value : values) {
    const auto [name, path] = split_server_option(value);
    if (path.empty()) throw InputError("--server: expected the path of a server binary");
    if (paths.emplace(name, path).second) continue;
    if (!name.empty()) throw InputError("--server: " + quote_input(name) + " is given twice");
    throw InputError(
        "--server: there can be only one default binary; give the others as NAME=PATH");
  }
  if (!paths.empty() && !paths.contains("")) {
    throw InputError("--server: there is no default binary; add --server PATH without a name");
  }
  cluster::ServerBinaries binaries;
  for (const auto& [name, path] : paths)
    binaries[name] = cluster::validate_server(path, {.interrupt = &Interrupt::flag()});
  return binaries;
}

void add_server_check(CLI::App& command, ServerCheckOptions& options) {
  auto* server = add_server(command, options.servers,
                            "Also test this binary: replay the model's counterexample, and run the "
                            "scenario with random timing");
  add_against(command, options.against)->needs(server);
  add_count(command, "--stop-at", options.stop_at, {.min = 1, .max = UINT32_MAX},
            "Pause the replay, or the run of --runs 1, before event N, and print the commands that "
            "attach gdb")
      ->needs(server);
  move_to_group(command, "Server binaries", {"--server", "--against"});
}

std::unique_ptr<Servers> load_checked_servers(const ServerCheckOptions& options) {
  run::CampaignOptions binaries{load_servers(options.servers)};
  if (options.stop_at)
    binaries.breakpoint = {*options.stop_at, std::bind_front(wait_for_debugger, *options.stop_at)};
  return make_servers(binaries);
}

CommandReport compare_case(const Question& question, const ServerCheckOptions& options,
                           const AnalysisContext& context) {
  const run::DamageComparison result =
      compare_question(question, load_compared_servers(options.servers, *options.against), context);
  CommandReport report = make_damage_report(
      result,
      describe_compared_servers(options.servers, *options.against, question.search.fail_on));
  report.cases = {{.status = to_exit_status(report.status),
                   .summary = report.details.at("headline").get<std::string>(),
                   .text = report.status == AnalysisStatus::passed ? "" : report.text,
                   .note = strip_colours(report.text),
                   .statistics = format_count(result.count_runs(), "run") + " of each build"}};
  if (result.worse.empty()) return report;
  report.trace = result.worse.front().example.saved.trace;
  report.logs = result.worse.front().example.saved.logs;
  return report;
}

}  // namespace slotlab::cli
