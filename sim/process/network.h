// The simulated TCP network: connections and their segments in flight. It is an ordinary value in
// the coordinator, and updates the guests' sockets in the shared Kernel. Functions without a
// comment implement those of the same name in Simulation.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "sim/process/kernel.h"
#include "sim/process/types.h"
#include "sim/random/random.h"

namespace slotlab::sim::process {

// Returns a hash of `bytes` that also depends on `digest`.
std::uint64_t extend_digest(std::uint64_t digest, std::string_view bytes);

struct SocketAddress {
  IpAddress ip = kSharedIp;
  std::uint16_t port = 0;
  auto operator<=>(const SocketAddress&) const = default;
};

class Network {
 public:
  // The kernel must outlive the network and its copies.
  explicit Network(Kernel& kernel) : kernel_(&kernel) {}

  void reseed(Random random, const LatencyProfile& latency);
  Duration sample_latency();
  void route(SocketAddress address, HostId host) { routes_[address] = host; }
  void reroute(HostId from, HostId to);  // all addresses of `from`
  bool has_listener(SocketAddress address) const { return listeners_.contains(address); }
  // A host without power neither sends nor receives.
  void set_powered(HostId host, bool powered);
  // Executes a request that concerns one of the host's sockets.
  void handle(HostId host, const Request& request, std::string payload);

  // Returns the stream with the earliest segment that is neither held nor blocked, or null.
  const Stream* find_next() const;
  // Returns when that segment is due. REQUIRES: find_next() is not null.
  Instant next_due() const { return queue_.begin()->first.first; }
  std::uint64_t digest() const { return digest_; }
  std::uint64_t delivery_count() const { return delivery_count_; }

  StreamId connect(SocketAddress address, bool immediate);
  bool is_immediate(StreamId connection) const { return ends_.at(connection).immediate; }
  void write(StreamId stream, std::string bytes, Duration work = {});
  std::string read(StreamId connection);
  bool is_open(StreamId connection) const { return !ends_.at(connection).end_of_input; }
  void close(StreamId connection);
  // Returns the connections on which data or a closure has arrived since their last read().
  const std::set<StreamId>& readable() const { return readable_; }
  // While intercepting, the caller accepts every connection that a program opens, in place of its
  // destination. accept() returns them, oldest first, and never waits. There is no latency, so
  // Simulation::settle() completes a request without advancing any clock.
  void set_intercepting(bool intercepting) { intercepting_ = intercepting; }
  std::optional<AcceptedConnection> accept();
  // Counts the arrivals of data, and the closures, on connections that are not immediate.
  std::uint64_t external_events() const { return external_events_; }

  Link link(HostId from, HostId to) const;
  void set_link(HostId from, HostId to, Link link);
  // Discards the next data that `listener` sends to `client`, and resets that connection.
  void drop_next_reply(SocketAddress listener, HostId client) {
    dropped_replies_.emplace(listener, client);
  }
  // Keeps the segments of present and future connections to `port` in flight, in both directions.
  void hold_port(std::uint16_t port, bool held);
  // Returns the streams from one host to another by increasing ID. A connection exists until both
  // sockets are closed. The pointers are valid until the next non-const call.
  std::vector<const Stream*> streams(HostId from, HostId to) const;
  const Stream* find_stream(StreamId stream) const;  // null if it no longer exists
  void deliver(StreamId stream);                     // its oldest segment. REQUIRES: there is one.
  // Fails both sockets with ECONNRESET, and discards the segments in flight.
  void reset(StreamId stream);

 private:
  using QueueKey = std::pair<Instant, std::uint64_t>;  // a segment's due time and serial number

  // One end of a connection, with the stream that it sends.
  struct End : Stream {
    Ref<File> socket;        // null at the caller's end, before the SYN arrives, and after release
    bool has_owner = false;  // a guest or the caller has yet to close this end
    bool immediate = false;
    bool unroutable = false;
    IpAddress local_ip = kSharedIp, remote_ip = kSharedIp;
    std::uint16_t local_port = 0;
    std::optional<QueueKey> queued;
    // The receiving state of the caller's end.
    std::string input;
    bool end_of_input = false;
  };

  Instant now() const { return {static_cast<std::uint64_t>(kernel_->now)}; }
  End& opposite(const End& end) { return ends_.at(reverse(end.id)); }
  File* find_socket(const End& end) { return end.socket ? &(*kernel_)[end.socket] : nullptr; }
  End& create_connection(HostId from, HostId to, SocketAddress address);
  void connect_socket(HostId host, File& socket);
  void close_socket(File& socket);
  void release(End& end, Segment::Type notice);
  void erase_if_unused(StreamId stream);

  bool connects_to_no_host(const End& end) const;
  bool is_deliverable(const End& end) const;
  void schedule(End& end);
  void schedule_all();
  void send(End& end, Segment::Type type, std::string bytes = {}, Duration work = {});
  Segment pop(End& end);
  void discard_in_flight(End& end);

  void record(const End& sender, const Segment& segment);
  bool should_drop(const End& sender);
  void receive(End& end, const Segment& segment);
  void receive_syn(End& end);
  void fail(End& end);

  Kernel* kernel_;
  Random random_{0};
  LatencyProfile latency_;
  bool intercepting_ = false;
  std::map<StreamId, End> ends_;
  std::map<QueueKey, StreamId> queue_;  // the oldest segment of each deliverable stream
  std::map<SocketAddress, HostId> routes_;
  std::map<SocketAddress, Ref<File>> listeners_;
  std::map<std::pair<HostId, HostId>, Link> links_;
  std::set<HostId> unpowered_;
  std::set<std::uint16_t> held_ports_;
  std::multiset<std::pair<SocketAddress, HostId>> dropped_replies_;
  std::deque<AcceptedConnection> accepted_;
  std::set<StreamId> readable_;
  StreamId next_stream_ = 2;
  std::uint64_t next_serial_ = 0, digest_ = 0, delivery_count_ = 0, external_events_ = 0;
};

}  // namespace slotlab::sim::process
