#include "models/protocol/directory.h"

#include <algorithm>

#include "models/protocol/id_comparisons.h"

namespace slotlab::protocol {
namespace {

template <class Match>
NodeId find_identity(const Directory& directory, Match match) {
  const auto it = std::ranges::find_if(directory.identities, match);
  if (it == directory.identities.end()) return kNoNode;
  return NodeId{static_cast<std::uint8_t>(it - directory.identities.begin())};
}

}  // namespace

bool Directory::has_smaller_id(NodeId a, NodeId b) const {
  if (comparisons) comparisons->add(a, b);
  if (a != b) sim::InputWatch::note_read(kIdOrder);
  return (*this)[a].id < (*this)[b].id;
}

// In every order, 0 is below all initial epochs, and a new epoch is above them.
void Directory::note_epoch_order(Epoch lower, Epoch higher) const {
  if (lower == 0 || higher > greatest_initial_epoch) return;
  sim::InputWatch::note_read(higher == greatest_initial_epoch ? kGreatestEpoch : kLowerEpochOrder);
}

NodeId Directory::by_id(std::string_view id) const {
  return find_identity(*this, [&](const Identity& identity) { return identity.id == id; });
}

NodeId Directory::by_name(std::string_view name) const {
  return find_identity(*this, [&](const Identity& identity) { return identity.name == name; });
}

NodeId Directory::by_address(std::string_view ip, std::uint16_t port) const {
  return find_identity(
      *this, [&](const Identity& identity) { return identity.port == port && identity.ip == ip; });
}

}  // namespace slotlab::protocol
