#include "tools/check/counterexample/timed_continuation.h"

#include "models/node/node.h"
#include "sim/drive/timed.h"

namespace slotlab {
namespace {

using VirtualClock = std::function<sim::Instant()>;

node::Settings add_clock(node::NodeSettings settings, const VirtualClock& clock) {
  settings.timed_guards = true;
  settings.clock = clock;
  if (settings.upgrade) settings.upgrade = add_clock(*settings.upgrade, clock);
  return std::make_shared<const node::NodeSettings>(std::move(settings));
}

// Returns the state of `untimed`, with nodes that compare clocks and links that drop nothing. A ban
// starts again, which only makes it longer.
sim::World add_clocks(const sim::World& untimed, const VirtualClock& clock) {
  sim::SystemSpec spec = untimed.system().spec();
  for (std::uint8_t i = 0; i < spec.actors.size(); ++i) {
    const sim::Actor& actor = untimed.actor(sim::ActorId{i});
    const auto* const server = dynamic_cast<const node::Node*>(&actor);
    if (server == nullptr) {
      spec.actors[i] = actor.clone();
      continue;
    }
    node::NodeState state = server->state();
    for (const protocol::NodeId banned : state.memory.blacklist) {
      if (const auto ttl = server->settings().blacklist_ttl)
        state.memory.ban_ends[banned] = sim::Instant{} + *ttl;
    }
    spec.actors[i] =
        std::make_shared<const node::Node>(add_clock(server->settings(), clock), std::move(state));
  }
  std::vector<std::vector<sim::MessagePtr>> messages;
  for (sim::LinkId link = 0; link < spec.links.size(); ++link) {
    messages.emplace_back(untimed.link(link).begin(), untimed.link(link).end());
    spec.links[link].capacity = UINT32_MAX;
  }
  return {std::make_shared<const sim::System>(std::move(spec)), untimed.environment(),
          std::move(messages)};
}

// A copy of the actors of a World. Those that an event has not changed stay the same objects.
class ActorCopies final : public sim::SystemView {
 public:
  // `system` has the initial state of the whole run.
  ActorCopies(const sim::System& system, const sim::World& world)
      : system_(&system), environment_(world.environment()) {
    for (std::uint8_t i = 0; i < system.actor_count(); ++i)
      copies_.push_back(world.actor(sim::ActorId{i}).clone());
  }

  // Returns the state after an event that has changed these actors.
  ActorCopies update(const sim::World& world, std::span<const sim::ActorId> changed) const {
    ActorCopies next = *this;
    next.environment_ = world.environment();
    for (const sim::ActorId id : changed) next.copies_[sim::index(id)] = world.actor(id).clone();
    return next;
  }

  const sim::Actor& actor(sim::ActorId id) const override { return *copies_[sim::index(id)]; }
  const sim::Environment& environment() const override { return environment_; }
  const sim::System& system() const override { return *system_; }

 private:
  const sim::System* system_;
  sim::Environment environment_;
  std::vector<std::shared_ptr<const sim::Actor>> copies_;
};

}  // namespace

std::optional<TimedEnd> continue_with_clocks(const CheckTarget& target,
                                             const std::shared_ptr<const sim::System>& system,
                                             std::span<const sim::Action> actions,
                                             cluster::ModelRun recorded, std::uint64_t seed) {
  sim::World untimed(system);
  sim::InputWatch watch;
  for (const sim::Action action : actions) untimed.take(action, sim::TraceLevel::none);
  watch.discard();  // The result depends on the state, and not on the way to it.
  // The copies of the nodes outlive the driver.
  const auto driver = std::make_shared<std::optional<sim::TimedDriver>>();
  sim::World world = add_clocks(untimed, [weak = std::weak_ptr(driver)] {
    const auto running = weak.lock();
    return running && *running ? (*running)->now() : sim::Instant{};
  });
  sim::TimedDriver& clock = driver->emplace(
      world, sim::TimedOptions{
                 .seed = seed, .takes_unfair_steps = false, .quiescence_period = sim::seconds(2)});
  ActorCopies last(*system, world);
  std::uint64_t observed = 0;
  const auto observe = [&](const sim::World&) {
    const bool is_new = std::exchange(observed, clock.count_events()) != clock.count_events();
    // The driver injects no faults, so the rest of the environment stays.
    const bool has_used_budget = world.environment().steps_used != last.environment().steps_used;
    if (is_new && (!clock.changed().empty() || has_used_budget)) {
      ActorCopies next = last.update(world, clock.changed());
      recorded.observe(last, next);
      last = std::move(next);
    }
    return false;
  };
  // That is enough for a ban or a replication timeout, and then for two failed elections.
  const node::NodeSettings& settings = *target.node_settings;
  const sim::Duration limit{
      2 * std::max(settings.blacklist_ttl.value_or(sim::Duration()), settings.replication_timeout)
              .us +
      12 * settings.node_timeout.us};
  const sim::StopReason stop =
      clock.run(limit, {.keep_steps = false, .until = observe, .observer = {}}).stop_reason;
  if (stop != sim::StopReason::quiescent && stop != sim::StopReason::no_enabled_action)
    return std::nullopt;
  return TimedEnd{std::make_shared<const ActorCopies>(std::move(last)), std::move(recorded)};
}

}  // namespace slotlab
