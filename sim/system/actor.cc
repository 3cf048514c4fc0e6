#include "sim/system/actor.h"

#include <typeinfo>

#include "sim/base/assert.h"

namespace slotlab::sim {

std::string encode_message(const Message& message) {
  Encoder out;
  encode(out, std::string(typeid(message).name()));
  message.encode(out);
  return out.str();
}

void Actor::on_call_failed(ActorId, const Message&, Effects&) {}
bool Actor::accepts_while_blocked(ActorId, std::uint8_t) const { return false; }
void Actor::crash(CrashKind) {}
void Actor::restart(Effects&) {}
void Actor::abort() { SIM_ASSERT(false, std::string("this actor cannot abort")); }
bool Actor::can_abort() const { return false; }
std::uint32_t Actor::phase() const { return 0; }
std::string Actor::describe_message(const Message&) const { return "a message"; }
std::vector<Fact> Actor::local_view() const { return {}; }

}  // namespace slotlab::sim
