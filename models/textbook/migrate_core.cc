#include "models/textbook/migrate_core.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::textbook {

namespace {

using sim::ActorId;
using sim::Effects;
using sim::Encoder;
using sim::EventLabel;
using sim::Fact;
using sim::Message;

constexpr std::uint8_t kNone = 255;  // "no node"
constexpr std::uint8_t kA = 0;       // the source
constexpr std::uint8_t kB = 1;       // the destination

ActorId actor(std::uint8_t node) { return ActorId{node}; }

struct Heartbeat final : Message {
  bool claims = false;
  std::uint8_t config_epoch = 0;
  std::uint8_t current_epoch = 0;
  auto members() const { return std::tie(claims, config_epoch, current_epoch); }
  void encode(Encoder& out) const override { sim::encode(out, members()); }
};

// The command that the admin sends for a step (1 to 6).
struct AdminCommand final : Message {
  std::uint8_t step = 0;
  void encode(Encoder& out) const override { out.number(step); }
};

struct AdminReply final : Message {
  bool accepted = true;
  void encode(Encoder& out) const override { out.number(static_cast<std::uint8_t>(accepted)); }
};

class Master final : public sim::Actor {
 public:
  Master(MigrateCore parameters, std::uint8_t self, std::vector<std::uint8_t> epochs)
      : parameters_(parameters),
        self_(self),
        current_epoch_(std::ranges::max(epochs)),
        epoch_(std::move(epochs)) {}

  std::unique_ptr<sim::Actor> clone() const override { return std::make_unique<Master>(*this); }
  void encode(Encoder& out) const override {
    sim::encode(out, std::tie(current_epoch_, epoch_, owner_, migrating_, importing_));
  }

  // A heartbeat can be sent to any peer whenever the link to that peer is empty.
  void enabled_steps(std::vector<sim::EnabledStep>& out) const override {
    for (std::uint8_t to = 0; to < parameters_.nodes; ++to) {
      if (to == self_) continue;
      out.push_back({.code = to, .guard = sim::Guard::can_send, .peer = actor(to)});
    }
  }
  void take(sim::StepCode to, Effects& effects) override {
    Heartbeat heartbeat;
    heartbeat.claims = owner_ == self_;
    heartbeat.config_epoch = epoch_[self_];
    heartbeat.current_epoch = current_epoch_;
    effects.send(actor(static_cast<std::uint8_t>(to)), 0, std::make_shared<Heartbeat>(heartbeat));
  }

  void receive(ActorId from, std::uint8_t, const Message& message, Effects& effects) override {
    if (const auto* heartbeat = dynamic_cast<const Heartbeat*>(&message)) {
      on_heartbeat(static_cast<std::uint8_t>(sim::index(from)), *heartbeat);
    } else {
      AdminReply reply;
      reply.accepted = on_command(dynamic_cast<const AdminCommand&>(message).step);
      effects.reply(from, std::make_shared<AdminReply>(reply));
    }
  }

  std::uint8_t owner() const { return owner_; }
  bool claims() const { return owner_ == self_; }
  std::uint8_t config_epoch() const { return epoch_[self_]; }

  EventLabel describe_step(sim::StepCode to) const override {
    return {.to = name(static_cast<std::uint8_t>(to)),
            .description = "heartbeat",
            .id = {.args = {"heartbeat"}}};
  }
  std::string describe_message(const Message& message) const override {
    if (const auto* heartbeat = dynamic_cast<const Heartbeat*>(&message)) {
      return "heartbeat currentEpoch " + std::to_string(heartbeat->current_epoch) +
             " configEpoch " + std::to_string(heartbeat->config_epoch) +
             (heartbeat->claims ? " slots {s}" : " slots {}");
    }
    return "S" + std::to_string(dynamic_cast<const AdminCommand&>(message).step);
  }
  std::vector<Fact> local_view() const override {
    std::vector<Fact> facts{sim::make_labelled_fact("owner of the slot", name(owner_)),
                            sim::make_phrase_fact("config epoch", std::to_string(epoch_[self_])),
                            sim::make_phrase_fact("current epoch", std::to_string(current_epoch_))};
    if (migrating_ != kNone)
      facts.push_back(sim::make_phrase_fact("migrating", "to " + name(migrating_)));
    if (importing_ != kNone)
      facts.push_back(sim::make_phrase_fact("importing", "from " + name(importing_)));
    return facts;
  }
  static std::string name(std::uint8_t node) {
    return std::string(1, static_cast<char>('A' + node));
  }

 private:
  // Updates the known epochs, then reassigns the slot if the sender claims it with a greater epoch
  // than the current owner's. On an epoch collision, the node with the smaller ID bumps its epoch.
  void on_heartbeat(std::uint8_t n, const Heartbeat& heartbeat) {
    const std::uint8_t cfg = heartbeat.config_epoch;
    current_epoch_ = std::max({current_epoch_, heartbeat.current_epoch, cfg});
    epoch_[n] = std::max(epoch_[n], cfg);
    const bool pinned = parameters_.importing_pins && importing_ != kNone;
    if (heartbeat.claims && owner_ != n && !pinned && (owner_ == kNone || epoch_[owner_] < cfg)) {
      if (owner_ == self_) migrating_ = kNone;
      owner_ = n;
    }
    if (parameters_.collision && cfg == epoch_[self_] && self_ < n) {
      epoch_[self_] = ++current_epoch_;
    }
  }

  bool on_command(std::uint8_t step) {
    switch (step) {
      case 1:
        if (owner_ == self_) return false;
        importing_ = kA;
        return true;
      case 2:
        if (owner_ != self_) return false;
        migrating_ = kB;
        return true;
      case 4: {
        const std::uint8_t greatest = std::max(current_epoch_, std::ranges::max(epoch_));
        if (parameters_.bump && importing_ != kNone &&
            (epoch_[self_] == 0 || epoch_[self_] != greatest)) {
          epoch_[self_] = ++current_epoch_;
        }
        owner_ = self_;
        importing_ = kNone;
        return true;
      }
      case 5:
        migrating_ = kNone;
        owner_ = kB;
        return true;
      default:  // 6
        if (owner_ == self_) return false;
        owner_ = kB;
        return true;
    }
  }

  MigrateCore parameters_;
  std::uint8_t self_ = 0;
  std::uint8_t current_epoch_ = 0;
  std::vector<std::uint8_t> epoch_;
  std::uint8_t owner_ = kA;
  std::uint8_t migrating_ = kNone;
  std::uint8_t importing_ = kNone;
};

// Runs steps 1 to 6, repeating step 6 for each bystander. Aborts if a command is rejected.
class Admin final : public sim::Actor {
 public:
  explicit Admin(MigrateCore parameters) : parameters_(parameters) {}
  std::unique_ptr<sim::Actor> clone() const override { return std::make_unique<Admin>(*this); }
  void encode(Encoder& out) const override { out.number(next_); }

  void enabled_steps(std::vector<sim::EnabledStep>& out) const override {
    if (!can_abort()) return;
    out.push_back({.code = next_,
                   .guard = sim::Guard::reachable,
                   .peer = actor(target()),
                   .also_reachable = step() == 3 ? actor(kB) : sim::kNoActor,
                   .fair = parameters_.fair_admin});
  }
  void take(sim::StepCode, Effects& effects) override {
    if (step() == 3) {  // key migration is not modelled
      ++next_;
      return;
    }
    AdminCommand command;
    command.step = step();
    effects.call(actor(target()), std::make_shared<AdminCommand>(command));
  }
  void receive(ActorId, std::uint8_t, const Message& message, Effects&) override {
    next_ = dynamic_cast<const AdminReply&>(message).accepted ? static_cast<std::uint8_t>(next_ + 1)
                                                              : kAborted;
  }
  bool can_abort() const override { return next_ != kAborted && next_ <= parameters_.nodes + 3; }
  void abort() override { next_ = kAborted; }
  std::uint32_t phase() const override { return next_; }

  EventLabel describe_step(sim::StepCode) const override {
    return {.to = Master::name(target()),
            .description = "S" + std::to_string(step()),
            .id = {.args = {std::to_string(step())}}};
  }
  std::vector<Fact> local_view() const override {
    const std::string progress = next_ == kAborted ? "aborted"
                                 : can_abort()     ? "S" + std::to_string(step()) + " next"
                                                   : "done";
    return {{.subject = "progress", .value = progress, .text = progress, .routine = can_abort()}};
  }

 private:
  static constexpr std::uint8_t kAborted = 0;
  // The step's number in the Redis manual. The wrong order swaps steps 4 and 5.
  std::uint8_t step() const {
    if (next_ >= 6) return 6;
    if (!parameters_.right_order && (next_ == 4 || next_ == 5)) {
      return static_cast<std::uint8_t>(9 - next_);
    }
    return next_;
  }
  std::uint8_t target() const {
    if (step() == 6) return static_cast<std::uint8_t>(next_ - 4);  // C, then D, ...
    return step() == 1 || step() == 4 ? kB : kA;
  }
  MigrateCore parameters_;
  std::uint8_t next_ = 1;
};

std::uint8_t initial_epoch(InitialEpochs epochs, std::uint8_t node) {
  switch (epochs) {
    case InitialEpochs::distinct:
      return static_cast<std::uint8_t>(node + 1);
    case InitialEpochs::ab_equal:
      return node == 0 ? 1 : node;
    case InitialEpochs::bc_equal:
      return static_cast<std::uint8_t>(node <= 1 ? node + 1 : node);
    case InitialEpochs::all_equal:
      return 1;
  }
  return 0;
}

const Master& master(const sim::SystemView& view, std::uint8_t node) {
  return dynamic_cast<const Master&>(view.actor(actor(node)));
}

std::vector<sim::Property> make_properties(std::uint8_t nodes) {
  const auto owned = [nodes](const sim::SystemView& view) {
    for (std::uint8_t n = 0; n < nodes; ++n) {
      if (master(view, n).claims()) return true;
    }
    return false;
  };
  const auto two_owners = [nodes](const sim::SystemView& view) {
    for (std::uint8_t n = 0; n < nodes; ++n) {
      for (std::uint8_t m = 0; m < n; ++m) {
        const auto claims = [&](std::uint8_t x) {
          return view.system().is_up(view.environment(), actor(x)) && master(view, x).claims();
        };
        if (claims(n) && claims(m) &&
            master(view, n).config_epoch() == master(view, m).config_epoch()) {
          return true;
        }
      }
    }
    return false;
  };
  const auto agreed = [nodes](const sim::SystemView& view) {
    for (std::uint8_t n = 1; n < nodes; ++n) {
      if (master(view, n).owner() != master(view, 0).owner()) return false;
    }
    return true;
  };
  const auto explain_unowned = [](const auto&) { return "the slot has no owner"; };
  const auto explain_dispute = [](const auto&) { return "the nodes do not agree on one owner"; };
  return {{"slot-has-owner", sim::Modality::always, owned, {}, explain_unowned},
          {"two-owners-one-epoch", sim::Modality::sometimes, two_owners, {}, {}},
          {"agreement", sim::Modality::eventually_always, agreed, {}, explain_dispute}};
}

[[noreturn]] void throw_syntax_error(std::string_view text, const std::string& expected) {
  throw InputError("migrate-core/" + std::string(text) + ": expected " + expected);
}

// Removes `token` (including its leading '-') from the front of `rest`, if it is there.
bool consume_token(std::string_view& rest, std::string_view token) {
  if (!rest.starts_with(token)) return false;
  const std::string_view after = rest.substr(token.size());
  if (!after.empty() && after.front() != '-') return false;
  rest = after;
  return true;
}

}  // namespace

std::unique_ptr<sim::SystemSpace> make_migrate_core(const MigrateCore& parameters) {
  SIM_ASSERT(parameters.nodes >= 3 && parameters.nodes <= 8);
  sim::SystemSpec spec;
  std::vector<std::uint8_t> epochs;
  std::vector<ActorId> masters;
  for (std::uint8_t n = 0; n < parameters.nodes; ++n) {
    epochs.push_back(initial_epoch(parameters.epochs, n));
    masters.push_back(actor(n));
  }
  for (std::uint8_t n = 0; n < parameters.nodes; ++n) {
    spec.names.push_back(Master::name(n));
    spec.actors.push_back(std::make_shared<Master>(parameters, n, epochs));
    for (std::uint8_t m = 0; m < parameters.nodes; ++m) {
      if (m != n)
        spec.links.push_back({.from = actor(n), .to = actor(m), .max_in_flight = 1, .capacity = 1});
    }
  }
  const ActorId admin{parameters.nodes};
  spec.names.push_back("admin");
  spec.actors.push_back(std::make_shared<Admin>(parameters));
  spec.faults.push_back({.kind = sim::FaultKind::crash,
                         .name = "crash of any node",
                         .actors = masters,
                         .max_count = parameters.max_crashes});
  spec.faults.push_back({.kind = sim::FaultKind::abort,
                         .name = "abort of the admin",
                         .actors = {admin},
                         .max_count = parameters.max_admin_aborts});
  std::vector<sim::Property> properties = make_properties(parameters.nodes);
  if (parameters.safety_only) properties.pop_back();
  return std::make_unique<sim::SystemSpace>(
      std::make_shared<const sim::System>(std::move(spec)), std::move(properties),
      sim::SystemSpaceOptions{.drop_inert = parameters.drop_inert});
}

MigrateCore parse_migrate_core(std::string_view text) {
  MigrateCore core;
  std::string_view rest = text.substr(std::min(text.find('-'), text.size()));
  const auto nodes = read_number<std::uint8_t>(text.substr(0, text.size() - rest.size()));
  if (!nodes || *nodes < 3 || *nodes > 8) throw_syntax_error(text, "3 to 8 nodes first");
  core.nodes = *nodes;
  core.right_order = consume_token(rest, "-right");
  if (!core.right_order && !consume_token(rest, "-wrong")) {
    throw_syntax_error(text, "'-right' or '-wrong' after the number of nodes");
  }
  const auto zero_or_one = [&](const char* label) -> std::uint8_t {
    if (consume_token(rest, "-0")) return 0;
    if (consume_token(rest, "-1")) return 1;
    throw_syntax_error(text, std::string("'-0' or '-1' for the number of ") + label);
  };
  core.max_crashes = zero_or_one("crashes");
  core.max_admin_aborts = zero_or_one("admin aborts");
  while (!rest.empty()) {
    if (consume_token(rest, "-ab-equal"))
      core.epochs = InitialEpochs::ab_equal;
    else if (consume_token(rest, "-bc-equal"))
      core.epochs = InitialEpochs::bc_equal;
    else if (consume_token(rest, "-all-equal"))
      core.epochs = InitialEpochs::all_equal;
    else if (consume_token(rest, "-distinct"))
      core.epochs = InitialEpochs::distinct;
    else if (consume_token(rest, "-no-collision"))
      core.collision = false;
    else if (consume_token(rest, "-no-importing-pins"))
      core.importing_pins = false;
    else if (consume_token(rest, "-no-bump"))
      core.bump = false;
    else if (consume_token(rest, "-fair-admin"))
      core.fair_admin = true;
    else if (consume_token(rest, "-safety"))
      core.safety_only = true;
    else {
      throw_syntax_error(text,
                         "ab-equal, bc-equal, all-equal, no-collision, no-importing-pins, no-bump, "
                         "fair-admin or safety, found '" +
                             std::string(rest.substr(1)) + "'");
    }
  }
  return core;
}

std::unique_ptr<sim::Space> make_migrate_core_space(std::string_view parameters, bool drop_inert) {
  MigrateCore core = parse_migrate_core(parameters);
  core.drop_inert = drop_inert;
  return make_migrate_core(core);
}

}  // namespace slotlab::textbook
