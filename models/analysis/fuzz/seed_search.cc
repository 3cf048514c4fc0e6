// Seeds run in parallel batches, and the lowest violating seed of a batch is the result. MPI ranks
// split each batch round-robin and exchange all results.
#include "models/analysis/fuzz/seed_search.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/mpi_context.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "sim/drive/random_search.h"
#include "sim/explain/shrink.h"
#include "sim/search/wire.h"
#include "sim/search/worker_pool.h"

namespace slotlab::cli {
namespace {

// Results and budgets are checked after each batch. Batches start small because a frequent
// violation appears within the first few seeds. The maximum is per rank.
constexpr std::uint64_t kInitialSeedBatch = 8, kMaxSeedBatch = 64;

struct SeedAttempt {
  sim::RandomSearchResult run;
  std::optional<std::size_t> property;
};

// Returns the name of a limit that any rank has exhausted, or "", so that all ranks stop together.
std::string gather_stop_reason(const sim::Budget& budget) {
  const auto local_reason = budget.exhausted();
  const std::string stop_reason = local_reason ? sim::to_text(*local_reason) : "";
  if (mpi_communicator() == nullptr) return stop_reason;
  sim::SendBuffer outgoing;
  sim::put_bytes(outgoing, stop_reason.data(), stop_reason.size());
  const auto received = mpi_communicator()->all_gather(outgoing);
  const auto first =
      std::ranges::find_if(received, [](std::string_view text) { return !text.empty(); });
  return first == received.end() ? "" : std::string(*first);
}

// Distributes all attempts to all ranks. Attempt i was executed by rank i modulo the rank count.
void exchange_attempts(sim::Communicator& communicator, std::vector<SeedAttempt>& attempts) {
  sim::SendBuffer outgoing;
  for (std::size_t i = communicator.rank(); i < attempts.size(); i += communicator.size()) {
    const auto& [run, property] = attempts[i];
    sim::put(outgoing, run.cancelled);
    sim::put(outgoing, run.cycle_start);
    sim::put(outgoing, property);
    sim::put_vector(outgoing, run.actions);
    sim::put_vector(outgoing, run.plan);
  }
  const auto received = communicator.all_gather(outgoing);
  std::vector<sim::BufferReader> readers(received.begin(), received.end());
  for (std::size_t i = 0; i < attempts.size(); ++i) {
    sim::BufferReader& reader = readers[i % communicator.size()];
    auto& [run, property] = attempts[i];
    run.cancelled = reader.take<bool>();
    run.cycle_start = reader.take<std::size_t>();
    property = reader.take<std::optional<std::size_t>>();
    reader.take_vector(run.actions);
    reader.take_vector(run.plan);
  }
}

class SeedSearch {
 public:
  SeedSearch(const CheckTarget& target, const SeedSearchOptions& options)
      : target_(target),
        options_(options),
        initial_world_(target.system),
        space_(target.full_space()) {
    for (std::size_t i = 0; i < target.properties.size(); ++i) {
      const sim::Property& property = target.properties[i];
      if (options.property && i != *options.property) continue;
      if (property.modality == sim::Modality::always) invariants_.push_back(i);
      if (property.modality == sim::Modality::eventually_always ||
          property.modality == sim::Modality::leads_to) {
        liveness_properties_.push_back(i);
      }
    }
    if (invariants_.empty() && liveness_properties_.empty()) {
      throw InputError(
          fmt::format("'{}': no selected property can be violated by a run, expected an "
                      "'always', 'eventually-always' or 'leads-to' check",
                      target.name));
    }
  }

  SeedSearchResult search(const sim::Budget& budget, ProgressLine& progress_line) {
    sim::Communicator* const communicator = mpi_communicator();
    sim::WorkerPool pool(communicator == nullptr ? options_.threads : 1);
    SeedSearchResult result;
    result.faults.resize(target_.system->spec().faults.size());
    std::uint64_t batch_size = kInitialSeedBatch;
    while (!result.counterexample) {
      if (result.runs == options_.max_seeds) result.stopped_by = "seeds";
      if (const std::string stop_reason = gather_stop_reason(budget); !stop_reason.empty())
        result.stopped_by = stop_reason;
      if (!result.stopped_by.empty()) return result;
      const std::uint64_t count = std::min(batch_size, options_.max_seeds - result.runs);
      batch_size = std::min(2 * batch_size,
                            kMaxSeedBatch * (communicator == nullptr ? 1 : communicator->size()));
      const std::uint64_t first = options_.first_seed + result.runs;
      std::vector<SeedAttempt> attempts(count);
      const auto cancelled = [&] { return budget.exhausted().has_value(); };
      pool.run(count, [&](std::size_t i) {
        if (communicator != nullptr && i % communicator->size() != communicator->rank()) return;
        attempts[i] = run_seed(first + i, cancelled);
      });
      if (communicator != nullptr) exchange_attempts(*communicator, attempts);
      for (std::size_t i = 0; i < count && !result.counterexample && !attempts[i].run.cancelled;
           ++i) {
        record_attempt(attempts[i], first + i, result);
      }
      progress_line.show_text(fmt::format("{} tried, {}", format_count(result.runs, "seed"),
                                          format_count(result.events, "event")));
    }
    result.stopped_by = "found";
    return result;
  }

 private:
  SeedAttempt run_seed(std::uint64_t seed, const std::function<bool()>& cancelled) const {
    sim::RandomSearchOptions run_options{.seed = seed,
                                         .max_events = options_.max_events,
                                         .chooser_kind = select_driver(options_, seed) == "pct"
                                                             ? sim::ChooserKind::pct
                                                             : sim::ChooserKind::uniform,
                                         .cancelled = cancelled,
                                         .settle = !liveness_properties_.empty()};
    run_options.violated = [&](const sim::World& world) {
      return std::any_of(invariants_.begin(), invariants_.end(),
                         [&](std::size_t p) { return !target_.properties[p].holds(world); });
    };
    SeedAttempt attempt{.run = sim::run_random_search(initial_world_, run_options), .property = {}};
    if (attempt.run.cancelled) return attempt;
    if (attempt.run.violated || attempt.run.settled) find_violated_property(attempt);
    return attempt;
  }

  // Determines which property the run violates, with the same semantics as `check`.
  void find_violated_property(SeedAttempt& attempt) const {
    const sim::Run run{.actions = attempt.run.actions, .cycle_start = attempt.run.cycle_start};
    const auto& candidates = attempt.run.violated ? invariants_ : liveness_properties_;
    for (const std::size_t property : candidates) {
      if (sim::extract_counterexample(*space_, run, property)) {
        attempt.property = property;
        return;
      }
    }
  }

  static void record_attempt(const SeedAttempt& attempt, std::uint64_t seed,
                             SeedSearchResult& result) {
    ++result.runs;
    result.events += attempt.run.actions.size();
    for (const sim::PlannedFault& planned : attempt.run.plan) {
      ++result.faults[planned.rule].planned;
      if (planned.fired) ++result.faults[planned.rule].injected;
    }
    if (!attempt.property) return;
    result.counterexample = {
        .seed = seed,
        .run = {.actions = attempt.run.actions, .cycle_start = attempt.run.cycle_start},
        .property = *attempt.property};
  }

  const CheckTarget& target_;
  const SeedSearchOptions& options_;
  const sim::World initial_world_;
  // Shared by all attempts so that each local transition is computed once. Its results do not
  // depend on the order of queries.
  const std::unique_ptr<sim::Space> space_;
  std::vector<std::size_t> invariants_, liveness_properties_;  // Indices of the checked properties.
};

}  // namespace

std::string select_driver(const SeedSearchOptions& options, std::uint64_t seed) {
  if (options.driver != "both") return options.driver;
  return seed % 2 == 1 ? "pct" : "random";
}

SeedSearchResult search_seeds(const CheckTarget& target, const SeedSearchOptions& options,
                              const sim::Budget& budget, ProgressLine& progress_line) {
  return SeedSearch(target, options).search(budget, progress_line);
}

}  // namespace slotlab::cli
