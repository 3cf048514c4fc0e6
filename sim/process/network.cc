#include "sim/process/network.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <cerrno>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"

namespace slotlab::sim::process {
namespace {

// The time after which connect() fails if no host has the address.
// SOURCE: Linux, arp(7): mcast_solicit (3) requests at intervals of retrans_time_ms (1000).
constexpr Duration kArpTimeout = seconds(3);

bool is_external(const Stream& stream) {
  return stream.from == kExternalHost || stream.to == kExternalHost;
}

}  // namespace

std::uint64_t extend_digest(std::uint64_t digest, std::string_view bytes) {
  const std::uint64_t parts[] = {digest, XXH3_64bits(bytes.data(), bytes.size())};
  return XXH3_64bits(parts, sizeof parts);
}

void Network::reseed(Random random, const LatencyProfile& latency) {
  SIM_ASSERT(latency.min <= latency.max && latency.slow_per_mille <= 1000);
  random_ = random;
  latency_ = latency;
}

Duration Network::sample_latency() {
  if (intercepting_) return {};
  Duration latency{random_.between(latency_.min.us, latency_.max.us)};
  if (random_.bernoulli(latency_.slow_per_mille, 1000))
    latency.us += random_.between(0, latency_.slow_max.us);
  return latency;
}

// Opening and closing.

void Network::reroute(HostId from, HostId to) {
  for (auto& [address, host] : routes_) {
    if (host == from) host = to;
  }
}

Network::End& Network::create_connection(HostId from, HostId to, SocketAddress address) {
  End& initiator = ends_[next_stream_];
  End& acceptor = ends_[reverse(next_stream_)];
  initiator.id = next_stream_++;
  acceptor.id = next_stream_++;
  initiator.from = acceptor.to = from;
  initiator.to = acceptor.from = to;
  initiator.port = acceptor.port = address.port;
  acceptor.local_ip = address.ip;
  initiator.has_owner = true;
  return initiator;
}

StreamId Network::connect(SocketAddress address, bool immediate) {
  End& end =
      create_connection(kExternalHost, find_or_default(routes_, address, kExternalHost), address);
  end.immediate = opposite(end).immediate = immediate;
  end.local_port = kernel_->allocate_port();
  send(end, Segment::Type::syn);
  return end.id;
}

void Network::connect_socket(HostId host, File& socket) {
  const bool is_loopback = socket.remote_ip >> 24 == kLoopbackIp >> 24;
  SocketAddress address{socket.remote_ip, socket.remote_port};
  if (!routes_.contains(address)) address.ip = kSharedIp;
  const HostId destination = is_loopback ? find_or_default(routes_, address, host) : host;
  End& end = create_connection(host, intercepting_ ? kExternalHost : destination, address);
  end.socket = kernel_->ref(socket);
  end.unroutable = !is_loopback && !intercepting_;
  end.local_ip = (*kernel_)[socket.machine].ip;
  end.remote_ip = socket.remote_ip;
  end.local_port = socket.local_port;
  socket.stream = end.id;
  send(end, Segment::Type::syn);
}

std::optional<AcceptedConnection> Network::accept() {
  if (accepted_.empty()) return std::nullopt;
  const AcceptedConnection connection = accepted_.front();
  accepted_.pop_front();
  return connection;
}

std::string Network::read(StreamId connection) {
  readable_.erase(connection);
  return std::exchange(ends_.at(connection).input, {});
}

void Network::close(StreamId connection) {
  release(ends_.at(connection), Segment::Type::fin);
  readable_.erase(connection);
}

void Network::close_socket(File& socket) {
  if (socket.state == File::State::listening) {
    std::erase_if(listeners_,
                  [&](const auto& entry) { return entry.second == kernel_->ref(socket); });
    for (Ref<File> pending; kernel_->consume(socket.input, &pending, sizeof pending) > 0;) {
      kernel_->release((*kernel_)[pending]);
    }
  } else if (socket.stream != 0) {
    End& end = ends_.at(socket.stream);
    // A closed socket does not retransmit its SYN, and a host without power retransmits nothing.
    if (socket.state == File::State::connecting || unpowered_.contains(end.from))
      discard_in_flight(end);
    release(end, socket.input.size() > 0 ? Segment::Type::reset : Segment::Type::fin);
  }
  kernel_->clear(socket.input);
  kernel_->destroy(socket);
}

void Network::release(End& end, Segment::Type notice) {
  End& peer = opposite(end);
  if (!unpowered_.contains(end.from)) {
    if (!end.sender_closed) send(end, notice);
  } else if (peer.from == kExternalHost) {
    fail(peer);
  }
  end.socket = {};
  end.has_owner = false;
  end.sender_closed = peer.receiver_closed = true;
  erase_if_unused(end.id);
}

void Network::erase_if_unused(StreamId stream) {
  for (const StreamId id : {stream, reverse(stream)}) {
    const End& end = ends_.at(id);
    const bool is_opening =
        !end.in_flight.empty() && end.in_flight.front().type == Segment::Type::syn;
    if (end.has_owner || is_opening) return;
  }
  for (const StreamId id : {stream, reverse(stream)}) {
    discard_in_flight(ends_.at(id));
    ends_.erase(id);
  }
}

void Network::handle(HostId host, const Request& request, std::string payload) {
  File& socket = (*kernel_)[Ref<File>{request.object}];
  const SocketAddress address{(*kernel_)[socket.machine].ip, socket.local_port};
  switch (request.type) {
    case Request::Type::listen:
      if (listeners_.emplace(address, kernel_->ref(socket)).first->second != kernel_->ref(socket)) {
        throw SimulationError("two simulated sockets listen on port " +
                              std::to_string(socket.local_port));
      }
      return route(address, host);
    case Request::Type::connect:
      return connect_socket(host, socket);
    case Request::Type::send:
      return write(socket.stream, std::move(payload));
    case Request::Type::shutdown:
      return send(ends_.at(socket.stream), Segment::Type::fin);
    case Request::Type::close:
      return close_socket(socket);
    default:
      throw SimulationError("a program has corrupted the simulation's memory");
  }
}

// Segments in flight.

bool Network::connects_to_no_host(const End& end) const {
  if (is_external(end) || end.in_flight.empty() || held_ports_.contains(end.port)) return false;
  return end.in_flight.front().type == Segment::Type::syn &&
         (end.unroutable || unpowered_.contains(end.to));
}

bool Network::is_deliverable(const End& end) const {
  if (end.immediate) return true;
  if (held_ports_.contains(end.port) || end.unroutable || link(end.from, end.to).blocked)
    return false;
  return is_external(end) || !unpowered_.contains(end.to);
}

void Network::schedule(End& end) {
  if (end.queued) queue_.erase(*end.queued);
  end.queued.reset();
  const bool fails = connects_to_no_host(end);
  if (end.in_flight.empty() || !(fails || is_deliverable(end))) return;
  const Segment& first = end.in_flight.front();
  end.queued = QueueKey{fails ? first.due + kArpTimeout : first.due, first.serial};
  queue_.emplace(*end.queued, end.id);
}

void Network::schedule_all() {
  for (auto& [id, end] : ends_) schedule(end);
}

const Stream* Network::find_next() const {
  return queue_.empty() ? nullptr : &ends_.at(queue_.begin()->second);
}

void Network::send(End& end, Segment::Type type, std::string bytes, Duration work) {
  Duration latency = end.immediate ? Duration{} : link(end.from, end.to).delay;
  if (!end.immediate && !(latency_.spares_caller && is_external(end)))
    latency = latency + sample_latency();
  end.in_flight.push_back({type, std::move(bytes), next_serial_++, now() + latency, work});
  if (end.in_flight.size() == 1) schedule(end);
}

void Network::write(StreamId stream, std::string bytes, Duration work) {
  End& end = ends_.at(stream);
  if (!end.sender_closed && !bytes.empty()) send(end, Segment::Type::data, std::move(bytes), work);
}

Segment Network::pop(End& end) {
  SIM_ASSERT(!end.in_flight.empty());
  Segment segment = std::move(end.in_flight.front());
  end.in_flight.pop_front();
  schedule(end);
  if (File* const socket = find_socket(end)) {
    socket->bytes_in_flight -= std::min(socket->bytes_in_flight, segment.bytes.size());
    kernel_->notify_space(*socket);
  }
  return segment;
}

void Network::discard_in_flight(End& end) {
  while (!end.in_flight.empty()) pop(end);
}

// Delivery.

void Network::record(const End& sender, const Segment& segment) {
  const std::uint64_t header[] = {digest_, now().us, sender.id, sender.to,
                                  static_cast<std::uint64_t>(segment.type)};
  digest_ = extend_digest(XXH3_64bits(header, sizeof header), segment.bytes);
  ++delivery_count_;
}

bool Network::should_drop(const End& sender) {
  if (sender.immediate || sender.receiver_closed || is_from_initiator(sender.id)) return false;
  return !dropped_replies_.extract({{sender.local_ip, sender.port}, sender.to}).empty();
}

void Network::deliver(StreamId stream) {
  End& sender = ends_.at(stream);
  if (connects_to_no_host(sender)) {
    File* const socket = find_socket(sender);
    reset(stream);
    if (socket != nullptr) socket->error = EHOSTUNREACH;
    return;
  }
  const Segment segment = pop(sender);
  if (segment.type == Segment::Type::data && should_drop(sender)) return reset(stream);
  record(sender, segment);
  receive(opposite(sender), segment);
  if (!sender.has_owner) erase_if_unused(stream);
}

void Network::receive(End& end, const Segment& segment) {
  using Type = Segment::Type;
  if (segment.type == Type::syn) return receive_syn(end);
  if (segment.type == Type::reset) return fail(end);
  if (end.sender_closed) {
    if (segment.type != Type::fin) send(end, Type::reset);
  } else if (File* const socket = find_socket(end)) {
    socket->state = File::State::connected;
    socket->end_of_input |= segment.type == Type::fin;
    kernel_->append(socket->input, segment.bytes.data(), segment.bytes.size());
    socket->input_work += static_cast<std::int64_t>(segment.work.us);
    (*kernel_)[socket->machine].has_new_peer_data |= !is_external(end);
    kernel_->notify(*socket);
  } else if (segment.type != Type::syn_ack) {
    end.input += segment.bytes;
    end.end_of_input |= segment.type == Type::fin;
    readable_.insert(end.id);
    if (!end.immediate) ++external_events_;
  }
}

void Network::receive_syn(End& end) {
  End& initiator = opposite(end);
  const auto listener = listeners_.find({end.local_ip, end.port});
  if (end.from == kExternalHost && end.to != kExternalHost) {
    accepted_.push_back({end.id, end.to, initiator.remote_ip, end.port});
    ++external_events_;
  } else if (listener == listeners_.end() || initiator.unroutable ||
             routes_.at(listener->first) != end.from) {
    end.sender_closed = initiator.receiver_closed = true;
    return send(end, Segment::Type::reset);
  } else {
    File& queue = (*kernel_)[listener->second];
    File& socket = kernel_->open(queue.machine, File::Kind::socket);
    socket.state = File::State::connected;
    socket.stream = end.id;
    socket.local_port = end.port;
    socket.remote_ip = initiator.local_ip;
    socket.remote_port = initiator.local_port;
    socket.peer = initiator.socket;
    end.socket = kernel_->ref(socket);
    if (File* const peer = find_socket(initiator)) peer->peer = end.socket;
    kernel_->append(queue.input, &end.socket, sizeof end.socket);
    kernel_->notify(queue);
  }
  end.has_owner = true;
  send(end, Segment::Type::syn_ack);
}

void Network::fail(End& end) {
  if (end.sender_closed) return;
  end.sender_closed = end.end_of_input = opposite(end).receiver_closed = true;
  if (File* const socket = find_socket(end)) {
    socket->error = socket->state == File::State::connecting ? ECONNREFUSED : ECONNRESET;
    kernel_->notify(*socket);
  } else if (end.has_owner) {
    readable_.insert(end.id);
    if (!end.immediate) ++external_events_;
  }
}

// Faults and control.

void Network::reset(StreamId stream) {
  for (const StreamId id : {stream, reverse(stream)}) {
    discard_in_flight(ends_.at(id));
    fail(ends_.at(id));
  }
  erase_if_unused(stream);
}

void Network::set_powered(HostId host, bool powered) {
  const bool changed = powered ? unpowered_.erase(host) > 0 : unpowered_.insert(host).second;
  if (changed) schedule_all();
}

Link Network::link(HostId from, HostId to) const {
  return find_or_default(links_, std::pair(from, to));
}

void Network::set_link(HostId from, HostId to, Link link) {
  links_[{from, to}] = link;
  schedule_all();
}

void Network::hold_port(std::uint16_t port, bool held) {
  held_ports_.erase(port);
  if (held) held_ports_.insert(port);
  schedule_all();
}

std::vector<const Stream*> Network::streams(HostId from, HostId to) const {
  std::vector<const Stream*> result;
  for (const auto& [id, end] : ends_) {
    if (end.from == from && end.to == to && !end.immediate) result.push_back(&end);
  }
  return result;
}

const Stream* Network::find_stream(StreamId stream) const { return find_or_null(ends_, stream); }

}  // namespace slotlab::sim::process
