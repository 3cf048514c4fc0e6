#include "models/analysis/check/target.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <stdexcept>

#include "cli/suggest.h"
#include "models/properties/goal.h"
#include "models/protocol/dialect.h"
#include "models/scenario/build.h"
#include "models/scenario/focus.h"
#include "models/scenario/load.h"
#include "models/scenario/tree.h"
#include "models/textbook/textbook.h"
#include "sim/base/input_error.h"
#include "sim/behaviour/system_space.h"
#include "sim/trace/trace_words.h"

namespace slotlab::cli {
namespace {

constexpr std::string_view kTextbook = "textbook:";

sim::Verdict expected_verdict(scenario::Expectation expectation) {
  switch (expectation) {
    case scenario::Expectation::holds:
    case scenario::Expectation::reached:
      return sim::Verdict::holds;
    case scenario::Expectation::violated:
    case scenario::Expectation::not_reached:
      return sim::Verdict::violated;
  }
  return sim::Verdict::holds;
}

// The scenario's own dialects come with expectations; any other that exists can be checked without.
bool is_own_dialect(const scenario::Scenario& scenario, const std::optional<std::string>& dialect) {
  if (!dialect) return true;
  const auto& own = scenario.dialects;
  const auto named = [&](const auto& name) { return protocol::same_dialect(name.value, *dialect); };
  if (std::any_of(own.begin(), own.end(), named)) return true;
  require_dialect(*dialect);
  return false;
}

// The text of a scenario file, or an error that names the verb for what it is instead.
std::string scenario_text_of(const std::string& path) {
  std::error_code none;
  if (std::filesystem::is_directory(path, none)) {
    throw InputError(fmt::format(
        "{}: it is a folder, expected a scenario file; 'slotlab check' takes folders", path));
  }
  std::string text = scenario::read_file(path);
  if (text.starts_with(sim::kTraceMagic)) {
    throw InputError(fmt::format(
        "{}: it is a saved run, expected a scenario file; 'slotlab show' shows saved runs", path));
  }
  return text;
}

Subject textbook_subject(const std::string& what, const std::optional<std::string>& dialect,
                         std::optional<SearchKind> search) {
  if (dialect) {
    throw InputError(fmt::format("--dialect: '{}' is a textbook model, which has none", what));
  }
  Subject subject;
  subject.name = what;
  subject.title = what;
  subject.must_reach = false;
  subject.search = search.value_or(SearchKind::full);
  subject.settings.emplace_back("search", word(subject.search));
  const std::string spec = what.substr(kTextbook.size());
  subject.full_space = [spec] { return textbook::make_textbook_space(spec); };
  subject.space = textbook::make_textbook_space(spec, subject.search == SearchKind::exact);
  return subject;
}

Subject subject_of(const scenario::Scenario& scenario, const std::optional<std::string>& dialect,
                   std::optional<SearchKind> search) {
  Subject subject;
  const bool own = is_own_dialect(scenario, dialect);
  scenario::Built built = scenario::build(scenario, {.dialect = dialect.value_or("")});
  subject.name = scenario.file;
  subject.title = scenario.title;
  subject.dialect = built.dialect;
  subject.system = built.system;
  subject.properties = built.properties;
  subject.cast = built.cast;
  subject.expects_something = own;
  for (const scenario::Expectation expectation : built.expectations) {
    subject.expected.push_back(expected_verdict(expectation));
  }
  subject.settings = built.settings;
  subject.assumptions = scenario::assumptions(scenario, built.dialect);
  subject.operators = scenario.operators;
  subject.search = search.value_or(SearchKind::exact);
  subject.settings.emplace_back("search", word(subject.search));
  const auto make_space = [system = built.system, properties = built.properties](bool drop_inert) {
    return std::make_unique<sim::SystemSpace>(system, properties,
                                              sim::SystemSpaceOptions{.drop_inert = drop_inert});
  };
  subject.full_space = [make_space] { return make_space(false); };
  subject.space = make_space(subject.search != SearchKind::full);
  return subject;
}

}  // namespace

void look_for(const std::string& goal, Subject& subject) {
  const sim::Predicate met =
      properties::parse_goal(goal, subject.cast, subject.system->spec().names);
  subject.properties = {{.name = kGoal,
                         .modality = sim::Modality::always,
                         .holds = [met](const sim::SystemView& view) { return !met(view); },
                         .then = nullptr,
                         .explain = nullptr}};
  const auto space = [system = subject.system, never = subject.properties](bool drop_inert) {
    return std::make_unique<sim::SystemSpace>(system, never,
                                              sim::SystemSpaceOptions{.drop_inert = drop_inert});
  };
  subject.space = space(true);
  subject.full_space = [space] { return space(false); };
}

void focus(Subject& subject) {
  if (subject.scenario_text.empty() || subject.search == SearchKind::full) return;
  auto few =
      scenario::focus(scenario::load_text(subject.scenario_text, subject.name), subject.dialect);
  if (!few) return;
  subject.focus =
      std::make_unique<Subject>(subject_of(few->scenario, subject.dialect, subject.search));
  subject.left_out = std::move(few->left_out);
  subject.left_out_text = std::move(few->told);
  subject.focus->scenario_text = subject.scenario_text;
  subject.focus->left_out = subject.left_out;
}

void require_dialect(const std::string& name) {
  if (protocol::dialect_named(name)) return;
  throw InputError(fmt::format("--dialect: there is no '{}'{}", name,
                               suggestion(name, protocol::version_names())));
}

bool is_textbook(const std::string& what) { return what.starts_with(kTextbook); }

Subject scenario_subject(const std::string& name, const std::string& text,
                         const std::optional<std::string>& dialect,
                         std::optional<SearchKind> search) {
  Subject subject = subject_of(scenario::load_text(text, name), dialect, search);
  subject.scenario_text = text;
  return subject;
}

Subject load_subject(const std::string& what, const std::optional<std::string>& dialect,
                     std::optional<SearchKind> search) {
  if (is_textbook(what)) return textbook_subject(what, dialect, search);
  return scenario_subject(what, scenario_text_of(what), dialect, search);
}

std::vector<std::string> dialects_of(const std::string& file) {
  std::vector<std::string> names;
  const scenario::Scenario scenario = scenario::load_text(scenario_text_of(file), file);
  for (const auto& dialect : scenario.dialects) names.push_back(dialect.value);
  return names;
}

}  // namespace slotlab::cli
