#include "sim/system/actor.h"

#include <fmt/format.h>

#include <typeinfo>

#include "sim/base/assert.h"

namespace slotlab::sim {

std::string encode_message(const Message& message) {
  Encoder out;
  encode(out, std::string(typeid(message).name()));
  message.encode(out);
  return out.str();
}

std::string encode_actor(const Actor& actor) {
  Encoder out;
  actor.encode(out);
  return out.str();
}

void Process::on_call_failed(ActorId, const Message&, Effects&) {}
bool Process::accepts_while_blocked(ActorId, std::uint8_t) const { return false; }
void Process::crash(CrashKind) {}
void Process::restart(Effects&) {}
void Process::abort() { SIM_ASSERT(false, std::string("this actor cannot abort")); }
bool Process::can_abort() const { return false; }
std::uint32_t Process::phase() const { return 0; }
std::string Process::describe_message(const Message&) const { return "a message"; }
std::vector<Fact> Process::local_view() const { return {}; }

std::vector<std::string> Process::identify_message(const Message& message) const {
  Encoder out;
  message.encode(out);
  std::string hex;
  for (const char byte : out.str()) hex += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return {hex};
}

}  // namespace slotlab::sim
