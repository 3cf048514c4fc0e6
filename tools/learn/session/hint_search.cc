// Finds console lines that solve a level from the learner's state, such as "crash B" and "settle".
// It tries each line that the level permits on a copy of the cluster, in a best-first search.
#include <fmt/format.h>

#include <bit>

#include "models/node/modules.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/learn/session/referee.h"

namespace slotlab::learn {
namespace {

bool is_write(const scenario::SendAction& send) {
  const std::string name = to_lower(send.command.args.front().text);
  return find_by(node::command_specs(), &node::CommandSpec::name, name)->has('w');
}

enum class Deliveries : std::uint8_t { omitted, tried };  // lines such as "deliver A B"

class HintSearch {
 public:
  HintSearch(const Level& level, const Session& session, std::size_t max_events)
      : level_(level),
        session_(session),
        referee_(level, session.executor().model()),
        events_left_(max_events) {
    for (const LevelStep& step : level.steps) moves_.push_back(session.parse(step.line));
    for (const std::string& move : level.moves) moves_.push_back(session.parse(move));
  }

  Hint run(const LevelProgress& progress, Deliveries deliveries) {
    // The key is (-goals reached, number of lines): most goals first, then fewest lines.
    std::multimap<std::pair<int, std::size_t>, State> frontier;
    std::set<std::string> visited;
    frontier.emplace(std::pair(0, 0), State{session_.executor(), progress, {}});
    while (!frontier.empty()) {
      State state = std::move(frontier.extract(frontier.begin()).mapped());
      for (const scenario::Step& move : list_moves(state, deliveries)) {
        if (events_left_ == 0) return {Hint::Result::unknown};
        --events_left_;  // even a rejected move uses some of the budget
        std::optional<State> next = follow(state, move);
        if (!next || next->progress.mistake) continue;
        if (is_solved(level_, next->progress)) return {Hint::Result::found, next->lines};
        const LevelProgress& reached = next->progress;
        const std::string suffix = fmt::format(" {} {}", reached.goals, reached.steps);
        if (!visited.insert(next->executor.encode_state() + suffix).second) continue;
        const std::pair rank(-std::popcount(reached.goals), next->lines.size());
        frontier.emplace(rank, std::move(*next));
      }
    }
    return {Hint::Result::unreachable};
  }

 private:
  struct State {
    steps::EventExecutor executor;
    LevelProgress progress;
    std::vector<std::string> lines;
  };

  std::vector<scenario::Step> list_moves(State& state, Deliveries deliveries) const {
    std::vector<scenario::Step> moves;
    for (std::size_t i = 0; i < moves_.size(); ++i) {
      const bool is_completed_step = i < level_.steps.size() && state.progress.has_step(i);
      // Try each write only once: it advances the replication offset, so the search would not end.
      const auto* command = std::get_if<scenario::SendAction>(&moves_[i].action);
      const bool is_repeated_write =
          command && is_write(*command) && contains(state.lines, moves_[i].text);
      if (!is_completed_step && !is_repeated_write) moves.push_back(moves_[i]);
    }
    const sim::System& system = state.executor.world().system();
    const auto add = [&](const char* name, sim::ActorId from, sim::ActorId to) {
      moves.push_back(
          session_.parse(fmt::format("{} {} {}", name, system.name(from), system.name(to))));
    };
    for (const auto& [from, to] : state.executor.held()) add("release", from, to);
    if (deliveries == Deliveries::omitted) return moves;
    for (const steps::PendingMessage& message : state.executor.list_messages()) {
      const sim::LinkSpec& link = system.spec().links[message.link];
      add("deliver", link.from, link.to);
    }
    return moves;
  }

  std::optional<State> follow(const State& state, const scenario::Step& move) try {
    referee_.require_allowed(move, state.progress);
    State next = state;
    const std::vector<steps::TypedReply> answers = next.executor.execute(move, {});
    events_left_ -=
        std::min(events_left_, next.executor.event_count() - state.executor.event_count());
    referee_.update(next.executor, answers, next.progress);
    next.lines.push_back(move.text);
    return next;
  } catch (const InputError&) {
    return std::nullopt;  // The move is not possible in this state.
  }

  const Level& level_;
  const Session& session_;
  Referee referee_;
  std::vector<scenario::Step> moves_;  // Level::steps, then Level::moves
  std::size_t events_left_;
};

}  // namespace

Hint find_hint(const Level& level, Session session, const LevelProgress& progress,
               std::size_t max_events) {
  if (is_solved(level, progress)) return {Hint::Result::found};
  if (progress.mistake) return {Hint::Result::unreachable};
  std::vector<std::string> lines = level.moves;
  for (const LevelStep& step : level.steps) lines.push_back(step.line);
  session.prepare(lines);  // rebuilds the model once, so that it supports all these commands
  // `deliver` moves multiply the states and few solutions need them, so search without them first.
  HintSearch search(level, session, max_events);
  const Hint coarse = search.run(progress, Deliveries::omitted);
  if (coarse.result != Hint::Result::unreachable) return coarse;
  return search.run(progress, Deliveries::tried);
}

}  // namespace slotlab::learn
