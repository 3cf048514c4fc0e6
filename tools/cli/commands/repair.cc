// `slotlab repair`: shows the plans for a running cluster, asks for confirmation and executes them.

#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/cli/commands/cluster_source.h"
#include "tools/cli/commands/command.h"
#include "tools/cli/commands/options.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/report/diagnosis_report.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/plan_report.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/repair_report.h"

namespace slotlab::cli {
namespace {

struct RepairArguments {
  ClusterSource source;
  bool yes = false, explain = false, json = false;
  std::optional<std::string> journal;
  std::uint16_t batch = repair::MigrateOptions().batch;
  double batch_interval = 0, migrate_timeout = 5, max_wait = 30;  // seconds
};

// Shows the progress of a repair to the user, and records it in the journal.
class RepairConsole final : public repair::RepairObserver {
 public:
  RepairConsole(const RepairArguments& arguments, RepairJournal& journal)
      : arguments_(arguments), journal_(journal) {}

  AnalysisContext make_context() {
    return {.on_progress = [this](const std::string& text) { progress_.show_text(text); },
            .on_warning =
                [this](const std::string& text) {
                  print("Warning: " + text + ".\n");
                  // The path is empty until the file exists. A warning does not create it.
                  if (!journal_.path().empty()) journal_.record("warning", {{"reason", text}});
                }};
  }

  // With --json, this prints to standard error, so that standard output has only the result.
  void print(const std::string& text) {
    progress_.clear();
    if (arguments_.json) return write_err(text);
    write_out(text);
  }

  void print_assessment(const repair::Assessment& assessment) {
    print(format_diagnosis(assessment, arguments_.explain) + "\n");
  }

  bool confirm(const repair::Assessment& assessment) override {
    print_assessment(assessment);
    if (arguments_.yes) return true;
    write_err("Execute the plan? Type yes to continue: ");
    const std::string reply = to_lower(read_line_unless_interrupted());
    write_err("\n");
    return reply == "yes" || reply == "y";
  }

  void save(const repair::KeyBackup& key_backup) override { journal_.save(key_backup); }

  void on_plan_start(const repair::Assessment& assessment) override {
    const repair::Finding& finding = assessment.diagnosis.findings[*assessment.plans.next];
    const repair::Repair& repair = assessment.plans.repairs[*assessment.plans.next];
    Json plan = {{"slots", repair::format_slot_list(finding.slots, SIZE_MAX)},
                 {"problem", finding.problem},
                 {"keys", finding.keys}};
    add_repair_json({assessment.evidence, assessment.diagnosis.topology, finding, repair}, plan);
    journal_.record("plan", plan);
    const std::string slots =
        finding.slots.empty() ? "" : " (slot " + repair::format_slot_list(finding.slots) + ")";
    print(format_section("Executing:", repair.chosen.summary + slots + "."));
  }

  void on_plan_end(std::size_t slots) override { journal_.record("done", {{"slots", slots}}); }
  void on_command(const oper::Request& request) override { journal_.record_command(request); }
  void on_reply(const std::string& reply) override { journal_.record("reply", {{"reply", reply}}); }

 private:
  const RepairArguments& arguments_;
  RepairJournal& journal_;
  ProgressLine progress_;
};

repair::RepairOptions make_repair_options(const RepairArguments& arguments) {
  const auto to_ms = [](double seconds) {
    return static_cast<std::uint32_t>(std::min(seconds * 1000, double{INT32_MAX}));
  };
  return {.probe = make_probe_options(arguments.source),
          .plan = {.migrate = {arguments.batch, std::max(to_ms(arguments.migrate_timeout), 1u)},
                   .budget = {.interrupt = &Interrupt::flag()}},
          .dialect = arguments.source.dialect.value_or(""),
          .max_wait = sim::milliseconds(to_ms(arguments.max_wait)),
          .batch_pause = sim::milliseconds(to_ms(arguments.batch_interval))};
}

ExitStatus run_repair(const RepairArguments& arguments) try {
  validate_source(arguments.source);
  if (arguments.journal) require_writable("--journal", *arguments.journal);
  const Interrupt interrupt;
  const repair::RepairOptions options = make_repair_options(arguments);
  RepairJournal journal(
      arguments.journal.value_or("slotlab-repair-" + os::format_utc_now() + ".jsonl"));
  RepairConsole console(arguments, journal);
  const repair::RepairResult result = repair::repair_cluster(
      *make_transport(arguments.source), options, console, console.make_context());
  journal.finish(result);
  const bool has_printed_steps = !journal.path().empty();  // The first record creates the file.
  if (has_printed_steps) console.print("\n");
  if (result.has_final_state() && result.status() != Status::passed)
    console.print_assessment(result.last);
  console.print(format_repair_result(result, journal));
  if (arguments.json) {
    write_out(format_json(report_to_json(summarize_repair(result, journal, arguments.explain))));
  }
  return to_exit_status(result.status());
} catch (const InputError& error) {
  throw InputError(printable(error.what()));  // The message can quote a server or a file.
}

void declare(CLI::App& command, RepairArguments& arguments) {
  add_connection_options(command, arguments.source);
  command.get_option("--from")->required()->description("Repair the cluster of this node");
  command.add_flag("--yes", arguments.yes, "Execute the plans without asking");
  add_file_option(command, "--journal", arguments.journal,
                  "Journal file (default: slotlab-repair-TIME.jsonl)");
  add_count(command, "--batch", arguments.batch, {.min = 1, .max = 1000},
            "Keys per MIGRATE (default: 100)");
  add_duration(command, "--batch-interval", arguments.batch_interval,
               "Pause after each MIGRATE (default: none)");
  add_duration(command, "--migrate-timeout", arguments.migrate_timeout,
               "Timeout argument of MIGRATE (default: 5s)");
  add_duration(command, "--max-wait", arguments.max_wait,
               "Longest wait for nodes to converge (default: 30s)");
  move_to_group(command, kExpertGroup, {"--batch", "--migrate-timeout", "--max-wait"});
  command.add_flag("--explain", arguments.explain,
                   "Show the checks of each step, and counterexamples");
  add_json(command, arguments.json);
}

}  // namespace

void add_repair(Program& program) {
  program.add({.name = "repair",
               .group = kLiveClusterGroup,
               .description = "Execute a model-checked repair plan and verify the result",
               .examples = "  slotlab repair --from 10.0.0.1:6379\n"
                           "  slotlab repair --from 10.0.0.1:6379 --yes --journal repair.jsonl"},
              declare, run_repair);
}

}  // namespace slotlab::cli
