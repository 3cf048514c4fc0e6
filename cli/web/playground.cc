#include "cli/web/playground.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/report/assumptions.h"
#include "models/analysis/check/make_trace.h"
#include "cli/commands/show/run_selection.h"
#include "models/protocol/dialect.h"
#include "models/scenario/load.h"
#include "models/scenario/write.h"
#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/behaviour/system_space.h"
#include "sim/drive/replay.h"

namespace slotlab::cli {
namespace {

constexpr std::uint8_t kOftenEnough = 99;  // effectively unlimited for interactive use
// Keeps a search in the browser to a few seconds and about 500 MB.
constexpr std::uint64_t kFoundStatesMax = 2'000'000;

// Returns whether the faults that the playground adds subsume `fault`.
bool is_covered(const scenario::FaultSpec& fault) {
  const bool is_split = fault.kind == sim::FaultKind::cut && fault.actors.size() > 2;
  return !is_split && fault.kind != sim::FaultKind::lose_reply && fault.mends && fault.both_ways &&
         !fault.power_loss;
}

// Returns the scenario as YAML, with crashes, partitions, pauses and aborts enabled everywhere.
std::string with_all_faults(const std::string& text, const std::string& name) {
  scenario::Scenario scenario = scenario::load_text(text, name);
  std::erase_if(scenario.faults, is_covered);
  for (scenario::OperatorSpec& op : scenario.operators) op.may_stop = false;
  const auto allow = [&](sim::FaultKind kind) {
    scenario::FaultSpec fault;
    fault.kind = kind;
    fault.any = true;
    fault.at_most = kOftenEnough;
    scenario.faults.push_back(fault);
  };
  allow(sim::FaultKind::crash);
  if (scenario.nodes.size() > 1) allow(sim::FaultKind::cut);
  allow(sim::FaultKind::pause);
  if (!scenario.operators.empty()) allow(sim::FaultKind::stop);
  return scenario::to_yaml(scenario);
}

// Removes the " (fault N)" suffixes that distinguish overlapping fault rules in event labels. The
// playground merges such rules into one.
std::string without_rules(std::string text) {
  constexpr std::string_view kPrefix = " (fault ";
  for (std::size_t at = 0; (at = text.find(kPrefix, at)) != std::string::npos;) {
    const std::size_t digits = at + kPrefix.size();
    const std::size_t end = text.find_first_not_of("0123456789", digits);
    if (end != std::string::npos && end > digits && text[end] == ')') {
      text.erase(at, end + 1 - at);
    } else {
      at = digits;
    }
  }
  return text;
}

// The state space of a system, starting from a given state.
class SpaceAhead : public sim::SystemSpace {
 public:
  SpaceAhead(const sim::World& present, std::shared_ptr<const sim::System> system,
             const std::vector<sim::Property>& properties, bool drop_inert)
      : SystemSpace(std::move(system), properties, {.drop_inert = drop_inert}), present_(present) {}
  std::vector<std::vector<std::uint32_t>> initial() const override { return {state_of(present_)}; }

 private:
  sim::World present_;
};

Json error_json(const std::string& text, Position at = {}) {
  return {{"error", {{"text", text}, {"line", at.line}, {"column", at.column}}}};
}

}  // namespace

Game::Game(const std::string& name, const std::string& text,
           const std::optional<std::string>& dialect)
    : written_(scenario_subject(name, text, dialect, SearchKind::exact)),
      played_(
          scenario_subject(name, with_all_faults(text, name), written_.dialect, SearchKind::exact)),
      graph_(played_) {}

Json Game::opened() {
  graph_.look_around(graph_.start());
  Json data = page_data(played_, graph_, {}, {});
  data["dialects"] = protocol::dialect_names();
  return data;
}

Json Game::arrive(std::size_t state) {
  if (state >= graph_.size()) throw InputError(fmt::format("unknown state {}", state));
  graph_.look_around(state);
  return graph_.news();
}

std::vector<std::string> Game::sentences_of(const std::vector<std::size_t>& run) {
  std::vector<std::string> sentences;
  std::size_t state = graph_.start();
  for (const std::size_t event : run) {
    if (event >= graph_.event_count(state)) throw InputError("event index out of range");
    sentences.push_back(graph_.sentence(state, event));
    state = graph_.follow(state, event);
  }
  return sentences;
}

sim::Trace Game::saved(const std::vector<std::size_t>& run) {
  const std::vector<std::string> sentences = sentences_of(run);
  sim::World world(written_.system);
  const bool is_written = !sim::replay(world, sentences).error;
  sim::Trace trace = empty_trace(is_written ? written_ : played_, "replay");
  for (const std::string& sentence : sentences)
    trace.events.push_back({.at = {}, .sentence = sentence});
  return trace;
}

Json Game::follow(const std::vector<std::string>& sentences, bool alike) {
  Json told;
  std::vector<std::size_t> run;
  std::size_t state = graph_.start();
  for (const std::string& sentence : sentences) {
    auto number = graph_.event_saying(state, sentence);
    if (!number) number = graph_.event_saying(state, without_rules(sentence));
    if (!number && alike) number = graph_.message_like(state, sentence);
    if (!number) {
      told["not_enabled"] = sentence;
      break;
    }
    run.push_back(*number);
    state = graph_.follow(state, *number);
    graph_.look_around(state);
  }
  told["run"] = run;
  told.update(graph_.news());
  return told;
}

// Uses the original scenario. Faults that the user injected can recover, but cannot recur.
Subject Game::ahead(const std::vector<std::size_t>& run) {
  const std::vector<std::string> past = sentences_of(run);
  sim::World played(played_.system);
  sim::replay(played, past);
  Subject subject =
      scenario_subject(written_.name, written_.scenario_text, written_.dialect, SearchKind::exact);
  sim::SystemSpec spec = subject.system->spec();
  for (std::size_t rule = 0; rule < played.environment().spent.size(); ++rule) {
    const std::uint8_t times = played.environment().spent[rule];
    if (times == 0) continue;
    spec.faults.push_back(played_.system->spec().faults[rule]);
    spec.faults.back().at_most = times;
  }
  subject.system = std::make_shared<const sim::System>(std::move(spec));

  sim::World present(subject.system);
  for (const std::string& sentence : past) {
    std::vector<sim::Action> possible = present.possible();
    std::ranges::reverse(possible);  // Prefer the rules appended above.
    const auto same = std::ranges::find_if(possible, [&](sim::Action action) {
      return without_rules(present.describe(action).text()) == without_rules(sentence);
    });
    SIM_ASSERT(same != possible.end(), sentence);
    present.take(*same, sim::Telling::nothing);
  }
  const auto space = [present, system = subject.system,
                      properties = subject.properties](bool drop_inert) {
    return std::make_unique<SpaceAhead>(present, system, properties, drop_inert);
  };
  subject.full_space = [space] { return space(false); };
  subject.space = space(true);
  return subject;
}

Json Game::find(const std::vector<std::size_t>& run) {
  SearchOptions search;
  search.max_states = kFoundStatesMax;
  const ChosenRun found = telling_run(ahead(run), std::nullopt, search);
  const Json told = {{"labels", sim::sentences_of(found.trace)},
                     {"explanation", explanation_json(found.explanation)},
                     {"property", found.about},
                     {"origin", found.origin},
                     {"holds", found.verdict == sim::Verdict::holds},
                     {"violated", found.verdict == sim::Verdict::violated},
                     {"assumptions", assumptions_to_json(written_.assumptions)}};
  return Json::parse(without_rules(told.dump()));
}

Json GameTable::answer_to(const Json& request) {
  const std::string what = request.at("op").get<std::string>();
  const auto text_of = [&](const char* key) { return request.value(key, std::string()); };
  const auto named = [&](const char* key) {
    return text_of(key).empty() ? std::nullopt : std::optional(text_of(key));
  };
  const auto made = [&] {
    return std::make_unique<Game>(text_of("name"), text_of("text"), named("dialect"));
  };
  if (what == "open") {
    game_ = made();
    return game_->opened();
  }
  if (what == "validate") {
    made();
    return Json::object();
  }
  if (what == "search") {
    return made()->find(request.value("run", std::vector<std::size_t>()));
  }
  if (what == "load") {  // Returns a trace's scenario and event indices.
    const sim::Trace trace = sim::parse_trace(text_of("text"), text_of("name"));
    std::string dialect;
    for (const auto& [name, value] : trace.settings) {
      if (name == "dialect") dialect = value;
    }
    Game game(trace.scenario_path, trace.scenario_text,
              dialect.empty() ? std::nullopt : std::optional(dialect));
    const Json followed = game.follow(sim::sentences_of(trace));
    if (followed.contains("not_enabled")) {
      throw InputError(fmt::format("event {} is not enabled: {}", followed.at("run").size() + 1,
                                   followed.at("not_enabled").get<std::string>()));
    }
    return {{"name", trace.scenario_path},
            {"text", trace.scenario_text},
            {"dialect", dialect},
            {"run", followed.at("run")}};
  }
  if (!game_) throw InputError("no scenario has been opened");
  if (what == "expand") return game_->arrive(request.at("state").get<std::size_t>());
  if (what == "replay") {
    return game_->follow(request.at("labels").get<std::vector<std::string>>(),
                         request.value("ignore_payload", false));
  }
  if (what == "save") {
    const sim::Trace trace = game_->saved(request.at("run").get<std::vector<std::size_t>>());
    return {{"text", sim::print_trace(trace)}};
  }
  throw InputError(fmt::format("unknown operation '{}'", what));
}

std::string GameTable::answer(const std::string& request) {
  Json told;
  try {
    told = answer_to(Json::parse(request));
  } catch (const InputError& error) {
    told = error_json(error.message(), error.at());
  } catch (const std::exception& error) {
    told = error_json(error.what());
  }
  return told.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace slotlab::cli
