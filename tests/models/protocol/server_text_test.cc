// Tests the parsers that all readers of a server's replies share.
#include "models/protocol/server_text.h"

#include <gtest/gtest.h>

#include "models/protocol/node_names.h"
#include "models/protocol/nodes_text.h"
#include "models/protocol/reply_reader.h"

namespace slotlab::protocol {
namespace server_text_test {

TEST(ServerText, FindsInfoFieldByItsWholeName) {
  const char* const info = "# Replication\r\nmaster_replid2:0\r\nmaster_replid:a:b\r\nrole:master";
  EXPECT_EQ(find_info_field(info, "master_replid"), "a:b");
  EXPECT_EQ(find_info_field(info, "role"), "master");
  EXPECT_EQ(find_info_field(info, "replid"), "");
}

TEST(ServerText, ParsesOnlyRedirections) {
  const Redirection ask = parse_redirection("ASK 7 :7001").value();
  EXPECT_TRUE(ask.is_ask);
  EXPECT_EQ(ask.slot, 7);
  EXPECT_EQ(ask.address, ":7001");
  for (const char* error : {"", "MOVED", "MOVED 16384 h:1", "ASKING 7 h:1", "MOVED 7 h:1 x"}) {
    EXPECT_FALSE(parse_redirection(error)) << error;
  }
}

TEST(ServerText, ParsesSlotColumns) {
  EXPECT_EQ(format_slot_range(parse_slot_column("7-9").value().range), "7-9");
  EXPECT_EQ(format_slot_range(parse_slot_column("7-7").value().range), "7");
  EXPECT_EQ(parse_slot_column("[7-<-node-1]").value().peer, "node-1");
  for (const char* column : {"", "[", "[]", "[-]", "[7-]", "[7->]", "[7->-A", "[->-A]", "9-7"}) {
    EXPECT_FALSE(parse_slot_column(column)) << column;
  }
}

TEST(ServerText, ReplacesOnlyWholeAddresses) {
  const std::vector<Identity> nodes = {{.name = "A", .ip = "10.0.0.1", .port = 700}};
  EXPECT_EQ(replace_addresses("10.0.0.1:700 10.0.0.1:7001 110.0.0.1:700 10.0.0.1:700", nodes),
            "A 10.0.0.1:7001 110.0.0.1:700 A");
  EXPECT_EQ(replace_addresses("10.0.0.1:700@10700,", nodes, AddressForm::with_bus), "A,");
}

TEST(ServerText, ScansIncompleteRespTokens) {
  EXPECT_FALSE(scan_token("$5\r"));
  EXPECT_EQ(scan_token("$5\r\nab").value().size, 11u);
  EXPECT_EQ(scan_token("$4\r\na\r\nb\r\n+OK\r\n").value().data, "a\r\nb");
  EXPECT_EQ(scan_token("$-1\r\n").value().size, 5u);
  EXPECT_EQ(scan_token("%2\r\n").value().items, 4u);
}

}  // namespace server_text_test
}  // namespace slotlab::protocol
