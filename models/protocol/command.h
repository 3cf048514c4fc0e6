// Messages on a client connection: commands as argument lists and replies as RESP values. Operators
// and clients communicate with nodes only through these.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/system/actor.h"

namespace slotlab::protocol {

// Node ids in commands and replies are the 40-digit ids from the Directory. They are replaced by
// names for display.
struct Command final : sim::Message {
  std::vector<std::string> args;
  std::uint32_t connection = 0;  // identifies one of the caller's connections
  // Sent by, or on behalf of, a program outside Slotlab. Only these need the password.
  bool external = false;
  auto members() const { return std::tie(args, connection); }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
};

struct Reply {
  enum class Type : std::uint8_t { status, error, integer, bulk, array, nil };
  // Refines `type` for serialization, mainly to select a RESP3 type. The command determines it, so
  // comparisons ignore it.
  enum class WireType : std::uint8_t {
    plain,
    map,         // array of alternating keys and values
    set,         // array
    push,        // array
    verbatim,    // bulk
    null_array,  // nil that replaces an array; distinct from a null bulk string only in RESP2
  };
  Type type = Type::status;
  std::string text = {};          // status, error (with its prefix: "ERR ...", "MOVED ..."), bulk
  std::int64_t number = 0;        // integer
  std::vector<Reply> items = {};  // array
  WireType wire_type = WireType::plain;
  bool is_unmodelled = false;  // A model node has rejected a command that a server would execute.

  auto members() const { return std::tie(type, text, number, items); }
  bool operator==(const Reply& other) const { return members() == other.members(); }
  bool is_error() const { return type == Type::error; }
  Reply as(WireType encoding) && {
    wire_type = encoding;
    return std::move(*this);
  }
  static Reply ok() { return status("OK"); }
  static Reply status(std::string text);
  static Reply error(std::string text);  // `text` must include the error prefix
  static Reply integer(std::int64_t n);
  static Reply bulk(std::string text);
  static Reply array(std::vector<Reply> items);
  static Reply nil();
};

struct ReplyMessage final : sim::Message {
  Reply reply;
  std::uint32_t connection = 0;
  bool solicited = true;                   // false for a Pub/Sub message pushed to a subscriber
  bool is_routine_reply() const override;  // +OK, or multi-line text such as CLUSTER NODES
  auto members() const { return std::tie(reply, connection, solicited); }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
};

// The connection closed with replies outstanding because the peer process terminated.
struct Disconnected final : sim::Message {
  void encode(sim::Encoder&) const override {}
};

// The caller has closed one of its connections.
struct ConnectionClosed final : sim::Message {
  std::uint32_t connection = 0;
  auto members() const { return std::tie(connection); }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
};

// Formats a reply on one line, such as "-MOVED 7 127.0.0.1:7001", "+OK" or "(integer) 3".
std::string to_text(const Reply& reply);
std::string to_text(const ReplyMessage& message);
// Joins the arguments with spaces.
std::string to_text(const Command& command);
std::string to_text(const ConnectionClosed& closed);
std::string to_text(const Disconnected&);  // empty: the receiver supplies the description

}  // namespace slotlab::protocol
