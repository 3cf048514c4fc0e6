// Semantics of sends, calls, replies and dropped replies within one event. The simulator (World)
// and the model checker (SuccessorBuilder) share this code, so every simulated run is a path in the
// state graph.
#pragma once

#include "sim/system/actor.h"

namespace slotlab::sim {

// Tracks the dropping of one reply within an event. `Call` is Output or InternedOutput.
template <class Call>
struct ReplyLoss {
  bool pending = false;        // the next reply is dropped
  const Call* call = nullptr;  // the call that this reply belongs to
};

// Dispatches the outputs of one handler of `actor` in order and depth-first: a call and its
// consequences complete before the next output. Returns false as soon as send(), deliver_now() or
// fail_call() does. `host` provides:
//
//   send(actor, output)               enqueues a message, or drops it if it cannot be enqueued
//   is_reachable(actor, to)           whether a call can be delivered
//   is_alive(to)                      whether a reply can be delivered
//   deliver_now(actor, output, loss)  runs the receiver's handler and dispatches its outputs
//   fail_call(caller, call, loss)     runs Process::on_call_failed() and dispatches its outputs
template <class Host, class Outputs, class Call>
bool dispatch_outputs(Host& host, ActorId actor, const Outputs& outputs, ReplyLoss<Call>& loss) {
  for (const Call& output : outputs) {
    bool ok = true;
    switch (output.kind) {
      case Output::Kind::send:
        ok = host.send(actor, output);
        break;
      case Output::Kind::call:
        if (!host.is_reachable(actor, output.to)) {
          ok = host.fail_call(actor, output, loss);
          break;
        }
        if (loss.pending) loss.call = &output;
        ok = host.deliver_now(actor, output, loss);
        if (ok && loss.pending) {  // the callee deferred its reply; the call fails now
          loss.pending = false;
          ok = host.fail_call(actor, output, loss);
        }
        break;
      case Output::Kind::reply:
        if (output.to == kNoActor || !host.is_alive(output.to)) break;
        if (loss.pending) {
          loss.pending = false;
          ok = host.fail_call(output.to, *loss.call, loss);
        } else {
          ok = host.deliver_now(actor, output, loss);
        }
        break;
    }
    if (!ok) return false;
  }
  return true;
}

}  // namespace slotlab::sim
