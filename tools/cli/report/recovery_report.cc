#include "tools/cli/report/recovery_report.h"

#include <fmt/format.h>

#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/layout.h"

namespace slotlab::cli {
namespace {

using frequency::Recoveries;

struct RecoveryCounts {
  OutcomeCounts outcomes;
  std::uint64_t unknown = 0, lost_before = 0, loses_data = 0, all_keys_readable = 0,
                lacks_master = 0;
  std::map<std::string, std::uint64_t> stops;
};

RecoveryCounts count_recovered_runs(const Recoveries& recoveries,
                                    RecoveredRun Recoveries::Run::* tool) {
  RecoveryCounts counts;
  for (const Recoveries::Run& both : recoveries.runs) {
    const RecoveredRun& run = both.*tool;
    counts.lost_before += run.before.kind() == OutcomeKind::data_loss;
    counts.unknown += !run.has_outcome;
    if (!run.has_outcome) continue;
    ++counts.outcomes[run.kind()];
    counts.loses_data += run.loses_data();
    counts.all_keys_readable += run.after.keys.empty();
    counts.lacks_master += run.lacks_master;
    if (!run.stop.empty()) ++counts.stops[run.stop];
  }
  return counts;
}

// Returns "repairs 3" or "repairs 3 and loses data in 12".
std::string describe_effect(const RecoveryCounts& counts) {
  std::string text = fmt::format("repairs {}", find_or_default(counts.outcomes, OutcomeKind::done));
  if (counts.loses_data > 0)
    text += fmt::format(" and loses {}data in {}", counts.lost_before > 0 ? "more " : "",
                        counts.loses_data);
  return counts.unknown > 0 ? fmt::format("{}, with {} unknown", text, counts.unknown) : text;
}

std::string describe_effect(const RecoveredRun& run) {
  if (!run.has_outcome) return "has an unknown effect";
  const bool has_loss = run.before.kind() == OutcomeKind::data_loss;
  const std::string data = has_loss ? "more data" : "data";
  if (run.loses_data()) return "loses " + data;
  if (!run.after.needs_recovery())
    return (has_loss ? "restores service" : "repairs the cluster") + (" and loses no " + data);
  return (run.after.list_down_slots().empty() ? "leaves a slot open" : "leaves an outage") +
         (", but loses no " + data);
}

// Leaves out the first queries, and the repetitions of a poll or of a batch of keys.
std::string format_commands(const RecoveredRun& run) {
  constexpr std::size_t kMaxLines = 40;
  std::vector<std::string> lines;
  for (std::string command : run.commands) {
    if (command.ends_with("CLUSTER NODES") || command.ends_with("INFO server")) continue;
    if (const std::size_t keys = command.find(" KEYS "); keys != std::string::npos)
      command.replace(keys, std::string::npos, " KEYS ...");
    if (!contains(lines | std::views::reverse | std::views::take(2), command))
      lines.push_back(command);
  }
  if (lines.size() > kMaxLines) {
    lines[kMaxLines - 1] = "... and " + format_count(lines.size() - kMaxLines + 1, "more command");
    lines.resize(kMaxLines);
  }
  std::string text;
  for (const std::string& line : lines) text += fmt::format("{:13}{}\n", "", printable(line));
  return text;
}

}  // namespace

std::string describe_recoveries(const Recoveries& recoveries) {
  const std::string stop =
      recoveries.stopped_by
          ? fmt::format("Incomplete: {}.", format_stop_cause(*recoveries.stopped_by))
          : "";
  if (recoveries.runs.empty()) return stop;
  const RecoveryCounts resume = count_recovered_runs(recoveries, &Recoveries::Run::resume),
                       fix = count_recovered_runs(recoveries, &Recoveries::Run::fix);
  const bool is_timed = recoveries.first_seed.has_value();
  const std::size_t count = recoveries.runs.size();
  std::string subject =
      is_timed
          ? fmt::format("Of {} that {} repair",
                        format_count(count, count < recoveries.interrupted ? "sampled run" : "run"),
                        count == 1 ? "needs" : "need")
          : "After the run above";
  if (is_timed && resume.lost_before > 0)
    subject += fmt::format(" ({} with data loss)", resume.lost_before);
  return fmt::format(
      "{}, resuming the move {} (docs/howto/interrupted-reshard.md). --cluster fix {}{}.{}",
      subject, is_timed ? describe_effect(resume) : describe_effect(recoveries.runs[0].resume),
      fix.lacks_master > 0 ? "(with --cluster-fix-with-unreachable-masters) " : "",
      is_timed ? describe_effect(fix) : describe_effect(recoveries.runs[0].fix),
      stop.empty() ? "" : " " + stop);
}

std::string format_recovery_commands(const Recoveries& recoveries) {
  if (recoveries.runs.empty()) return {};
  const std::string name =
      recoveries.first_seed ? fmt::format("with --seed {}", *recoveries.first_seed) : "above";
  const auto format = [&](const char* label, const char* tool, const RecoveredRun& run) {
    return format_answer_line(
               label, fmt::format("after the run {}, {} {}{}", name, tool, describe_effect(run),
                                  run.stop.empty() ? "" : "; it stops " + run.stop)) +
           format_commands(run);
  };
  return format("Commands", "resuming", recoveries.runs[0].resume) +
         format("", "--cluster fix", recoveries.runs[0].fix);
}

Json recoveries_to_json(const Recoveries& recoveries) {
  if (recoveries.runs.empty() && !recoveries.stopped_by) return {};
  Json json = {{"runs", recoveries.runs.size()},
               {"first_seed", value_or_null(recoveries.first_seed)},
               {"complete", !recoveries.stopped_by}};
  for (const auto& [name, tool] :
       {std::pair("resume", &Recoveries::Run::resume), std::pair("fix", &Recoveries::Run::fix)}) {
    const RecoveryCounts counts = count_recovered_runs(recoveries, tool);
    json["lost_before"] = counts.lost_before;
    json[name] = {{"loses_data", counts.loses_data},
                  {"all_keys_readable", counts.all_keys_readable},
                  {"unknown", counts.unknown},
                  {"stops", counts.stops}};
    for (const OutcomeKind kind : properties::kOutcomesWorstFirst)
      json[name]["outcomes"][outcome_name(kind)] = find_or_default(counts.outcomes, kind);
    if (tool == &Recoveries::Run::fix) json[name]["with_unreachable_masters"] = counts.lacks_master;
  }
  return json;
}

}  // namespace slotlab::cli
