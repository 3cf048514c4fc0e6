#include "cli/commands/server_check.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>

#include "cli/commands/options.h"
#include "cli/commands/server_option.h"
#include "cli/interrupt.h"
#include "cli/report/output.h"
#include "cli/report/shell_quote.h"
#include "cli/report/table.h"
#include "models/analysis/check/trace_replay.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

// Also returns at the end of the input, and on Ctrl-C, which another thread may receive.
void wait_for_newline() {
  constexpr int kPollMs = 100;
  for (char byte = 0; byte != '\n' && !Interrupt::flag();) {
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    if (::poll(&input, 1, kPollMs) > 0 && ::read(STDIN_FILENO, &byte, 1) <= 0) return;
  }
}

void wait_for_debugger(std::size_t event, const sim::EventLabel& label,
                       const std::vector<confirm::DebugTarget>& targets) {
  std::vector<TableRow> rows;
  for (confirm::DebugTarget target : targets) {
    for (std::string& arg : target.command) arg = shell_quote(arg);
    rows.push_back({target.node, join_with_spaces(target.command)});
  }
  write_err(
      fmt::format("Stopped before event {}: {}\n"
                  "In another terminal, attach to a node, set breakpoints and 'continue':\n{}"
                  "Press Enter to resume the replay.\n",
                  event, printable(label.text()), format_table(rows, 2)));
  wait_for_newline();
}

class BinaryCheck final : public ServerCheck {
 public:
  explicit BinaryCheck(const ServerCheckOptions& options) {
    replay_.named_binaries = load_servers(options.servers);
    binary_ = replay_.named_binaries.at("");
    replay_.interrupt = &Interrupt::flag();
    replay_.stop_at = options.stop_at;
    replay_.on_stop = std::bind_front(wait_for_debugger, options.stop_at.value_or(0));
  }

  const std::string& dialect() const override { return binary_.dialect; }

  ServerReport replay_counterexamples(const CheckTarget& target,
                                      const CheckResult& result) const override {
    const auto confirmations = confirm::confirm_counterexamples(target, result, binary_, replay_);
    std::vector<std::string> model_only;
    for (const sim::PropertyResult& property : result.search.properties) {
      if (std::ranges::count(confirmations, property.name, &confirm::Confirmation::property) == 0) {
        model_only.push_back(property.name);
      }
    }
    return make_server_report(binary_, target, confirmations, model_only);
  }

  CaseReport replay_trace(const std::string& path) const override {
    const sim::Trace trace = read_trace_file(path);
    const CheckTarget target = load_trace_target(trace, SearchKind::full);
    const auto result = confirm::confirm_trace(target, trace, path, binary_, replay_);
    CaseReport report;
    report.test_case = {path, target.dialect};
    report.status = result.as_expected ? CaseStatus::passed : CaseStatus::failed;
    if (!result.as_expected) {
      report.summary =
          fmt::format("'{}' violated on {}", result.confirmation.property, binary_.description());
    }
    report.statistics = format_count(trace.events.size(), "event");
    report.json = make_json_header(target, "slotlab-replay/1");
    add_server_report(report, make_server_report(binary_, target, {result.confirmation}, {}));
    return report;
  }

 private:
  backend::ServerBinary binary_;
  confirm::ReplayOptions replay_;
};

}  // namespace

void add_server_check(CLI::App& command, ServerCheckOptions& options) {
  auto* server = add_server(
      command, options.servers,
      "Replay each counterexample on this server binary, which selects the default dialect");
  command
      .add_option("--stop-at", options.stop_at,
                  "Pause the replay before event N, and print the commands that attach gdb")
      ->type_name("N")
      ->transform(count_validator(1, UINT32_MAX))
      ->needs(server);
}

std::shared_ptr<const ServerCheck> make_server_check(const ServerCheckOptions& options) {
  return options.servers.empty() ? nullptr : std::make_shared<BinaryCheck>(options);
}

}  // namespace slotlab::cli
