#include "tools/cli/commands/server_check.h"

#include <fmt/format.h>

#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "tools/analysis/check/trace_replay.h"
#include "tools/cli/commands/server_option.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/report/compare_report.h"

namespace slotlab::cli {
namespace {

class BinaryCheck final : public ServerCheck {
 public:
  explicit BinaryCheck(const ServerCheckOptions& options) {
    replay_.named_binaries = load_servers(options.servers);
    binary_ = replay_.named_binaries.at("");  // The default binary has the empty name.
    replay_.interrupt = &Interrupt::flag();
    replay_.stop_at = options.stop_at;
    replay_.on_stop = [event = options.stop_at](const sim::EventLabel& label, const auto& targets) {
      wait_for_debugger(*event, label.text(), targets);
    };
    if (options.measures_dialect) {
      measured_ = replay::measure_dialect(binary_, &Interrupt::flag());
    }
  }

  const std::string& dialect() const override {
    return measured_ ? measured_->name : binary_.dialect;
  }

  ServerReport replay_counterexamples(const CheckTarget& target,
                                      const CheckResult& result) const override {
    const auto confirmations = replay::confirm_counterexamples(target, result, binary_, replay_);
    std::vector<std::string> model_only;  // The properties for which no run was replayed.
    for (const sim::PropertyResult& property : result.search.properties) {
      if (!contains(confirmations, property.name, &replay::Confirmation::property))
        model_only.push_back(property.name);
    }
    ServerReport report =
        make_server_report(binary_, replay_.named_binaries, target, confirmations, model_only);
    if (!measured_) return report;
    report.method += format_measured_dialect(*measured_);
    report.json["rules"] = measured_rules_to_json(*measured_);
    return report;
  }

  CaseReport replay_trace(const std::string& path) const override {
    const sim::Trace trace = read_trace_file(path);
    const CheckTarget target = load_trace_target(trace, SearchKind::full);  // no reductions
    const auto result = replay::confirm_trace(target, trace, path, binary_, replay_);
    CaseReport report{{.file = path, .dialect = target.dialect}};
    report.status = result.as_expected ? ExitStatus::success : ExitStatus::failure;
    if (!result.as_expected) {  // The trace has a violation that its scenario does not expect.
      report.summary =
          fmt::format("'{}' violated on {}", result.confirmation.property, binary_.description());
    }
    report.statistics = format_count(trace.events.size(), "event");
    Report& summary = report.result.emplace(make_target_report(
        target, "slotlab-replay/1", result.as_expected ? Status::passed : Status::failed));
    summary.assumptions = {{"one-run", "only the recorded run"}};
    if (result.confirmation.is_counterexample) {
      summary.findings.push_back({.property = result.confirmation.property,
                                  .details = {{"expected", result.as_expected}}});
    }
    add_server_report(report, make_server_report(binary_, replay_.named_binaries, target,
                                                 {result.confirmation}, /*model_only=*/{}));
    return report;
  }

 private:
  cluster::ServerBinary binary_;
  replay::ReplayOptions replay_;
  std::optional<replay::MeasuredDialect> measured_;  // Set if options.measures_dialect.
};

}  // namespace

void add_server_check(CLI::App& command, ServerCheckOptions& options) {
  auto* server = add_server(
      command, options.servers,
      "Replay each counterexample on this server binary, whose measured rules are the dialect");
  add_stop_at(command, options.stop_at)->needs(server);
}

std::shared_ptr<const ServerCheck> make_server_check(const ServerCheckOptions& options) {
  return std::make_shared<BinaryCheck>(options);
}

}  // namespace slotlab::cli
