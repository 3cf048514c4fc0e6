// Generates small systems whose actors have random transition tables. They follow no protocol, so
// they expose reductions that rely on protocol-specific assumptions.
#pragma once

#include <rapidcheck.h>

#include <memory>
#include <string>
#include <vector>

#include "sim/system/system.h"

namespace slotlab::sim::testing {

// The transition for one (state, input).
struct TableEntry {
  std::uint8_t next = 0;     // next state
  std::int8_t send_to = -1;  // -1: no output
  std::uint8_t message = 0;
};

struct Table {
  std::uint8_t states = 2;
  std::uint8_t messages = 2;
  std::vector<TableEntry> on_message;     // by state * messages + message
  std::vector<TableEntry> on_step;        // by state; needs link capacity if send_to >= 0
  std::vector<std::uint8_t> after_crash;  // by state
};

struct Number final : Message {
  std::uint8_t value = 0;
  void encode(Encoder& out) const override { out.number(value); }
};

class TableActor final : public Actor {
 public:
  TableActor(std::shared_ptr<const Table> table) : table_(std::move(table)) {}
  std::unique_ptr<Actor> clone() const override { return std::make_unique<TableActor>(*this); }
  void encode(Encoder& out) const override { sim::encode(out, state_); }
  void enabled_steps(std::vector<EnabledStep>& out) const override {
    const TableEntry& entry = table_->on_step[state_];
    if (entry.send_to < 0) {
      if (entry.next != state_) out.push_back({.code = 99, .guard = Guard::none});
      return;
    }
    out.push_back({.code = static_cast<StepCode>(entry.send_to),
                   .guard = Guard::can_send,
                   .peer = ActorId{static_cast<std::uint8_t>(entry.send_to)}});
  }
  void take(StepCode, Effects& effects) override { apply(table_->on_step[state_], effects); }
  void receive(ActorId, std::uint8_t, const Message& message, Effects& effects) override {
    const auto& number = dynamic_cast<const Number&>(message);
    apply(table_->on_message[std::size_t{state_} * table_->messages + number.value], effects);
  }
  void crash(CrashKind, Effects&) override { state_ = table_->after_crash[state_]; }
  EventLabel describe_step(StepCode code) const override {
    return {.description = "step " + std::to_string(code)};
  }
  std::vector<Fact> local_view() const override {
    return {make_flag_fact("state " + std::to_string(state_))};
  }

 private:
  void apply(const TableEntry& entry, Effects& effects) {
    if (entry.send_to >= 0) {
      auto number = std::make_shared<Number>();
      number->value = entry.message;
      effects.send(ActorId{static_cast<std::uint8_t>(entry.send_to)}, 0, std::move(number));
    }
    state_ = entry.next;
  }
  std::shared_ptr<const Table> table_;
  std::uint8_t state_ = 0;
};

// Generates two or three fully connected actors with max_in_flight 1, at most one crash and at most
// one partition.
inline std::shared_ptr<const System> random_system() {
  // Always use RapidCheck's full size: small sizes generate trivial systems.
  const auto below = [](int n) { return *rc::gen::resize(100, rc::gen::inRange(0, n)); };
  SystemSpec spec;
  const int actors = 2 + below(2);
  for (int a = 0; a < actors; ++a) {
    auto table = std::make_shared<Table>();
    table->states = static_cast<std::uint8_t>(2 + below(3));
    table->messages = 2;
    const auto random_entry = [&](std::uint8_t state, int no_op_percent) {
      TableEntry m;
      // Most deliveries are no-ops, as in a gossip protocol.
      m.next = below(100) < no_op_percent ? state : static_cast<std::uint8_t>(below(table->states));
      if (below(100) >= no_op_percent) {
        m.send_to = static_cast<std::int8_t>((a + 1 + below(actors - 1)) % actors);
      }
      m.message = static_cast<std::uint8_t>(below(2));
      return m;
    };
    for (std::uint8_t s = 0; s < table->states; ++s) {
      for (int message = 0; message < 2; ++message)
        table->on_message.push_back(random_entry(s, 70));
      table->on_step.push_back(random_entry(s, 30));
      table->after_crash.push_back(static_cast<std::uint8_t>(below(table->states)));
    }
    spec.names.push_back(std::string(1, static_cast<char>('A' + a)));
    spec.actors.push_back(std::make_shared<TableActor>(table));
    for (int b = 0; b < actors; ++b) {
      if (a == b) continue;
      const bool reliable = below(4) == 0;
      spec.links.push_back({.from = ActorId{static_cast<std::uint8_t>(a)},
                            .to = ActorId{static_cast<std::uint8_t>(b)},
                            .max_in_flight = 1,
                            .capacity = 2,
                            .survives_partition = reliable && below(2) == 0,
                            .survives_sender_crash = reliable && below(2) == 0});
    }
  }
  const auto actor = [](int a) { return ActorId{static_cast<std::uint8_t>(a)}; };
  FaultRule crash;
  crash.kind = FaultKind::crash;
  crash.name = "crash";
  crash.actors = {actor(0), actor(1)};
  crash.max_count = static_cast<std::uint8_t>(below(2));
  crash.recovers = below(2) == 0;
  FaultRule partition;
  partition.kind = FaultKind::partition;
  partition.name = "partition";
  partition.pairs = {{actor(0), actor(1)}};
  partition.symmetric = below(2) == 0;
  partition.max_count = static_cast<std::uint8_t>(below(2));
  spec.faults = {crash, partition};
  return std::make_shared<const System>(std::move(spec));
}

}  // namespace slotlab::sim::testing
