// Packets of types that the model lacks.
#include "tools/servers/replay/bus_packet.h"

#include <gtest/gtest.h>

namespace slotlab::replay {
namespace bus_packet_test {

std::string make_packet_of_type(std::uint64_t code, const std::string& body = "") {
  std::string bytes = make_probe_packet() + body;
  set_packet_field(bytes, "type", code);
  set_packet_field(bytes, "totlen", bytes.size());
  return bytes;
}

std::string format_first(std::string bytes) {
  return format_bus_packet(take_bus_packets(bytes).at(0), {});
}

TEST(BusPackets, OfEveryTypeAreTaken) {
  for (std::uint64_t code = 0; code < 32; ++code) {
    const std::string packet = make_packet_of_type(code, std::string(2096, '\0'));  // as an UPDATE
    std::string input = packet + make_probe_packet() + "RC";
    const std::vector<BusPacket> packets = take_bus_packets(input);
    ASSERT_EQ(packets.size(), 2u) << code;
    EXPECT_EQ(packets[0].bytes, packet);
    EXPECT_EQ(packets[0].type.has_value(), code <= 8 && code != 4) << code;
    EXPECT_EQ(is_publish(packets[0]), code == 4 || code == 10) << code;
    EXPECT_EQ(input, "RC");
  }
}

// 0x31c3 is the check value of CRC16 in the Redis Cluster specification.
TEST(BusPackets, OfAnUnknownTypeShowItAndTheirBody) {
  EXPECT_EQ(format_first(make_packet_of_type(11)), "type 11 currentEpoch 0 configEpoch 0 slots {}");
  EXPECT_EQ(format_first(make_packet_of_type(11, "123456789")),
            "type 11 currentEpoch 0 configEpoch 0 slots {}, body of 9 bytes with CRC16 0x31c3");
}

TEST(BusPackets, MayHaveTheLightHeaderOfValkey) {
  std::string packet = make_packet_of_type(0x8000 | 10).substr(0, 16) + "123456789";
  set_packet_field(packet, "totlen", packet.size());
  EXPECT_EQ(format_first(packet), "type 10, light header, body of 9 bytes with CRC16 0x31c3");
}

}  // namespace bus_packet_test
}  // namespace slotlab::replay
