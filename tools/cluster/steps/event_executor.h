// Executes steps event by event on the model, for `slotlab step`, the page and directed runs. The
// other executor is TimedExecutor. An EventExecutor is a copyable value: the model's state
// (sim::World), a clock, and the links on which `hold` keeps back messages.
//
// Time passes only on request. Messages in flight then arrive first, and each timer fires after its
// shortest delay. A heartbeat is sent only if it has an effect, so a cluster can settle. In a model
// with consoles, the events of a MIGRATE and messages without a visible effect follow by
// themselves.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "models/node/node.h"
#include "sim/system/world.h"
#include "tools/cluster/steps/event_model.h"

namespace slotlab::steps {

struct TypedCommand {
  std::string line = {};  // its Step::text
  scenario::SendAction sent = {};
  bool follows_asking = false;  // The node still had an ASKING in force.
};

struct TypedReply : TypedCommand {
  std::string reply;  // format_reply() of `value`
  protocol::Reply value;
};

struct EventRecord {
  sim::World::Event event;
  // Whether the user is shown the event: a command, a fault, or a change of a node's slots, keys,
  // role, epochs, failure flags, election or atomic migrations. Other events are called routine.
  bool is_visible = false;
  std::vector<TypedReply> answers = {};
};

// The first message on a link that will visibly change its receiver. It may be a heartbeat that is
// due, but not yet sent.
struct PendingMessage {
  sim::LinkId link = sim::kNoLink;
  sim::MessagePtr message = {};
  std::size_t position = 0;                   // the number of messages ahead of it
  std::optional<sim::Action> heartbeat = {};  // the step that sends it, if it is not yet sent
};

// Thrown for a fault that is possible in the current state, but that the scenario does not allow.
struct FaultNotAllowed : InputError {
  using InputError::InputError;
};

class EventExecutor {
 public:
  struct Observer {
    sim::TraceLevel level = sim::TraceLevel::none;
    std::function<void(EventExecutor&, const EventRecord&)> on_event = nullptr;  // after each event
  };

  explicit EventExecutor(std::shared_ptr<const Model> model);

  // Executes the step, unless it is optional and impossible. Returns the replies that arrived,
  // including those to earlier commands. REQUIRES: the model was built with the step's Redis
  // command, if any. ERRORS: throws InputError if the step is not possible now. The state is then
  // unspecified.
  std::vector<TypedReply> execute(const scenario::Step& step, const Observer& observer);

  std::vector<PendingMessage> list_messages();
  // Returns the time until the next visible change, or nullopt if the cluster has settled.
  std::optional<sim::Duration> find_next_change() const;
  bool has_settled() const;  // whether nothing would change even if all links were released

  const Model& model() const { return *model_; }
  const sim::World& world() const { return world_; }
  const node::Node& get_node(sim::ActorId id) const;
  sim::ActorId find_actor(const std::string& name) const;  // kNoActor if there is none
  sim::Instant now() const { return now_; }
  using NodePair = std::pair<sim::ActorId, sim::ActorId>;
  const std::set<NodePair>& held() const { return held_; }
  std::vector<std::string> list_unanswered() const;  // the lines that wait for a reply
  std::size_t event_count() const { return event_count_; }
  // Encodes the World and the held links, for comparing states. The clock is not included.
  std::string encode_state() const;

 private:
  enum class Until : std::uint8_t { limit, visible_change };
  enum class Effect : std::uint8_t { none, routine, visible };
  // What a heartbeat on a link would do. That is costly to find, so it is cached until a node runs.
  struct Heartbeat {
    std::size_t sender_version = 0, receiver_version = 0;
    Effect effect = Effect::none;
    sim::MessagePtr message = {};
  };
  struct Due {  // The next delivery or timer, and its time.
    sim::Action action;
    sim::Instant at;
  };
  // It awaits its reply. A Console (model.h) sends one at a time, and is free if `line` is empty.
  struct Call : TypedCommand {
    std::size_t replies_before = 0;  // Console::reply_count() when the command was sent
  };

  void run(const scenario::Step& step);
  void run(const scenario::SendAction& command);
  void run(const scenario::LinkAction& command);
  void run(const scenario::NextAction&);
  void run(const scenario::TakeAction& request);
  void run(const scenario::FaultAction& action);
  void run(const scenario::FlushAction& action);
  void run(const scenario::OperatorAction& request);
  void run(const scenario::AdvanceAction& request);
  void run(const scenario::SettleAction&);
  template <class Other>
  void run(const Other&) {
    throw InputError("this step cannot be executed event by event");
  }
  void inject(const sim::Fault& fault);
  std::vector<std::string> list_nodes() const;
  void gossip(const std::string& from, const std::string& to);
  // Takes the first enabled action that matches. Returns false if there is none.
  bool take_first(const std::function<bool(sim::Action)>& matches);
  bool is_immediate(sim::Action action, bool includes_bus) const;
  std::vector<PendingMessage> list_messages(const NodePair& pair, const std::string& connection);
  bool is_directed() const { return model_->consoles.empty(); }

  bool take(sim::Action action);    // executes and records it; returns whether it is visible
  bool record(EventRecord record);  // reports it to the observer; returns whether it is visible
  // Executes the events that are due within `limit`. Returns true if it stopped at a visible one.
  // ERRORS: throws InputError if there are too many for one step.
  bool pass_time(sim::Duration limit, Until until);
  std::optional<Due> find_due_event();
  std::optional<Due> update_timers();  // starts newly enabled timers; returns the earliest
  bool has_effect(sim::ActorId node, const sim::EnabledStep& timer);
  sim::Instant find_deadline(sim::ActorId actor, const sim::EnabledStep& timer) const;
  const Heartbeat& predict_heartbeat(sim::ActorId sender, const sim::EnabledStep& step);
  std::optional<PendingMessage> find_queued_message(sim::LinkId link) const;
  bool can_flow(sim::LinkId link) const;  // whether the link can deliver a message now
  void complete_migrate_commands();       // takes the remaining events of each MIGRATE in progress
  void deliver_routine_messages();  // those without a visible effect, which would fill the links
  void deliver(const PendingMessage& message, const std::string& receiver);
  sim::ActorId find_operator(const std::string& name) const;
  bool send_next_command(sim::ActorId id);  // of an operator; returns false if it cannot
  static sim::Action make_delivery(sim::LinkId link) {
    return sim::Action::make(sim::ActionKind::deliver, link);
  }
  bool is_node(sim::ActorId id) const { return sim::index(id) < model_->roles->nodes.size(); }

  std::shared_ptr<const Model> model_;
  sim::World world_;
  sim::Instant now_;
  std::set<NodePair> held_;                        // (sender, receiver)
  std::map<sim::Action, sim::Instant> deadlines_;  // of the running timers
  std::vector<Call> calls_;                        // by console
  std::vector<std::size_t> versions_;              // by actor, how often it has run
  std::vector<Heartbeat> heartbeats_;              // by link; valid while both versions are current
  std::size_t event_count_ = 0;
  const Observer* observer_ = nullptr;  // set during execute()
  std::vector<TypedReply> answers_;     // collected during execute()
};

// Returns "bus", "replication" or "migration" for a stream number of models/protocol/packet.h.
std::string_view connection_name(std::uint8_t stream);

// Formats a reply as redis-cli does, with node names for IDs and for the address in a redirection.
std::string format_reply(const protocol::Reply& reply, const protocol::Directory& directory);

// Returns the event's text with the label of its step, as `take` matches it.
std::string format_event(const sim::EventLabel& label);

// Returns the enabled event whose text has all words of `query`.
// ERRORS: throws InputError unless there is exactly one.
sim::Action find_event_by_keywords(const sim::World& world, const std::string& query);

}  // namespace slotlab::steps
