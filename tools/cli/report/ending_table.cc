#include "tools/cli/report/ending_table.h"

#include <fmt/format.h>

#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/answer/ending_text.h"
#include "tools/check/explanation/need_text.h"
#include "tools/check/question/decision_text.h"

namespace slotlab::cli {
namespace {

struct MergedEnding {
  Ending ending;                     // with the runs of all columns
  std::vector<const Ending*> parts;  // by column; null if that lacks it
};

std::vector<MergedEnding> merge_columns(std::span<const EndingColumn> columns) {
  std::vector<MergedEnding> rows;
  for (std::size_t column = 0; column < columns.size(); ++column) {
    for (const Ending& each : columns[column].endings) {
      MergedEnding* row = find_first_if(rows, [&](const MergedEnding& known) {
        return !known.parts[column] && EndingKind(known.ending) == EndingKind(each);
      });
      if (row == nullptr) {
        row = &rows.emplace_back(MergedEnding{each, std::vector<const Ending*>(columns.size())});
      } else if (row->ending.runs == 0) {
        row->ending = each;
      } else if (each.runs > 0) {
        merge_endings(each, row->ending);
        row->ending.stopped_runs = 0;  // That count would belong to no column.
      }
      row->parts[column] = &each;
    }
  }
  std::ranges::stable_sort(rows, {}, [](const MergedEnding& each) {
    return std::tuple(each.ending.is_unknown, each.ending.runs == 0, each.ending.outcome);
  });
  return rows;
}

std::string format_run_count(const EndingColumn& column, const Ending* ending) {
  if (count_runs(column.endings) == 0) return ending ? "yes" : "no";
  if (ending && ending->runs == 0 && column.result && is_rare(*column.result, *ending))
    return "rare";
  return format_number(ending ? ending->runs : 0);
}

TableRow describe_row(const Ending& ending, const EndingColumn& column) {
  static const scenario::Scenario kVarious;
  std::string text =
      describe_ending(ending, column.result ? column.result->target().whole() : kVarious);
  if (column.select && (ending.finding().has_violation() || ending.is_unknown))
    text += "\nExample: " + column.select(ending);
  if (ending.is_unknown) return {"unknown", "unknown", text};
  const char* const other = ending.is_accepted ? "accepted" : "no";
  return {outcome_name(ending.outcome), ending.is_failure ? "yes" : other, text};
}

Json example_to_json(const Finding& finding) {
  constexpr std::array kSources = {"search", "timed-run", "random-run"};
  constexpr std::array kKinds = {"reason", "fault", "step", "refusal", "block", "need", "end"};
  const auto line_to_json = [&](const StoryLine& line) {
    return Json{{"at_us", line.time ? Json(line.time->us) : Json()},
                {"kind", kKinds.at(static_cast<std::size_t>(line.kind))},
                {"text", line.text}};
  };
  const bool has_extent = finding.source != Finding::Source::random_run;
  return {{"source", kSources.at(static_cast<std::size_t>(finding.source))},
          {"server", text_or_null(finding.server)},
          {"seed", value_or_null(finding.seed)},
          {"damage", text_or_null(finding.headline)},
          {"extent", has_extent ? extent_to_json(finding.outcome) : Json()},
          {"owners", finding.slot ? Json(finding.slot->owners) : Json()},
          {"needs", needs_to_json(finding.needs)},
          {"story", map_to_vector(finding.story, line_to_json)}};
}

}  // namespace

std::vector<EndingColumn> list_ending_columns(const CheckResult& check) {
  const Alternative* const other = select_compared(check.alternatives);
  if (!other || other->estimate.is_stopped) return {{"Runs", check.endings, &check}};
  std::vector<Ending> counted = other->estimate.endings;
  std::erase_if(counted, [](const Ending& each) { return each.runs == 0; });
  return {{"Yours", check.endings, &check}, {other->title, counted}};
}

std::vector<EndingRow> tabulate_endings(std::span<const EndingColumn> columns) {
  const EndingColumn& first = columns.front();
  const bool has_counts = columns.size() > 1 || count_runs(first.endings) > 0;
  std::vector<EndingRow> rows = {
      {has_counts ? map_to_vector(columns, &EndingColumn::title) : TableRow()}};
  append_range(rows.front().cells, TableRow{"Outcome", "Failure", "In the end"});
  for (const auto& [ending, parts] : merge_columns(columns)) {
    EndingRow& row = rows.emplace_back();
    for (std::size_t i = 0; has_counts && i < columns.size(); ++i)
      row.cells.push_back(
          fmt::format("{:>{}}", format_run_count(columns[i], parts[i]), columns[i].title.size()));
    append_range(row.cells, describe_row(ending, first));
    if (parts.front()) row.ending = static_cast<std::size_t>(parts.front() - first.endings.data());
  }
  if (rows.size() == 1) rows.clear();
  return rows;
}

std::string format_endings(std::span<const EndingColumn> columns) {
  const std::vector<TableRow> rows = map_to_vector(tabulate_endings(columns), &EndingRow::cells);
  if (rows.empty()) return {};
  if (const std::string text = format_table(rows); fits_terminal(text)) return "\n" + text;
  // Many columns leave too little room for the last, which then has lines of its own.
  const auto heads =
      map_to_vector(rows, [](auto& row) { return TableRow(row.begin(), row.end() - 1); });
  const std::string table = format_table(heads);
  const std::vector<std::string_view> lines = split(table, '\n');
  std::string text = fmt::format("\n{}\n", lines.front());
  for (std::size_t i = 1; i < rows.size(); ++i)
    text += fmt::format("{}\n{}", lines.at(i), wrap_text("    ", rows[i].back()));
  return text;
}

std::string name_story(const Finding& finding) {
  const OutcomeKind outcome = finding.worst_kind();
  const std::string title =
      outcome >= OutcomeKind::outage ? fmt::format("How the {} happens", outcome_name(outcome))
      : finding.is_failure && finding.has_violation() ? "How the failure happens"
      : finding.source == Finding::Source::search
          ? "How it happens"
          : fmt::format("A run that is {}", outcome_name(outcome));
  if (finding.source != Finding::Source::search) {
    return fmt::format("{} (--seed {}{})", title, finding.seed.value(),
                       finding.source == Finding::Source::random_run ? ", with random timing" : "");
  }
  const bool has_times = !finding.story.empty() && finding.story.front().time;
  return title + (has_times ? " (a constructed run, with the earliest possible times)" : "");
}

std::string format_story_time(const StoryLine& line) {
  return line.kind == StoryLine::Kind::end ? "End" : line.time ? format_time(*line.time) : "";
}

std::string format_story(const Finding& finding) {
  if (finding.story.empty()) return {};
  std::string lines = "\n" + wrap_text("", name_story(finding)), previous;
  for (const StoryLine& line : finding.story) {
    const std::string now = format_story_time(line);
    lines += wrap_text(fmt::format("{:>9}  ", now.empty()       ? "-"
                                              : now == previous ? ""
                                                                : now),
                       line.text);
    previous = now;
  }
  return lines;
}

Json endings_to_json(const CheckResult& check) {
  Json all = Json::array();
  for (const Ending& ending : check.endings) {
    const bool has_scenario = check.searched && check.target().scenario;
    Json violated = Json::object();
    for (const auto& [name, severity] : ending.violated) violated[name] = severity_name(severity);
    all.push_back({{"name", name_ending(check.endings, all.size())},
                   {"runs", ending.runs},
                   {"outcome", outcome_name(ending.outcome)},
                   {"failure", ending.is_failure},
                   {"rare", has_scenario && is_rare(check, ending)},
                   {"text", has_scenario ? describe_ending(ending, check.target().whole())
                                         : describe_damage(ending)},
                   {"violated", violated},
                   {"example", example_to_json(ending.finding())}});
  }
  return all;
}

Json extent_to_json(const Outcome& outcome) {
  using properties::SlotKeys;
  return {{"outcome", outcome_name(outcome.kind())},
          {"slots_without_owner", count_slots(outcome.unowned_slots)},
          {"slots_down", count_slots(outcome.list_down_slots())},
          {"slots_lost", count_slots(outcome.lost_slots)},
          {"keys_lost", outcome.count(&SlotKeys::lost)},
          {"keys_unreadable", outcome.count_unreadable_keys()},
          {"writes_lost", outcome.count(&SlotKeys::lost_writes)}};
}

Json needs_to_json(const std::optional<std::vector<Need>>& needs) {
  if (!needs) return {};
  return map_to_vector(*needs, [](const Need& need) {
    return Json{{"kind", need_kind_name(need.kind)}, {"subject", need_subject_name(need.subject)},
                {"from", text_or_null(need.from)},   {"to", need.to},
                {"since", text_or_null(need.since)}, {"until", text_or_null(need.until)},
                {"least_us", need.least.us},         {"enough_us", need.enough.us},
                {"text", describe_need(need)}};
  });
}

}  // namespace slotlab::cli
