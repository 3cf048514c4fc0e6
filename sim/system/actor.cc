#include "sim/system/actor.h"

#include <fmt/format.h>

#include <typeinfo>

namespace slotlab::sim {

void encode_message(Encoder& out, const Message& message) {
  out.nest([&] { out.bytes(typeid(message).name()); });
  message.encode(out);
}

std::string encode_message(const Message& message) {
  Encoder out;
  encode_message(out, message);
  return out.str();
}

std::string encode_actor(const Actor& actor) {
  Encoder out;
  actor.encode(out);
  return out.str();
}

std::vector<std::string> Process::identify_message(const Message& message) const {
  Encoder out;
  message.encode(out);
  std::string hex;
  for (const char byte : out.str()) hex += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return {hex};
}

}  // namespace slotlab::sim
