// Tracks which open inputs a computation reads. An input is open if a caller repeats a search with
// several of its values. The searches then differ only from where a run first reads it.
//
// The model calls note_read(). A cache must keep the inputs with each result, and note them again
// whenever it is used.
#pragma once

#include <cstdint>
#include <utility>

namespace slotlab::sim {

using OpenInputs = std::uint16_t;  // a set with one bit for each input; the model numbers them
inline constexpr OpenInputs kAllInputs = UINT16_MAX;

// Collects what this thread reads during its lifetime. An enclosing watch sees that too.
class InputWatch {
 public:
  InputWatch() : outer_(std::exchange(read_, 0)) {}
  ~InputWatch() { note_read(outer_); }
  InputWatch(const InputWatch&) = delete;
  InputWatch& operator=(const InputWatch&) = delete;

  // REQUIRES: no other watch is nested in this one at present.
  OpenInputs inputs() const { return read_; }
  void discard() { read_ = 0; }  // Hides them from the enclosing watch.

  static void note_read(OpenInputs inputs) {
    if (inputs != 0) [[unlikely]]
      read_ |= inputs;
  }

 private:
  static inline constinit thread_local OpenInputs read_ = 0;
  const OpenInputs outer_;
};

// A cached result, with the inputs on which it depends.
template <class T>
struct Watched {
  T value = {};
  OpenInputs inputs = 0;

  const T& read() const {
    InputWatch::note_read(inputs);
    return value;
  }
};

template <class Function>
auto watch_inputs(const Function& compute) -> Watched<decltype(compute())> {
  const InputWatch watch;
  return {compute(), watch.inputs()};
}

}  // namespace slotlab::sim
