// Emulates mmap() and getrusage() on WebAssembly linear memory. munmap() frees a whole mapping when
// given its start address, and otherwise does nothing. sim/os/memory.cc aligns a large mapping to
// 2 MiB by unmapping its first part, which would free all of it, so mmap() returns it aligned.
#include <sys/mman.h>
#include <sys/resource.h>
#include <time.h>

#include <cstdlib>
#include <cstring>
#include <set>

namespace {

constexpr size_t kWasmPageSize = 65536;  // bytes
constexpr size_t kHugePageSize = size_t{2} << 20;

std::set<void*>& mappings() {
  static std::set<void*> all;
  return all;
}

}  // namespace

extern "C" {

void* mmap(void* /*address*/, size_t bytes, int /*protection*/, int /*flags*/, int /*fd*/,
           off_t /*offset*/) {
  const size_t alignment = bytes >= kHugePageSize ? kHugePageSize : 64;
  void* const address =
      std::aligned_alloc(alignment, (bytes + alignment - 1) / alignment * alignment);
  if (address == nullptr) return MAP_FAILED;
  std::memset(address, 0, bytes);
  mappings().insert(address);
  return address;
}

int munmap(void* address, size_t /*bytes*/) {
  if (mappings().erase(address) > 0) std::free(address);
  return 0;
}

// A browser has no CPU clock, so the elapsed time is reported as user time.
int getrusage(int /*who*/, rusage* usage) {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  usage->ru_utime = {.tv_sec = now.tv_sec, .tv_usec = static_cast<suseconds_t>(now.tv_nsec / 1000)};
  usage->ru_stime = {};
  usage->ru_maxrss = static_cast<long>(__builtin_wasm_memory_size(0) * (kWasmPageSize / 1024));
  return 0;
}

// Thread-local destructors never run, because the only thread never exits.
int __cxa_thread_atexit(void (*)(void*), void*, void*) { return 0; }

// Debian's compiler-rt (__umodti3) uses a stack protector, which Debian's wasi-libc lacks.
unsigned long __stack_chk_guard = 0xff0a0d00;
void __stack_chk_fail() { std::abort(); }
}
