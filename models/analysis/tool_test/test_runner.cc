#include "models/analysis/tool_test/test_runner.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>

#include "cli/interrupt.h"
#include "cli/report/printable.h"
#include "models/scenario/aliases.h"
#include "sim/base/quantities.h"
#include "models/analysis/tool_test/end_state.h"
#include "models/node/persistence/nodes_text.h"
#include "models/properties/goal.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/build.h"
#include "models/scenario/import.h"
#include "models/scenario/load.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"
#include "sim/behaviour/system_space.h"
#include "sim/explorer.h"

namespace slotlab::cli {
namespace {

using sim::Modality;

constexpr std::string_view kAlways[] = {"slot-has-owner", "one-owner", "no-key-loss"};
constexpr std::string_view kAtLast[] = {"views-agree", "no-open-slots", "no-orphaned-keys"};

serve::ServedOptions served_options(const TrialOptions& options) {
  scenario::Scenario scenario = scenario::load_file(options.file);
  serve::ServedOptions served;
  served.dialect = options.dialect.value_or(scenario.dialects.front().value);
  served.scenario = serve::whole_cluster(std::move(scenario));
  served.scenario.operators.clear();  // the program is the operator
  return served;
}

void replace_all(std::string& text, const std::string& from, const std::string& to) {
  for (std::size_t at = text.find(from); at != std::string::npos; at = text.find(from, at)) {
    text.replace(at, from.size(), to);
    at += to.size();
  }
}

std::vector<protocol::SlotRange> ranges(const std::set<protocol::Slot>& slots) {
  std::vector<protocol::SlotRange> out;
  for (const protocol::Slot slot : slots) out.push_back({slot, slot});
  return out;
}

// Attributes an error of the control command `at` to the option --inject, which it implements.
InputError make_inject_error(std::string_view message) {
  constexpr std::string_view kPrefix = "at";
  if (message.starts_with(kPrefix)) message.remove_prefix(kPrefix.size());
  return InputError("--inject" + printable(message));
}

void add_inconclusive(std::string reason, Outcome& outcome) {
  if (std::ranges::count(outcome.inconclusive, reason) == 0)
    outcome.inconclusive.push_back(std::move(reason));
}

// Checks that the fault-free run used the cluster and succeeded.
void check_exit(const serve::ProgramEnd& end, Trial& trial) {
  if (!trial.outcome.ended) return;
  if (trial.first_start == 0) trial.outcome.failed.emplace_back("the program sent no command");
  if (end.status != 0) {
    trial.outcome.failed.push_back(fmt::format("the program exited with status {}", end.status));
  }
}

}  // namespace

// Starts a new run. Properties are evaluated only if `enabled`.
void Trials::Judge::begin(bool wanted) {
  wanted_ = wanted;
  running_ = false;
  cast_ = nullptr;
  watched_.clear();
  lost_.clear();
  mended_.clear();
}

void Trials::Judge::look(const live::Cluster& cluster, std::uint64_t command) {
  if (!wanted_) return;
  if (cast_ != cluster.cast()) {
    cast_ = cluster.cast();
    watched_.clear();
    const auto watch = [&](std::string_view name, bool always) {
      watched_.push_back({.property = properties::make(name, Modality::always, cast_),
                          .always = always,
                          .wrong = {}});
    };
    for (const std::string_view name : kAlways) watch(name, true);
    for (const std::string_view name : kAtLast) watch(name, false);
  }
  const bool all_are_there = std::ranges::all_of(cluster.nodes(), [&](sim::ActorId node) {
    return cluster.world().environment().status[index(node)] == sim::Status::up;
  });
  for (Watched& each : watched_) {
    if (each.property.holds(cluster.world())) {
      // A node that is down can hide a violation, which reappears when it restarts.
      if (!each.wrong || !all_are_there) continue;
      if (running_) {
        each.wrong->until = command;
        mended_.push_back(std::move(*each.wrong));
      }
      each.wrong.reset();
      continue;
    }
    if (!each.wrong) {
      each.wrong = Wrong{.property = each.property.name,
                         .since = running_ ? command : 0,
                         .at_first = command == 0};
    }
    if (!each.always) continue;
    each.wrong->text = each.property.explain(cluster.world());
    lost_.emplace(each.wrong->text, *each.wrong);
  }
}

void Trials::Judge::lose(const std::string& property, const std::string& text) {
  lost_.emplace(text, Wrong{.property = property, .text = text});
}

void Trials::Judge::judge(const live::Cluster& cluster, Trial& trial) const {
  for (const auto& [text, wrong] : lost_) trial.outcome.lost.push_back(wrong);
  for (const UnservedSlot& slot : find_unserved_slots(cluster)) {
    if (slot.failed_over) trial.outcome.lost.push_back({.property = "served", .text = slot.text});
  }
  const properties::CastPtr members = cluster_members(cluster);
  for (const Watched& each : watched_) {
    if (each.always) continue;
    const sim::Property property = properties::make(each.property.name, Modality::always, members);
    if (property.holds(cluster.world())) continue;
    trial.outcome.open.push_back(each.wrong.value_or(Wrong{.property = each.property.name}));
    trial.outcome.open.back().text = property.explain(cluster.world());
  }
  trial.mended = mended_;
}

Trials::Trials(TrialOptions options, std::shared_ptr<Learned> learned)
    : options_(std::move(options)), learned_(std::move(learned)) {
  serve::ServedOptions served = served_options(options_);
  served.look = [this](const live::Cluster& cluster) {
    // The first call occurs while the frontend is still being constructed.
    judge_.look(cluster, front_ && !front_->served().log().empty()
                             ? front_->served().log().back().number
                             : 0);
  };
  judge_.begin(false);
  front_.emplace(
      std::move(served),
      serve::FrontOptions{.reads_input = false, .held = true, .interrupt = &Interrupt::flag()});
  words_ = options_.program;
  std::vector<std::string> seeds;
  for (std::size_t i = 0; i < front_->served().node_count(); ++i) {
    const node::Node& node = front_->served().node(i);
    const protocol::Identity& identity = node.settings().directory[node.me()];
    const std::string address = fmt::format("{}:{}", identity.ip, identity.port);
    if (!front_->served().scenario().nodes[i].replica_of) seeds.push_back(address);
    for (std::string& word : words_) {
      replace_all(word, "{" + identity.name + "}", address);
      replace_all(word, "{" + identity.name + ".id}", identity.id);
    }
  }
  for (std::string& word : words_) {
    replace_all(word, "{seeds}", fmt::format("{}", fmt::join(seeds, ",")));
    if (word.find("{directory}") == std::string::npos) continue;
    if (!folder_) folder_.emplace();
    replace_all(word, "{directory}", folder_->path().string());
  }
  check_placeholders();
  // Report bad input before the program starts. Each run resets the schedule.
  if (options_.goal) parse_goal();
  schedule(options_.requested);
}

// An unknown attribute of a node is an error. Any other name in braces may be a hash tag, so it is
// only listed in the report.
void Trials::check_placeholders() {
  const auto in_name = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-';
  };
  for (const std::string& word : words_) {
    for (auto at = word.begin(); (at = std::find(at, word.end(), '{')) != word.end();) {
      const auto end = std::find_if_not(++at, word.end(), in_name);
      if (end == at || end == word.end() || *end != '}') continue;
      const std::string name(at, end), node = name.substr(0, name.find('.'));
      if (front_->served().scenario().node(node) != nullptr) {
        throw InputError(
            fmt::format("test: unknown placeholder '{{{0}}}', expected {{{1}}}, {{{1}.id}}, "
                        "{{seeds}} or {{directory}}",
                        name, node));
      }
      unexpanded_.insert("{" + name + "}");
    }
  }
}

std::vector<scenario::Assumption> Trials::assumptions() const {
  // A SimulatedCluster always has failure detection, all heartbeats and a timed network.
  scenario::Scenario scenario = front_->served().scenario();
  scenario.servers.failure_detection = true;
  scenario.network.silent.clear();
  scenario::FaultSpec& crash = scenario.faults.emplace_back();
  crash.kind = sim::FaultKind::crash;
  crash.any = true;
  auto list = scenario::assumptions(scenario, front_->served().options().dialect);
  std::erase_if(list, [](const auto& each) {
    return each.name == "links" || each.name == "no-migrate-timeout" ||
           each.name == "permanent-forget";
  });
  list.push_back({"one-schedule", "one message schedule while the program runs"});
  return list;
}

sim::Predicate Trials::parse_goal() const {
  return properties::parse_goal(*options_.goal, front_->served().cluster().cast(),
                                front_->served().scenario().node_names(), scenario::resolve_goal_word);
}

// Replaces ids and addresses with node names, so that the output does not depend on port numbers.
std::string Trials::named(std::string text) const {
  const node::Node& node = front_->served().node(0);
  for (const protocol::Identity& identity : node.settings().directory.identities) {
    replace_all(text, identity.id, identity.name);
    replace_all(text, fmt::format("{}:{}@{}", identity.ip, identity.port, identity.port + 10000),
                identity.name);
    replace_all(text, fmt::format("{}:{}", identity.ip, identity.port), identity.name);
    replace_all(text, fmt::format("{} {}", identity.ip, identity.port), identity.name);
  }
  return text;
}

void Trials::tell(const std::string& line) {
  const auto words = live::split_quoted(line);
  if (!words) throw make_inject_error(line + ": unbalanced quotes");
  const serve::Json answer = front_->tell(*words);
  if (answer.contains("error"))
    throw make_inject_error(answer["error"].get<std::string>());
}

std::vector<TrialFault> Trials::faults_at(std::uint64_t number, const TrialCommand& command) const {
  std::vector<TrialFault> out = {{number, "program killed before the command", {"kill"}},
                                 {number, "program killed after the command", {"kill after"}},
                                 {number, "connection closed before the command", {"close"}},
                                 {number, "reply dropped", {"lose"}},
                                 {number, "gossip stalls", {"pace 0ms"}}};
  if (options_.silence) out.push_back({number, "reply never arrives", {"silence"}});
  // Pause long enough for the other nodes to detect a failure.
  const std::uint32_t timeout = front_->served().scenario().servers.node_timeout_ms;
  const std::string wait = fmt::format("advance {}ms", timeout * 5 / 2);
  for (const std::string& node : front_->served().scenario().node_names()) {
    out.push_back({number, node + " crashes", {"crash " + node}});
    out.push_back({number, node + " restarts", {"crash " + node, "restart " + node}});
    out.push_back({number, node + " pauses", {"pause " + node, wait, "resume " + node}});
  }
  const auto words = split_words(command.text);
  if (same_word(words[0], "MIGRATE") && words.size() > 1) {
    for (const std::string& node : {command.node, std::string(words[1])}) {
      if (front_->served().scenario().node(node) == nullptr) continue;  // an unknown target
      out.push_back({number,
                     node + " restarts during the command",
                     {"midway crash " + node, "midway restart " + node}});
    }
  }
  for (TrialFault& fault : out) {
    for (std::string& line : fault.lines) line = fmt::format("at {} {}", number, line);
  }
  return out;
}

serve::ProgramEnd Trials::start_program(Outcome& outcome) {
  judge_.program_runs(true);
  const serve::ProgramEnd end =
      front_->run_program(words_, static_cast<live::Milliseconds>(options_.limit_seconds * 1000));
  judge_.program_runs(false);
  if (!outcome.end.empty()) outcome.end += ", then ";
  switch (end.how) {
    case serve::ProgramEnd::How::by_itself:
      outcome.end += fmt::format("status {}", end.status);
      break;
    case serve::ProgramEnd::How::killed:
      outcome.end += "killed";
      break;
    case serve::ProgramEnd::How::not_ended:
      outcome.end += "timed out";
      outcome.ended = false;
      break;
  }
  return end;
}

void Trials::settle(Outcome& outcome) {
  if (front_->tell({"settle"}).contains("error")) {
    add_inconclusive("the cluster did not become quiescent", outcome);
  }
}

bool Trials::log_overflowed() const {
  return front_->served().command_count() > front_->served().log().size();
}

// Checks that the first invocation of the fault-free run completed its task.
void Trials::check_end_state(const std::string& initial_topology, Outcome& outcome) const {
  const live::Cluster& cluster = front_->served().cluster();
  Trial now;
  judge_.judge(cluster, now);
  if (!now.outcome.open.empty())
    outcome.failed.emplace_back("the program left a slot open or inconsistent");
  for (const UnservedSlot& slot : find_unserved_slots(cluster)) outcome.failed.push_back(slot.text);
  if (options_.goal) {
    if (!parse_goal()(cluster.world()))
      outcome.failed.push_back("the goal is not met: " + *options_.goal);
  } else if (outcome.failed.empty() && encode_topology(cluster) == initial_topology) {
    add_inconclusive(
        "the program changed no slot, role or membership; if that is intended, state the expected "
        "result with --goal",
        outcome);
  }
}

// Adds the slots that the logged commands refer to. Returns whether slots_ changed.
bool Trials::learn_slots() {
  std::set<protocol::Slot> slots = slots_.value_or(std::set<protocol::Slot>{});
  for (const serve::Logged& command : front_->served().log()) {
    for (const std::string& word : command.words) {
      if (const auto slot = protocol::read_slot(word)) slots.insert(*slot);
      if (!same_word(command.words[0], "CLUSTER")) slots.insert(protocol::key_slot(word));
    }
  }
  if (slots_ == slots) return false;
  slots_ = std::move(slots);
  return true;
}

// Explores all gossip interleavings from the state at the program's exit. Skipped unless every node
// is up, because the search needs all local views.
void Trials::search_on(Outcome& outcome) {
  std::vector<scenario::NodesDump> dumps;
  std::string key;
  for (std::size_t i = 0; i < front_->served().node_count(); ++i) {
    if (front_->served().status(i) != sim::Status::up) {
      outcome.search_skipped = true;
      return;
    }
    const node::Node& node = front_->served().node(i);
    dumps.push_back({front_->served().scenario().nodes[i].name.value,
                     node::nodes_conf_text(node.state().config, node.settings())});
    key += named(dumps.back().text);
  }
  std::unique_lock lock(learned_->mutex);
  if (!learned_->searched.contains(key)) {
    lock.unlock();
    sim::PropertyResult result = search_from(dumps);
    lock.lock();
    learned_->searched.emplace(key, std::move(result));
  }
  const sim::PropertyResult& result = learned_->searched.at(key);
  if (result.verdict == sim::Verdict::violated) {
    judge_.lose("slot-has-owner", result.explanation);
  } else if (result.verdict != sim::Verdict::holds) {
    add_inconclusive(fmt::format("the search of gossip interleavings after the program's exit "
                                 "stopped at {} (--max-states)",
                                 counted(options_.states_max, "state")),
                     outcome);
  }
}

sim::PropertyResult Trials::search_from(const std::vector<scenario::NodesDump>& dumps) const {
  scenario::Scenario scenario =
      scenario::import_dumps(
          dumps, {.dialect = front_->served().options().dialect, .slots = ranges(*slots_)})
          .scenario;
  scenario::CheckSpec check;
  check.property.value = "slot-has-owner";
  scenario.checks = {check};
  const scenario::Built built = scenario::build(scenario);
  sim::SystemSpace space(built.system, built.properties, {.drop_inert = true});
  sim::ExploreOptions options;
  options.states_max = options_.states_max;
  options.budget.interrupt = &Interrupt::flag();
  sim::PropertyResult result = sim::explore(space, options).properties.front();
  result.explanation = named(result.explanation);
  return result;
}

std::vector<TrialCommand> Trials::commands() const {
  std::vector<TrialCommand> out;
  for (const serve::Logged& command : front_->served().log()) {
    out.push_back({.node = front_->served().scenario().nodes[command.node].name.value,
                   .text = named(live::quoted(command.words)),
                   .reply = printable(named(command.reply))});
  }
  return out;
}

Trial Trials::run_once(const std::vector<TrialFault>& faults) {
  Trial trial{.faults = faults};
  judge_.begin(slots_.has_value());
  front_->served().tell_apart(slots_ ? std::optional(ranges(*slots_)) : std::nullopt);
  front_->served().reset();
  front_->served().hold(true);  // immediately, so that wall-clock time cannot advance the cluster
  tell("pace 1ms");
  if (folder_) folder_->clear();
  schedule(faults);
  Outcome& outcome = trial.outcome;
  const std::string topology = encode_topology(front_->served().cluster());
  const serve::ProgramEnd end = start_program(outcome);
  trial.first_start = front_->served().command_count();
  if (faults.empty()) {
    outcome.output = printable_lines(named(end.output));
    check_exit(end, trial);
  }
  if (slots_) {  // otherwise this run only finds the slots that the program uses
    search_on(outcome);
    settle(outcome);
    if (faults.empty() && outcome.ended) check_end_state(topology, outcome);
    if (options_.again && outcome.failed.empty()) {
      for (const std::string& node : front_->served().scenario().node_names()) {
        front_->tell({"restart", node});  // fails harmlessly for a running node
      }
      settle(outcome);
      start_program(outcome);
      search_on(outcome);
      settle(outcome);
    }
    judge_.judge(front_->served().cluster(), trial);
  }
  for (const serve::UnfiredFault& fault : front_->served().unfired_faults()) {
    if (fault.reached && options_.requested.empty()) {
      outcome.inapplicable.push_back(fault.text);
    } else {
      add_inconclusive("fault never fired: " + printable(fault.text), outcome);
    }
  }
  if (log_overflowed()) {
    add_inconclusive(fmt::format("a run of more than {} cannot be checked",
                                 counted(front_->served().log().size(), "command")),
                     outcome);
  } else {
    trial.commands = commands();
  }
  return trial;
}

void Trials::schedule(const std::vector<TrialFault>& faults) {
  for (const TrialFault& fault : faults) {
    for (const std::string& line : fault.lines) tell(line);
  }
}

Trial Trials::run(const std::vector<TrialFault>& faults) {
  slots_ = learned_->slots;
  Trial trial = run_once(faults);
  while (!Interrupt::flag() && !log_overflowed() && learn_slots()) trial = run_once(faults);
  if (!learned_->slots) learned_->slots = slots_;  // no lock: the first run executes alone
  return trial;
}

}  // namespace slotlab::cli
