// Seeds run in parallel batches, and the lowest violating seed of a batch is the result. MPI ranks
// split each batch round-robin and exchange all results.
#include "models/analysis/fuzz/seed_search.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "cli/mpi_context.h"
#include "sim/base/input_error.h"
#include "sim/drive/random_search.h"
#include "sim/explain/shrink.h"
#include "sim/search/wire.h"
#include "sim/search/worker_pool.h"

namespace slotlab::cli {
namespace {

// Results and budgets are checked after each batch. Batches start small because a frequent
// violation appears within the first few seeds. The maximum is per rank.
constexpr std::uint64_t kSeedsAtFirst = 8, kSeedsAtOnce = 64;

struct Attempt {
  sim::HuntRun run;
  std::optional<std::size_t> property;
};

// Returns the name of a limit that any rank has exhausted, or "", so that all ranks stop together.
std::string spent_anywhere(const sim::Budget& budget) {
  const char* const here = budget.spent();
  const std::string spent = here == nullptr ? "" : here;
  if (together() == nullptr) return spent;
  sim::Letter said;
  sim::put_bytes(said, spent.data(), spent.size());
  const auto all = together()->gather(said);
  const auto first = std::ranges::find_if(all, [](std::string_view text) { return !text.empty(); });
  return first == all.end() ? "" : std::string(*first);
}

// Distributes all attempts to all ranks. Attempt i was executed by rank i modulo the rank count.
void share(sim::Ranks& ranks, std::vector<Attempt>& attempts) {
  sim::Letter said;
  for (std::size_t i = ranks.rank(); i < attempts.size(); i += ranks.size()) {
    const auto& [run, property] = attempts[i];
    sim::put(said, run.cancelled);
    sim::put(said, run.cycle_start);
    sim::put(said, property);
    sim::put_all(said, run.actions);
    sim::put_all(said, run.plan);
  }
  const auto all = ranks.gather(said);
  std::vector<sim::Heard> heard(all.begin(), all.end());
  for (std::size_t i = 0; i < attempts.size(); ++i) {
    sim::Heard& from = heard[i % ranks.size()];
    auto& [run, property] = attempts[i];
    run.cancelled = from.take<bool>();
    run.cycle_start = from.take<std::size_t>();
    property = from.take<std::optional<std::size_t>>();
    from.take_all(run.actions);
    from.take_all(run.plan);
  }
}

class Hunter {
 public:
  Hunter(const Subject& subject, const SeedOptions& options)
      : subject_(subject), options_(options), start_(subject.system), space_(subject.full_space()) {
    for (std::size_t i = 0; i < subject.properties.size(); ++i) {
      const sim::Property& property = subject.properties[i];
      if (options.property && i != *options.property) continue;
      if (property.modality == sim::Modality::always) always_.push_back(i);
      if (property.modality == sim::Modality::eventually_always ||
          property.modality == sim::Modality::leads_to) {
        settled_.push_back(i);
      }
    }
    if (always_.empty() && settled_.empty()) {
      throw InputError(
          fmt::format("'{}': no selected property can be violated by a run, expected an "
                      "'always', 'eventually-always' or 'leads-to' check",
                      subject.name));
    }
  }

  Hunt hunt(const sim::Budget& budget, ProgressLine& line) {
    sim::Ranks* const ranks = together();
    sim::WorkerPool pool(ranks == nullptr ? options_.threads : 1);
    Hunt hunt;
    hunt.faults.resize(subject_.system->spec().faults.size());
    std::uint64_t at_once = kSeedsAtFirst;
    while (!hunt.found) {
      if (hunt.seeds == options_.seeds) hunt.stopped_by = "seeds";
      if (const std::string spent = spent_anywhere(budget); !spent.empty()) hunt.stopped_by = spent;
      if (!hunt.stopped_by.empty()) return hunt;
      const std::uint64_t count = std::min(at_once, options_.seeds - hunt.seeds);
      at_once = std::min(2 * at_once, kSeedsAtOnce * (ranks == nullptr ? 1 : ranks->size()));
      const std::uint64_t first = options_.first_seed + hunt.seeds;
      std::vector<Attempt> attempts(count);
      const auto cancelled = [&] { return budget.spent() != nullptr; };
      pool.run(count, [&](std::size_t i) {
        if (ranks != nullptr && i % ranks->size() != ranks->rank()) return;
        attempts[i] = attempt(first + i, cancelled);
      });
      if (ranks != nullptr) share(*ranks, attempts);
      for (std::size_t i = 0; i < count && !hunt.found && !attempts[i].run.cancelled; ++i) {
        add(attempts[i], first + i, hunt);
      }
      line.show_text(
          fmt::format("{} tried, {}", counted(hunt.seeds, "seed"), counted(hunt.events, "event")));
    }
    hunt.stopped_by = "found";
    return hunt;
  }

 private:
  Attempt attempt(std::uint64_t seed, const std::function<bool()>& cancelled) const {
    sim::HuntOptions how{
        .seed = seed,
        .events_max = options_.steps,
        .choice = driver_of(options_, seed) == "pct" ? sim::Choice::pct : sim::Choice::uniform,
        .cancelled = cancelled,
        .settle = !settled_.empty()};
    how.violated = [&](const sim::World& world) {
      return std::any_of(always_.begin(), always_.end(),
                         [&](std::size_t p) { return !subject_.properties[p].holds(world); });
    };
    Attempt attempt{.run = sim::hunt_once(start_, how), .property = {}};
    if (attempt.run.cancelled) return attempt;
    if (attempt.run.violated || attempt.run.settled) judge(attempt);
    return attempt;
  }

  // Determines which property the run violates, with the same semantics as `check`.
  void judge(Attempt& attempt) const {
    const sim::Run run{.actions = attempt.run.actions, .cycle_start = attempt.run.cycle_start};
    const auto& which = attempt.run.violated ? always_ : settled_;
    for (const std::size_t property : which) {
      if (sim::violating_part(*space_, run, property)) {
        attempt.property = property;
        return;
      }
    }
  }

  static void add(const Attempt& attempt, std::uint64_t seed, Hunt& hunt) {
    ++hunt.seeds;
    hunt.events += attempt.run.actions.size();
    for (const sim::PlannedFault& planned : attempt.run.plan) {
      ++hunt.faults[planned.rule].planned;
      if (planned.fired) ++hunt.faults[planned.rule].fired;
    }
    if (!attempt.property) return;
    hunt.found = {.seed = seed,
                  .run = {.actions = attempt.run.actions, .cycle_start = attempt.run.cycle_start},
                  .property = *attempt.property};
  }

  const Subject& subject_;
  const SeedOptions& options_;
  const sim::World start_;
  // Shared by all attempts so that each local transition is computed once. Its results do not
  // depend on the order of queries.
  const std::unique_ptr<sim::Space> space_;
  std::vector<std::size_t> always_, settled_;  // Indices of the checked properties.
};

}  // namespace

std::string driver_of(const SeedOptions& options, std::uint64_t seed) {
  if (options.driver != "both") return options.driver;
  return seed % 2 == 1 ? "pct" : "random";
}

Hunt hunt(const Subject& subject, const SeedOptions& options, const sim::Budget& budget,
          ProgressLine& line) {
  return Hunter(subject, options).hunt(budget, line);
}

}  // namespace slotlab::cli
