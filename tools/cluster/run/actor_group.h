// Runs the model's operators and clients against a cluster. The pauses between their steps are
// random, or with RunRequest::ordinary, those of the network, and their commands then take time.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "tools/cluster/run/run_context.h"

namespace slotlab::run {

class ActorGroup final : private cluster::ActorHost {
 public:
  // A command of a step with `until`, once it has ended.
  struct Poll {
    std::uint32_t phase = 0;
    std::string node = {};
    bool is_of_view = false;
    // Cluster::count_changes() at its reply, if the next polls need not be sent while that stays.
    std::optional<std::uint64_t> changes = {};
    sim::Instant next = {};  // the earliest time of the next one
  };
  struct Member {
    std::string name;
    std::unique_ptr<sim::Actor> actor;
    std::map<std::uint32_t, std::uint32_t> connections = {};  // actor's ID -> event loop's ID
    std::uint32_t phase = 0;                                  // its last position in its plan
    std::uint64_t steps_in_phase = 0;  // a high count means that the actor is polling
    unsigned replies_to_drop = 0;      // injected fault: the actor misses this many replies
    // For ordinary timing. An actor that only repeats itself is polling or retrying.
    std::set<std::uint64_t> sent = {};  // hashes of the receivers and commands
    sim::Instant last_new_command = {};
    unsigned repeated_steps = 0;  // since then
    std::uint32_t greatest_phase = 0;
    std::function<void()> poll = {};  // asks now whether another operator has got far enough
    std::optional<Poll> last_poll = {};
  };
  using Members = std::map<sim::ActorId, Member>;

  struct Handlers {
    // Optional. Gets the actor's name.
    std::function<void(const std::string&)> before_step = {};
    std::function<void()> after_reply = {};  // an actor has processed a reply or a failed call
    cluster::ExchangeHandler on_client_reply = {};  // optional; precedes `after_reply`
  };

  ActorGroup(RunContext& context, Members members, sim::Random random, sim::Duration max_pause,
             Handlers handlers);

  // Schedules the enabled steps. Call it at the start, and when reachability or an actor changes.
  void update() { driver_.schedule_enabled_steps(); }
  // Ends all operators, and starts `next` in place of the first.
  void replace_operators(const oper::Operator& next);
  bool is_idle() const { return driver_.is_idle(); }
  sim::Instant last_new_command() const { return last_new_command_; }  // with ordinary timing
  sim::Duration longest_command() const { return longest_command_; }   // likewise; see CommandTime

  const sim::Actor& actor(sim::ActorId id) const { return *members_.at(id).actor; }
  Member& find_member(const std::string& name);  // REQUIRES: it exists

 private:
  // `driver_` runs the actors, and calls these three for their timing and their network.
  void schedule_step(sim::ActorId id, const sim::EnabledStep& step,
                     std::function<void()> take) override;
  void send_command(sim::ActorId id, sim::ActorId node, const protocol::Command& command,
                    cluster::ReplyHandler on_reply) override;
  bool is_reachable(sim::ActorId id, sim::ActorId node) const override;

  std::optional<Poll> describe_poll(const Member& member, bool has_reply) const;
  void repeat_poll(const Poll& last, std::function<void()> send);
  sim::Duration sample_random_pause(Member& member);
  sim::Duration sample_ordinary_pause(Member& member);
  CommandTime sample_command_time(const Member& member);  // of its next command
  void wake_waiting_operators();

  RunContext& context_;
  Members members_;
  sim::Random random_;
  sim::Duration max_pause_;
  Handlers handlers_;
  sim::Instant last_new_command_ = {};
  sim::Duration longest_command_ = {};
  CommandTime step_time_ = {};  // of the step that is being taken
  cluster::ActorDriver driver_;
};

}  // namespace slotlab::run
