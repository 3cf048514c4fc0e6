// Checkpointing of a SystemSpace. Actors cannot be deserialized, so a checkpoint stores the journal
// of cache misses instead of the tables. Handlers are deterministic, so replaying the journal
// rebuilds the tables with the same Ids in a fraction of the search time. A digest verifies the
// result.
#include <algorithm>
#include <cstring>
#include <exception>
#include <shared_mutex>

#include "sim/behaviour/system_tables.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace slotlab::sim {

namespace {

// On-disk form of a CacheMiss.
struct Line {
  std::uint8_t kind = 0;
  std::uint8_t actor = 0;
  std::uint16_t unused = 0;
  Id a = 0;
  Id b = 0;
  LinkId link = 0;
};
static_assert(sizeof(Line) == 16);

class Rest {
 public:
  explicit Rest(std::string_view bytes) : rest_(bytes) {}
  template <class T>
  bool take(T* to, std::size_t count) {
    if (rest_.size() / sizeof(T) < count) return false;
    if (count == 0) return true;  // `to` may be null
    if (count != 0) std::memcpy(to, rest_.data(), count * sizeof(T));
    rest_.remove_prefix(count * sizeof(T));
    return true;
  }
  std::size_t left() const { return rest_.size(); }

 private:
  std::string_view rest_;
};

template <class T>
void put(std::string& out, const T* from, std::size_t count) {
  out.append(reinterpret_cast<const char*>(from), count * sizeof(T));
}

}  // namespace

std::vector<std::size_t> SystemTables::fault_components() const {
  std::vector<std::size_t> components{0};
  for (const ActorId id : watched) components.push_back(state_component(id));
  return components;
}

void SystemTables::note(const Miss& miss, std::span<const std::uint32_t> state) {
  // These kinds allocate no Ids, so replay does not need them.
  if (miss.kind == Miss::Kind::check || miss.kind == Miss::Kind::none) return;
  journal.push_back(miss);
  if (miss.kind != Miss::Kind::faults) return;
  for (const std::size_t component : fault_components()) {
    journal_states.push_back(state[component]);
  }
}

// A `faults` miss also depends on the global state, which is appended.
std::string SystemTables::told(const Miss& miss, std::span<const std::uint32_t> state) const {
  const std::uint32_t line[] = {static_cast<std::uint32_t>(miss.kind),
                                static_cast<std::uint32_t>(miss.actor),
                                miss.a,
                                miss.b,
                                miss.link,
                                miss.c};
  std::string out;
  put(out, line, std::size(line));
  if (miss.kind == Miss::Kind::faults) put(out, state.data(), state.size());
  return out;
}

void SystemTables::learn(std::string_view told) {
  Rest in(told);
  std::uint32_t line[6];
  std::vector<std::uint32_t> state(width);
  const bool whole = in.take(line, std::size(line)) &&
                     (in.left() == 0 || in.take(state.data(), state.size())) && in.left() == 0;
  SIM_ASSERT(whole, "received a malformed cache miss from another rank");
  compute({static_cast<Miss::Kind>(line[0]), static_cast<ActorId>(line[1]), line[2], line[3],
           line[4], line[5]},
          state);
}

void SystemSpace::learn(std::string_view missing) {
  const std::lock_guard lock(tables_->mutex);
  tables_->learn(missing);
}

std::uint64_t SystemTables::digest() const {
  std::uint64_t sum = 0;
  for (const auto& of_component : shares) {
    sum = XXH3_64bits_withSeed(of_component.data(), of_component.size() * sizeof(Fingerprint), sum);
  }
  return sum;
}

std::string SystemSpace::save() const {
  SystemTables& t = *tables_;
  const std::lock_guard lock(t.mutex);
  std::string out;
  std::vector<std::uint8_t> hit;
  for (const auto& flag : t.bound_hit) hit.push_back(flag ? 1 : 0);
  const std::uint64_t head[] = {t.journal.size(), t.journal_states.size(), hit.size(), t.digest()};
  put(out, head, std::size(head));
  for (const Miss& miss : t.journal) {
    const Line line{static_cast<std::uint8_t>(miss.kind),
                    static_cast<std::uint8_t>(miss.actor),
                    0,
                    miss.a,
                    miss.b,
                    miss.link};
    put(out, &line, 1);
  }
  put(out, t.journal_states.data(), t.journal_states.size());
  put(out, hit.data(), hit.size());
  return out;
}

bool SystemSpace::restore(std::string_view saved) {
  SystemTables& t = *tables_;
  const std::lock_guard lock(t.mutex);
  Rest in(saved);
  std::uint64_t head[4];
  if (!in.take(head, std::size(head))) return false;
  if (head[0] > in.left() / sizeof(Line) || head[1] > in.left() || head[2] != t.bound_hit.size()) {
    return false;
  }
  std::vector<Line> lines(head[0]);
  std::vector<std::uint32_t> states(head[1]);
  std::vector<std::uint8_t> hit(head[2]);
  if (!in.take(lines.data(), lines.size()) || !in.take(states.data(), states.size()) ||
      !in.take(hit.data(), hit.size()) || in.left() != 0) {
    return false;
  }
  const auto components = t.fault_components();
  std::vector<std::uint32_t> state(t.width, 0);
  std::size_t at = 0;
  for (const Line& line : lines) {
    const Miss miss{static_cast<Miss::Kind>(line.kind), ActorId{line.actor}, line.a, line.b,
                    line.link};
    if (miss.kind == Miss::Kind::faults) {
      if (states.size() - at < components.size()) return false;
      for (const std::size_t component : components) state[component] = states[at++];
    }
    if (!t.can_compute(miss, state)) return false;
    try {
      t.compute(miss, state);
    } catch (const std::exception&) {  // the input is invalid for this actor
      return false;
    }
  }
  for (std::size_t i = 0; i < hit.size(); ++i) t.bound_hit[i] = hit[i] != 0;
  return t.digest() == head[3];
}

bool SystemSpace::knows(std::span<const std::uint32_t> state) const {
  const std::shared_lock lock(tables_->mutex);
  for (std::size_t c = 0; c < state.size(); ++c) {
    if (!tables_->has(c, state[c])) return false;
  }
  return true;
}

// Validates an untrusted journal entry: every Id in it must refer to an existing table entry.
bool SystemTables::can_compute(const Miss& miss, std::span<const std::uint32_t> state) const {
  const std::size_t a = index(miss.actor);
  const auto has_state = [&](ActorId actor, Id number) {
    return index(actor) < actors.size() && has(state_component(actor), number);
  };
  // A step input must also be enabled in state `from`.
  const auto has_input = [&](ActorId actor, Id from, Id number) {
    return number < behaviour->input_count(actor) &&
           (behaviour->input(actor, number).kind != Input::Kind::step ||
            std::ranges::count(behaviour->state(actor, from).step_inputs, number) != 0);
  };
  const auto brings = [&](LinkId link, Id number) {
    if (number >= behaviour->input_count(receivers[link])) return false;
    const Input& input = behaviour->input(receivers[link], number);
    return input.kind == Input::Kind::delivery && input.source == link;
  };
  const auto has_content = [&] {
    return miss.link < links.size() && miss.a < links[miss.link].contents.size();
  };
  switch (miss.kind) {
    case Miss::Kind::effect:
      return has_state(miss.actor, miss.a) && has_input(miss.actor, miss.a, miss.b);
    case Miss::Kind::menu:
      return miss.a < environments.size() && has_state(miss.actor, miss.b);
    case Miss::Kind::plan:
      return a < actors.size() && miss.a < actors[a].menus.size() &&
             miss.b < actors[a].menus[miss.a].items.size();
    case Miss::Kind::faults:
      return state[0] < environments.size() && std::ranges::all_of(watched, [&](ActorId id) {
               return has_state(id, state[state_component(id)]);
             });
    case Miss::Kind::push:
      return has_content() && brings(miss.link, miss.b);
    case Miss::Kind::filter:
      return has_content() && has_state(receivers[miss.link], miss.b);
    case Miss::Kind::begin_round:
      return options.drop_inert;
    default:
      return false;
  }
}

}  // namespace slotlab::sim
