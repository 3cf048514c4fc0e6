#include "models/node/event_loop.h"

#include <algorithm>

#include "models/node/lag.h"
#include "models/protocol/command.h"
#include "models/protocol/packet.h"
#include "sim/base/assert.h"
#include "sim/random/random.h"

namespace slotlab::node {
namespace {

// MIGRATE writes to its socket at once. A call between nodes, and its reply, stand for a whole
// handshake or a closed connection, and are atomic.
bool waits_for_end_of_iteration(const sim::Output& output) {
  if (output.kind == sim::Output::Kind::send) return output.stream != protocol::kData;
  return sim::cast_message<protocol::ReplyMessage>(*output.message) != nullptr;
}

bool is_packet(const sim::Output& output) {
  return sim::cast_message<protocol::Packet>(*output.message) != nullptr;
}

// SOURCE: Redis 8.8.0, the default of `hz`. The nodes tick independently of each other.
sim::Instant find_next_tick(const Context& context) {
  constexpr std::uint64_t kPeriodUs = sim::milliseconds(100).us;
  const std::uint64_t phase = sim::Random(context.settings.random_seed.value())
                                  .stream(context.settings.directory[context.me()].name)
                                  .recorded_in(context.settings.draws, "ticks")
                                  .below(kPeriodUs);
  const std::uint64_t now = context.settings.clock().us;
  return {now + kPeriodUs - (now + phase) % kPeriodUs};
}

}  // namespace

void defer_work(Context& context) {
  if (context.loop != nullptr) context.loop->work.take_flags(context.todo);
}

void defer_work_to_next_iteration(Context& context) {
  context.loop != nullptr ? context.loop->next_work.take_flags(context.todo)
                          : defer_work_if_lagging(context);
}

void hold_outputs(Context& context) {
  if (context.loop == nullptr) return;
  EventLoopState& loop = *context.loop;
  if (!loop.wakeup && !loop.save_end && loop.work == LoopWork() && loop.next_work == LoopWork())
    return loop.unflushed_deletions.clear();
  std::erase_if(context.effects.outputs, [&](const sim::Output& output) {
    const bool waits = waits_for_end_of_iteration(output);
    if (waits) loop.unsent.push_back(output);
    return waits;
  });
  loop.wakeup = loop.save_end ? sim::Wakeup{*loop.save_end, /*is_busy=*/true} : sim::Wakeup{};
}

void begin_save(Context& context, bool fsync) {
  SIM_ASSERT(context.loop != nullptr);
  EventLoopState& loop = *context.loop;
  const sim::Instant start =
      std::max(context.settings.clock(), loop.save_end.value_or(sim::Instant{}));
  loop.save_end = start + context.settings.sample_save_time(fsync);
  context.todo.save = loop.work.save = false;
  if (fsync) context.todo.fsync = loop.work.fsync = false;
}

void end_iteration(Context& context) {
  SIM_ASSERT(context.loop != nullptr && context.loop->has_read_flags);
  EventLoopState& loop = *context.loop;
  if (loop.save_end) return hold_outputs(context);
  std::vector<sim::Output>& outputs = context.effects.outputs;
  outputs.insert(outputs.begin(), std::make_move_iterator(loop.unsent.begin()),
                 std::make_move_iterator(loop.unsent.end()));
  loop.unsent.clear();
  loop.unflushed_deletions.clear();
  loop.has_read_flags = false;
  loop.work.take_flags(loop.next_work);
  loop.wakeup.reset();
  if (loop.work == LoopWork()) return;
  loop.wakeup = {std::ranges::any_of(outputs, is_packet) ? sim::Instant{}
                                                         : find_next_tick(context)};
}

}  // namespace slotlab::node
