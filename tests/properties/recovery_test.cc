// Searches a recovery after each single fault of the six steps, with a client that writes at any
// time. The recovery starts once the cluster is stable, and no fault follows. What the fault has
// destroyed is not its doing, so the test compares the states before and after each of its events.
// The write and the delay do not both precede the start, since that would take hours.
#include "tools/check/counterexample/recovery.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <unordered_map>
#include <unordered_set>
#include "models/client/client.h"
#include "models/properties/view.h"
#include "tools/check/counterexample/continuation.h"

namespace slotlab {
namespace recovery_test {

using Copies = std::set<std::pair<std::string, std::string>>;  // keys with their values

struct Observation {
  Copies stored, readable;   // on running masters
  bool awaits_node = false;  // It has yet to restart or resume.
  auto operator<=>(const Observation&) const = default;
};

struct Findings {
  std::uint64_t starts = 0, repairs = 0, writes = 0, destroyed_keys = 0, destroyed_values = 0;
};

class RecoverySearch {
 public:
  RecoverySearch(const CheckTarget& target, oper::ToolKind kind, Findings& findings)
      : roles_(*target.roles),
        id_(static_cast<sim::ActorId>(target.system->actor_count())),
        runs_(add_recovery_actor(target, make_tool(kind, target.dialect))),
        findings_(findings) {
    runs_.scheduler().set_free_interruptions(false);
  }

  void search(std::uint32_t delays) {
    stack_ = {{runs_.state(), delays}};
    while (!stack_.empty()) {
      const Item item = std::move(stack_.back());
      stack_.pop_back();
      if (visited_.insert(make_key(item)).second) expand(item);
    }
  }

 private:
  struct Item {
    sim::ScheduledState state;
    std::uint32_t delays = 0;  // that remain
    bool has_started = false;
    bool has_delay = false, has_client = false;  // before the start
  };

  static scenario::OperatorSpec make_tool(oper::ToolKind kind, const std::string& dialect) {
    scenario::OperatorSpec recovery = make_recovery(kind, dialect);
    recovery.tool->batch = 1;
    recovery.tool->unreachable_masters = true;
    recovery.tool->awaits_stability = false;
    return recovery;
  }

  Observation observe(const sim::SystemView& view) const {
    Observation seen;
    const protocol::SlotClass slot = *roles_.slots.find_class(7);
    const auto find_master = [&](sim::ActorId id) {
      const node::NodeState& state = properties::node_state(view, id);
      return properties::is_live(view, id) && !state.config.nodes.at(state.config.me).replica
                 ? &state
                 : nullptr;
    };
    for (const sim::ActorId id : roles_.nodes) {
      const node::NodeState* const master = find_master(id);
      if (!master) continue;
      node::Keys keys = master->keys[slot];
      seen.stored.insert(keys.begin(), keys.end());
      if (master->config.owner[slot] != master->config.me) continue;
      const protocol::NodeId to = master->config.migrating_to[slot];
      const auto* asked =
          to == protocol::kNoNode ? nullptr : find_master(roles_.directory[to].actor);
      if (asked && asked->config.importing_from[slot] != protocol::kNoNode)
        keys.insert(asked->keys[slot].begin(), asked->keys[slot].end());
      seen.readable.insert(keys.begin(), keys.end());
    }
    const auto& status = view.environment().status;
    seen.awaits_node = contains(status, sim::Status::down) || contains(status, sim::Status::paused);
    return seen;
  }

  void compare(const Observation& before, const Observation& after) {
    if (&before == &after) return;
    for (const auto& copy : after.stored) findings_.writes += !before.stored.contains(copy);
    for (const auto& [key, value] : before.stored)
      findings_.destroyed_keys += !contains(std::views::keys(after.stored), key);
    for (const auto& copy : before.readable)  // The client's value is newer than any other.
      findings_.destroyed_values +=
          !after.readable.contains({copy.first, "x"}) && !after.readable.contains(copy);
  }

  template <class Actor>
  const Actor& get_actor(const Item& item, sim::ActorId id) const {
    const sim::Actor* actor = nullptr;
    runs_.space().visit_state(item.state.components,
                              [&](const auto& view) { actor = &view.actor(id); });
    return static_cast<const Actor&>(*actor);
  }

  std::size_t find_component(sim::ActorId id) {
    return runs_.scheduler().stepper().tables().state_component(id);
  }

  // It does not matter how the operator and the client have ended.
  std::uint64_t make_key(const Item& item) {
    sim::ScheduledState state = item.state;
    if (!get_actor<oper::Operator>(item, roles_.operators[0]).is_running())
      state.components[find_component(roles_.operators[0])] = sim::kUnknown;
    if (get_actor<client::Clients>(item, roles_.clients).state().sessions[0].item > 0)
      state.components[find_component(roles_.clients)] = sim::kUnknown;
    state.fingerprint =
        std::hash<std::string_view>()({reinterpret_cast<const char*>(state.components.data()),
                                       std::span(state.components).size_bytes()});
    return sim::mix_keys(state.compute_key(), 2 * item.delays + item.has_started);
  }

  const Observation& observe(const Item& item) {
    std::uint64_t key = item.state.components.front();  // the environment
    for (const sim::ActorId node : roles_.nodes)
      key = sim::mix_keys(key, item.state.components[find_component(node)]);
    const Observation*& known = observations_[key];
    if (!known)
      runs_.space().visit_state(item.state.components, [&](const auto& view) {
        known = &*distinct_.insert(observe(view)).first;
      });
    return *known;
  }

  void expand(const Item& item) {
    std::vector<sim::Choice> choices;
    runs_.scheduler().list_choices(item.state, item.delays, choices);
    const auto is_external = [](auto& each) { return each.kind == sim::Choice::Kind::external; };
    const bool is_stable =
        item.state.suspended.empty() && std::ranges::all_of(choices, is_external);
    if (!item.has_started && is_stable && !observe(item).awaits_node &&
        !get_actor<oper::Operator>(item, roles_.operators[0]).is_running()) {
      ++findings_.starts;
      stack_.push_back({item.state, item.delays, /*has_started=*/true});
    }
    const auto& recovery = get_actor<oper::Operator>(item, id_);
    findings_.repairs += recovery.is_done();
    // The first queries do not read the keys, so a write among them is like one before them.
    const bool is_probing =
        item.has_started && !recovery.state().planned && recovery.state().found_slots.empty();
    for (const sim::Choice& choice : choices) {
      const auto& action = choice.action;
      const bool is_own =
          action && action->kind() == sim::ActionKind::step && action->actor() == id_;
      if (item.has_started ? action && sim::is_fault(action->kind()) : is_own) continue;
      if (is_probing && (!is_own || choice.delays > 0)) continue;
      const bool is_client =
          action && action->kind() == sim::ActionKind::step && action->actor() == roles_.clients;
      const bool has_delay = !item.has_started && (item.has_delay || choice.delays > 0);
      const bool has_client = !item.has_started && (item.has_client || is_client);
      if (has_delay && has_client) continue;
      Item& next = stack_.emplace_back(item);
      std::tie(next.has_delay, next.has_client) = std::pair(has_delay, has_client);
      next.delays -= choice.delays;
      std::vector<sim::Action> path;
      runs_.scheduler().take(next.state, choice, path);
      if (item.has_started && action) compare(observe(item), observe(next));
    }
  }

  const properties::ActorRoles& roles_;
  const sim::ActorId id_;
  Continuation runs_;
  Findings& findings_;
  std::set<Observation> distinct_;
  std::unordered_map<std::uint64_t, const Observation*> observations_;  // by the nodes' states
  std::vector<Item> stack_;
  std::unordered_set<std::uint64_t> visited_;
};

Findings search_recovery(oper::ToolKind kind, const std::string& dialect, const std::string& fault,
                         std::uint32_t delays) {
  constexpr const char* kScenario = R"(title: t
cluster:
  A: {{epoch: {}, slots: [0-5460], keys: {{7: 3}}}}
  B: {{epoch: {}, slots: [5461-10922]}}
  C: {{epoch: 1, slots: [10923-16383]}}
  A1: {{replica-of: A}}
  B1: {{replica-of: B}}
  C1: {{replica-of: C}}
operator: {{migrate: 7, from: A, to: B, batch: 2, on-no-reply: stop}}
clients: {{sessions: {{c: {{program: ["SET {}{{41432}} x"], map: {{7: A}}}}}}}}
faults: [{{{}}}]
)";
  Findings findings;
  for (const int epoch : {2, 3}) {  // The destination bumps its epoch unless it is the greatest.
    for (const char* key : {"k1", "new"}) {
      CheckTarget target = parse_target("t", fmt::format(kScenario, epoch, 5 - epoch, key, fault),
                                        dialect, SearchKind::exact);
      reduce_search(target);
      RecoverySearch(target, kind, findings).search(delays);
    }
  }
  return findings;
}

void expect_safe_resume(const std::vector<std::string>& nodes, std::uint32_t delays) {
  std::vector<std::string> faults = {"abort: operator"};
  for (const std::string& node : nodes) {
    for (const char* kind : {"restart: never, crash: ", "crash: ", "pause: "})
      faults.push_back(kind + node);
    if (node.size() == 1) faults.push_back("failover: " + node);
  }
  for (const char* dialect : {"redis-8", "valkey-9"}) {
    for (const std::string& fault : faults) {
      SCOPED_TRACE(dialect + (", " + fault));
      const Findings found = search_recovery(oper::ToolKind::resume, dialect, fault, delays);
      EXPECT_EQ(found.destroyed_keys, 0u);
      EXPECT_EQ(found.destroyed_values, 0u);
      EXPECT_GT(std::min({found.starts, found.repairs, found.writes}), 0u);
    }
  }
}

TEST(Recovery, ResumeDestroysNothing) { expect_safe_resume({"A", "B"}, /*delays=*/0); }

TEST(RecoveryHuge, ResumeDestroysNothingWithADelay) {
  expect_safe_resume({"A", "B", "C", "A1", "B1", "C1"}, /*delays=*/1);
}

TEST(Recovery, FixDestroysKeys) {
  for (const char* dialect : {"redis-8", "valkey-9"})
    EXPECT_GT(search_recovery(oper::ToolKind::fix, dialect, "abort: operator", 0).destroyed_keys,
              0u);
}

}  // namespace recovery_test
}  // namespace slotlab
