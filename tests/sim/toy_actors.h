// Test fixtures for the drivers: actors simple enough that their runs can be derived by hand.
//
//   Player           ping-pong: A sends a number and B echoes it, a given number of times
//   RingMember       passes a token around a ring for a given number of rounds
//   Counter          increments and saves a value; a crash loses unsaved increments
//   HeartbeatSender  sends heartbeats to all peers indefinitely and records which peers sent one
//   OneShotTimer     fires once, sooner if it has received a message
//   Caller           requests the next number from a Server and retries if the call fails
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/property/property.h"
#include "sim/system/system.h"

namespace slotlab::sim::toys {

struct Number : Message {
  explicit Number(std::uint32_t n) : value(n) {}
  void encode(Encoder& out) const override { out.number(value); }
  std::uint32_t value;
};

inline std::uint32_t message_value(const Message& message) {
  return dynamic_cast<const Number&>(message).value;
}
inline MessagePtr number(std::uint32_t n) { return std::make_shared<Number>(n); }
constexpr ActorId id(std::size_t n) { return ActorId{static_cast<std::uint8_t>(n)}; }

// CRTP base that derives clone() from the copy constructor and encode() from members().
template <class Self>
class Toy : public Actor {
 public:
  std::unique_ptr<Actor> clone() const override {
    return std::make_unique<Self>(static_cast<const Self&>(*this));
  }
  void encode(Encoder& out) const override {
    sim::encode(out, static_cast<const Self&>(*this).members());
  }
  void enabled_steps(std::vector<EnabledStep>&) const override {}
  void take(StepCode, Effects&) override {}
  void receive(ActorId, std::uint8_t, const Message&, Effects&) override {}
  EventLabel describe_step(StepCode) const override { return {.description = "does nothing"}; }
};

struct DelayRange {
  Duration min, max;
};

class Player : public Toy<Player> {
 public:
  Player(ActorId other, std::uint32_t serves, DelayRange delay)
      : other_(other), serves_left_(serves), delay_(delay) {}
  auto members() const { return std::tie(serves_left_, waiting_, returned_); }

  void enabled_steps(std::vector<EnabledStep>& out) const override {
    if (serves_left_ == 0 || waiting_) return;
    out.push_back({.code = 0,
                   .guard = Guard::can_send,
                   .peer = other_,
                   .delay_min = delay_.min,
                   .delay_max = delay_.max});
  }
  void take(StepCode, Effects& effects) override {
    waiting_ = true;
    effects.send(other_, 0, number(serves_left_--));
  }
  void receive(ActorId from, std::uint8_t, const Message& ball, Effects& effects) override {
    if (waiting_) {
      waiting_ = false;
      ++returned_;
      effects.note("caught");
    } else {
      effects.send(from, 0, number(message_value(ball)));
    }
  }
  EventLabel describe_step(StepCode) const override {
    return {.description = "serves ball " + std::to_string(serves_left_)};
  }
  std::string describe_message(const Message& ball) const override {
    return "ball " + std::to_string(message_value(ball));
  }
  std::vector<Fact> local_view() const override {
    return {make_flag_fact("returned: " + std::to_string(returned_))};
  }
  std::uint32_t returned() const { return returned_; }

 private:
  ActorId other_;
  std::uint32_t serves_left_;
  DelayRange delay_;
  bool waiting_ = false;
  std::uint32_t returned_ = 0;
};

class RingMember : public Toy<RingMember> {
 public:
  RingMember(ActorId next, bool has_token, std::uint32_t passes, DelayRange delay)
      : next_(next), has_token_(has_token), passes_left_(passes), delay_(delay) {}
  auto members() const { return std::tie(has_token_, passes_left_); }

  void enabled_steps(std::vector<EnabledStep>& out) const override {
    if (!has_token_ || passes_left_ == 0) return;
    out.push_back({.code = 7,
                   .guard = Guard::can_send,
                   .peer = next_,
                   .delay_min = delay_.min,
                   .delay_max = delay_.max});
  }
  void take(StepCode, Effects& effects) override {
    has_token_ = false;
    --passes_left_;
    effects.send(next_, 0, number(1));
  }
  void receive(ActorId, std::uint8_t, const Message&, Effects&) override { has_token_ = true; }
  EventLabel describe_step(StepCode) const override { return {.description = "passes the token"}; }
  std::string describe_message(const Message&) const override { return "the token"; }
  bool has_token() const { return has_token_; }

 private:
  ActorId next_;
  bool has_token_;
  std::uint32_t passes_left_;
  DelayRange delay_;
};

class Counter : public Toy<Counter> {
 public:
  static constexpr StepCode kCount = 0, kSave = 1;
  Counter(std::uint32_t max_count, DelayRange count, DelayRange save)
      : max_count_(max_count), count_(count), save_(save) {}
  auto members() const { return std::tie(value_, saved_, aborted_); }

  void enabled_steps(std::vector<EnabledStep>& out) const override {
    if (value_ < max_count_ && !aborted_) {
      out.push_back({.code = kCount, .delay_min = count_.min, .delay_max = count_.max});
    }
    if (saved_ != value_) {
      out.push_back({.code = kSave, .delay_min = save_.min, .delay_max = save_.max});
    }
  }
  void take(StepCode code, Effects&) override {
    if (code == kCount) ++value_;
    if (code == kSave) saved_ = value_;
  }
  void crash(CrashKind, Effects&) override { value_ = saved_; }
  void restart(Effects& effects) override { effects.note("reads back {}", value_); }
  bool can_abort() const override { return !aborted_; }
  void abort() override { aborted_ = true; }
  std::uint32_t phase() const override { return value_; }
  EventLabel describe_step(StepCode code) const override {
    return {.description = code == kCount ? "counts to " + std::to_string(value_ + 1)
                                          : "saves " + std::to_string(value_)};
  }
  std::uint32_t value() const { return value_; }

 private:
  std::uint32_t max_count_;
  DelayRange count_, save_;
  std::uint32_t value_ = 0, saved_ = 0;
  bool aborted_ = false;
};

// With `rearm_on_receive`, a message from a peer restarts the heartbeat timer for that peer.
class HeartbeatSender : public Toy<HeartbeatSender> {
 public:
  HeartbeatSender(std::vector<ActorId> peers, DelayRange delay, bool rearm_on_receive = false)
      : peers_(std::move(peers)), delay_(delay), rearm_on_receive_(rearm_on_receive) {}
  auto members() const { return std::tie(senders_); }

  void enabled_steps(std::vector<EnabledStep>& out) const override {
    for (const ActorId peer : peers_) {
      out.push_back({.code = static_cast<StepCode>(peer),
                     .guard = Guard::can_send,
                     .peer = peer,
                     .delay_min = delay_.min,
                     .delay_max = delay_.max});
    }
  }
  void take(StepCode code, Effects& effects) override { effects.send(id(code), 0, number(0)); }
  void receive(ActorId from, std::uint8_t, const Message&, Effects& effects) override {
    senders_.insert(from);
    if (rearm_on_receive_) effects.rearm(static_cast<StepCode>(from));
  }
  void crash(CrashKind, Effects&) override { senders_.clear(); }
  EventLabel describe_step(StepCode code) const override {
    return {.description = "sends its heartbeat " + std::to_string(code)};
  }
  std::string describe_message(const Message&) const override { return "heartbeat"; }
  std::size_t sender_count() const { return senders_.size(); }

 private:
  std::vector<ActorId> peers_;
  DelayRange delay_;
  bool rearm_on_receive_;
  std::set<ActorId> senders_;
};

// Fires after `long_delay`, or after `short_delay` once it has received a message.
class OneShotTimer : public Toy<OneShotTimer> {
 public:
  OneShotTimer(Duration long_delay, Duration short_delay, std::uint8_t budget = kNoBudget)
      : long_(long_delay), short_(short_delay), budget_(budget) {}
  auto members() const { return std::tie(shortened_, fired_); }

  void enabled_steps(std::vector<EnabledStep>& out) const override {
    if (fired_) return;
    const Duration delay = shortened_ ? short_ : long_;
    out.push_back({.code = 0, .budget = budget_, .delay_min = delay, .delay_max = delay});
  }
  void take(StepCode, Effects&) override { fired_ = true; }
  void receive(ActorId, std::uint8_t, const Message&, Effects&) override { shortened_ = true; }
  EventLabel describe_step(StepCode) const override { return {.description = "fires"}; }

 private:
  Duration long_, short_;
  std::uint8_t budget_;
  bool shortened_ = false, fired_ = false;
};

class Caller : public Toy<Caller> {
 public:
  Caller(ActorId server, std::uint32_t reply_count, DelayRange delay)
      : server_(server), reply_count_(reply_count), delay_(delay) {}
  auto members() const { return std::tie(replies_, failures_); }

  void enabled_steps(std::vector<EnabledStep>& out) const override {
    if (replies_ == reply_count_) return;
    out.push_back({.code = 0,
                   .guard = Guard::reachable,
                   .peer = server_,
                   .delay_min = delay_.min,
                   .delay_max = delay_.max});
  }
  void take(StepCode, Effects& effects) override { effects.call(server_, number(0)); }
  void receive(ActorId, std::uint8_t, const Message&, Effects&) override { ++replies_; }
  void on_call_failed(ActorId, const Message&, Effects& effects) override {
    ++failures_;
    effects.note("no reply");
  }
  EventLabel describe_step(StepCode) const override { return {.description = "calls"}; }
  std::string describe_message(const Message& message) const override {
    return "reply " + std::to_string(message_value(message));
  }
  std::uint32_t phase() const override { return replies_ + failures_; }
  std::uint32_t replies() const { return replies_; }
  std::uint32_t failures() const { return failures_; }

 private:
  ActorId server_;
  std::uint32_t reply_count_;
  DelayRange delay_;
  std::uint32_t replies_ = 0, failures_ = 0;
};

class Server : public Toy<Server> {
 public:
  auto members() const { return std::tie(served_); }
  void receive(ActorId from, std::uint8_t, const Message&, Effects& effects) override {
    effects.reply(from, number(++served_));
  }
  std::uint32_t served() const { return served_; }

 private:
  std::uint32_t served_ = 0;
};

inline std::vector<std::string> make_actor_names(std::size_t n) {
  std::vector<std::string> names;
  for (std::size_t i = 0; i < n; ++i) names.push_back(std::string(1, static_cast<char>('A' + i)));
  return names;
}

struct PingPongOptions {
  std::uint32_t serves = 3;
  DelayRange delay = {milliseconds(1), milliseconds(1)};
  std::vector<FaultRule> faults = {};
};
inline SystemSpec ping_pong_spec(const PingPongOptions& options = {}) {
  SystemSpec spec;
  spec.names = make_actor_names(2);
  spec.actors = {std::make_shared<Player>(id(1), options.serves, options.delay),
                 std::make_shared<Player>(id(0), 0, options.delay)};
  spec.links = {{.from = id(0), .to = id(1)}, {.from = id(1), .to = id(0)}};
  spec.faults = options.faults;
  return spec;
}

struct RingOptions {
  std::size_t actors = 3;
  std::uint32_t rounds = 2;
  DelayRange delay = {milliseconds(1), milliseconds(1)};
  std::vector<FaultRule> faults = {};
};
inline SystemSpec ring_spec(const RingOptions& options = {}) {
  SystemSpec spec;
  spec.names = make_actor_names(options.actors);
  for (std::size_t i = 0; i < options.actors; ++i) {
    const ActorId next = id((i + 1) % options.actors);
    spec.actors.push_back(
        std::make_shared<RingMember>(next, i == 0, options.rounds, options.delay));
    spec.links.push_back({.from = id(i), .to = next});
  }
  spec.faults = options.faults;
  return spec;
}

struct CounterOptions {
  std::uint32_t max_count = 3;
  DelayRange count = {milliseconds(10), milliseconds(10)};
  DelayRange save = {milliseconds(25), milliseconds(25)};
  std::vector<FaultRule> faults = {};
};
inline SystemSpec counter_spec(const CounterOptions& options = {}) {
  SystemSpec spec;
  spec.names = make_actor_names(1);
  spec.actors = {std::make_shared<Counter>(options.max_count, options.count, options.save)};
  spec.faults = options.faults;
  return spec;
}

struct HeartbeatOptions {
  std::size_t actors = 3;
  DelayRange delay = {milliseconds(100), milliseconds(100)};
  bool rearm_on_receive = false;
  std::uint16_t max_in_flight = 1;
  std::vector<FaultRule> faults = {};
};
inline SystemSpec heartbeat_spec(const HeartbeatOptions& options = {}) {
  SystemSpec spec;
  for (std::size_t i = 0; i < options.actors; ++i) {
    spec.names.push_back("n" + std::to_string(i));
    std::vector<ActorId> peers;
    for (std::size_t j = 0; j < options.actors; ++j) {
      if (i == j) continue;
      peers.push_back(id(j));
      spec.links.push_back({.from = id(i), .to = id(j), .max_in_flight = options.max_in_flight});
    }
    spec.actors.push_back(
        std::make_shared<HeartbeatSender>(peers, options.delay, options.rearm_on_receive));
  }
  spec.faults = options.faults;
  return spec;
}

struct CallerOptions {
  std::uint32_t reply_count = 2;
  DelayRange delay = {milliseconds(5), milliseconds(5)};
  std::vector<FaultRule> faults = {};
};
inline SystemSpec caller_spec(const CallerOptions& options = {}) {
  SystemSpec spec;
  spec.names = {"client", "server"};
  spec.actors = {std::make_shared<Caller>(id(1), options.reply_count, options.delay),
                 std::make_shared<Server>()};
  spec.faults = options.faults;
  return spec;
}

inline std::shared_ptr<const System> make_system(SystemSpec spec) {
  return std::make_shared<const System>(std::move(spec));
}

// Returns an actor downcast to its concrete type.
template <class Kind>
const Kind& as(const SystemView& view, std::size_t actor) {
  return dynamic_cast<const Kind&>(view.actor(id(actor)));
}

}  // namespace slotlab::sim::toys
