// Runs the search in rounds and turns its results into verdicts and counterexamples. The search is
// in sim/search and liveness checking is in sim/liveness.
#include "sim/explorer.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <stdexcept>

#include "sim/base/assert.h"
#include "sim/liveness/liveness.h"
#include "sim/liveness/state_graph.h"
#include "sim/search/run_path.h"
#include "sim/search/search.h"
#include "sim/search/thread_group.h"
#include "sim/search/wire.h"

namespace slotlab::sim {

namespace {

constexpr unsigned kThreadsMax = 64;

void require_in_range(const ExploreOptions& options) {
  if (options.threads < 1 || options.threads > kThreadsMax) {
    throw std::invalid_argument(
        fmt::format("{} threads, expected 1 to {}", options.threads, kThreadsMax));
  }
  if (!(options.budget.seconds_max >= 0)) {
    throw std::invalid_argument(
        fmt::format("a time budget of {} seconds, expected 0 or more", options.budget.seconds_max));
  }
  if (options.states_max == 0) {
    throw std::invalid_argument("a bound of 0 states, expected 1 or more");
  }
}

// Returns a phrase that completes "the search stopped ...".
std::string ended_how(const std::string& stopped_by) {
  if (stopped_by == "memory") return "at its memory budget";
  if (stopped_by == "time") return "at its time budget";
  if (stopped_by == "depth") return "at its depth bound";
  if (stopped_by == "states") return "at its state limit";
  if (stopped_by == "interrupt") return "when it was interrupted";
  return "early because all safety and reachability properties were decided";
}

// The birthday bound: n^2 / 2^(bits + 1), at most 1.
double collision_probability(std::uint64_t states) {
  const auto n = static_cast<double>(states);
  return std::min(1.0, std::ldexp(n * n, -65));
}

bool in_the_long_run(Modality modality) {
  return modality == Modality::eventually_always || modality == Modality::leads_to;
}

// Reconstructs the actions along a chain of fingerprints. If several actions connect two states,
// the first in action order is chosen.
Run rebuild_run(const Space& space, const std::vector<Fingerprint>& chain) {
  Run run;
  const auto initial = space.initial();
  const auto start = std::ranges::find_if(
      initial, [&](const auto& state) { return space.fingerprint(state) == chain[0]; });
  SIM_ASSERT(start != initial.end(), "the run does not start in an initial state");
  run.initial = static_cast<std::size_t>(start - initial.begin());
  std::vector<std::uint32_t> state = *start;
  Successors successors;
  for (std::size_t i = 1; i < chain.size(); ++i) {
    successors.clear();
    space.expand(state, chain[i - 1], successors);
    const auto taken =
        std::ranges::find(successors.entries, chain[i], &Successors::Entry::fingerprint);
    SIM_ASSERT(taken != successors.entries.end(),
               "recorded successor not found; successors must be "
               "a pure function of the state");
    run.actions.push_back(taken->action);
    state = successor_state(state, successors, *taken);
  }
  return run;
}

// Reconstructs the actions of a lasso. An edge's index within its state identifies the action.
Run rebuild_lasso(const Space& space, const StateGraph& graph, const Lasso& lasso) {
  Run run{.initial = lasso.initial, .actions = {}, .cycle_start = lasso.cycle_start};
  std::vector<std::uint32_t> state = space.initial()[lasso.initial];
  std::uint32_t number = lasso.initial;
  Successors successors;
  for (const std::uint32_t edge : lasso.edges) {
    successors.clear();
    space.expand(state, space.fingerprint(state), successors);
    const auto& entry = successors.entries[edge - graph.first_edge[number]];
    run.actions.push_back(entry.action);
    state = successor_state(state, successors, entry);
    number = graph.target[edge];
  }
  return run;
}

std::string explain_lasso(const Space& space, std::size_t property, const StateGraph& graph,
                          const Lasso& lasso, const Run& run) {
  const bool eventually = space.property_modality(property) == Modality::eventually_always;
  if (eventually) {
    // Prefer the model's explanation of the first state on the cycle in which P is false.
    const auto states = states_along(space, run);
    const std::size_t from = std::min(run.cycle_start, run.actions.size());
    std::uint32_t number = lasso.initial;
    for (std::size_t i = 0; i < states.size(); ++i) {
      if (i > 0) number = graph.target[lasso.edges[i - 1]];
      if (i < from || graph.holds(number, property)) continue;
      const std::string text = space.explain(property, states[i]);
      if (!text.empty()) return text;
      break;
    }
  }
  const std::string what = eventually ? "the condition never holds permanently" : "the goal is never reached";
  if (run.cycle_start == SIZE_MAX) {
    return fmt::format("no action is enabled after step {}, and {}", run.actions.size(),
                       what);
  }
  const std::size_t length = run.actions.size() - run.cycle_start;
  return fmt::format("the last {} can repeat forever, and {}",
                     length == 1 ? std::string("step") : fmt::format("{} steps", length), what);
}

class Exploration {
 public:
  Exploration(Space& space, const ExploreOptions& options)
      : space_(space), options_(options), checkpoints_(options) {}

  ExploreResult run() {
    search_in_rounds();
    for (std::size_t p = 0; p < space_.property_count(); ++p) {
      PropertyResult property;
      property.name = space_.property_name(p);
      property.modality = space_.property_modality(p);
      if (!in_the_long_run(property.modality)) judge_states(p, property);
      result_.properties.push_back(std::move(property));
    }
    keep_search();
    // Free the search's memory before building the state graph.
    searches_.clear();
    // Liveness is checked on rank 0 only.
    if (options_.ranks == nullptr || options_.ranks->rank() == 0) judge_long_run();
    result_.bounds = space_.bounds();
    if (options_.ranks != nullptr) share_result(*options_.ranks);
    result_.seconds = watch_.seconds();
    result_.cpu_seconds = watch_.cpu_seconds();
    result_.peak_memory_bytes = peak_memory_bytes();
    return std::move(result_);
  }

 private:
  // Opens the checkpoint, validates its header and returns a reader positioned at the search data.
  // Also restores the space's tables unless they are already `restored`.
  std::unique_ptr<CheckpointReader> open_checkpoint(bool restored) {
    const CheckpointOptions& checkpoint = options_.checkpoint;
    auto in = std::make_unique<CheckpointReader>(checkpoint.resume);
    const std::string subject = in->text();
    if (subject != checkpoint.subject) {
      in->refuse(fmt::format("it was written for {}, but this search is for {}", subject, checkpoint.subject));
    }
    const auto round = static_cast<std::uint32_t>(in->number_below(UINT32_MAX));
    if (in->number() != space_.width()) in->refuse("its states have a different number of components");
    const std::string tables = in->text();
    if (restored) return in;
    saved_round_ = round;
    (void)space_.initial();  // required before Space::restore()
    if (!space_.restore(tables)) {
      in->refuse("it was written for a different version of Slotlab or of the model");
    }
    return in;
  }

  // Runs one round with `threads` threads, or as one of several processes. Continues from `serial`
  // if it is not null. Each thread allocates its own Search to avoid false sharing.
  void search_with(unsigned threads, std::uint32_t round, const Search* alone) {
    const bool restores = searched_ != nullptr;
    searches_.clear();
    threads_ = std::make_unique<ThreadRanks>(threads);
    searches_.resize(threads);
    threads_->run([&](unsigned rank) {
      Ranks& ranks = options_.ranks != nullptr ? *options_.ranks : threads_->rank(rank);
      searches_[rank] = std::make_unique<Search>(space_, options_, ranks, checkpoints_, round);
      Search& search = *searches_[rank];
      if (alone != nullptr) {
        search.take_over(*alone);
      } else if (!restores) {
        search.begin();
      } else if (rank == 0) {
        search.restore(*searched_);
        if (search.waiting() != 0) searched_.reset();
      } else {
        search.restore(*open_checkpoint(true));
      }
      search.run();
    });
  }
  const Search& search() const { return *searches_[0]; }  // holds the totals of all ranks
  // Runs a collective operation on every thread's Search.
  template <class Act>
  void together(const Act& act) {
    threads_->run([&](unsigned rank) { act(*searches_[rank]); });
  }

  void search_in_rounds() {
    if (!options_.checkpoint.resume.empty()) searched_ = open_checkpoint(false);
    for (std::uint32_t round = searched_ ? saved_round_ : 1;; ++round) {
      search_with(searched_ ? options_.threads : 1, round, nullptr);
      if (search().asks_for_help()) {
        const auto alone = std::move(searches_);
        search_with(options_.threads, round, alone[0].get());
      }
      result_.rounds = round;
      if (!search().refuted() &&
          (!search().complete() || space_.confirm(search().states(), true))) {
        break;
      }
      searched_.reset();
    }
    result_.complete = search().complete();
    result_.stopped_by = search().stopped_by();
    result_.states = search().states();
    result_.transitions = search().transitions();
    result_.depth = search().depth();
    result_.visited_bytes = search().visited_bytes();
    result_.states_bytes = search().states_bytes();
    result_.tables_bytes = space_.memory_bytes();
    result_.sent_bytes = search().sent_bytes();
    result_.spilled_bytes = search().spilled_bytes();
    result_.figures = space_.figures();
    if (search().lookups() != 0) {
      result_.figures.push_back({"transition cache lookups", search().lookups()});
    }
    if (!result_.complete) {
      result_.waiting = search().waiting();
      result_.states_left = search().states_left();
    }
    result_.collision_probability = collision_probability(result_.states);
  }

  // Decides an always or sometimes property, for which a single state is sufficient evidence.
  void judge_states(std::size_t p, PropertyResult& property) {
    const LevelSearch::Tally tally = search().tally(p);
    property.states = tally.states;
    const bool always = property.modality == Modality::always;
    if (tally.states != 0) {
      property.verdict = always ? Verdict::violated : Verdict::holds;
      property.depth = tally.depth;
      std::vector<Fingerprint> chain;
      together([&](const Search& search) {
        auto found = search.chain(tally.first);
        if (&search == &this->search()) chain = std::move(found);
      });
      property.run = rebuild_run(space_, chain);
      if (always) {
        property.explanation = space_.explain(p, states_along(space_, *property.run).back());
      }
    } else if (result_.complete) {
      property.verdict = always ? Verdict::holds : Verdict::violated;
      if (!always) property.explanation = "no reachable state satisfies it";
    } else {
      property.explanation =
          fmt::format("{} in the explored states; the search stopped {}",
                      always ? "not violated" : "not reached", ended_how(result_.stopped_by));
    }
  }

  bool asks_for_long_run() const {
    for (std::size_t p = 0; p < space_.property_count(); ++p) {
      if (in_the_long_run(space_.property_modality(p))) return true;
    }
    return false;
  }

  // Checkpoints the finished search, so that it survives an interruption of the liveness check.
  void keep_search() {
    const bool wanted = checkpoints_.wanted() && result_.complete && !options_.skip_long_run &&
                        options_.ranks == nullptr;
    if (!wanted || searched_ || !asks_for_long_run()) return;
    bool saved = false;
    together([&](Search& search) {
      const bool here = search.save_checkpoint();
      if (&search == &this->search()) saved = here;
    });
    if (saved) {
      searched_ = std::make_unique<CheckpointReader>(options_.checkpoint.file);
      searched_->skip();
    }
  }

  void judge_long_run() {
    if (!asks_for_long_run()) return;
    StateGraph graph;
    std::string reason;
    if (options_.skip_long_run) {
      reason = "liveness was not checked in this search";
    } else if (!result_.complete) {
      reason = "the search stopped " + ended_how(result_.stopped_by) +
               ", and this property needs the complete state graph";
    } else {
      reason = build_state_graph(space_, options_.budget, graph, {&checkpoints_, searched_.get()});
    }
    for (std::size_t p = 0; p < result_.properties.size(); ++p) {
      PropertyResult& property = result_.properties[p];
      if (!in_the_long_run(property.modality)) continue;
      if (reason.empty()) {
        settle(graph, p, property);
      } else {
        property.explanation = reason;
      }
    }
  }

  // Gives all ranks the same result: rank 0's verdicts, and the union of the bounds that were hit.
  void share_result(Ranks& ranks) {
    Letter said;
    for (const Bound& bound : result_.bounds) put(said, bound.hit);
    for (const PropertyResult& property : result_.properties) {
      put(said, property.verdict);
      put(said, property.states);
      put(said, property.depth);
      put_text(said, property.explanation);
      put(said, property.run.has_value());
      if (!property.run) continue;
      put(said, property.run->initial);
      put(said, property.run->cycle_start);
      put_all(said, property.run->actions);
    }
    const std::vector<std::string_view> all = ranks.gather(said);
    for (const std::string_view text : all) {
      Heard heard(text);
      for (Bound& bound : result_.bounds) bound.hit = heard.take<bool>() || bound.hit;
    }
    Heard heard(all[0]);
    for (std::size_t i = 0; i < result_.bounds.size(); ++i) heard.take<bool>();
    for (PropertyResult& property : result_.properties) {
      property.verdict = heard.take<Verdict>();
      property.states = heard.take<std::uint64_t>();
      property.depth = heard.take<std::optional<std::uint32_t>>();
      property.explanation = heard.take_text();
      property.run.reset();
      if (!heard.take<bool>()) continue;
      Run& run = property.run.emplace();
      run.initial = heard.take<std::size_t>();
      run.cycle_start = heard.take<std::size_t>();
      heard.take_all(run.actions);
    }
  }

  void settle(const StateGraph& graph, std::size_t p, PropertyResult& property) {
    const LongRun settled = property.modality == Modality::leads_to
                                ? check_leads_to(graph, p)
                                : check_eventually_always(graph, p);
    property.states = settled.states;
    property.verdict = settled.counterexample ? Verdict::violated : Verdict::holds;
    if (settled.vacuous) property.explanation = "vacuously: its premise is never reached";
    if (!settled.counterexample && graph.blocking_bounds.contains(p)) {
      property.verdict = Verdict::inconclusive;
      property.explanation = fmt::format("no counterexample, but some runs need more than {}",
                                         graph.blocking_bounds.at(p));
    }
    if (!settled.counterexample) return;
    property.depth = settled.depth;
    property.run = rebuild_lasso(space_, graph, *settled.counterexample);
    property.explanation = explain_lasso(space_, p, graph, *settled.counterexample, *property.run);
  }

  Space& space_;
  const ExploreOptions& options_;
  const Stopwatch watch_;
  Checkpoints checkpoints_;
  // The checkpoint to resume from. After the search it is set only if it holds the complete search,
  // and is positioned at the end of the search data.
  std::unique_ptr<CheckpointReader> searched_;
  std::unique_ptr<ThreadRanks> threads_;
  std::vector<std::unique_ptr<Search>> searches_;  // by thread
  std::uint32_t saved_round_ = 1;
  ExploreResult result_;
};

}  // namespace

ExploreResult explore(Space& space, const ExploreOptions& options) {
  require_in_range(options);
  return Exploration(space, options).run();
}

}  // namespace slotlab::sim
