// Runs the search in rounds and turns its results into verdicts and counterexamples. The search is
// in sim/search and liveness checking is in sim/liveness.
#include "sim/explorer.h"

#include <fmt/format.h>

#include <cmath>
#include <stdexcept>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/liveness/liveness.h"
#include "sim/liveness/state_graph.h"
#include "sim/os/memory.h"
#include "sim/parallel/thread_group.h"
#include "sim/parallel/wire.h"
#include "sim/search/search.h"

namespace slotlab::sim {

namespace {

constexpr unsigned kMaxSearchThreads = 64;

void require_in_range(const ExploreOptions& options) {
  if (options.threads < 1 || options.threads > kMaxSearchThreads) {
    throw std::invalid_argument(
        fmt::format("{} threads, expected 1 to {}", options.threads, kMaxSearchThreads));
  }
  if (!(options.budget.max_seconds >= 0)) {
    throw std::invalid_argument(
        fmt::format("a time budget of {} seconds, expected 0 or more", options.budget.max_seconds));
  }
  if (options.max_states == 0) {
    throw std::invalid_argument("a bound of 0 states, expected 1 or more");
  }
}

// Returns a phrase that completes "the search stopped ...".
std::string describe_search_stop(StopCause stopped_by) {
  if (stopped_by == StopCause::memory) return "at its memory budget";
  if (stopped_by == StopCause::time) return "at its time budget";
  if (stopped_by == StopCause::depth) return "at its depth bound";
  if (stopped_by == StopCause::states) return "at its state limit";
  if (stopped_by == StopCause::interrupt) return "when it was interrupted";
  return "early because all safety and reachability properties were decided";
}

// The birthday bound: n^2 / 2^(bits + 1), at most 1.
double collision_probability(std::uint64_t states) {
  const auto n = static_cast<double>(states);
  return std::min(1.0, std::ldexp(n * n, -65));
}

// Reconstructs the actions along a chain of fingerprints. If several actions connect two states,
// the first in action order is chosen.
Run rebuild_run(const Space& space, const std::vector<Fingerprint>& chain) {
  const auto initial = space.initial();
  const auto start = find_index(initial, chain[0], std::bind_front(&Space::fingerprint, &space));
  SIM_ASSERT(start, "the run does not start in an initial state");
  Run run{.initial = *start, .actions = {}};
  std::vector<std::uint32_t> state = initial[*start];
  for (std::size_t i = 1; i < chain.size(); ++i) {
    const Successors successors = list_successors(space, state);
    const auto* taken = find_by(successors.entries, &Successors::Entry::fingerprint, chain[i]);
    SIM_ASSERT(taken,
               "recorded successor not found; successors must be a pure function of the state");
    run.actions.push_back(taken->action);
    successors.apply(*taken, state);
  }
  return run;
}

std::string explain_lasso(const Space& space, std::size_t property, const Run& run) {
  const bool eventually = space.property_modality(property) == Modality::eventually_always;
  if (eventually) {
    // Prefer the model's explanation of the first state on the cycle in which P is false.
    const auto states = states_along(space, run);
    const std::size_t from = std::min(run.cycle_start, run.actions.size());
    for (std::size_t i = from; i < states.size(); ++i) {
      if ((space.check(states[i]) >> property & 1) != 0) continue;
      const std::string text = space.explain(property, states[i]);
      if (!text.empty()) return text;
      break;
    }
  }
  const std::string consequence =
      eventually ? "the condition never holds permanently" : "the goal is never reached";
  if (run.cycle_start == SIZE_MAX) {
    return fmt::format("no action is enabled after step {}, and {}", run.actions.size(),
                       consequence);
  }
  const std::size_t length = run.actions.size() - run.cycle_start;
  return fmt::format("the last {} can repeat forever, and {}",
                     length == 1 ? std::string("step") : fmt::format("{} steps", length),
                     consequence);
}

class Exploration {
 public:
  Exploration(Space& space, const ExploreOptions& options) : space_(space), options_(options) {}

  ExploreResult run() {
    search_in_rounds();
    for (std::size_t p = 0; p < space_.property_count(); ++p) {
      PropertyResult& property = result_.properties.emplace_back();
      property.name = space_.property_name(p);
      property.modality = space_.property_modality(p);
      if (!is_liveness_modality(property.modality)) decide_state_property(p, property);
    }
    // Free the search's memory before building the state graph.
    searches_.clear();
    // Liveness is checked on rank 0 only.
    if (options_.communicator == nullptr || options_.communicator->rank() == 0) check_liveness();
    withdraw_approximate_verdicts();
    result_.bounds = space_.bounds();
    result_.omission = space_.describe_omission();
    if (options_.communicator != nullptr) share_result(*options_.communicator);
    result_.seconds = stopwatch_.seconds();
    result_.cpu_seconds = stopwatch_.cpu_seconds();
    result_.peak_memory_bytes = os::peak_memory_bytes();
    return std::move(result_);
  }

 private:
  // Runs one round with `threads` threads, or as one of several processes. Continues from `serial`
  // if it is not null. Each thread allocates its own Search to avoid false sharing.
  void run_round(unsigned threads, std::uint32_t round, const Search* serial) {
    searches_.clear();
    threads_ = std::make_unique<ThreadGroup>(threads);
    searches_.resize(threads);
    threads_->run([&](unsigned rank) {
      Communicator& communicator =
          options_.communicator != nullptr ? *options_.communicator : threads_->rank(rank);
      searches_[rank] = std::make_unique<Search>(space_, options_, communicator, round);
      Search& search = *searches_[rank];
      if (serial != nullptr) {
        search.continue_from(*serial);
      } else {
        search.begin();
      }
      search.run();
    });
  }
  const Search& search() const { return *searches_[0]; }  // holds the totals of all ranks

  void search_in_rounds() {
    for (std::uint32_t round = 1;; ++round) {
      run_round(1, round, nullptr);
      if (search().needs_workers()) {
        const auto serial = std::move(searches_);
        run_round(options_.threads, round, serial[0].get());
      }
      result_.rounds = round;
      if (!search().complete() || space_.validate_reductions()) break;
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
    result_.statistics = space_.statistics();
    if (search().lookups() != 0) {
      result_.statistics.push_back({"transition cache lookups", search().lookups()});
    }
    if (!result_.complete) {
      result_.frontier_size = search().frontier_size();
      result_.estimated_states_left = search().estimate_states_left();
    }
    result_.collision_probability = collision_probability(result_.states);
  }

  // Decides an always or sometimes property, for which a single state is sufficient evidence.
  void decide_state_property(std::size_t p, PropertyResult& property) {
    const HitCount hits = search().hit_count(p);
    property.states = hits.states;
    const bool always = property.modality == Modality::always;
    if (hits.states != 0) {
      property.verdict = always ? Verdict::violated : Verdict::holds;
      property.depth = hits.depth;
      std::vector<Fingerprint> chain;
      threads_->run([&](unsigned thread) {
        auto found = searches_[thread]->trace_parents(hits.first);
        if (thread == 0) chain = std::move(found);
      });
      property.run = rebuild_run(space_, chain);
      if (always) {
        property.explanation = space_.explain(p, states_along(space_, *property.run).back());
      }
    } else if (result_.complete) {
      property.verdict = always ? Verdict::holds : Verdict::violated;
      if (!always) property.explanation = "no reachable state satisfies it";
    } else {
      property.explanation = fmt::format("{} in the explored states; the search stopped {}",
                                         always ? "not violated" : "not reached",
                                         describe_search_stop(*result_.stopped_by));
    }
  }

  void check_liveness() {
    if (std::ranges::none_of(result_.properties, is_liveness_modality, &PropertyResult::modality))
      return;
    StateGraph graph;
    std::string reason;
    if (!result_.complete) {
      reason = "the search stopped " + describe_search_stop(*result_.stopped_by) +
               ", and this property needs the complete state graph";
    } else {
      reason = build_state_graph(space_, options_.budget, graph);
    }
    for (std::size_t p = 0; p < result_.properties.size(); ++p) {
      PropertyResult& property = result_.properties[p];
      if (!is_liveness_modality(property.modality)) continue;
      if (reason.empty()) {
        decide_liveness_property(graph, p, property);
      } else {
        property.explanation = reason;
      }
    }
  }

  // An approximate predicate may wrongly be true, so only an invariant violation remains valid.
  void withdraw_approximate_verdicts() {
    for (std::size_t p = 0; p < result_.properties.size(); ++p) {
      PropertyResult& property = result_.properties[p];
      if (property.verdict == Verdict::inconclusive) continue;
      if (property.modality == Modality::always && property.verdict == Verdict::violated) continue;
      std::string reason = space_.describe_approximation(p);
      if (reason.empty()) continue;
      property.verdict = Verdict::inconclusive;
      property.explanation = std::move(reason);
      property.states = 0;
      property.depth.reset();
      property.run.reset();
    }
  }

  // Gives all ranks the same result: rank 0's verdicts, and the union of the bounds that were hit.
  void share_result(Communicator& communicator) {
    SendBuffer outgoing;
    for (const Bound& bound : result_.bounds) put(outgoing, bound.hit);
    put_object(outgoing, result_.properties);
    const std::vector<std::string_view> received = communicator.all_gather(outgoing);
    std::vector<BufferReader> readers(received.begin(), received.end());
    for (BufferReader& reader : readers) {
      for (Bound& bound : result_.bounds) bound.hit = reader.take<bool>() || bound.hit;
    }
    take_object(readers[0], result_.properties);
  }

  void decide_liveness_property(const StateGraph& graph, std::size_t p, PropertyResult& property) {
    const LivenessResult liveness = property.modality == Modality::leads_to
                                        ? check_leads_to(graph, p)
                                        : check_eventually_always(graph, p);
    property.states = liveness.states;
    property.verdict = liveness.counterexample ? Verdict::violated : Verdict::holds;
    if (liveness.vacuous) property.explanation = "vacuously: its premise is never reached";
    if (!liveness.counterexample && graph.blocking_bounds.contains(p)) {
      property.verdict = Verdict::inconclusive;
      property.explanation = fmt::format("no counterexample, but some runs need more than {}",
                                         graph.blocking_bounds.at(p));
    }
    if (!liveness.counterexample) return;
    property.depth = liveness.depth;
    std::vector<std::uint32_t> last_state;
    property.run = replay_lasso(space_, graph, *liveness.counterexample, last_state);
    property.explanation = explain_lasso(space_, p, *property.run);
  }

  Space& space_;
  const ExploreOptions& options_;
  const os::Stopwatch stopwatch_;
  std::unique_ptr<ThreadGroup> threads_;
  std::vector<std::unique_ptr<Search>> searches_;  // by thread
  ExploreResult result_;
};

}  // namespace

ExploreResult explore(Space& space, const ExploreOptions& options) {
  require_in_range(options);
  return Exploration(space, options).run();
}

}  // namespace slotlab::sim
