#include "tests/mutants/script_model.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <map>
#include <stdexcept>
#include <utility>

#include "models/protocol/packet.h"
#include "sim/base/text.h"
#include "sim/trace/event_text.h"
#include "tests/mutants/mutation.h"
#include "tools/cluster/steps/directed_run.h"
#include "tools/cluster/steps/event_executor.h"
#include "tools/servers/compare/suite.h"
#include "tools/servers/replay/model_executor.h"

namespace slotlab::generator {
namespace {

template <class Flags>
std::vector<int> list_set_flags(const Flags& flags) {
  std::vector<int> numbers;
  for (std::size_t i = 0; i < flags.size(); ++i) {
    if (flags[i].load(std::memory_order_relaxed)) numbers.push_back(static_cast<int>(i));
  }
  return numbers;
}

template <class Flags>
void clear_flags(Flags& flags) {
  for (auto& flag : flags) flag.store(false, std::memory_order_relaxed);
}

// Encodes what a replay compares with a server. That excludes nodes.conf and the volatile state, so
// a mutant that changes those is visible only after a restart or a further input.
void encode_visible(const replay::Activation& activation, sim::Encoder& out) {
  const node::NodeState& state = activation.after;
  const node::DurableState& config = state.config;
  sim::encode(out, std::tie(config.current_epoch, config.owner, config.migrating_to,
                            config.importing_from, state.keys, state.memory.state_ok));
  for (const auto& [id, each] : config.nodes) {
    sim::encode(out, std::tie(id, each.replica, each.pfail, each.fail, each.handshake, each.no_addr,
                              each.master, each.config_epoch));
  }
  for (const auto& entry : state.expires) sim::encode(out, entry.first);
  for (const sim::Output& output : activation.outputs) {
    if (const auto* packet = replay::message_as<protocol::Packet>(output.message)) {
      const protocol::Header& header = packet->header;
      sim::encode(out, std::tie(output.to, header.type, header.current_epoch, header.config_epoch,
                                header.slots, header.replica_of, header.paused, packet->subject,
                                packet->subject_epoch, packet->subject_slots));
    } else if (const auto* reply = replay::message_as<protocol::ReplyMessage>(output.message)) {
      const std::string text = protocol::to_text(reply->reply);
      if (text.find("not modelled") != text.npos) throw std::invalid_argument(text);
      sim::encode(out, text);
    }
  }
}

std::size_t take_visible(replay::ModelExecutor& model, sim::Action action) {
  sim::Encoder out;
  for (const replay::Activation& activation : model.take(action)) encode_visible(activation, out);
  return std::hash<std::string>()(out.str());
}

std::size_t hash_state(const replay::ModelExecutor& model, sim::ActorId node) {
  return std::hash<std::string>()(sim::canonical_bytes(model.state(node)));
}

// Returns the step that takes the event.
std::string format_step(sim::EventId id) {
  if (id.kind == sim::EventKind::step) return "take " + sim::format_event_id(id);
  if (id.kind == sim::EventKind::deliver) {
    id.args.clear();  // the contents depend on the dialect
    return fmt::format("take {}:", sim::format_event_id(id));
  }
  std::vector<std::string> words = {sim::format_event_id({.kind = id.kind}), id.actor};
  if (!id.peer.empty()) words.push_back(id.peer);
  words.insert(words.end(), id.args.begin(), id.args.end());  // such as "power-loss"
  return join_with_spaces(words);
}

// Chooses a kind of event first, because most enabled events are heartbeats.
std::optional<std::string> pick_enabled_event(const sim::World& world, const std::string& node,
                                              sim::Random& random) {
  std::map<std::string, std::vector<std::string>> by_kind;
  for (const sim::Action action : world.enabled_actions()) {
    const sim::EventId id = world.identify(action);
    const bool is_step = id.kind == sim::EventKind::step;
    const bool is_delivery = id.kind == sim::EventKind::deliver;
    if ((is_delivery ? id.peer : id.actor) != node || (is_step && !id.peer.empty())) continue;
    std::string kind = id.args.empty() ? sim::format_event_id({.kind = id.kind}) : id.args.front();
    const bool is_common = kind == "heartbeat" || kind == "suspect-reachable" ||
                           action.kind() == sim::ActionKind::fault;
    if (is_common && random.bernoulli(3, 4)) continue;
    by_kind[kind].push_back(format_step(id));
  }
  if (by_kind.empty()) return std::nullopt;
  return pick_item(pick_item(by_kind, random).second, random);
}

// Returns nullopt for a step such as "gossip A A", or one that names a node of another cluster.
std::optional<scenario::Step> parse_event(const std::string& event,
                                          const scenario::Scenario& cluster) try {
  return steps::parse_directed_steps(event, cluster).at(0);
} catch (const InputError&) {
  return std::nullopt;
}

// Returns the text with which a run executes the step as it is executed here. That is optional only
// if it takes events before it turns out to be impossible, as `gossip` can.
std::string execute_step(scenario::Step step, steps::EventExecutor& executor,
                         std::vector<sim::Action>& actions) {
  constexpr std::string_view kTry = "try ";
  if (std::exchange(step.is_optional, false)) step.text.erase(0, kTry.size());
  const auto add_action = [&](auto&, const steps::EventRecord& record) {
    actions.push_back(record.event.action);
  };
  try {
    executor.execute(step, {.on_event = add_action});
  } catch (const scenario::ImpossibleStep&) {
    step.text.insert(0, kTry);
  }
  return step.text;
}

// Returns false if a command could not be sent. It is removed, but its operator still has it.
bool resolve_events(PlayedScript& played, const std::string& dialect, sim::Random& random) {
  const scenario::Scenario& cluster = find_cluster(played.script.cluster);
  Events& events = played.script.events;
  std::vector<scenario::Step> known;
  for (const std::string& event : events) {
    if (event.starts_with(kRandomEvent)) continue;
    if (auto step = parse_event(event, cluster)) known.push_back(*std::move(step));
  }
  steps::EventExecutor executor(
      steps::build_directed_model(steps::add_step_operators(cluster, known), dialect));
  played.system = executor.model().system;
  played.actions.clear();
  for (auto event = events.begin(); event != events.end();) {
    std::optional<std::string> text = *event;
    if (event->starts_with(kRandomEvent))
      text = pick_enabled_event(executor.world(), event->substr(kRandomEvent.size()), random);
    const std::optional<scenario::Step> step = text ? parse_event(*text, cluster) : std::nullopt;
    const std::size_t before = played.actions.size();
    if (step) *event = execute_step(*step, executor, played.actions);
    if (played.actions.size() > before) {
      ++event;
      continue;
    }
    event = events.erase(event);
    if (step && std::holds_alternative<scenario::SendAction>(step->action)) return false;
  }
  return true;
}

TrialResult run_trial(const PlayedScript& played) {
  using enum TrialResult::Kind;
  try {
    replay::ModelExecutor model(*played.system);
    for (std::size_t i = 0; i < played.actions.size(); ++i) {
      if (!model.world().is_enabled(played.actions[i]) ||
          take_visible(model, played.actions[i]) != played.visible[i]) {
        return {visible, i};
      }
    }
    for (std::size_t i = 0; i < played.hidden.size(); ++i) {
      if (hash_state(model, model.nodes()[i]) != played.hidden[i]) return {hidden, i};
    }
    return {};
  } catch (const std::exception&) {
    return {crashed};
  }
}

// Shared with the child, so that it can be read after a crash.
struct TrialBatch {
  std::size_t next;
  std::array<bool, mutation::kMaxMutants> is_decided;
  std::array<TrialResult, 16384> results;
};

[[noreturn]] void run_trials_in_child(const std::vector<Trial>& trials, TrialBatch& batch) {
  constexpr rlimit kMemory{rlim_t{4} << 30, rlim_t{4} << 30}, kNoCore{0, 0};
  constexpr itimerval kCpuTime{{}, {0, 200'000}};  // of one trial; ends an endless loop
  setrlimit(RLIMIT_AS, &kMemory);
  setrlimit(RLIMIT_CORE, &kNoCore);
  close(STDERR_FILENO);
  for (; batch.next < trials.size(); ++batch.next) {
    const Trial& trial = trials[batch.next];
    bool& is_decided = batch.is_decided[static_cast<std::size_t>(trial.mutant)];
    batch.results[batch.next] = {};
    if (is_decided) continue;
    setitimer(ITIMER_VIRTUAL, &kCpuTime, nullptr);
    mutation::run.selected = trial.mutant;
    batch.results[batch.next] = run_trial(*trial.played);
    is_decided = batch.results[batch.next].kind >= TrialResult::Kind::visible;
  }
  _exit(0);
}

}  // namespace

void clear_coverage() {
  clear_flags(mutation::run.taken);
  clear_flags(mutation::run.reached);
}

std::vector<int> list_taken_branches() { return list_set_flags(mutation::run.taken); }

const scenario::Scenario& find_cluster(const std::string& yaml) {
  static std::map<std::string, scenario::Scenario> cache;
  if (!cache.contains(yaml)) cache.emplace(yaml, compare::load_directed_cluster(yaml));
  return cache.at(yaml);
}

std::optional<PlayedScript> play_script(Script script, const std::string& dialect,
                                        sim::Random& random) {
  PlayedScript played{.script = std::move(script)};
  try {
    do {
      clear_coverage();
    } while (!resolve_events(played, dialect, random));  // each attempt removes an event
    clear_flags(mutation::run.reached);
    replay::ModelExecutor model(*played.system);
    for (const sim::Action action : played.actions) {
      if (!model.world().is_enabled(action)) return std::nullopt;
      played.visible.push_back(take_visible(model, action));
    }
    for (const sim::ActorId id : model.nodes()) played.hidden.push_back(hash_state(model, id));
  } catch (const std::exception&) {
    return std::nullopt;
  }
  played.branches = list_taken_branches();
  played.reached = list_set_flags(mutation::run.reached);
  return played;
}

std::vector<TrialResult> run_trials(const std::vector<Trial>& trials) {
  static void* const shared =
      mmap(nullptr, sizeof(TrialBatch), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (shared == MAP_FAILED) throw std::runtime_error("cannot map shared memory");
  TrialBatch& batch = *static_cast<TrialBatch*>(shared);
  if (trials.size() > batch.results.size()) throw std::runtime_error("too many trials");
  batch.is_decided = {};
  for (batch.next = 0; batch.next < trials.size();) {
    const pid_t child = fork();
    if (child == 0) run_trials_in_child(trials, batch);
    if (child < 0 || waitpid(child, nullptr, 0) != child) throw std::runtime_error("cannot fork");
    if (batch.next == trials.size()) break;
    batch.is_decided[static_cast<std::size_t>(trials[batch.next].mutant)] = true;
    batch.results[batch.next++] = {TrialResult::Kind::crashed};
  }
  return {batch.results.data(), batch.results.data() + trials.size()};
}

}  // namespace slotlab::generator
