// Tests RESP encoding and parsing, including fragmented and malformed input.
#include "models/protocol/resp.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "sim/random/random.h"

namespace slotlab::live {
namespace {

using protocol::Reply;

struct Read {
  std::vector<Words> commands;
  std::string error;
  bool operator==(const Read&) const = default;
};

// Feeds `bytes` to a RequestReader in chunks of `chunk_size` bytes.
Read read_all(std::string_view bytes, std::size_t piece) {
  RequestReader reader;
  Read read;
  try {
    for (std::size_t at = 0; at < bytes.size(); at += piece) {
      reader.feed(bytes.substr(at, piece));
      while (auto words = reader.next()) read.commands.push_back(std::move(*words));
    }
  } catch (const ProtocolError& error) {
    read.error = error.what();
  }
  return read;
}

std::string request(const Words& words) {
  std::string bytes;
  append_request(bytes, words);
  return bytes;
}

std::string reply(const Reply& reply, int version) {
  std::string bytes;
  append_reply(bytes, reply, version);
  return bytes;
}

TEST(RequestReader, ParsesMultibulkAndInlineCommands) {
  const Read read =
      read_all("*2\r\n$3\r\nGET\r\n$2\r\n\r\n\r\n\r\nPING\nset \"a b\" '\\x41'\r\n", 7);
  EXPECT_EQ(read.error, "");
  EXPECT_EQ(read.commands,
            (std::vector<Words>{{"GET", "\r\n"}, {"PING"}, {"set", "a b", "\\x41"}}));
}

// The expected messages are those of Redis 7.0.15.
TEST(RequestReader, RejectsMalformedInputWithServerMessages) {
  const std::vector<std::pair<std::string, std::string>> refused = {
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
  for (const auto& [bytes, error] : refused) {
    EXPECT_EQ(read_all(bytes, bytes.size()).error, error) << bytes.substr(0, 40);
  }
  EXPECT_EQ(read_all("*0\r\n*-1\r\nPING\r\n", 4).commands, (std::vector<Words>{{"PING"}}));
}

RC_GTEST_PROP(RequestReader, IsIndependentOfChunkSize, (std::vector<Words> commands)) {
  std::string bytes;
  for (const Words& words : commands) bytes += request(words);
  std::erase_if(commands, [](const Words& words) { return words.empty(); });
  const Read whole = read_all(bytes, std::max<std::size_t>(bytes.size(), 1));
  RC_ASSERT(whole.commands == commands);
  RC_ASSERT(whole.error.empty());
  if (bytes.size() < 1000) RC_ASSERT(read_all(bytes, 1) == whole);
  RC_ASSERT(read_all(bytes, 501) == whole);
}

RC_GTEST_PROP(Quoting, RoundTrips, (const Words& words)) {
  RC_ASSERT(split_quoted(quoted(words)) == words);
}

// Mutates a valid request stream by replacing, deleting and duplicating bytes. The parsed commands
// and the error must not depend on the chunk size.
TEST(RequestReader, HandlesMutatedStreams) {
  const std::string whole = request({"SET", "{b}1", "value"}) + "PING \"a\\x41\"\r\n" +
                            request({"MGET", "a", "b", ""}) + request({"HELLO", "3"});
  sim::Random random(1);
  std::size_t refused = 0;
  for (int i = 0; i < 10'000; ++i) {
    std::string bytes = whole;
    for (std::uint64_t changes = random.between(1, 4); changes > 0; --changes) {
      const std::size_t at = random.between(0, bytes.size() - 1);
      switch (random.between(0, 3)) {
        case 0:
          bytes[at] = static_cast<char>(random.between(0, 255));
          break;
        case 1:
          bytes[at] = "*$\r\n0129-\""[random.between(0, 9)];
          break;
        case 2:
          bytes.erase(at, random.between(1, 5));
          break;
        default:
          bytes.insert(at, bytes.substr(at, random.between(1, 9)));
      }
      if (bytes.empty()) bytes = "*";
    }
    const Read read = read_all(bytes, bytes.size());
    ASSERT_EQ(read_all(bytes, random.between(1, 20)), read) << quoted({bytes});
    if (!read.error.empty()) ++refused;
  }
  EXPECT_GT(refused, 1'000u);
}

TEST(ReplyEncoding, FollowsProtocolVersion) {
  const Reply map = Reply::array({Reply::bulk("a"), Reply::nil()}).as(Reply::Shape::map);
  EXPECT_EQ(reply(map, 2), "*2\r\n$1\r\na\r\n$-1\r\n");
  EXPECT_EQ(reply(map, 3), "%1\r\n$1\r\na\r\n_\r\n");
  const Reply text = Reply::bulk("x").as(Reply::Shape::verbatim);
  EXPECT_EQ(reply(text, 2), "$1\r\nx\r\n");
  EXPECT_EQ(reply(text, 3), "=5\r\ntxt:x\r\n");
  EXPECT_EQ(reply(Reply::nil().as(Reply::Shape::items), 2), "*-1\r\n");
  EXPECT_EQ(reply(Reply::array({Reply::integer(-1)}).as(Reply::Shape::push), 3), ">1\r\n:-1\r\n");
  EXPECT_EQ(reply(Reply::error("ERR a\r\n+OK"), 2), "-ERR a  +OK\r\n");
}

}  // namespace
}  // namespace slotlab::live
