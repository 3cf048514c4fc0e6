// Reports the replay of each counterexample on a server binary: confirmed, diverged (with the first
// difference from the model) or inconclusive.
#include "tools/cli/report/server_report.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "models/scenario/server_options.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/table.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

using replay::Confirmation;
using replay::ReplayResult;
using replay::ReplayStatus;

const char* replay_status_name(ReplayStatus status) {
  if (status == ReplayStatus::confirmed) return "confirmed";
  return status == ReplayStatus::diverged ? "diverged" : "inconclusive";
}

std::string format_replay_name(const Confirmation& confirmation) {
  if (confirmation.property.empty()) return "trace without a violation";
  return confirmation.property + (confirmation.is_counterexample ? " violation" : " witness");
}

std::string format_replay_position(const ReplayResult& replay) {
  if (replay.event == 0) return "in the initial state";
  if (replay.event > replay.run_length) return "after the last event";
  return fmt::format("at event {} of {}", replay.event, replay.run_length);
}

std::string format_replay_outcome(const ReplayResult& replay) {
  if (replay.status == ReplayStatus::confirmed) {
    return fmt::format("{}; {}, {} {} and {} agree", format_count(replay.run_length, "event"),
                       format_count(replay.states, "node state"), replay.replies,
                       replay.replies == 1 ? "reply" : "replies",
                       format_count(replay.packets, "packet"));
  }
  const std::string difference =
      fmt::format("node {}, {}", replay.difference.node, replay.difference.field.name);
  const std::string cause = replay.status == ReplayStatus::diverged ? difference : replay.reason;
  return printable(format_replay_position(replay) + ": " + cause);
}

// Returns the first lines after the banner of a crash report, or else the last lines of the log.
std::vector<std::string_view> select_log_lines(std::string_view log) {
  constexpr std::size_t kMaxLines = 4;
  const std::size_t banner = log.rfind("BUG REPORT START");
  const bool has_crashed = banner != log.npos;
  std::vector<std::string_view> lines = split(has_crashed ? log.substr(banner) : log, '\n');
  std::erase(lines, "");
  if (lines.size() <= kMaxLines) return lines;
  const auto first = has_crashed ? lines.begin() + 1 : lines.end() - kMaxLines;
  return {first, first + kMaxLines};
}

void append_replay_rows(std::vector<TableRow>& rows, const std::string& name,
                        const ReplayResult& replay) {
  const bool confirmed = replay.status == ReplayStatus::confirmed;
  const std::string status = replay_status_name(replay.status);
  rows.push_back({name, confirmed ? status : red(to_upper(status)), format_replay_outcome(replay)});
  const auto add_detail = [&](const char* label, std::string_view text) {
    rows.push_back({fmt::format("  {:<8}{}", label, printable(text))});
  };
  if (!replay.uncompared_replies.empty()) {
    add_detail("not compared: ", fmt::format("the contents of the replies to {}",
                                             fmt::join(replay.uncompared_replies, ", ")));
  }
  if (!confirmed && replay.event > 0) add_detail("event:", replay.label.text());
  if (replay.status != ReplayStatus::diverged) return;
  add_detail("model:", replay.difference.model);
  add_detail("server:", replay.difference.server);
  for (const std::string_view line : select_log_lines(replay.log)) add_detail("log:", line);
}

Json confirmation_to_json(const Confirmation& confirmation) {
  const ReplayResult& replay = confirmation.replay;
  Json json = {
      {"property", text_or_null(confirmation.property)},
      {"counterexample", confirmation.is_counterexample},
      {"status", replay_status_name(replay.status)},
      {"events", replay.run_length},
      {"compared",
       {{"states", replay.states}, {"replies", replay.replies}, {"packets", replay.packets}}},
      {"uncompared_replies", replay.uncompared_replies}};
  if (replay.status == ReplayStatus::confirmed) return json;
  json["event"] = replay.event;
  json["event_text"] = replay.label.text();
  if (replay.status == ReplayStatus::inconclusive) {
    json["reason"] = replay.reason;
    return json;
  }
  json["node"] = replay.difference.node;
  json["field"] = replay.difference.field.name;
  json["model"] = replay.difference.model;
  json["server"] = replay.difference.server;
  json["log"] = replay.log;
  return json;
}

std::string describe_replay_method(const ServerReport& report, const CheckTarget& target,
                                   const cluster::ServerBinary& binary, bool has_cycle) {
  std::string text;
  if (report.confirmed > 0) {
    text += format_labelled_paragraph(
        "Method:",
        fmt::format("the replay orders all messages, drops other heartbeats and fires each timer "
                    "on demand. It shows that the binary can take these steps, not how likely they "
                    "are. Severities are from the model.{}",
                    has_cycle ? " A cycle is replayed once." : ""));
  }
  if (report.diverged > 0) {
    const bool switches_rules = !target.scenario->rules.empty();
    text += format_labelled_paragraph(
        "Diverged:",
        fmt::format("the binary does not behave like the model of {}{}, so it may or may not have "
                    "the violation. To attach a debugger before event N, add --stop-at N.",
                    target.dialect, switches_rules ? " with the scenario's rule switches" : ""));
    if (!protocol::is_same_dialect(target.dialect, binary.dialect)) {
      text += format_labelled_paragraph(
          "", fmt::format("The binary reports version {}. For a run of its own dialect, use "
                          "'slotlab check SCENARIO --server PATH'.",
                          binary.version()));
    }
  }
  return text;
}

}  // namespace

ServerReport make_server_report(const cluster::ServerBinary& binary,
                                const cluster::ServerBinaries& named_binaries,
                                const CheckTarget& target,
                                const std::vector<Confirmation>& confirmations,
                                const std::vector<std::string>& model_only) {
  ServerReport report;
  std::vector<TableRow> rows;
  for (const Confirmation& confirmation : confirmations) {
    const ReplayStatus status = confirmation.replay.status;
    if (status == ReplayStatus::confirmed) ++report.confirmed;
    if (status == ReplayStatus::diverged) ++report.diverged;
    if (status == ReplayStatus::inconclusive) ++report.inconclusive;
    if (status != ReplayStatus::confirmed && report.problem.empty()) {
      report.problem =
          fmt::format("{} on {}: {} {}", format_replay_name(confirmation), binary.description(),
                      replay_status_name(status), format_replay_outcome(confirmation.replay));
    }
    append_replay_rows(rows, format_replay_name(confirmation), confirmation.replay);
  }
  if (rows.empty()) {
    report.verdicts = format_labelled_paragraph(
        "Server:", binary.description() +
                       " was NOT TESTED: there is no counterexample to replay. The verdicts apply "
                       "to the model only; 'slotlab fuzz --server' tests the binary.");
  } else {
    for (const std::string& name : model_only) {
      rows.push_back({name, "not tested", "the verdict applies to the model only"});
    }
    std::string servers = binary.description();  // Followed by each node with another binary.
    // A node with its own dialect runs on the binary of that name, unless it names another.
    const scenario::Scenario replayed = scenario::replace_dialects_with_binaries(*target.scenario);
    for (const scenario::NodeSpec& node : replayed.nodes) {
      const cluster::ServerBinary* named = find_or_null(named_binaries, node.binary.value);
      if (node.binary.value.empty() || named == nullptr) continue;
      servers += fmt::format(", {} on {}", node.name.value, named->description());
    }
    report.verdicts = "Replayed on " + servers + ":\n" + format_table(rows, /*indent=*/2);
  }
  const bool has_cycle = std::ranges::any_of(confirmations, &Confirmation::has_cycle);
  report.method = describe_replay_method(report, target, binary, has_cycle);
  report.release = binary.product + " " + binary.version();
  report.json = {{"path", binary.path},
                 {"product", binary.product},
                 {"version", binary.version()},
                 {"replays", map_to_vector(confirmations, confirmation_to_json)},
                 {"model_only", model_only}};
  return report;
}

}  // namespace slotlab::cli
