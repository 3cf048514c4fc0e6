#include "models/textbook/handover.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <bit>
#include <functional>

#include "sim/base/input_error.h"
#include "sim/base/ranges.h"
#include "sim/search/model_space.h"

namespace slotlab::textbook::handover {
namespace {

using enum Transition::Kind;
using Index = std::uint8_t;

// Indexed by Control and by Transition::Kind.
constexpr std::string_view kControls[] = {"",
                                          "-destination-creates",
                                          "-replica-creates",
                                          "-no-setslot-wait",
                                          "-no-restore-wait",
                                          "-importing-without-record",
                                          "-no-pin",
                                          "-no-seal",
                                          "-no-fsync"};
constexpr const char* kStepTexts[] = {"receives the record ({0}, {1})",
                                      "learns of a newer term",
                                      "is promoted",
                                      "copies its master's state",
                                      "sets the slot migrating to {1}",
                                      "receives the key",
                                      "acknowledges the key",
                                      "deletes the key",
                                      "creates the next record",
                                      "drops the migrating state"};

std::uint8_t bit(std::size_t i) { return static_cast<std::uint8_t>(1u << i); }

// Returns the first node of a shard, or the number of nodes for the shard after the last.
Index find_first(const Specification& spec, int shard) {
  return static_cast<Index>(std::ranges::lower_bound(spec.shard_of, shard) - spec.shard_of.begin());
}

// Returns the master of `term`, by default of the shard's newest term.
std::optional<Index> find_master(const Specification& spec, const State& state, Index shard,
                                 std::optional<std::uint16_t> term = {}) {
  std::optional<Index> found;
  for (Index i = 0; i < spec.shard_of.size(); ++i) {
    const Participant& node = state.nodes[i];
    if (spec.shard_of[i] != shard || !node.is_master || (term && node.term != *term)) continue;
    if (!found || node.term > state.nodes[*found].term) found = i;
  }
  return found;
}

const Participant& get_current(const Specification& spec, const State& state, Index shard) {
  return state.nodes[*find_master(spec, state, shard)];
}

bool is_sealed(const Participant& node) { return node.target != kNone && !node.has_key; }

void set_record(Participant& node, Index own_shard, int version, Index owner) {
  node.version = static_cast<std::uint8_t>(version);
  node.owner = owner;
  node.target = kNone;
  node.has_key &= owner == own_shard;
}

bool is_enabled(const Specification& spec, const State& state, Transition step) {
  const Participant& node = state.nodes[step.node];
  const Index shard = spec.shard_of[step.node];
  const bool is_owner = node.owner == shard;
  const auto has_waited = [&](Control waiver) {
    return node.is_master &&
           (spec.control == waiver ||
            std::popcount(node.acks) + 1 == std::ranges::count(spec.shard_of, shard));
  };
  switch (step.kind) {
    case learn:
      return step.number > node.version && (state.records[step.number] & bit(step.shard)) != 0;
    case follow:
      return step.number > node.term && step.number <= get_current(spec, state, shard).term;
    case promote:
      return !node.is_master && step.number > node.term &&
             !find_master(spec, state, shard, step.number);
    case copy:
      return !node.is_master && find_master(spec, state, shard, node.term);
    case pin:
      return node.is_master && is_owner && node.version < spec.max_version &&
             (node.target == kNone || spec.control == Control::no_pin);
    case restore:
      return !is_owner && !node.has_key;
    case confirm:
      return !is_owner && node.has_key && has_waited(Control::no_restore_wait);
    case remove:
      return node.is_master && node.has_key &&
             (state.receipts[node.version] & bit(node.target)) != 0;
    case hand_over:
      if (spec.control == Control::destination_creates) {  // after it has seen an empty source
        const Participant& source = get_current(spec, state, node.owner);
        return node.is_master && is_sealed(source) && source.target == shard &&
               source.version == node.version;
      }
      if (spec.control == Control::replica_creates && !node.is_master) return is_sealed(node);
      return (is_sealed(node) || node.target == shard) && has_waited(Control::no_setslot_wait);
    case unpin:
      return spec.control == (node.is_master ? Control::no_seal : Control::no_fsync);
  }
  return false;
}

class Model {
 public:
  using State = handover::State;

  explicit Model(Specification spec) : spec_(std::move(spec)) {
    for (Index node = 0; node < nodes_; ++node) {
      for (const Transition::Kind kind : {copy, restore, confirm, remove, hand_over, unpin}) {
        steps_.push_back({kind, node});
      }
      for (Index shard = 0; shard < shards_; ++shard) {
        steps_.push_back({pin, node, shard});
        for (Index version = 1; version <= spec_.max_version; ++version) {
          steps_.push_back({learn, node, shard, version});
        }
      }
      const auto members = std::ranges::count(spec_.shard_of, spec_.shard_of[node]);
      for (Index term = 1; term < 2 * members; ++term) {
        steps_.insert(steps_.end(), {{follow, node, 0, term}, {promote, node, 0, term}});
      }
    }
  }

  std::vector<State> initial_states() const {
    State state{.records = {bit(0)}};
    for (Index i = 0; i < nodes_; ++i) {
      state.nodes[i].is_master = i == find_first(spec_, spec_.shard_of[i]);
      state.nodes[i].has_key = spec_.shard_of[i] == 0;
    }
    return {state};
  }

  template <class Emit>
  void successors(const State& now, Emit&& emit) const {
    State next = now;
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      if (!spec_.take(next, steps_[i])) continue;
      normalize(next, spec_.shard_of[steps_[i].node]);
      emit(sim::Action{i}, next);
      next = now;
    }
  }

  std::string describe(const State& now, sim::Action action) const {
    const Transition step = steps_[action.bits];
    const Index shard = spec_.shard_of[step.node];
    const char* role = now.nodes[step.node].is_master ? "a deposed master" : "a replica";
    if (find_master(spec_, now, shard) == step.node) role = "the master";
    return fmt::format("{} of {:c} ", role, 'A' + shard) +
           fmt::format(fmt::runtime(kStepTexts[static_cast<std::size_t>(step.kind)]), step.number,
                       static_cast<char>('A' + step.shard));
  }

  std::vector<sim::StateProperty<State>> properties() const {
    const auto has_unique_records = [](const State& state) {
      return std::ranges::all_of(state.records, [](Index set) { return std::popcount(set) < 2; });
    };
    std::vector list = {
        sim::always<State>("one-record-per-version", has_unique_records),
        sim::always<State>("only-owner-serves", std::bind_front(&Model::only_owner_serves, *this)),
        sim::always<State>("key-is-reachable", std::bind_front(&Model::is_key_reachable, *this))};
    if (spec_.control == Control::none) {  // a control must fail for a reason of safety
      list.push_back(sim::always<State>("can-finish", std::bind_front(&Model::can_finish, *this)));
    }
    return list;
  }

 private:
  // Members are interchangeable, and only the order of terms matters. Sorts the members, and
  // renumbers the terms as 0, 2, 4, so that a new one fits anywhere.
  void normalize(State& state, Index shard) const {
    const std::span members(&state.nodes[find_first(spec_, shard)],
                            state.nodes.data() + find_first(spec_, shard + 1));
    unsigned terms = 0;
    for (const Participant& node : members) terms |= bit(node.term);
    for (Participant& node : members) {
      node.term = static_cast<std::uint16_t>(2 * std::popcount(terms & (bit(node.term) - 1u)));
    }
    for (std::size_t i = 0; i < members.size(); ++i) {
      for (std::size_t j = i + 1; j < members.size(); ++j) {
        if (members[i] >= members[j]) continue;
        std::swap(members[i], members[j]);
        const std::uint8_t both = bit(i) | bit(j);
        for (Participant& node : members) {
          if (std::has_single_bit<unsigned>(node.acks & both)) node.acks ^= both;
        }
      }
    }
  }

  // Returns the version and the owner.
  std::pair<Index, Index> find_newest_record(const State& state) const {
    Index version = spec_.max_version;
    while (state.records[version] == 0) --version;
    return {version, static_cast<Index>(std::countr_zero(state.records[version]))};
  }

  bool only_owner_serves(const State& state) const {
    for (Index shard = 0; shard < shards_; ++shard) {
      const Participant& master = get_current(spec_, state, shard);
      const bool serves = master.owner == shard && !is_sealed(master);
      if (serves && shard != find_newest_record(state).second) return false;
    }
    return true;
  }

  // The owner has the key, or redirects to a master that has it.
  bool is_key_reachable(const State& state) const {
    const Participant& owner = get_current(spec_, state, find_newest_record(state).second);
    return is_sealed(owner) ? get_current(spec_, state, owner.target).has_key : owner.has_key;
  }

  // Lets every node catch up with the newest record and with its current master.
  void synchronize(State& state) const {
    const auto [version, owner] = find_newest_record(state);
    for (Index i = 0; i < nodes_; ++i) spec_.take(state, {learn, i, owner, version});
    for (Index i = 0; i < nodes_; ++i) {
      spec_.take(state, {follow, i, 0, get_current(spec_, state, spec_.shard_of[i]).term});
      spec_.take(state, {copy, i});
    }
  }

  // Without further failovers, the documented steps complete the open migration, or else a new one.
  bool can_finish(State state) const {
    const auto [version, owner] = find_newest_record(state);
    if (version == spec_.max_version) return true;
    synchronize(state);
    const Index source = *find_master(spec_, state, owner);
    spec_.take(state, {pin, source, static_cast<Index>((owner + 1) % shards_)});
    const Index target = state.nodes[source].target;
    const Index destination = *find_master(spec_, state, target);
    if (state.nodes[source].has_key) spec_.take(state, {restore, destination});
    synchronize(state);
    spec_.take(state, {confirm, destination});
    spec_.take(state, {remove, source});
    synchronize(state);
    if (!spec_.take(state, {hand_over, source})) return false;
    synchronize(state);
    for (Index i = 0; i < nodes_; ++i) {
      const Participant& node = state.nodes[i];
      if (node.owner != target || node.target != kNone) return false;
      if (node.has_key != (spec_.shard_of[i] == target)) return false;
    }
    return true;
  }

  Specification spec_;
  std::size_t nodes_ = spec_.shard_of.size();
  int shards_ = spec_.shard_of.back() + 1;
  std::vector<Transition> steps_;  // indexed by action
};

}  // namespace

Participant Specification::copy(Participant replica, std::size_t node,
                                const Participant& master) const {
  const Index shard = shard_of[node];
  const bool omits_record = control == Control::importing_without_record && master.owner != shard;
  if (master.version > replica.version && !omits_record) {
    set_record(replica, shard, master.version, master.owner);
  }
  if (master.version == replica.version) replica.target = master.target;
  replica.has_key = master.has_key && (master.version >= replica.version || replica.owner == shard);
  return replica;
}

bool Specification::take(State& state, Transition step) const {
  using Kind = Transition::Kind;
  if (!is_enabled(*this, state, step)) return false;
  Participant& node = state.nodes[step.node];
  const Index shard = shard_of[step.node];
  switch (step.kind) {
    case Kind::learn:
      set_record(node, shard, step.number, step.shard);
      break;
    case Kind::follow:
    case Kind::promote:
      node.term = step.number;
      node.is_master = step.kind == Kind::promote;
      break;
    case Kind::copy: {
      Participant& master = state.nodes[*find_master(*this, state, shard, node.term)];
      node = copy(node, step.node, master);
      master.acks |= bit(std::size_t{step.node} - find_first(*this, shard));
      break;
    }
    case Kind::pin:
    case Kind::unpin:
      node.target = step.kind == Kind::pin ? step.shard : kNone;
      break;
    case Kind::restore:
    case Kind::remove:
      node.has_key = step.kind == Kind::restore;
      break;
    case Kind::confirm:
      state.receipts[node.version] |= bit(shard);
      break;
    case Kind::hand_over:
      set_record(node, shard, node.version + 1, node.owner == shard ? node.target : shard);
      state.records[node.version] |= bit(node.owner);
      break;
  }
  node.acks = 0;
  return true;
}

std::unique_ptr<sim::Space> make_space(std::string_view parameters) {
  const std::string_view members = parameters.substr(0, parameters.find_first_not_of("123"));
  const std::string_view rest = parameters.substr(members.size());
  const bool has_sizes = (members.size() == 2 || members.size() == 3) && rest.size() >= 2 &&
                         rest[0] == '-' && rest[1] >= '1' && rest[1] <= '9';
  const auto control = has_sizes ? find_index(kControls, rest.substr(2)) : std::nullopt;
  if (!control) {
    throw InputError(
        fmt::format("handover: expected the members (1 to 3) of two or three shards and the "
                    "handovers (1 to 9), as in handover/32-2, and optionally one of{}",
                    fmt::join(kControls, " ")));
  }
  Specification spec{.max_version = static_cast<Index>(rest[1] - '0'),
                     .control = static_cast<Control>(*control)};
  for (Index shard = 0; shard < members.size(); ++shard) {
    spec.shard_of.insert(spec.shard_of.end(), static_cast<Index>(members[shard] - '0'), shard);
  }
  return std::make_unique<sim::ModelSpace<Model>>(Model(std::move(spec)));
}

}  // namespace slotlab::textbook::handover
