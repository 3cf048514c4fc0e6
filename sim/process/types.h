// The values that callers exchange with a process::Simulation.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "sim/base/input_error.h"
#include "sim/time/instant.h"

namespace slotlab::sim::process {

// A program cannot be simulated: it cannot be started, makes an unsupported system call, exceeds a
// limit of the simulation, or was killed from outside. This is never a result of the run. The
// simulation can only be restored or destroyed afterwards.
struct SimulationError : InputError {
  using InputError::InputError;
};

// An IPv4 address in host byte order.
using IpAddress = std::uint32_t;
inline constexpr IpAddress kSharedIp = 0x7f000001;  // 127.0.0.1

// A simulated machine with its own clock and files. Hosts without an address of their own share
// kSharedIp and are distinguished by their ports. No host has an address outside 127.0.0.0/8.
using HostId = std::uint32_t;
inline constexpr HostId kExternalHost = 0;  // the caller's end of Simulation::connect()

// The Unix time at which a simulation starts by default.
inline constexpr std::int64_t kStartUnixSeconds = 1'700'000'000;

struct Coverage;  // see track_coverage() in guest_pool.h

struct Program {
  std::string path;                         // a dynamically linked x86-64 glibc executable
  std::vector<std::string> args = {};       // including argv[0]
  std::string input = {};                   // the contents of standard input
  std::shared_ptr<Coverage> coverage = {};  // if set, it must be that of `path`
};

// The end of a program that the caller did not crash, or a fatal error in one of its children.
struct Termination {
  enum class Kind : std::uint8_t { exit, signal, hang };
  Kind kind = Kind::exit;
  int code = 0;  // the exit status or the signal number
  HostId host = kExternalHost;
  bool is_child = false;
  Instant time = {};
  // The exported functions of the executable on the stack, innermost first. Empty after an ordinary
  // exit. A hang is sampled at an arbitrary moment, so its stack is not deterministic.
  std::vector<std::string> stack = {};
};

// Each segment takes a uniformly distributed time in [min, max]. Streams preserve their order.
struct LatencyProfile {
  Duration min = microseconds(50);
  Duration max = microseconds(250);
  std::uint32_t slow_per_mille = 0;  // this share of the segments, 0..1000, takes longer ...
  Duration slow_max = {};            // ... by up to this time
  bool spares_caller = false;        // the connections of kExternalHost have no latency
  bool operator==(const LatencyProfile&) const = default;
};

// The state of the network from one host to another.
struct Link {
  bool blocked = false;  // segments stay in flight, as TCP retransmits them
  Duration delay = {};   // added to the latency of new segments
};

// One direction of a connection. IDs increase and are not reused within a run.
using StreamId = std::uint32_t;
constexpr StreamId reverse(StreamId stream) { return stream ^ 1U; }
constexpr bool is_from_initiator(StreamId stream) { return (stream & 1U) == 0; }

struct AcceptedConnection {
  StreamId connection = 0;  // as returned by Simulation::connect()
  HostId initiator = kExternalHost;
  std::uint32_t ip = 0;  // of the intended destination, in host byte order
  std::uint16_t port = 0;
};

struct Segment {
  enum class Type : std::uint8_t { syn, syn_ack, data, fin, reset };
  Type type = Type::data;
  std::string bytes = {};    // of one write
  std::uint64_t serial = 0;  // the order of sending, over all streams
  Instant due = {};
  Duration work = {};  // The process that reads these bytes is then busy for this long.
};

struct Stream {
  StreamId id = 0;
  HostId from = kExternalHost, to = kExternalHost;
  std::uint16_t port = 0;             // the port to which the initiator connected
  bool sender_closed = false;         // the sender has closed its socket or received a reset
  bool receiver_closed = false;       // likewise; delivered data is discarded
  std::list<Segment> in_flight = {};  // oldest first
};

}  // namespace slotlab::sim::process
