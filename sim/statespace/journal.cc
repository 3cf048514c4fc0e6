// Checkpointing of a SystemSpace. Actors cannot be deserialized, so a checkpoint stores the journal
// of cache misses instead of the tables. Handlers are deterministic, so replaying the journal
// rebuilds the tables with the same Ids in a fraction of the search time. A digest verifies the
// result.
#include <algorithm>
#include <cstring>
#include <exception>
#include <shared_mutex>

#include "sim/statespace/system_tables.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace slotlab::sim {

namespace {

// On-disk form of a CacheMiss.
struct JournalRecord {
  std::uint8_t kind = 0;
  std::uint8_t actor = 0;
  std::uint16_t unused = 0;
  Id a = 0;
  Id b = 0;
  LinkId link = 0;
};
static_assert(sizeof(JournalRecord) == 16);

class JournalReader {
 public:
  explicit JournalReader(std::string_view bytes) : rest_(bytes) {}
  template <class T>
  bool read(T* to, std::size_t count) {
    if (rest_.size() / sizeof(T) < count) return false;
    if (count == 0) return true;  // `to` may be null
    std::memcpy(to, rest_.data(), count * sizeof(T));
    rest_.remove_prefix(count * sizeof(T));
    return true;
  }
  std::size_t remaining() const { return rest_.size(); }

 private:
  std::string_view rest_;
};

template <class T>
void append_journal_bytes(std::string& out, const T* from, std::size_t count) {
  out.append(reinterpret_cast<const char*>(from), count * sizeof(T));
}

}  // namespace

std::vector<std::size_t> SystemTables::fault_components() const {
  std::vector<std::size_t> components{0};
  for (const ActorId id : fault_dependencies) components.push_back(state_component(id));
  return components;
}

void SystemTables::record_in_journal(const CacheMiss& miss, std::span<const std::uint32_t> state) {
  // These kinds allocate no Ids, so replay does not need them.
  if (miss.kind == CacheMiss::Kind::check || miss.kind == CacheMiss::Kind::none) return;
  journal.push_back(miss);
  if (miss.kind != CacheMiss::Kind::faults) return;
  for (const std::size_t component : fault_components()) {
    journal_states.push_back(state[component]);
  }
}

// A `faults` miss also depends on the global state, which is appended.
std::string SystemTables::encode_miss(const CacheMiss& miss,
                                      std::span<const std::uint32_t> state) const {
  const std::uint32_t record[] = {static_cast<std::uint32_t>(miss.kind),
                                  static_cast<std::uint32_t>(miss.actor), miss.a, miss.b,
                                  miss.link};
  std::string out;
  append_journal_bytes(out, record, std::size(record));
  if (miss.kind == CacheMiss::Kind::faults) append_journal_bytes(out, state.data(), state.size());
  return out;
}

void SystemTables::compute_encoded_miss(std::string_view encoded) {
  JournalReader in(encoded);
  std::uint32_t record[5];
  std::vector<std::uint32_t> state(width);
  const bool valid = in.read(record, std::size(record)) &&
                     (in.remaining() == 0 || in.read(state.data(), state.size())) &&
                     in.remaining() == 0;
  SIM_ASSERT(valid, "received a malformed cache miss from another rank");
  compute({static_cast<CacheMiss::Kind>(record[0]), static_cast<ActorId>(record[1]), record[2],
           record[3], record[4]},
          state);
}

void SystemSpace::compute_missing(std::string_view missing) {
  const std::lock_guard lock(tables_->mutex);
  tables_->compute_encoded_miss(missing);
}

std::uint64_t SystemTables::digest() const {
  std::uint64_t sum = 0;
  for (const auto& hashes : component_hashes) {
    sum = XXH3_64bits_withSeed(hashes.data(), hashes.size() * sizeof(Fingerprint), sum);
  }
  return sum;
}

std::string SystemSpace::save() const {
  SystemTables& tables = *tables_;
  const std::lock_guard lock(tables.mutex);
  std::string out;
  std::vector<std::uint8_t> hit;
  for (const auto& flag : tables.bound_hit) hit.push_back(flag ? 1 : 0);
  const std::uint64_t header[] = {tables.journal.size(), tables.journal_states.size(), hit.size(),
                                  tables.digest()};
  append_journal_bytes(out, header, std::size(header));
  for (const CacheMiss& miss : tables.journal) {
    const JournalRecord record{static_cast<std::uint8_t>(miss.kind),
                               static_cast<std::uint8_t>(miss.actor),
                               0,
                               miss.a,
                               miss.b,
                               miss.link};
    append_journal_bytes(out, &record, 1);
  }
  append_journal_bytes(out, tables.journal_states.data(), tables.journal_states.size());
  append_journal_bytes(out, hit.data(), hit.size());
  return out;
}

bool SystemSpace::restore(std::string_view saved) {
  SystemTables& tables = *tables_;
  const std::lock_guard lock(tables.mutex);
  JournalReader in(saved);
  std::uint64_t header[4];
  if (!in.read(header, std::size(header))) return false;
  if (header[0] > in.remaining() / sizeof(JournalRecord) || header[1] > in.remaining() ||
      header[2] != tables.bound_hit.size()) {
    return false;
  }
  std::vector<JournalRecord> records(header[0]);
  std::vector<std::uint32_t> states(header[1]);
  std::vector<std::uint8_t> hit(header[2]);
  if (!in.read(records.data(), records.size()) || !in.read(states.data(), states.size()) ||
      !in.read(hit.data(), hit.size()) || in.remaining() != 0) {
    return false;
  }
  const auto components = tables.fault_components();
  std::vector<std::uint32_t> state(tables.width, 0);
  std::size_t offset = 0;
  for (const JournalRecord& record : records) {
    const CacheMiss miss{static_cast<CacheMiss::Kind>(record.kind), ActorId{record.actor}, record.a,
                         record.b, record.link};
    if (miss.kind == CacheMiss::Kind::faults) {
      if (states.size() - offset < components.size()) return false;
      for (const std::size_t component : components) state[component] = states[offset++];
    }
    if (!tables.can_compute(miss, state)) return false;
    try {
      tables.compute(miss, state);
    } catch (const std::exception&) {  // the input is invalid for this actor
      return false;
    }
  }
  for (std::size_t i = 0; i < hit.size(); ++i) tables.bound_hit[i] = hit[i] != 0;
  return tables.digest() == header[3];
}

bool SystemSpace::is_valid_state(std::span<const std::uint32_t> state) const {
  const std::shared_lock lock(tables_->mutex);
  for (std::size_t c = 0; c < state.size(); ++c) {
    if (!tables_->has_id(c, state[c])) return false;
  }
  return true;
}

// Validates an untrusted journal entry: every Id in it must refer to an existing table entry.
bool SystemTables::can_compute(const CacheMiss& miss, std::span<const std::uint32_t> state) const {
  const std::size_t a = index(miss.actor);
  const auto has_state = [&](ActorId actor, Id id) {
    return index(actor) < actors.size() && has_id(state_component(actor), id);
  };
  // A step input must also be enabled in state `from`.
  const auto has_input = [&](ActorId actor, Id from, Id id) {
    return id < cache.input_count(actor) &&
           (cache.input(actor, id).kind != Input::Kind::step ||
            std::ranges::count(cache.state(actor, from).step_inputs, id) != 0);
  };
  const auto is_delivery_on = [&](LinkId link, Id id) {
    if (id >= cache.input_count(receivers[link])) return false;
    const Input& input = cache.input(receivers[link], id);
    return input.kind == Input::Kind::delivery && input.source == link;
  };
  const auto has_channel_state = [&] {
    return miss.link < links.size() && miss.a < links[miss.link].channel_states.size();
  };
  switch (miss.kind) {
    case CacheMiss::Kind::transition:
      return has_state(miss.actor, miss.a) && has_input(miss.actor, miss.a, miss.b);
    case CacheMiss::Kind::enabled_actions:
      return miss.a < environments.size() && has_state(miss.actor, miss.b);
    case CacheMiss::Kind::fast_path:
      return a < actors.size() && miss.a < actors[a].action_sets.size() &&
             miss.b < actors[a].action_sets[miss.a].items.size();
    case CacheMiss::Kind::faults:
      return state[0] < environments.size() &&
             std::ranges::all_of(
                 fault_dependencies,
                 [&](ActorId id) { return has_state(id, state[state_component(id)]); });
    case CacheMiss::Kind::push:
      return has_channel_state() && is_delivery_on(miss.link, miss.b);
    case CacheMiss::Kind::filter:
      return has_channel_state() && has_state(receivers[miss.link], miss.b);
    case CacheMiss::Kind::begin_round:
      return options.drop_inert;
    default:
      return false;
  }
}

}  // namespace slotlab::sim
