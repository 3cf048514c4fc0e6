#include "tools/cli/commands/report/trace_report.h"

#include <fmt/format.h>

#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/ending_table.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/shell_quote.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kMaxAlternatives = 10;

std::string find_trace_setting(const sim::Trace& trace, const char* name,
                               const char* fallback = "unknown") {
  return printable(trace.find_setting(name).value_or(fallback));
}

std::string make_reproduce_command(const std::string& path) {
  return "slotlab check " + quote_path(path) + " --server SERVER";
}

// `lead` has four columns, or more for a large number.
std::string format_event_line(const std::string& lead, const sim::TraceEvent& event) {
  const std::string time = event.at ? fmt::format("{:>14}", sim::to_text(*event.at)) : "";
  return fmt::format("{:>4}{}  {}\n", lead, time, printable(event.text()));
}

std::string format_events_between(const sim::Trace& trace, std::size_t first, std::size_t end) {
  std::string text;
  for (std::size_t i = first; i < end; ++i)
    text += format_event_line(std::to_string(i + 1), trace.events[i]);
  return text;
}

// Returns the lines below the first event that differs.
std::string format_alternatives_to_event(const std::vector<sim::TraceEvent>& instead, bool is_end) {
  if (instead.empty())
    return is_end ? "^^^^  The run now has another ending.\n"
                  : "^^^^  The run now ends before this.\n";
  std::string text =
      is_end ? "^^^^  The run now goes on:\n" : "^^^^  This differs. In its place, there is now:\n";
  for (const sim::TraceEvent& event : instead | std::views::take(kMaxAlternatives))
    text += format_event_line(&event == instead.data() ? "" : "or", event);
  if (instead.size() > kMaxAlternatives)
    text += fmt::format("  or  {} more\n", instead.size() - kMaxAlternatives);
  return text;
}

// The text has everything but the events.
CommandReport make_recorded_report(const sim::Trace& trace, const std::string& reason,
                                   const std::string& advice = "") {
  CommandReport report{.format = "slotlab-show-recorded/1", .unchecked = {reason}};
  const std::string writer = trace.writer.empty() ? "an unknown version" : printable(trace.writer);
  report.text = format_sample_banner(report.status, {},
                                     {make_sentence(reason),
                                      "It is shown as " + writer + " recorded it." + advice}) +
                "\n";
  report.text += format_answer_line("Violated", printable(trace.property));
  report.text += format_answer_line("Ended in", find_trace_setting(trace, "outcome", ""));
  report.text += format_answer_line("Cause", find_trace_setting(trace, "cause", ""));
  report.details = {{"written_by", text_or_null(trace.writer)},
                    {"property", text_or_null(trace.property)},
                    {"first_difference", nullptr},
                    {"events", trace_events_to_json(trace)}};
  return report;
}

}  // namespace

std::string format_trace_events(const sim::Trace& trace, std::size_t max_count) {
  const std::size_t first = trace.events.size() - std::min(trace.events.size(), max_count);
  return (first == 0 ? "" : fmt::format("  ({})\n", format_count(first, "earlier event"))) +
         format_events_between(trace, first, trace.events.size());
}

Json trace_events_to_json(const sim::Trace& trace) {
  return map_to_vector(trace.events, [](const sim::TraceEvent& event) {
    return Json{{"at_us", event.at ? Json(event.at->us) : Json()}, {"text", event.text()}};
  });
}

std::string format_server_trace(const sim::Trace& trace, const std::string& path) {
  const auto setting = [&](const char* name) { return find_trace_setting(trace, name); };
  std::string text = "Recorded run on " + setting("server") + "\n\n";
  text += red("VIOLATED") + ": " + printable(trace.property) + "\n\n";
  text += format_trace_events(trace) + "\n";
  text += wrap_text("Severity:   ", setting("severity") + ": " + setting("outcome"));
  text += wrap_text("Cause:      ", setting("cause"));
  text += "Logs:       in the .log files beside this trace\n";
  return text + "Reproduce:  " + make_reproduce_command(path) + "\n";
}

Json server_trace_to_json(const sim::Trace& trace, const std::string& path) {
  Json json{{"format", "slotlab-show-server/1"}, {"property", trace.property}};
  for (const char* name : {"server", "severity", "outcome", "cause"}) {
    json[name] = find_trace_setting(trace, name);
  }
  json["reproduce"] = make_reproduce_command(path);
  json["events"] = trace_events_to_json(trace);
  return json;
}

CommandReport make_timed_run_report(const sim::Trace& trace, const Finding& told) {
  const auto setting = [&](const char* name) { return find_trace_setting(trace, name, ""); };
  CommandReport report{.format = "slotlab-show-timed/1", .status = AnalysisStatus::passed};
  std::vector<std::string> clauses = {fmt::format("This is the timed run with --seed {} on {}.",
                                                  trace.seed.value_or(0), setting("backend"))};
  if (!setting("unchecked").empty()) {
    report.status = AnalysisStatus::inconclusive;
    clauses.insert(clauses.begin(),
                   make_sentence(report.unchecked.emplace_back(setting("unchecked"))));
  }
  if (!trace.property.empty()) {
    report.status = AnalysisStatus::failed;
    Json& finding = report.findings.emplace_back(
        finding_to_json({.headline = setting("outcome"), .seed = trace.seed}));
    finding.update({{"property", trace.property}, {"cause", text_or_null(setting("cause"))}});
  }
  if (!setting("outcome").empty())
    clauses.insert(clauses.begin(), make_sentence(setting("outcome")));
  report.text = report.status == AnalysisStatus::passed && !setting("answer").empty()
                    ? format_banner(yellow(setting("answer")), join(clauses, "\n"))
                    : format_sample_banner(report.status, {}, clauses);
  report.text += format_story(told) + "\n" + format_trace_events(trace);
  for (const char* name : {"dialect", "backend", "outcome"})
    report.details[name] = text_or_null(setting(name));
  report.details["seed"] = value_or_null(trace.seed);
  report.details["events"] = trace_events_to_json(trace);
  return report;
}

CommandReport make_changed_run_report(const sim::Trace& trace, const std::string& path,
                                      const sim::TraceDifference& difference) {
  auto [event, instead] = difference;
  const std::size_t count = trace.events.size();
  const bool is_end = event == count;
  const std::string actor = is_end ? "" : trace.events[event].id.actor;
  std::ranges::stable_partition(instead, [&](const auto& each) { return each.id.actor == actor; });
  const std::string place =
      is_end ? "after its last event"
             : fmt::format("at event {} ({})", event + 1,
                           printable(locate_trace_event(path, trace.events[event])));
  CommandReport report = make_recorded_report(
      trace, "the run has changed: the replay first differs from the trace " + place,
      " If the change is intended, record it again; --format scenario prints its scenario.");
  const std::size_t marked = std::min(event + 1, count);
  report.text +=
      format_events_between(trace, 0, marked) + format_alternatives_to_event(instead, is_end);
  if (marked < count)
    report.text += "      The rest of the trace:\n" + format_events_between(trace, marked, count);
  report.details["first_difference"] = {
      {"event", event + 1}, {"instead", map_to_vector(instead, &sim::TraceEvent::text)}};
  return report;
}

CommandReport make_unreplayed_report(const sim::Trace& trace, const std::string& reason) {
  CommandReport report =
      make_recorded_report(trace, "the run is not replayed: " + printable(reason));
  report.text += format_trace_events(trace);
  return report;
}

}  // namespace slotlab::cli
