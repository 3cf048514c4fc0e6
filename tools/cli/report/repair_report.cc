// The journal of a repair has one JSON object per line. The file of duplicates has the SELECT and
// RESTORE commands that bring back each deleted copy of a key. `last` is the latest diagnosis.
#include "tools/cli/report/repair_report.h"

#include <fmt/format.h>

#include <array>

#include "models/properties/names.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/diagnosis_report.h"
#include "tools/cli/report/plan_report.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

using repair::RepairOutcome;
using repair::RepairResult;

constexpr const char* kRepairFormat = "slotlab-repair/2";
constexpr const char* kDuplicatesSuffix = ".duplicates";

// Indexed by RepairOutcome.
constexpr std::array<const char*, 9> kOutcomeNames = {"verified", "unverified",  "unrepaired",
                                                      "refused",  "declined",    "drift",
                                                      "failed",   "interrupted", "keys-lost"};

[[noreturn]] void fail_journal(const InputError& error) {
  throw InputError(fmt::format(
      "{}; the repair has stopped, and can be resumed with another --journal", error.what()));
}

std::string describe_success(const RepairResult& result) {
  if (result.commands == 0) return green("OK") + ": there is nothing to repair";
  std::string text = green("REPAIRED") +
                     ": all running nodes agree on one owner per slot, no slot is open, and no "
                     "keys are orphaned";
  if (result.slots.any()) text += ". The keys are on their masters and running replicas";
  if (!result.last.diagnosis.unhealthy.empty()) text += ". The cluster still has a failed node";
  return text;
}

std::string describe_refusal(const repair::Assessment& last) {
  if (last.diagnosis.findings.empty()) return "the problem is with nodes, not with slots";
  return describe_unmet_condition(last.plans.unmet.front());
}

struct RepairSummary {
  std::string headline;  // without a final period
  std::string next_step;
};

RepairSummary summarize(const RepairResult& result) {
  const auto reason_or = [&](const char* text) {
    return ": " + (result.reason.empty() ? text : result.reason);
  };
  switch (result.outcome) {
    case RepairOutcome::verified:
      return {describe_success(result), ""};
    case RepairOutcome::unverified:
      return {yellow("INCONCLUSIVE") + reason_or("the final state could not be verified"),
              "Resolve what is listed above, then run slotlab diagnose."};
    case RepairOutcome::unrepaired:
      return {red("NOT REPAIRED") + reason_or("the remaining findings have no plan"),
              "Back up the nodes before a manual repair. slotlab diagnose --scenario lets you "
              "check a plan of your own."};
    case RepairOutcome::refused:
      return {red("NOT REPAIRED") + ": " + describe_refusal(result.last),
              "Resolve what is listed above, then run slotlab repair again."};
    case RepairOutcome::declined:
      return {red("NOT REPAIRED") + ": the plan was not confirmed",
              "Type yes at the prompt, or add --yes."};
    case RepairOutcome::drift:
      return {red("STOPPED") + reason_or("the cluster has changed"),
              "Wait until no reshard, fix or failover is running, then run slotlab repair again."};
    case RepairOutcome::failed:
      return {red("STOPPED") + reason_or("a command failed"),
              "Remove the cause, then run slotlab repair again to resume."};
    case RepairOutcome::keys_lost:
      return {red("KEYS LOST") + reason_or("keys are missing"),
              "Compare the cluster with a backup. Then run slotlab repair again: slots may still "
              "be open."};
    case RepairOutcome::interrupted:
      break;
  }
  return {yellow("STOPPED") + ": interrupted", "Run slotlab repair again to resume."};
}

std::string describe_key_counts(const RepairResult& result) {
  if (result.slots.none() || !result.keys_after) return "";
  const std::string counts =
      fmt::format("{} before and {} after, in {}.", format_number(result.keys_before),
                  format_number(*result.keys_after), format_count(result.slots.count(), "slot"));
  const std::uint64_t accounted = *result.keys_after + result.duplicates;  // kept or backed up
  if (result.outcome != RepairOutcome::verified || accounted == result.keys_before) return counts;
  if (accounted > result.keys_before) return counts + " Keys were added meanwhile.";
  return counts + " Clients wrote or keys expired meanwhile, and no node was flushed.";
}

Json repair_result_to_json(const RepairResult& result, const RepairJournal& journal) {
  return {{"format", kRepairFormat},
          {"outcome", kOutcomeNames[static_cast<std::size_t>(result.outcome)]},
          {"reason", result.reason},
          {"commands", result.commands},
          {"slots", result.slots.count()},
          {"keys_before", result.keys_before},
          {"keys_after", value_or_null(result.keys_after)},
          {"duplicates", result.duplicates},
          {"duplicates_file", printable(journal.duplicates_path())},
          {"journal", printable(journal.path())}};
}

}  // namespace

void RepairJournal::record(const char* event, const Json& fields) try {
  if (!journal_) journal_.emplace(path_);
  Json line = {{"time", os::format_utc_now()}, {"event", event}};
  line.update(fields);
  journal_->append(line.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n");
} catch (const InputError& error) {
  fail_journal(error);
}

// Key names can be large, binary or confidential, so only their number is recorded.
void RepairJournal::record_command(const oper::Request& request) {
  std::vector<std::string> args;
  for (const oper::CommandArg& arg : request.args) {
    if (arg.kind != oper::CommandArg::Kind::key) args.push_back(arg.text);
  }
  record("command",
         {{"node", request.node}, {"command", args}, {"keys", request.args.size() - args.size()}});
}

void RepairJournal::save(const repair::KeyBackup& copy) {
  try {
    if (!duplicates_) duplicates_.emplace(path_ + kDuplicatesSuffix);
    duplicates_->append(fmt::format(
        "SELECT {}\n{}\n", copy.database,
        protocol::format_quoted({"RESTORE", copy.key, std::to_string(copy.ttl_ms), copy.payload})));
    duplicates_->sync();  // The backup must be on disk before the repair deletes the copy.
  } catch (const InputError& error) {
    fail_journal(error);
  }
  record("saved", {{"node", copy.node}, {"database", copy.database}});
}

void RepairJournal::finish(const RepairResult& result) {
  if (!journal_) return;
  record("result", repair_result_to_json(result, *this));
  journal_->sync();
}

std::string RepairJournal::duplicates_path() const {
  return duplicates_ ? path_ + kDuplicatesSuffix : "";
}

std::string format_repair_result(const RepairResult& result, const RepairJournal& journal) {
  const auto [headline, next_step] = summarize(result);
  const bool unchanged = result.commands == 0 && result.outcome != RepairOutcome::verified;
  std::string text = wrap_text("", headline + (unchanged ? ". Nothing was changed." : ".")) +
                     format_section("Keys:", describe_key_counts(result));
  if (result.outcome == RepairOutcome::verified)
    text += format_unhealthy_nodes(result.last.diagnosis);
  if (result.duplicates > 0) {
    text += format_section(
        "Duplicates:",
        fmt::format("some keys existed on several nodes. The losing copies ({}) are in {}",
                    format_number(result.duplicates), printable(journal.duplicates_path())));
  } else {  // A repair that stops may have saved the last key that it moved.
    text += format_section("Duplicates:", printable(journal.duplicates_path()));
  }
  return text + format_section("Journal:", printable(journal.path())) +
         format_section("Next step:", next_step);
}

Report summarize_repair(const RepairResult& result, const RepairJournal& journal, bool explain) {
  Report report;
  Json diagnosis;
  if (result.has_final_state()) {
    report = summarize_diagnosis(result.last, explain);
    diagnosis = report_to_json(report);
  } else {
    report.unchecked.emplace_back("the final state, because the repair stopped early");
  }
  report.format = kRepairFormat;
  report.status = result.status();
  if (result.outcome == RepairOutcome::keys_lost) {
    report.findings.push_back({.property = properties::kNoKeyLoss, .outcome = result.reason});
  } else if (result.outcome == RepairOutcome::unverified && !result.reason.empty()) {
    report.unchecked.insert(report.unchecked.begin(), result.reason);
  }
  report.details = repair_result_to_json(result, journal);
  report.details["diagnosis"] = std::move(diagnosis);
  return report;
}

}  // namespace slotlab::cli
