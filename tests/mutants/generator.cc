#include "tests/mutants/generator.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <utility>

#include "models/scenario/step_syntax.h"
#include "sim/base/text.h"
#include "sim/os/pinned_workers.h"
#include "tests/mutants/script_variator.h"
#include "tools/servers/compare/suite.h"

namespace slotlab::generator {
namespace {

using Json = nlohmann::json;
using Verdict = TrialResult::Kind;

constexpr std::size_t kMaxActions = 80, kBatchSize = 48;
constexpr std::size_t kMaxHosts = 8;       // runs to which a short one may be appended
constexpr std::size_t kMaxFollowUps = 60;  // continuations that try to reveal one mutant
constexpr std::size_t kMaxRejections = 2;  // of the runs for one goal, by the server
constexpr std::size_t kRounds = 3;

// What a run must do: take these branches, and reveal these mutants.
struct Goals {
  std::set<int> branches = {}, mutants = {};

  bool empty() const { return branches.empty() && mutants.empty(); }
};

struct Candidate {
  PlayedScript played;
  Goals goals = {};
};

// Short runs, one after the other.
struct JoinedRun {
  PlayedScript played;
  std::vector<Candidate> parts = {};
  std::vector<std::size_t> ends = {};  // by part: the number of actions up to its end
  bool is_confirmed = false;
};

std::string format_script(const Events& events) {
  return fmt::format("{}", fmt::join(events, "; "));
}

bool contains_number(const std::vector<int>& sorted, int number) {
  return std::ranges::binary_search(sorted, number);
}

class Generator {
 public:
  explicit Generator(const Json& request)
      : request_(request),
        server_(cluster::identify_server(request.at("server").get<std::string>())),
        random_(request.at("seed").get<std::uint64_t>()),
        variator_(request.at("events").get<std::string>(), random_),
        branches_(request.at("branches").size() + 1),
        mutants_(request.at("mutants").size() + 1) {
    for (std::size_t i = 1; i < mutants_.size(); ++i) {
      mutants_[i].branch = request.at("mutants")[i - 1].at("branch");
    }
  }

  Json run() {
    for (const Json& each : request_.at("dialects")) {
      dialect_ = each.at("name");
      cover_with_fixed_runs();
      std::vector<Script> earlier;
      for (const Json& run : request_.at("runs")) {
        if (run.at("dialect") != dialect_) continue;
        earlier.push_back(
            {run.at("cluster"), scenario::split_steps(run.at("events").get<std::string>())});
      }
      for (Script& script : earlier) evaluate({{std::move(script), 0}}, /*tries_all=*/true);
      std::vector<JoinedRun> runs;
      for (std::size_t round = 0; round < kRounds; ++round) {
        search(each.at("attempts").get<std::size_t>() / kRounds);
        join(select(), runs);
        report(runs.size());
      }
      for (const JoinedRun& run : runs) add_result(run);
      // Later dialects are for the code that this one does not execute.
      for (MutantState& mutant : mutants_) mutant.is_settled |= mutant.hits > 0;
    }
    return {{"runs", result_}};
  }

 private:
  struct BranchState {
    bool is_covered = false;  // by a selected or a fixed run
    bool is_found = false;    // by a candidate
    std::size_t hits = 0, rejections = 0;
    const Script* example = nullptr;
  };
  struct MutantState {
    int branch = 0;  // see Source.add_mutant() in mutate.py
    bool is_settled = false, is_found = false;
    std::size_t hits = 0, next_trial = 0, follow_ups = 0, rejections = 0;
  };
  // A run after which only the hidden state of a node differs with the mutant.
  struct Lead {
    Script script;
    int mutant;
    std::string node;
  };
  struct Attempt {
    Script script;
    int mutant;  // to try in any case, or 0
  };

  BranchState& branch(int n) { return branches_[static_cast<std::size_t>(n)]; }
  MutantState& mutant(int n) { return mutants_[static_cast<std::size_t>(n)]; }
  std::optional<PlayedScript> play(Script script) {
    std::optional<PlayedScript> played = play_script(std::move(script), dialect_, random_);
    return played && played->actions.size() <= kMaxActions ? played : std::nullopt;
  }
  bool can_reveal(const PlayedScript& played, int n) {
    return contains_number(played.reached, n) &&
           (mutant(n).branch == 0 || contains_number(played.branches, mutant(n).branch));
  }

  void add_to_corpus(const PlayedScript& played) {
    corpus_.push_back(played.script);
    for (const int n : played.branches) {
      if (branch(n).example == nullptr || random_.bernoulli(1, 3))
        branch(n).example = &corpus_.back();
    }
  }

  // Returns the mutants that no selected run reveals, but this one does.
  std::set<int> list_revealed(const PlayedScript& played, bool is_fixed) {
    std::vector<Trial> trials;
    for (const int n : played.reached) {
      MutantState& state = mutant(n);
      if (state.is_settled || (!is_fixed && !state.is_found) || !can_reveal(played, n)) continue;
      trials.push_back({&played, n});
    }
    const std::vector<TrialResult> results = run_trials(trials);
    std::set<int> revealed;
    for (std::size_t i = 0; i < trials.size(); ++i) {
      if (results[i].kind == Verdict::visible) revealed.insert(trials[i].mutant);
      if (is_fixed) record_trial(trials[i], results[i]);
    }
    return revealed;
  }

  void cover_with_fixed_runs() {
    for (BranchState& each : branches_) each.example = nullptr;
    corpus_.clear();
    leads_.clear();
    const Json request = {{"dialects", {dialect_}}, {"only", "transcript"}};
    for (const int n : list_suite_branches(request)) branch(n).is_covered = true;
    std::vector<compare::SuiteEntry> entries = compare::list_directed_runs();
    for (const replay::Probe& probe : replay::list_probes()) {
      entries.push_back({"", probe.scenario, probe.events});
    }
    for (const compare::SuiteEntry& entry : entries) {
      const auto played = play({entry.cluster, scenario::split_steps(entry.events)});
      if (!played) continue;
      add_to_corpus(*played);
      if (entry.name.empty()) continue;  // a probe allows fewer events than a directed run
      cover({{played->branches.begin(), played->branches.end()}, list_revealed(*played, true)});
    }
  }

  void cover(const Goals& goals) {
    for (const int n : goals.branches) branch(n).is_covered = true;
    for (const int n : goals.mutants) mutant(n).is_settled = true;
  }

  void record_trial(const Trial& trial, const TrialResult& result) {
    MutantState& state = mutant(trial.mutant);
    // Any run that takes its branch would show such a fault in a server.
    if (result.kind == Verdict::crashed) state.is_settled = true;
    if (result.kind != Verdict::hidden || state.follow_ups >= kMaxFollowUps) return;
    const Script& script = trial.played->script;
    leads_.push_back(
        {script, trial.mutant, find_cluster(script.cluster).node_names()[result.position]});
    ++state.follow_ups;
  }

  // Prefers the runs with rare branches.
  const Script& pick_parent() {
    const BranchState* best = nullptr;
    for (std::size_t i = random_.below(60); i > 0; --i) {
      const BranchState& each = branches_[random_.below(branches_.size())];
      if (each.example != nullptr && (best == nullptr || each.hits < best->hits)) best = &each;
    }
    return best != nullptr ? *best->example : corpus_[random_.below(corpus_.size())];
  }

  Attempt make_attempt() {
    while (!leads_.empty() && random_.bernoulli(1, 3)) {
      Lead lead = std::move(leads_.front());
      leads_.pop_front();
      if (mutant(lead.mutant).is_settled || mutant(lead.mutant).is_found) continue;
      Script script = lead.script;
      for (std::size_t i = random_.between(2, 5); i > 0; --i) {
        variator_.insert_events(script, script.events.size(), lead.node);
      }
      if (random_.bernoulli(1, 2)) {
        script.events.insert(script.events.end(), {"crash " + lead.node, "restart " + lead.node});
      }
      script.events.push_back("drain");
      const int n = lead.mutant;
      if (++mutant(n).follow_ups < kMaxFollowUps) leads_.push_back(std::move(lead));
      return {std::move(script), n};
    }
    const Script& parent = pick_parent();
    return {variator_.vary(parent, pick_parent()), 0};
  }

  void search(std::size_t attempts) {
    for (std::size_t done = 0; done < attempts; done += kBatchSize) {
      std::vector<Attempt> batch;
      while (batch.size() < kBatchSize) batch.push_back(make_attempt());
      evaluate(std::move(batch), false);
    }
  }

  // Keeps the attempts that reach a new goal. Many mutants are equivalent, so each is tried less
  // often the more attempts could have revealed it.
  void evaluate(std::vector<Attempt> attempts, bool tries_all) {
    std::deque<PlayedScript> batch;
    std::set<const PlayedScript*> kept;
    std::vector<Trial> trials;
    for (Attempt& attempt : attempts) {
      std::optional<PlayedScript> played = play(std::move(attempt.script));
      if (!played) continue;
      const PlayedScript& each = batch.emplace_back(*std::move(played));
      for (const int n : each.branches) {
        BranchState& state = branch(n);
        ++state.hits;
        if (!state.is_covered && !std::exchange(state.is_found, true)) kept.insert(&each);
      }
      for (const int n : each.reached) {
        MutantState& state = mutant(n);
        if (state.is_settled || state.is_found || !can_reveal(each, n)) continue;
        if (++state.hits < state.next_trial && n != attempt.mutant && !tries_all) continue;
        state.next_trial = state.hits + 1 + state.hits / 20;
        trials.push_back({&each, n});
      }
    }
    const std::vector<TrialResult> results = run_trials(trials);
    for (std::size_t i = 0; i < trials.size(); ++i) {
      record_trial(trials[i], results[i]);
      if (results[i].kind != Verdict::visible) continue;
      mutant(trials[i].mutant).is_found = true;
      kept.insert(trials[i].played);
    }
    for (PlayedScript& each : batch) {
      if (!kept.contains(&each)) continue;
      add_to_corpus(each);
      found_.push_back(std::move(each));
    }
  }

  bool reaches(const PlayedScript& played, const Goals& goals) {
    if (!std::ranges::includes(played.branches, goals.branches)) return false;
    std::vector<Trial> trials;
    for (const int n : goals.mutants) {
      if (!can_reveal(played, n)) return false;
      trials.push_back({&played, n});
    }
    const auto is_visible = [](const TrialResult& each) { return each.kind == Verdict::visible; };
    return std::ranges::all_of(run_trials(trials), is_visible);
  }

  void shrink(Candidate& candidate) {
    const auto try_script = [&](Script script) {
      std::optional<PlayedScript> played = play(std::move(script));
      if (!played || !reaches(*played, candidate.goals)) return false;
      candidate.played = *std::move(played);
      return true;
    };
    for (const std::string line : kClusterOptions) {
      Script script = candidate.played.script;
      replace_all(script.cluster, line, "");
      if (script.cluster != candidate.played.script.cluster) try_script(std::move(script));
    }
    for (const std::size_t length : {4U, 1U}) {
      for (std::size_t end = candidate.played.script.events.size(); end >= length;) {
        Script script = candidate.played.script;
        const auto last = script.events.begin() + static_cast<std::ptrdiff_t>(end);
        script.events.erase(last - static_cast<std::ptrdiff_t>(length), last);
        try_script(std::move(script));
        end = std::min(end - length, candidate.played.script.events.size());
      }
    }
  }

  // Later runs extend earlier ones, so they come first and make many of those unnecessary.
  std::vector<Candidate> select() {
    std::vector<Candidate> selected;
    for (; !found_.empty(); found_.pop_back()) {
      Candidate candidate{std::move(found_.back())};
      candidate.goals.mutants = list_revealed(candidate.played, false);
      for (const int n : candidate.played.branches) {
        if (!branch(n).is_covered) candidate.goals.branches.insert(n);
      }
      if (candidate.goals.empty()) continue;
      shrink(candidate);
      cover(candidate.goals);
      selected.push_back(std::move(candidate));
    }
    return selected;
  }

  // Appends a part to a run if it keeps its goals there. That saves a start of the servers.
  void place(Candidate part, std::vector<JoinedRun>& runs) {
    std::size_t hosts = 0;
    for (auto run = runs.rbegin(); run != runs.rend() && hosts < kMaxHosts; ++run) {
      Script script = run->played.script;
      const Script& more = part.played.script;
      if (!script.cluster.starts_with(more.cluster) ||
          run->played.actions.size() + part.played.actions.size() > kMaxActions) {
        continue;
      }
      ++hosts;
      script.events.insert(script.events.end(), more.events.begin(), more.events.end());
      std::optional<PlayedScript> played = play(std::move(script));
      const auto is_reached = [&](const Candidate& each) { return reaches(*played, each.goals); };
      if (!played || !is_reached(part) || !std::ranges::all_of(run->parts, is_reached)) continue;
      run->played = *std::move(played);
      run->parts.push_back(std::move(part));
      run->ends.push_back(run->played.actions.size());
      run->is_confirmed = false;
      return;
    }
    runs.push_back({part.played, {part}, {part.played.actions.size()}});
  }

  // Returns the number of the event at which the server does not agree with the model, if any.
  std::optional<std::size_t> find_rejection(const Script& script) {
    replay::ReplayResult result;
    os::run_pinned_workers(1, [&](unsigned) {
      try {
        // The script can be for an older dialect than the server's.
        const scenario::Scenario& cluster = find_cluster(script.cluster);
        const compare::ReplayedRun run("", server_.dialect, cluster,
                                       steps::make_optional(steps::parse_directed_steps(
                                           format_script(script.events), cluster)));
        for (const bool observes : {false, true}) {
          result = replay::replay_on_servers(run.scenario(), run.system(), run.actions(), server_,
                                             {.observes = observes});
          if (result.status != replay::ReplayStatus::confirmed) break;
        }
      } catch (const std::exception& error) {
        result.reason = error.what();
      }
    });
    if (result.status == replay::ReplayStatus::confirmed) return std::nullopt;
    const replay::Difference& found = result.difference;
    fmt::print(stderr,
               "rejected: {}{} {}: {:.90} in the model, {:.90} on the server\n  at {} of {}\n",
               result.reason, found.node, found.field.name, found.model, found.server,
               result.label.text(), format_script(script.events));
    return result.event;
  }

  void reopen(const Goals& goals) {
    for (const int n : goals.branches) {
      branch(n).is_covered = false;
      branch(n).is_found = ++branch(n).rejections > kMaxRejections;
    }
    for (const int n : goals.mutants) {
      mutant(n).is_settled = ++mutant(n).rejections > kMaxRejections;
      mutant(n).is_found = false;
    }
  }

  // Each pass either confirms all runs or drops a part.
  void join(std::vector<Candidate> parts, std::vector<JoinedRun>& runs) {
    while (!parts.empty()) {
      std::ranges::stable_sort(parts, {}, [](auto& each) { return each.played.actions.size(); });
      for (Candidate& part : std::exchange(parts, {})) place(std::move(part), runs);
      std::erase_if(runs, [&](JoinedRun& run) {
        if (std::exchange(run.is_confirmed, true)) return false;
        const std::optional<std::size_t> event = find_rejection(run.played.script);
        if (!event) return false;
        const auto end = std::lower_bound(run.ends.begin(), run.ends.end() - 1, *event);
        const auto rejected = run.parts.begin() + (end - run.ends.begin());
        reopen(rejected->goals);
        run.parts.erase(rejected);
        std::ranges::move(run.parts, std::back_inserter(parts));
        return true;
      });
    }
  }

  // A run is named after the function that has most of its goals.
  void add_result(const JoinedRun& run) {
    std::map<std::string, std::size_t> counts;
    const auto count = [&](const char* kind, int n) {
      ++counts[request_.at(kind).at(static_cast<std::size_t>(n - 1)).at("function")];
    };
    for (const Candidate& part : run.parts) {
      for (const int n : part.goals.branches) count("branches", n);
      for (const int n : part.goals.mutants) count("mutants", n);
    }
    std::string name =
        std::ranges::max_element(counts, {}, [](auto& each) { return each.second; })->first;
    std::ranges::replace(name, '_', '-');
    if (const std::size_t uses = ++names_[name]; uses > 1) name += fmt::format("-{}", uses);
    result_.push_back({{"name", name},
                       {"dialect", dialect_},
                       {"cluster", run.played.script.cluster},
                       {"events", format_script(run.played.script.events)}});
  }

  void report(std::size_t runs) const {
    fmt::print(stderr, "{}: {} runs; {} branches taken, {} mutants revealed or given up\n",
               dialect_, runs, std::ranges::count(branches_, true, &BranchState::is_covered),
               std::ranges::count(mutants_, true, &MutantState::is_settled));
  }

  const Json& request_;
  const cluster::ServerBinary server_;
  sim::Random random_;
  ScriptVariator variator_;
  std::vector<BranchState> branches_;  // by number
  std::vector<MutantState> mutants_;   // by number
  std::string dialect_;
  std::deque<Script> corpus_;
  std::deque<Lead> leads_;
  std::vector<PlayedScript> found_;  // since the last selection
  std::map<std::string, std::size_t> names_;
  Json result_ = Json::array();
};

}  // namespace

Json list_suite_branches(const Json& request) {
  clear_coverage();
  for (const std::string dialect : request.at("dialects")) {
    const compare::SuiteOptions options{
        .dialect = dialect, .only = request.value("only", ""), .has_only_binaries = false};
    for (const auto& runs :
         {compare::make_probe_runs(options), compare::make_directed_runs(options),
          compare::make_timed_runs(options)}) {
      for (const compare::TestCasePtr& run : runs) run->execute_model(dialect, {});
    }
    // The measurement of a binary replays each probe with both values of its rule.
    const protocol::Dialect rules = *protocol::find_dialect(dialect);
    for (const replay::Probe& probe : replay::list_probes()) {
      if (!options.only.empty()) break;
      const std::string other = rules.with(probe.rule, !rules.has(probe.rule)).name;
      const std::string name = fmt::format("probe/{}", protocol::rule_name(probe.rule));
      compare::make_probe_runs({.dialect = other, .only = name}).at(0)->execute_model(other, {});
    }
  }
  return list_taken_branches();
}

Json generate_runs(const Json& request) { return Generator(request).run(); }

}  // namespace slotlab::generator
