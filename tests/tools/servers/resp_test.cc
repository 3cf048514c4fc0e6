// Tests RESP encoding and parsing, including fragmented and malformed input.
#include "models/protocol/resp.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "sim/random/random.h"

namespace slotlab::protocol {
namespace resp_test {

struct ParseResult {
  std::vector<Args> commands;
  std::string error;
  bool operator==(const ParseResult&) const = default;
};

// Feeds `bytes` to a RequestReader in chunks of `chunk_size` bytes.
ParseResult read_all(std::string_view bytes, std::size_t chunk_size) {
  RequestReader reader;
  ParseResult result;
  try {
    for (std::size_t pos = 0; pos < bytes.size(); pos += chunk_size) {
      reader.feed(bytes.substr(pos, chunk_size));
      while (auto args = reader.next()) result.commands.push_back(std::move(*args));
    }
  } catch (const ProtocolError& error) {
    result.error = error.what();
  }
  return result;
}

std::string encode_request(const Args& args) {
  std::string bytes;
  append_request(bytes, args);
  return bytes;
}

std::string encode_reply(const Reply& reply, int version) {
  std::string bytes;
  append_reply(bytes, reply, version);
  return bytes;
}

TEST(RequestReader, ParsesMultibulkAndInlineCommands) {
  const ParseResult result =
      read_all("*2\r\n$3\r\nGET\r\n$2\r\n\r\n\r\n\r\nPING\nset \"a b\" '\\x41'\r\n", 7);
  EXPECT_EQ(result.error, "");
  EXPECT_EQ(result.commands,
            (std::vector<Args>{{"GET", "\r\n"}, {"PING"}, {"set", "a b", "\\x41"}}));
}

// The expected messages are those of Redis 7.0.15.
TEST(RequestReader, RejectsMalformedInputWithServerMessages) {
  const std::vector<std::pair<std::string, std::string>> rejected = {
      {"*x\r\n", "invalid multibulk length"},
      {"*1\n$4\nPING\r\n*1x\r\n", "invalid multibulk length"},
      {"*1\r\nx\r\n", "expected '$', got 'x'"},
      {"*1\r\n$x\r\n", "invalid bulk length"},
      {"*1\r\n$-1\r\n", "invalid bulk length"},
      {"*1\r\n$1000000000\r\n", "invalid bulk length"},
      {"\"abc\r\n", "unbalanced quotes in request"},
      {"ping 'a b'x\r\n", "unbalanced quotes in request"},
      {std::string(70000, 'a'), "too big inline request"},
      {"*" + std::string(70000, '1'), "too big mbulk count string"},
      {"*1\r\n$" + std::string(70000, '1'), "too big bulk count string"},
  };
  for (const auto& [bytes, error] : rejected) {
    EXPECT_EQ(read_all(bytes, bytes.size()).error, error) << bytes.substr(0, 40);
  }
  EXPECT_EQ(read_all("*0\r\n*-1\r\nPING\r\n", 4).commands, (std::vector<Args>{{"PING"}}));
}

RC_GTEST_PROP(RequestReader, IsIndependentOfChunkSize, (std::vector<Args> commands)) {
  std::string bytes;
  for (const Args& args : commands) bytes += encode_request(args);
  std::erase_if(commands, [](const Args& args) { return args.empty(); });
  const ParseResult whole = read_all(bytes, std::max<std::size_t>(bytes.size(), 1));
  RC_ASSERT(whole.commands == commands);
  RC_ASSERT(whole.error.empty());
  if (bytes.size() < 1000) RC_ASSERT(read_all(bytes, 1) == whole);
  RC_ASSERT(read_all(bytes, 501) == whole);
}

RC_GTEST_PROP(Quoting, RoundTrips, (const Args& args)) {
  RC_ASSERT(split_quoted(format_quoted(args)) == args);
}

// Mutates a valid request stream by replacing, deleting and duplicating bytes. The parsed commands
// and the error must not depend on the chunk size.
TEST(RequestReader, HandlesMutatedStreams) {
  const std::string whole = encode_request({"SET", "{b}1", "value"}) + "PING \"a\\x41\"\r\n" +
                            encode_request({"MGET", "a", "b", ""}) + encode_request({"HELLO", "3"});
  sim::Random random(1);
  std::size_t rejected = 0;
  for (int i = 0; i < 10'000; ++i) {
    std::string bytes = whole;
    for (std::uint64_t changes = random.between(1, 4); changes > 0; --changes) {
      const std::size_t pos = random.between(0, bytes.size() - 1);
      switch (random.between(0, 3)) {
        case 0:
          bytes[pos] = static_cast<char>(random.between(0, 255));
          break;
        case 1:
          bytes[pos] = "*$\r\n0129-\""[random.between(0, 9)];
          break;
        case 2:
          bytes.erase(pos, random.between(1, 5));
          break;
        default:
          bytes.insert(pos, bytes.substr(pos, random.between(1, 9)));
      }
      if (bytes.empty()) bytes = "*";
    }
    const ParseResult result = read_all(bytes, bytes.size());
    ASSERT_EQ(read_all(bytes, random.between(1, 20)), result) << format_quoted({bytes});
    if (!result.error.empty()) ++rejected;
  }
  EXPECT_GT(rejected, 1'000u);  // 80 % are. False alarm (binomial): below 1e-100.
}

TEST(ReplyEncoding, FollowsProtocolVersion) {
  const Reply map = Reply::array({Reply::bulk("a"), Reply::nil()}).as(Reply::WireType::map);
  EXPECT_EQ(encode_reply(map, 2), "*2\r\n$1\r\na\r\n$-1\r\n");
  EXPECT_EQ(encode_reply(map, 3), "%1\r\n$1\r\na\r\n_\r\n");
  const Reply text = Reply::bulk("x").as(Reply::WireType::verbatim);
  EXPECT_EQ(encode_reply(text, 2), "$1\r\nx\r\n");
  EXPECT_EQ(encode_reply(text, 3), "=5\r\ntxt:x\r\n");
  EXPECT_EQ(encode_reply(Reply::nil().as(Reply::WireType::null_array), 2), "*-1\r\n");
  EXPECT_EQ(encode_reply(Reply::array({Reply::integer(-1)}).as(Reply::WireType::push), 3),
            ">1\r\n:-1\r\n");
  EXPECT_EQ(encode_reply(Reply::error("ERR a\r\n+OK"), 2), "-ERR a  +OK\r\n");
}

}  // namespace resp_test
}  // namespace slotlab::protocol
