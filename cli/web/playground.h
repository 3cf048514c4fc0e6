// A scenario that a person plays: whatever can happen next may be chosen, and besides the faults
// that the scenario allows any node may crash or pause, any link may be cut, and any operator may
// walk away, at any time. States are computed when somebody comes to them. The page plays it in a
// browser, where the same code runs as WebAssembly.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/web/page_data.h"
#include "cli/web/page_graph.h"
#include "models/analysis/check/target.h"
#include "sim/trace/trace.h"

namespace slotlab::cli {

class Game {
 public:
  // As scenario_subject(). ERRORS: throws InputError.
  Game(const std::string& name, const std::string& text, const std::optional<std::string>& dialect);
  Game(const Game&) = delete;
  Game& operator=(const Game&) = delete;

  // The page at the start. REQUIRES: nothing else has been asked.
  Json opened();
  // Takes a look at what follows each event of the state. ERRORS: throws InputError for a state
  // that is not there.
  Json arrive(std::size_t state);
  // The events with these sentences, as far as they are possible: {"run": numbers}, what is new,
  // and "impossible": the sentence of the first that is not. `alike`: messages may say something
  // else, as those of other servers do.
  Json follow(const std::vector<std::string>& sentences, bool alike = false);
  // The shortest way from the end of the run to where something is violated, within the faults
  // that the scenario itself allows: {"sentences", "explanation", "about", "origin"}; without
  // explanation there is none, and the origin says what was searched. ERRORS: throws InputError.
  Json find(const std::vector<std::size_t>& run);
  // The run of these events. The trace names the scenario as it was written where that allows the
  // run, else with the faults of the game. ERRORS: throws InputError.
  sim::Trace saved(const std::vector<std::size_t>& run);

 private:
  // ERRORS: throws InputError if the run is not one of the game.
  std::vector<std::string> sentences_of(const std::vector<std::size_t>& run);
  // What can happen from the end of the run on. ERRORS: as sentences_of().
  Subject ahead(const std::vector<std::size_t>& run);

  Subject written_;  // the scenario as it stands
  Subject played_;   // with the faults of the game
  PageGraph graph_;
};

// What the page asks, and the answer, both as JSON: {"do": "arrive", "state": 3}. What cannot be
// done is {"error": {"text", "line", "column"}}.
class GameTable {
 public:
  std::string answer(const std::string& request);

 private:
  Json answer_to(const Json& request);
  std::unique_ptr<Game> game_;  // null until a scenario was opened
};

}  // namespace slotlab::cli
