#include "models/analysis/check/target.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <stdexcept>

#include "models/scenario/aliases.h"
#include "sim/base/suggestion.h"
#include "models/properties/goal.h"
#include "models/protocol/dialect.h"
#include "models/scenario/build.h"
#include "models/scenario/bystander_reduction.h"
#include "models/scenario/load.h"
#include "models/scenario/write.h"
#include "models/scenario/tree.h"
#include "models/textbook/textbook.h"
#include "sim/base/input_error.h"
#include "sim/behaviour/system_space.h"
#include "sim/trace/trace_keywords.h"

namespace slotlab {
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

// Expectations apply only to the dialects that the scenario lists. Any other known dialect is
// checked without expectations.
bool is_own_dialect(const scenario::Scenario& scenario, const std::optional<std::string>& dialect) {
  if (!dialect) return true;
  const auto& own = scenario.dialects;
  const auto named = [&](const auto& name) { return protocol::same_dialect(name.value, *dialect); };
  if (std::any_of(own.begin(), own.end(), named)) return true;
  require_dialect(*dialect);
  return false;
}

// Reads a scenario file. For a directory or a trace, the error suggests the right command.
std::string scenario_text_of(const std::string& path) {
  std::error_code none;
  if (std::filesystem::is_directory(path, none)) {
    throw InputError(fmt::format(
        "{}: expected a scenario file, found a directory; use 'slotlab check' for directories", path));
  }
  std::string text = scenario::read_file(path);
  if (text.starts_with(sim::kTraceMagic)) {
    throw InputError(fmt::format(
        "{}: expected a scenario file, found a trace; use 'slotlab show' for traces", path));
  }
  return text;
}

Subject textbook_subject(const std::string& what, const std::optional<std::string>& dialect,
                         std::optional<SearchKind> search) {
  if (dialect) {
    throw InputError(fmt::format("--dialect: textbook model '{}' has no dialects; omit the option", what));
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
  subject.scenario = scenario;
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
      properties::parse_goal(goal, subject.cast, subject.system->spec().names, scenario::resolve_goal_word);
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
  if (!subject.scenario || subject.search == SearchKind::full) return;
  auto few =
      scenario::focus(*subject.scenario, subject.dialect);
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
  throw InputError(fmt::format("--dialect: unknown dialect '{}'{}", name,
                               suggestion(name, protocol::version_names())));
}

bool is_textbook(const std::string& what) { return what.starts_with(kTextbook); }

Subject make_target(const scenario::Scenario& scenario, const std::optional<std::string>& dialect,
                    std::optional<SearchKind> search) {
  Subject subject = subject_of(scenario, dialect, search);
  subject.scenario_text = scenario::to_yaml(scenario);
  return subject;
}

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

}  // namespace slotlab
