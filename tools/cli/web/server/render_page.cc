#include "tools/cli/web/server/render_page.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "models/protocol/dialect.h"
#include "models/scenario/builtin.h"
#include "models/scenario/load.h"
#include "models/scenario/step_syntax.h"
#include "sim/base/text.h"
#include "tools/check/answer/need_text.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/saved/migration.h"
#include "tools/cli/report/estimate_report.h"
#include "tools/cli/report/question_text.h"
#include "tools/cli/report/report.h"
#include "tools/cli/web/page_api.h"
#include "tools/cli/web/page_template.h"
#include "tools/learn/session/level.h"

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

Json make_run_page_data(const CheckTarget& target, const show::SelectedRun& run) {
  Json data;
  data["run"] = selected_run_to_page_json(target, run);
  data["run"]["assumptions"] = format_assumptions(target.assumptions);
  Json request{{"op", "open"},
               {"name", target.name},
               {"scenario", target.scenario_text},
               {"dialect", target.dialect},
               {"defaults", run.trace.defaults},
               {"lines", data["run"]["lines"]}};
  data["opened"] = PageApi().dispatch(request);  // lets the page replay without an engine
  if (data["opened"].contains("stopped")) {      // the first line that failed, with its error
    throw InputError("the page cannot replay " + data["opened"].value("stopped", ""));
  }
  data["name"] = target.name;
  return data;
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

Json make_answer_page_data(const CheckResult& check) {
  const show::SelectedRun run = show::select_searched_run(check.target(), *check.search);
  Json data = make_run_page_data(load_trace_target(run.trace, SearchKind::exact), run);
  data["run"]["assumptions"] = format_assumptions(check.search->assumptions);
  const CheckAnswer& answer = check.answer;
  const AnswerText text = word_check(
      check, check.server ? word_servers(check, "the same command with", false) : ServerText());
  const auto line_to_json = [](const LabelledLine& line) {
    return Json::array({line.label, line.text});
  };
  const Finding* const told = answer.told();
  const bool is_of_run =
      told ? told->source == Finding::Source::search : answer.witness.has_value();
  data["run"]["title"] = "What " + describe_question(check.target(), answer.scope) + "?";
  data["run"]["answer"] = {
      {"banners", Json::array()},
      {"has_warning", text.has_warning},
      {"severity", told && !answer.names_outcome ? severity_name(told->violation.severity) : ""},
      {"needs", text.needs},
      {"is_of_run", is_of_run},
      {"story_heading", text.story_heading},
      {"story", Json::array()},
      {"shards_heading", text.shards.heading},
      {"shards", text.shards.rows},
      {"outcomes", list_outcome_rows(check)},
      {"lines", Json::array()},
      {"setting", describe_setting(check.target(), check.estimate.get())},
      {"method", answer.find_failure() ? "" : describe_scope(answer.scope)}};
  Json& json = data["run"]["answer"];
  for (const LabelledLine& line : text.banners) json["banners"].push_back(line_to_json(line));
  for (const LabelledLine& line : text.lines) json["lines"].push_back(line_to_json(line));
  for (const StoryLine& line : text.story)
    json["story"].push_back(line_to_json({line.time ? format_time(*line.time) : "", line.text}));
  if (const auto shown = find_reported_property(*check.search);
      shown && check.search->violations[*shown])
    data["run"]["needs"] = needs_to_page_json(*check.search->violations[*shown]);
  if (check.example && !check.example->plot.bins.empty())
    data["run"]["plot"] = plot_to_json(*check.example, *check.estimate);
  return data;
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
  return render_file(make_run_page_data(target, run));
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
