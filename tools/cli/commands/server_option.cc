// The options that select server binaries. The default binary has the empty name.
#include "tools/cli/commands/server_option.h"

#include <fmt/format.h>

#include "models/scenario/server_options.h"
#include "sim/base/printable.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/analysis/confirm/server_check.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/options.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/shell_quote.h"

namespace slotlab::cli {

CLI::Option* add_against(CLI::App& command, std::optional<std::string>& path) {
  return add_value(command, "--against", "PATH", path,
                   "Report only the failures that this older binary does not have");
}

run::CampaignOptions make_campaign_options(const std::vector<std::string>& servers,
                                           const std::optional<std::string>& against) {
  run::CampaignOptions campaign{load_servers(servers)};
  if (!against) return campaign;
  campaign.old_binaries = campaign.binaries;
  campaign.old_binaries[""] = cluster::validate_server(*against, {.interrupt = &Interrupt::flag()});
  return campaign;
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
    // "old=/bin/x" has the name "old". "default=/bin/x" and "/bin/x" have the empty name.
    const std::string prefix = value.substr(0, value.find('='));
    const bool has_name = prefix != value && scenario::is_binary_name(prefix);
    const std::string name = has_name && prefix != "default" ? prefix : "";
    const std::string path = has_name ? value.substr(prefix.size() + 1) : value;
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
  run::CampaignOptions binaries = make_campaign_options(options.servers, options.against);
  if (options.stop_at)
    binaries.breakpoint = {*options.stop_at, std::bind_front(wait_for_debugger, *options.stop_at)};
  return make_servers(binaries);
}

}  // namespace slotlab::cli
