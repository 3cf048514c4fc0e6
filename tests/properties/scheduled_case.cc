// Runs a generated case on a TestCluster. The operators are those of the search: one stops at an
// error, waits for a node that will return, and repeats a command whose reply is lost.
#include <fmt/format.h>
#include <slotlab.h>

#include <map>

#include "models/operator/plan.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/drive/fault_injector.h"
#include "tests/properties/property_check.h"

namespace slotlab::generators {
namespace {

// A delay makes messages late. After half the node timeout of 15 s, a server drops a silent link,
// and that would be a partition: a second fault.
constexpr std::size_t kLongestDelayMs = 7'000;
// A command that takes longer during a delay is waiting for the held messages, as MIGRATE does.
constexpr std::size_t kPromptReplyMs = 100;

class ScheduledRun {
 public:
  ScheduledRun(const ClusterCase& input, bool permits_delays)
      : case_(input),
        permits_delays_(permits_delays),
        nodes_({.seed = input.seed,
                .dialect = format_dialect(input),
                .scenario = format_nodes(input)}),
        has_stopped_(input.migrations.size()) {
    place_faults();
  }

  CaseResult run(const std::string& property, bool explains) {
    result_.has_equal_epochs = !nodes_.holds("unique-epochs");
    for (std::size_t position = 0; position <= kLastStep; ++position) {
      const auto faults = filter_to_vector(case_.faults, [&](const FaultCase& fault) {
        return fault.timing.after_step == position;
      });
      for (const FaultCase& fault : faults) begin_delay(fault);
      for (std::size_t migration = 0; migration < case_.migrations.size(); ++migration) {
        for (const OperatorStep& step : list_steps(case_, migration)) {
          if (step.position == position && !has_stopped_[migration]) take(migration, step);
        }
      }
      await_faults(position);
      end_faults_if([&](const FaultCase& fault) {
        return position == std::min(fault.timing.after_step + fault.timing.steps_during, kLastStep);
      });
    }
    nodes_.run("settle");
    observe_end();
    result_.verdict = nodes_.holds(property) ? sim::Verdict::bounded : sim::Verdict::violated;
    if (explains) result_.counterexample = nodes_.story();
    return result_;
  }

 private:
  using Kind = FaultCase::Kind;

  std::string name_target(const FaultCase& fault) const { return name_node(case_, fault.node); }
  std::string name_pair(const FaultCase& fault) const {
    return name_target(fault) + " " + name_node(case_, fault.node + 1);
  }

  // The window of a fault is the operator's pause after its step.
  void place_faults() {
    const sim::Duration pause = sim::milliseconds(std::max<std::size_t>(case_.pace_ms, 1));
    std::vector<sim::Duration> starts;
    while (starts.size() <= kLastStep + 1) starts.push_back({pause.us * starts.size()});
    sim::Random random(case_.seed);
    for (const FaultCase& fault : case_.faults) {
      const auto step = static_cast<std::uint32_t>(fault.timing.after_step);
      const sim::Window window{.first = step, .last = step};
      injector_.add({sample_instant({&window, 1}, {starts, starts.back()}, random),
                     [this] { return position_; }, [this, fault] { inject(fault); }});
    }
  }

  void await_faults(std::size_t position) {
    position_ = static_cast<std::uint32_t>(position);
    injector_.update();
    std::uint64_t now_us = 0;
    for (const auto& [due, task] : std::exchange(timers_, {})) {
      const std::uint64_t wait_us = due.us - std::exchange(now_us, due.us);
      advance(wait_us / 1000);
      if (wait_us % 1000 > 0) nodes_.run(fmt::format("advance {}us", wait_us % 1000));
      task();
    }
  }

  // A delay that reaches its limit ends on the way.
  void advance(std::size_t ms) {
    if (!held_nodes_.empty() && ms >= delay_left_ms_) {
      ms -= delay_left_ms_;
      nodes_.run(fmt::format("advance {}ms", delay_left_ms_));
      while (!held_nodes_.empty()) end_delay(held_nodes_.back());
    }
    if (ms > 0) nodes_.run(fmt::format("advance {}ms", ms));
    charge_delay(ms);
  }

  // Executes a command, a fault or the end of one. This is the meaning of "no delay".
  std::string act_now(const std::string& step) {
    return nodes_.run(permits_delays_ ? step : "drain; " + step);
  }
  std::string act(const std::string& step) {
    advance(case_.pace_ms);
    return act_now(step);
  }

  void begin_delay(const FaultCase& fault) {
    if (!permits_delays_ || !fault.timing.follows_delay) return;
    nodes_.run("hold " + name_target(fault) + " any");
    held_nodes_.push_back(name_target(fault));
    delay_left_ms_ = kLongestDelayMs;
    result_.has_delay = true;
  }
  void charge_delay(std::size_t ms) { delay_left_ms_ -= std::min(ms, delay_left_ms_); }
  void end_delay(std::string node) {
    if (std::erase(held_nodes_, node) > 0) nodes_.run("release " + node + " any");
  }

  // Returns the reply, or "" if none comes.
  std::string call(const std::string& node, const std::string& command) {
    if (held_nodes_.empty()) return act(fmt::format("try {}> {}", node, command));
    act(fmt::format("try {}/&late> {}", node, command));
    const std::string reply =
        nodes_.run(fmt::format("try reply &late within {}ms", kPromptReplyMs));
    charge_delay(kPromptReplyMs);
    if (!reply.empty()) return reply;
    advance(delay_left_ms_);
    return nodes_.run(fmt::format("try reply &late within {}ms", oper::MigrateKeys{}.timeout_ms));
  }

  void inject(const FaultCase& fault) {
    const std::string node = name_target(fault);
    // The messages of a node that never returns stay held, as if they were lost with its host.
    if (fault.kind != Kind::permanent_crash) end_delay(node);
    if (!has_stopped_.empty() && !has_stopped_[0] && list_steps(case_, 0).size() > 1)
      result_.steps_before_faults.insert(fault.timing.after_step);
    switch (fault.kind) {
      case Kind::crash:
      case Kind::power_loss:
        act_now("crash " + node + (fault.kind == Kind::power_loss ? " power-loss" : ""));
        active_faults_.push_back({fault, "restart " + node});
        break;
      case Kind::permanent_crash:
        act_now("crash " + node + " forever");
        std::erase(held_nodes_, node);
        lost_nodes_.push_back(node);
        break;
      case Kind::pause:
        act_now("pause " + node);
        active_faults_.push_back({fault, "resume " + node});
        break;
      case Kind::partition:
        act_now("partition " + name_pair(fault));
        active_faults_.push_back({fault, "heal " + name_pair(fault)});
        break;
      case Kind::abort:
        if (!has_stopped_.empty()) has_stopped_[0] = true;
        break;
      case Kind::drop_reply:
        ++replies_to_drop_;
        break;
    }
    advance(fault.timing.first_wait_ms);
  }

  template <class Predicate>
  void end_faults_if(const Predicate& ends) {
    for (const ActiveFault& active : active_faults_) {
      if (!ends(active.fault)) continue;
      advance(active.fault.timing.last_wait_ms);
      act(active.recovery);
    }
    std::erase_if(active_faults_, [&](const ActiveFault& active) { return ends(active.fault); });
  }

  void take(std::size_t migration, const OperatorStep& step) {
    end_faults_if([&](const FaultCase& fault) {
      return fault.kind != Kind::partition && name_target(fault) == step.receiver;
    });
    if (contains(lost_nodes_, step.receiver)) {  // The operator waits forever.
      has_stopped_[migration] = true;
      return;
    }
    for (; migration == 0 && replies_to_drop_ > 0; --replies_to_drop_) send(migration, step);
    has_stopped_[migration] = !send(migration, step);
  }

  // Returns whether the reply is OK, or no key is left to migrate.
  bool send(std::size_t migration, const OperatorStep& step) {
    std::string command = step.command;
    if (command.empty()) {  // The slot has at most one key.
      const std::string key = act(fmt::format("{}> CLUSTER GETKEYSINSLOT {} 1", step.receiver,
                                              kFirstMovedSlot + migration));
      if (key.empty()) return true;
      command = fmt::format("MIGRATE {} \"\" 0 {} KEYS {}",
                            name_node(case_, case_.destination(case_.migrations[migration])),
                            oper::MigrateKeys{}.timeout_ms, key);
    }
    const std::string reply = call(step.receiver, command);
    if (reply.empty()) throw Error("a running node has not replied\n" + nodes_.story());
    return reply == "OK" || reply == "NOKEY";
  }

  void observe_end() {
    std::vector<std::string> destinations;  // the first one, and its replicas
    if (!case_.migrations.empty()) {
      destinations = {name_node(case_, case_.destination(case_.migrations[0]))};
      result_.claimants = nodes_.claimants(kFirstMovedSlot);
    }
    for (std::size_t i = 0; i < case_.replicas.size(); ++i) {
      const std::string replica = name_node(case_, case_.masters + i);
      if (contains(destinations, name_node(case_, case_.replicas[i] % case_.masters)))
        destinations.push_back(replica);
      if (!contains(lost_nodes_, replica) && nodes_.run(replica + "> ROLE").starts_with("master"))
        result_.has_failover = true;
    }
    result_.has_moved_slot =
        result_.claimants.size() == 1 && contains(destinations, result_.claimants[0]);
  }

  struct ActiveFault {
    FaultCase fault;
    std::string recovery;  // the step that ends it
  };

  const ClusterCase& case_;
  const bool permits_delays_;
  TestCluster nodes_;
  std::vector<bool> has_stopped_;  // by migration
  std::vector<ActiveFault> active_faults_;
  std::vector<std::string> lost_nodes_;
  std::vector<std::string> held_nodes_;  // running nodes whose messages are delayed
  std::size_t delay_left_ms_ = 0;
  int replies_to_drop_ = 0;  // to the first operator
  CaseResult result_;
  std::uint32_t position_ = 0;
  std::multimap<sim::Duration, sim::FaultInjector::Task> timers_;  // within the present pause
  sim::FaultInjector injector_{
      [this](auto delay, const auto& task) { timers_.emplace(delay, task); }};
};

}  // namespace

CaseResult schedule_case(const ClusterProperty& property, const ClusterCase& cluster,
                         bool explains) {
  SIM_ASSERT(property.modality == "eventually-always");
  try {
    return ScheduledRun(cluster, property.permits_delays(cluster)).run(property.name, explains);
  } catch (const Error& error) {
    return {.verdict = sim::Verdict::inconclusive, .counterexample = error.what()};
  }
}

}  // namespace slotlab::generators
