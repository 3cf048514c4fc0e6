// A thread gets the lowest free index on first use and releases it when it exits.
#include "sim/search/read_mostly_lock.h"

#include <thread>

#include "sim/base/assert.h"

namespace slotlab::sim {

namespace {

std::mutex plan_mutex;
std::array<bool, kSeats> plan_taken{};

struct Ticket {
  unsigned seat = 0;
  Ticket() {
    const std::lock_guard lock(plan_mutex);
    while (seat < kSeats && plan_taken[seat]) ++seat;
    SIM_ASSERT(seat < kSeats, "too many reader threads");
    plan_taken[seat] = true;
  }
  ~Ticket() {
    const std::lock_guard lock(plan_mutex);
    plan_taken[seat] = false;
  }
  Ticket(const Ticket&) = delete;
  Ticket& operator=(const Ticket&) = delete;
};

}  // namespace

unsigned take_seat() {
  thread_local const Ticket ticket;
  seat_of_this_thread = ticket.seat;
  return ticket.seat;
}

void ReadMostlyLock::lock() {
  writers_.lock();
  writing_.store(true);
  for (Seat& seat : seats_) {
    // Readers hold the lock for about a microsecond, so spin briefly before yielding.
    for (unsigned look = 0; look < 1000 && seat.reading.load(); ++look) {
    }
    while (seat.reading.load()) std::this_thread::yield();
  }
}

void ReadMostlyLock::unlock() {
  writing_.store(false);
  writing_.notify_all();
  writers_.unlock();
}

}  // namespace slotlab::sim
