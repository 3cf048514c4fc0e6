#include "sim/bounded/routine_events.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>

namespace slotlab::sim {

Fingerprint RoutineEvents::hash_feature(ActorId server, Id local) {
  std::vector<Fingerprint>& known = features_[index(server)];
  if (known.size() <= local) known.resize(local + 1);
  if (known[local] != 0) return known[local];
  const std::string feature =
      model_.encode_feature(*stepper_.tables().cache.state(server, local).actor);
  return known[local] = XXH3_64bits_withSeed(feature.data(), feature.size(), index(server));
}

bool RoutineEvents::changes_feature(const GlobalState& state, Action action) {
  lookahead_ = state;
  stepper_.take(lookahead_, action);
  return std::ranges::any_of(model_.servers, [&](ActorId server) {
    return stepper_.local_id(lookahead_, server) != stepper_.local_id(state, server) &&
           hash_feature(lookahead_, server) != hash_feature(state, server);
  });
}

}  // namespace slotlab::sim
