#include "tools/cli/web/server/render_page.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "models/protocol/dialect.h"
#include "models/scenario/builtin.h"
#include "models/scenario/load.h"
#include "models/scenario/step_syntax.h"
#include "sim/base/text.h"
#include "tools/check/answer/ending_text.h"
#include "tools/check/answer/searched_run.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/explanation/need_text.h"
#include "tools/check/saved/migration.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/answer_text.h"
#include "tools/cli/report/ending_table.h"
#include "tools/cli/report/plan_script.h"
#include "tools/cli/report/question_text.h"
#include "tools/cli/report/report.h"
#include "tools/cli/report/shard_report.h"
#include "tools/cli/web/page_api.h"
#include "tools/cli/web/page_template.h"
#include "tools/cli/web/server/timed_frames.h"
#include "tools/learn/session/level.h"
#include "tools/learn/session/session.h"

namespace slotlab::cli {
namespace {

std::string serialize_page_data(const Json& data) {
  return data.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string fill_template(const Json& data, std::string_view engine) {
  std::string json = serialize_page_data(data);
  // Escape each '<', so that untrusted text cannot close the script element.
  json = fmt::format("{}", fmt::join(split(json, '<'), "\\u003c"));
  std::string page(page_template());
  replace_all(page, "SLOTLAB_ENGINE", engine);
  replace_all(page, "SLOTLAB_DATA", json);  // This comes last: the data can contain a placeholder.
  return page;
}

// Lists the built-in scenarios of known server bugs (findings), except those expected to pass.
Json list_page_findings() {
  Json findings = Json::array();
  for (const std::string& name : scenario::list_builtins("findings")) {
    const std::string_view text = scenario::find_builtin(name)->text;
    const scenario::Scenario finding = scenario::load_text(text, name);
    const auto is_violated = [&](const scenario::CheckSpec& check) {
      return finding.expected(check.name(), finding.dialects.front().value) ==
             scenario::Expectation::violated;
    };
    if (std::ranges::none_of(finding.checks, is_violated)) continue;
    findings.push_back({{"name", name},
                        {"title", finding.title},
                        {"description", finding.description},
                        {"text", text}});
  }
  return findings;
}

Json make_page_catalog(bool has_engine) {
  Json data;
  data["version"] = SLOTLAB_VERSION;
  data["unrecorded_defaults"] = get_unrecorded_defaults();
  data["dialects"] = protocol::dialect_names();
  data["commands"] = scenario::list_redis_commands();
  for (const scenario::StepHelp& control : scenario::list_step_words(scenario::kInSession)) {
    data["controls"].push_back(Json::array({control.name, control.arguments, control.description}));
  }
  data["levels"] = data["findings"] = Json::array();
  if (!has_engine) return data;  // Such a page can only replay its own run.
  for (const std::string_view text : level_files()) {
    const learn::Level level = learn::parse_level(text, "level");
    data["levels"].push_back({{"name", level.name}, {"title", level.title}, {"text", text}});
  }
  data["findings"] = list_page_findings();
  return data;
}

// `run` is as in the response of the operation `search`. Returns it with that of `open`, which lets
// the page replay it without an engine.
Json open_run(const CheckTarget& target, const sim::Trace& trace, Json run) {
  const Json opened = PageApi().dispatch({{"op", "open"},
                                          {"name", target.name},
                                          {"scenario", target.scenario_text()},
                                          {"dialect", target.dialect},
                                          {"defaults", trace.defaults},
                                          {"lines", run["lines"]}});
  if (opened.contains("stopped"))  // the first line that failed, with its error
    throw InputError("the page cannot replay " + opened.value("stopped", ""));
  return {{"name", target.name}, {"run", std::move(run)}, {"opened", opened}};
}

Json make_run_page_data(const CheckTarget& target, const show::SelectedRun& run) {
  Json json = selected_run_to_page_json(target, run);
  json["assumptions"] = format_assumptions(target.assumptions);
  return open_run(target, run.trace, std::move(json));
}

Json plot_to_json(const timed::RecordedRun& run, const timed::Estimate& estimate) {
  const timed::RunPlot& plot = run.plot;
  return {{"seed", run.seed},
          {"runs", estimate.runs.size()},
          {"slots", estimate.size.slots},
          {"outcome", outcome_name(run.outcome.kind())},
          {"is_down", run.get(timed::Measure::down_slots) > 0},
          {"damage", run.violation ? describe_end(run.outcome, *run.violation) : ""},
          {"writes_lost",
           run.get(timed::Measure::lost_writes) + run.get(timed::Measure::unreplicated_writes)},
          {"scale_break", plot.scale_break.us},
          {"bins", map_to_vector(plot.bins,
                                 [](auto& bin) {
                                   return Json{{"end", bin.end.us}, {"commands", bin.commands}};
                                 })},
          {"moved", map_to_vector(plot.moved_slots,
                                  [](auto& each) { return Json{each.first.us, each.second}; })},
          {"marks", map_to_vector(plot.marks, [](auto& mark) {
             return Json{{"time", mark.time.us}, {"kind", mark.kind}, {"text", mark.text}};
           })}};
}

// Returns the messages that are lost or late, for the sequence diagram.
Json needs_to_page_json(const Finding& finding) {
  Json all = Json::array();
  for (const Need& need : finding.needs.value_or(std::vector<Need>())) {
    for (const std::string& receiver : need.to) {
      all.push_back(
          {{"from", need.from},
           {"to", receiver},
           {"after", need.first},
           {"until", need.end},
           {"is_lost", need.is_lost},
           {"subject", need_subject_name(need.subject)},
           {"lateness", need.kind == Need::Kind::late_message ? format_time(need.least) : ""},
           {"text", describe_need(need)}});
    }
  }
  return all;
}

// The page shows the initial cluster of a run on binaries.
Json make_example_page_data(const CheckTarget& target, const Example& example, bool is_on_model) {
  const Finding& finding = example.finding;
  Json run = {{"story_title", name_story(finding)},
              {"needs", needs_to_page_json(finding)},
              {"lines", Json::array()}};
  if (example.searched) {
    const SearchedRun& searched = *example.searched;
    const sim::Trace trace =
        make_whole_trace(*searched.target, searched.property, *searched.result.run);
    run.update(
        {{"lines", learn::list_trace_lines(trace)}, {"causes", story_to_page_json(finding.story)}});
    return open_run(load_trace_target(trace, SearchKind::exact), trace, std::move(run));
  }
  run["is_recorded"] = true;  // The reader cannot continue it.
  if (!is_on_model || !example.timed || example.timed->events.empty()) {
    run["causes"] = story_to_page_json(finding.story);
    const sim::Trace start = make_fitting_trace(target, {});
    return open_run(load_trace_target(start, SearchKind::exact), start, std::move(run));
  }
  const auto [entries, story] = record_frames(target, example);
  run.update({{"causes", story_to_page_json(story)},
              {"lines", std::vector<std::string>(entries.size() - 1, "take change")}});
  const Json info = {
      {"title", target.title},           {"description", target.scenario->description},
      {"dialect", target.dialect},       {"omitted_slots", Json::array()},
      {"setup_commands", Json::array()}, {"level", nullptr}};
  return {{"name", target.name},
          {"run", std::move(run)},
          {"opened", {{"info", info}, {"entries", entries}}}};
}

Json answer_to_page_json(const CheckResult& check) {
  const ServerText servers =
      check.server() ? word_servers(check, "the same command with", false) : ServerText();
  const auto lines_to_json = [](std::vector<LabelledLine> lines) {
    std::erase_if(lines, [](const LabelledLine& line) {
      return line.label == "More";
    });  // It names an option.
    return map_to_vector(
        lines, [](const LabelledLine& line) { return Json::array({line.label, line.text}); });
  };
  const auto row_to_json = [&](const EndingRow& row) {
    return Json{{"cells", row.cells},
                {"ending", row.ending ? Json(name_ending(check.endings, *row.ending)) : Json()}};
  };
  const Finding* const told = check.told_finding();
  const ShardTable shards = make_shard_table(check);
  return {
      {"title", "What if " + describe_question(check.target(), check.coverage.scope) + "?"},
      {"banners", lines_to_json(list_banners(check, servers))},
      {"has_warning", !list_warnings(check, servers).empty()},
      {"severity", told && !check.names_outcome() ? severity_name(told->violation.severity) : ""},
      {"table", map_to_vector(tabulate_endings(list_ending_columns(check)), row_to_json)},
      {"notes", lines_to_json(list_table_notes(check))},
      {"shards_heading", shards.heading},
      {"shards", shards.rows},
      {"lines", lines_to_json(list_closing_lines(check, servers))},
      {"plan_heading", kPlanHeading},
      {"plan", make_plan_script(check.target())},
      {"setting", describe_setting(check.target(), check.estimate.get())},
      {"method", has_failure(check.endings) ? "" : describe_scope(check.coverage.scope)},
      {"assumptions", format_assumptions(check.coverage.assumptions)}};
}

// `runs` has the run of each ending by its name, and "" if the page opens with another.
Json make_answer_page_data(const CheckResult& check) {
  Json data = {{"answer", answer_to_page_json(check)}, {"ending", ""}};
  const auto usual = static_cast<std::size_t>(
      std::ranges::max_element(check.endings, {}, &Ending::runs) - check.endings.begin());
  for (std::size_t i = 0; i < check.endings.size(); ++i) {
    const Example& example = check.endings[i].examples.front();
    const Example& plotted = example.timed ? example : check.endings[usual].examples.front();
    Json& own = data["runs"][name_ending(check.endings, i)] =
        make_example_page_data(check.target(), example, !check.server());
    if (plotted.timed && !plotted.timed->plot.bins.empty())
      own["run"]["plot"] = plot_to_json(*plotted.timed, *check.estimate);
  }
  if (check.told || (count_runs(check.endings) > 0 && !check.asked_witness())) {
    data["ending"] = name_ending(check.endings, check.told.value_or(usual));
  } else {
    const show::SelectedRun run = show::select_harmless_run(check);
    data["runs"][""] = make_run_page_data(load_trace_target(run.trace, SearchKind::exact), run);
  }
  return data;
}

Json wrap_single_run(Json data) {
  return {{"ending", ""}, {"runs", Json::object({{"", std::move(data)}})}};
}

// Returns a page that needs no server.
std::string render_file(Json data) {
  data.update(make_page_catalog(!page_engine().empty()));
  data["url"] = format_page_url(kDefaultPagePort);
  return fill_template(data, page_engine());
}

}  // namespace

std::string format_page_url(std::uint16_t port) {
  return fmt::format("http://127.0.0.1:{}/", port);
}

std::string render_learn_page(std::optional<std::uint16_t> port) {
  const bool is_served = port.has_value();
  if (!is_served && page_engine().empty()) {
    throw InputError("this program was built without the WebAssembly engine; run ./dev site");
  }
  Json data = make_page_catalog(/*has_engine=*/true);  // in the page or in the server
  data["served"] = is_served;
  data["url"] = format_page_url(port.value_or(kDefaultPagePort));
  return fill_template(data, is_served ? "" : page_engine());
}

std::string render_page(const CheckTarget& target, const show::SelectedRun& run) {
  return render_file(wrap_single_run(make_run_page_data(target, run)));
}

std::string render_timed_page(const CheckTarget& target, const Example& example,
                              const std::string& server) {
  Json data = make_example_page_data(target, example, server.empty());
  const Finding& finding = example.finding;
  data["run"]["origin"] = fmt::format("the timed run with --seed {} ends as: {}", *finding.seed,
                                      outcome_name(finding.worst_kind()));
  if (finding.is_failure)
    data["run"].update({{"violation", describe_finding(finding)}, {"severity", ""}});
  return render_file(wrap_single_run(std::move(data)));
}

std::string render_answer_page(const CheckResult& check) {
  return render_file(make_answer_page_data(check));
}

std::string serialize_answer(const CheckResult& check) {
  return serialize_page_data(make_answer_page_data(check));
}

std::string render_map_page(Json map, const std::vector<std::string>& answers) {
  SIM_ASSERT(map.at("cells").size() == answers.size());
  for (std::size_t i = 0; i < answers.size(); ++i) map["cells"][i]["answer"] = answers[i];
  return render_file({{"map", std::move(map)}});
}

}  // namespace slotlab::cli
