// Finds the outcome of generated runs as a user would, with GET, SET, CLUSTER NODES and the stored
// keys, and compares it with the JSON. It uses neither judge. SLOTLAB_SERVER selects a binary.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "models/node/node.h"
#include "models/protocol/key_slot.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/classifier.h"
#include "tools/check/counterexample/recovery.h"
#include "tools/check/explanation/run_history.h"
#include "tools/check/question/check.h"
#include "tools/cli/commands/server_option.h"
#include "tools/cli/report/ending_table.h"
#include "tools/cli/report/estimate_report.h"
#include "tools/servers/confirm/server_check.h"

namespace slotlab {
namespace outcome_test {

using cli::Json, protocol::Args, protocol::Reply;

template <class T>
T pick(const std::vector<T>& choices) {
  return *rc::gen::resize(100, rc::gen::elementOf(choices));
}

struct RunningNode {
  std::string name;
  std::function<std::optional<Reply>(const Args&)> send;
  std::function<bool(const std::string& key)> stores;
};

class Observer {
 public:
  explicit Observer(std::map<std::string, RunningNode> by_address) : nodes_(std::move(by_address)) {
    for (const auto& [address, node] : nodes_) read_view(node);
  }

  // The end of a run need not show a defect. Whether the operator has stopped does not matter.
  Json observe(const scenario::Scenario& scenario, bool has_defect) {
    std::set<int> down;
    int lost = 0, unreadable = 0, unowned = 0;
    bool has_arrived = true, has_lost_shard = false;
    for (const scenario::NodeSpec& spec : scenario.nodes) {
      const auto is_in_shard = [&](const RunningNode& node) {
        return node.name[0] == spec.name.value[0];
      };
      has_lost_shard |= std::ranges::none_of(std::views::values(nodes_), is_in_shard);
      for (const std::string& key : spec.key_names()) {
        has_arrived &= owners_[protocol::key_slot(key)].starts_with("B");
        if (key.starts_with("t:") || succeeds({"GET", key}, "v0")) continue;
        ++(is_stored(key) ? unreadable : lost);
        if (is_stored(key)) down.insert(protocol::key_slot(key));
      }
      bool is_writable = false;
      for (const auto& range : spec.slots) {
        for (protocol::Slot slot = range.value.first; slot <= range.value.last; ++slot) {
          if (slot == range.value.first || boundaries_.contains(slot))
            is_writable = succeeds(
                {"SET", "probe{" + protocol::find_hash_tag({slot, slot}) + "}", "1"}, "OK");
          if (!is_writable) down.insert(slot);
          if (owners_[slot].empty()) ++unowned;
        }
      }
    }
    const bool is_done = !has_defect && !has_open_slot_ && views_.size() == 1 && has_arrived;
    return {{"outcome", lost > 0 || has_lost_shard ? "data loss"
                        : !down.empty()            ? "outage"
                        : is_done                  ? "done"
                                                   : "unfinished"},
            {"slots_without_owner", unowned},
            {"slots_down", down.size()},
            {"keys_lost", lost},
            {"keys_unreadable", unreadable}};
  }

 private:
  void read_view(const RunningNode& node) {
    const std::string reply = node.send({"CLUSTER", "NODES"}).value().text;
    std::set<std::string> view;
    for (const std::string_view line : split(reply, '\n')) {
      const std::vector<std::string_view> words = split_whitespace(line);
      const bool is_own = line.find("myself") != line.npos;
      if (is_own && words[3] == "-") masters_.insert(node.name);
      for (std::size_t i = 8; i < words.size(); ++i) {
        const bool is_open = words[i].starts_with('[');
        const std::string range(words[i].substr(is_open));
        const int first = std::stoi(range),
                  last = is_open ? first : std::stoi(range.substr(range.find('-') + 1));
        boundaries_.insert({first, last + 1});
        has_open_slot_ |= is_open;
        if (!is_open) view.insert(std::string(words[0]) + range);
        if (is_own && !is_open) std::fill(&owners_[first], &owners_[last] + 1, node.name);
      }
    }
    views_.insert(view);
  }

  bool is_stored(const std::string& key) const {  // The first letter of a name is its shard.
    return std::ranges::any_of(std::views::values(nodes_), [&](const RunningNode& node) {
      const auto is_in_shard = [&](const std::string& master) { return master[0] == node.name[0]; };
      return node.stores(key) &&
             (masters_.contains(node.name) || std::ranges::none_of(masters_, is_in_shard));
    });
  }

  // Whether a client that starts at some node, and follows its redirections, gets this reply.
  bool succeeds(const Args& command, const std::string& expected) const {
    for (std::string address : std::views::keys(nodes_)) {
      bool is_asking = false;
      for (int hops = 0; hops < 6 && nodes_.contains(address); ++hops) {
        if (is_asking) nodes_.at(address).send({"ASKING"});
        const std::string reply = nodes_.at(address).send(command).value_or(Reply::nil()).text;
        if (reply == expected) return true;
        is_asking = reply.starts_with("ASK ");
        address = reply.substr(reply.rfind(' ') + 1);
      }
    }
    return false;
  }

  std::map<std::string, RunningNode> nodes_;
  std::set<std::string> masters_;
  std::set<int> boundaries_;  // From one of these slots to the next, all views are the same.
  std::set<std::set<std::string>> views_;
  std::string owners_[protocol::kSlots];
  bool has_open_slot_ = false;
};

using FaultList = std::vector<std::string> Variation::*;
const std::vector<std::string> kSteps = {"start", "1", "2", "3", "4", "5", "6", "end"};

void add_fault(Variation& variation) {
  const std::vector<std::pair<const char*, FaultList>> kinds = {{"crash", &Variation::crash},
                                                                {"restart", &Variation::restart},
                                                                {"pause", &Variation::pause},
                                                                {"failover", &Variation::failover}};
  const auto [name, list] =
      kinds[pick<std::size_t>({0, 0, 1, 2, variation.replicas == 0u ? 0u : 3u})];
  (variation.*list).push_back(pick<std::string>({"A", "B"}));
  RC_LOG() << " --" << name << " " << (variation.*list).back();
}

CheckTarget generate_target(const std::string& dialect, bool is_timed) {
  Variation variation{.masters = pick<std::uint32_t>({3, 3, 4}),
                      .replicas = pick<std::uint32_t>({0, 1, 1, 1, 1, 2})};
  const auto method = pick<std::string>(
      {"", "", "", "", "atomic", "atomic", "1,2,4,5", "1,2,3,5,4", "2,1,3,4,5", "1,2,3,5"});
  variation.atomic = method == "atomic" && has_atomic_migration(dialect);
  if (method.starts_with('1') || method.starts_with('2')) variation.order = method;
  if (is_timed) {
    variation.slots = pick<std::string>({"7", "7", "5-8"});
    variation.keys = pick<std::uint32_t>({1, 5, 40});
    variation.traffic = pick<std::uint32_t>({0, 0, 1000});
  }
  add_fault(variation);
  if (is_timed && pick<int>({0, 0, 0, 1})) add_fault(variation);
  const auto extra = pick<std::string>({"", "", "", "", "", "shard", "full", "recovery"});
  if (extra == "shard" && variation.replicas == 1u)
    variation.crash = {pick<std::string>({"A+A1", "B+B1", "C+C1"})};
  scenario::Scenario scenario = load_varied_target({}, variation, dialect, {}).whole();
  if (extra == "full" && !variation.atomic) {
    scenario::FaultSpec& fault = scenario.faults.emplace_back();
    fault.kind = sim::FaultKind::out_of_memory;
    fault.actors = {{"B"}};
  }
  if (extra == "recovery" && is_timed && method.empty()) {
    scenario::OperatorSpec recovery = make_recovery(oper::ToolKind::resume, dialect);
    recovery.wait_for = scenario.operators.front().name;
    for (oper::PlanStep& step : scenario.operators.front().steps)
      step.error_policy = oper::kStopOnFailure;
    scenario.operators.push_back(recovery);
  }
  CheckTarget target = make_target(scenario, dialect);
  RC_LOG() << "\n" << target.scenario_text();
  return target;
}

constexpr std::uint32_t kConnection = 1'000'000;

// These return what the JSON says, and what is observed.
std::pair<Json, Json> make_timed_run(const timed::Backend& backend, const std::string& dialect) {
  const CheckTarget target = generate_target(dialect, /*is_timed=*/true);
  timed::ClusterSource source;  // keeps the nodes running
  cluster::Cluster* cluster = nullptr;
  const auto start = [&](const scenario::Scenario& scenario, std::uint64_t seed) {
    source = backend.start(scenario, seed);
    return [&](sim::Draws* draws) -> cluster::Cluster& { return *(cluster = &source(draws)); };
  };
  const timed::TimedScenario timed(target);
  const auto run = run_ordinary(timed, {start, backend.server}, {},
                                *rc::gen::resize(100, rc::gen::inRange(1u, 100'000u)));
  RC_PRE(run.unchecked.empty());
  RC_PRE(cluster->failures().empty());  // A server that fails by itself ends the run at once.
  const Json json =
      cli::estimate_to_json({.scenario = timed.with_ranges(), .runs = {run}})["worst_run"];
  std::map<std::string, RunningNode> nodes;
  for (const cluster::Endpoint& node : cluster->endpoints()) {
    if (cluster->status(node.name) != sim::Status::up) continue;
    nodes[node.address()] = {
        node.name, [&](const Args& args) { return cluster->send(node.name, args, kConnection); },
        [&](const std::string& key) {
          return cluster->read_stored_keys(node.name, {key}).value()[0].has_value();
        }};
  }
  Json seen = Observer(nodes).observe(timed.shuffle(sim::Random(0)), run.violation.has_value());
  // Only the traffic knows what it has written.
  if (run.outcome.count(&properties::SlotKeys::unreadable_writes) > 0)
    seen.erase("slots_down"), seen.erase("outcome");
  if (json["writes_lost"] > 0 && timed.size().traffic > 0) seen["outcome"] = "data loss";
  return {json, seen};
}

CheckResult search_outcomes(CheckTarget target, std::uint32_t delays, bool adds_clients) {
  Question question{.target = std::move(target), .timed_runs = TimedRuns::none};
  question.search.max_delays = delays;
  question.search.adds_clients = adds_clients;
  return answer_question(std::move(question));
}

std::pair<Json, Json> make_searched_run(const std::string& dialect) {
  const CheckResult result =
      search_outcomes(generate_target(dialect, /*is_timed=*/false), 0, /*adds_clients=*/false);
  RC_PRE(result.told.has_value());
  const SearchedRun& searched = *result.told_example()->searched;
  sim::Run run = *searched.result.run;
  const CheckTarget& target = *searched.target;
  Continuation continuation(target);
  for (const sim::Action action : run.actions) continuation.take(action);
  continuation.finish(/*is_fair_only=*/false,
                      [&](sim::Action each) { run.actions.push_back(each); });
  sim::World world(continuation.system());
  for (const sim::Action action : run.actions) world.take(action, sim::TraceLevel::none);

  std::map<std::string, RunningNode> nodes;
  for (const protocol::Identity& node : target.roles->directory.identities) {
    if (!world.system().is_up(world.environment(), node.actor)) continue;
    const auto send = [&](const Args& args) -> std::optional<Reply> {
      const auto command = std::make_shared<protocol::Command>();
      std::tie(command->args, command->connection) = std::tie(args, kConnection);
      const auto replies = world.call(target.roles->operators[0], node.actor, command).replies;
      return replies.empty() ? std::nullopt : std::optional(get_reply_value(replies.back()));
    };
    const auto stores = [&](const std::string& key) {
      const auto& keys = dynamic_cast<const node::Node&>(world.actor(node.actor)).state().keys;
      return keys[*target.roles->slots.find_class(protocol::key_slot(key))].contains(key);
    };
    nodes[node.address()] = {node.name, send, stores};
  }
  return {cli::extent_to_json(result.told_finding()->outcome),
          Observer(nodes).observe(*target.scenario, /*has_defect=*/true)};
}

TEST(Outcomes, AreWhatAClientFinds) {
  const char* const path = std::getenv("SLOTLAB_SERVER");
  const auto servers = path ? make_servers({cli::load_servers({path})}) : nullptr;
  const timed::Backend backend = servers ? servers->make_backend() : timed::make_model_backend();
  std::map<std::string, int> counts;
  int runs = 0, searched = 0;
  ASSERT_TRUE(rc::check([&] {
    const auto dialect =
        servers ? servers->measure_dialect({}) : pick<std::string>({"redis-8", "valkey-9"});
    const bool is_timed = servers || pick<int>({0, 1, 1});
    const auto [reported, seen] =
        is_timed ? make_timed_run(backend, dialect) : make_searched_run(dialect);
    RC_LOG() << "\nreported: " << reported << "\nseen: " << seen;
    for (const auto& [name, value] : seen.items())
      RC_ASSERT(reported.at(name).dump() == value.dump());
    ++counts[reported["outcome"]], ++runs, searched += !is_timed;
  }));
  fmt::print("{} runs, {} from the search: {}\n", runs, searched, Json(counts).dump());
  if (runs < 400)
    return;  // The rarest outcome has an eighth of them, so a false alarm is below 1e-6.
  for (const char* outcome : {"done", "unfinished", "outage", "data loss"})
    EXPECT_GE(counts[outcome], 15);
}

// Each run of the narrower question is also one of the wider.
RC_GTEST_PROP(WorstOutcome, IsNoMilderWithMoreFaultsOrAWiderWindow, ()) {
  const auto dialect = pick<std::string>({"redis-8", "valkey-9"});
  const auto pick_step = [](std::size_t from, std::size_t to) {
    return *rc::gen::resize(100, rc::gen::inRange(from, to + 1));
  };
  const std::size_t first = pick_step(0, 6);
  Variation narrow{.between = kSteps[first] + "," + kSteps[first + 1],
                   .masters = 3,
                   .replicas = pick<std::uint32_t>({0, 1, 1, 1})};
  add_fault(narrow);
  Variation wide = narrow;
  const bool adds_fault = pick<int>({0, 1});
  if (adds_fault) add_fault(wide);
  if (!adds_fault)
    wide.between = kSteps[pick_step(0, first)] + "," + kSteps[pick_step(first + 1, 7)];
  const auto delays = pick<std::uint32_t>({0, 0, 1});
  RC_LOG() << fmt::format(" {}, {} replicas, {} delays, {} and {}", dialect, *narrow.replicas,
                          delays, *narrow.between, *wide.between);
  const auto find_worst = [&](const Variation& variation) {
    // With a delay, the runs with a client are only a sample.
    const CheckResult result =
        search_outcomes(load_varied_target({}, variation, dialect, {}), delays, delays == 0);
    RC_PRE(result.coverage.unsearched.empty() &&
           result.decision.status != AnalysisStatus::inconclusive);
    return std::pair(
        result.decision.answer == Answer::fail,
        static_cast<int>(result.told ? result.told_finding()->kind() : OutcomeKind::done));
  };
  RC_ASSERT(find_worst(narrow) <= find_worst(wide));
}

}  // namespace outcome_test
}  // namespace slotlab
