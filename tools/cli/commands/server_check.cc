#include "tools/cli/server_check.h"

#include <fmt/format.h>

#include "models/scenario/load.h"
#include "sim/base/ranges.h"
#include "sim/trace/trace_keywords.h"
#include "tools/analysis/confirm/server_backend.h"
#include "tools/analysis/search/trace_replay.h"
#include "tools/cli/commands/report/compare_report.h"
#include "tools/cli/commands/report/server_report.h"
#include "tools/cli/commands/server_option.h"
#include "tools/cli/options.h"
#include "tools/cli/report/shell_quote.h"

namespace slotlab::cli {
namespace {

constexpr std::uint64_t kDefaultRuns = 50;

class BinaryCheck final : public ServerCheck {
 public:
  BinaryCheck(const ServerCheckOptions& given, const SearchOptions& search)
      : given_(given),
        options_{.campaign = make_campaign_options(given.servers, given.against),
                 .wants_runs = given.runs || given.seed,
                 .search = search} {
    run::CampaignOptions& campaign = options_.campaign;
    campaign.seed = given.seed.value_or(campaign.seed);
    campaign.runs = given.runs.value_or(kDefaultRuns);
    campaign.fail_on = search.fail_on;
    campaign.threads = search.threads;
    campaign.budget = search.budget;
    options_.replay = {.named_binaries = campaign.binaries};
    if (!given.stop_at) return;
    const auto wait = std::bind_front(wait_for_debugger, *given.stop_at);
    if (given.runs == 1u) {  // The user has selected one random run.
      campaign.breakpoint = {*given.stop_at, wait};
      return;
    }
    options_.replay.stop_at = given.stop_at;
    options_.replay.on_stop = [=](const auto& label, const auto& targets) {
      wait(label.text(), targets);
    };
  }

  const std::string& measure_dialect() override {
    const sim::BudgetScope scope(options_.search.budget);
    if (!measured_) measured_ = replay::measure_dialect(binaries().at(""));
    return measured_->name;
  }

  frequency::Backend make_backend() const override {
    return frequency::make_server_backend(options_.campaign.binaries);
  }

  bool skips_search(const std::string& path) const override {
    if (is_textbook(path))
      throw InputError("--server: a textbook model cannot run on a server; omit the option");
    return is_trace_file(path) ||
           !run::describe_obstacle_to_model(scenario::load_file(path)).empty();
  }

  CaseReport check_file(const std::string& path, const AnswerParts& parts,
                        const AnalysisContext& context) const override {
    if (is_trace_file(path)) return check_trace(path, parts, context);
    const scenario::Scenario scenario = scenario::load_file(path);
    require_writable_logs(parts.trace, scenario.node_names());
    const auto result = run::check_on_servers(scenario, options_, context);
    return make_server_report({.binaries = binaries(),
                               .result = result,
                               .model_note = "it cannot run this scenario, since " +
                                             run::describe_obstacle_to_model(scenario),
                               .commands = make_commands(path, result, parts),
                               .parts = parts});
  }

  CaseReport check_model(const CheckTarget& target, const SearchResult& model,
                         const std::optional<std::string>& file, const AnswerParts& parts,
                         const AnalysisContext& context) const override {
    const auto result = run::check_on_servers(target, model, options_, context);
    CaseReport report = make_server_report({binaries(), result, &target, &model, /*model_note=*/"",
                                            make_commands(file, result, parts),
                                            /*prefers_run=*/given_.seed.has_value(), parts});
    if (!measured_) return report;
    if (parts.verbose) report.result->text += format_measured_dialect(*measured_);
    report.result->details["server"]["rules"] = measured_rules_to_json(*measured_);
    return report;
  }

 private:
  const cluster::ServerBinaries& binaries() const { return options_.campaign.binaries; }

  FindingCommands make_commands(const std::optional<std::string>& file,
                                const run::ServerCheckResult& result,
                                const AnswerParts& parts) const {
    if (!result.runs || result.runs->findings.empty()) return {};
    const std::string start = file
                                  ? format_server_command("check " + shell_quote(*file),
                                                          given_.servers, options_.campaign.fail_on)
                                  : "the same command with";
    return {
        fmt::format("{} --seed {} --runs 1", start, result.runs->findings.front().occurrences.seed),
        parts.trace.empty() ? "" : "slotlab show " + shell_quote(parts.trace)};
  }

  // A trace of the model is replayed event by event. One of binaries is repeated from its seed.
  CaseReport check_trace(const std::string& path, const AnswerParts& parts,
                         const AnalysisContext& context) const {
    if (options_.wants_runs || given_.against)
      throw InputError("a trace is a single run; omit --runs, --seed and --against");
    const sim::Trace trace = read_trace_file(path);
    if (trace.driver != sim::kServerDriver) {
      const CheckTarget target = load_trace_target(trace, SearchKind::full);
      const auto result = run::check_on_servers(target, trace, path, options_);
      return make_server_report({.binaries = binaries(), .result = result, .parts = parts});
    }
    ServerCheckOptions one_run = given_;
    one_run.runs = 1;
    one_run.seed = trace.seed;
    SearchOptions search = options_.search;
    for (const auto& [name, value] : trace.settings) {
      if (name == "severity" && !search.fail_on) search.fail_on = sim::parse_severity(value);
    }
    const auto result = run::check_on_servers(scenario::load_text(trace.scenario_text, path),
                                              BinaryCheck(one_run, search).options_, context);
    const FindingCommands commands{
        format_server_command("check " + shell_quote(path), given_.servers, {})};
    return make_server_report(
        {.binaries = binaries(), .result = result, .commands = commands, .parts = parts});
  }

  ServerCheckOptions given_;
  run::ServerCheckOptions options_;
  std::optional<replay::MeasuredDialect> measured_;
};

}  // namespace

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

std::shared_ptr<ServerCheck> make_server_check(const ServerCheckOptions& options,
                                               const SearchOptions& search) {
  return std::make_shared<BinaryCheck>(options, search);
}

}  // namespace slotlab::cli
