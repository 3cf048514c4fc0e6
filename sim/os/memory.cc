#include "sim/os/memory.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <new>
#include <string>

namespace slotlab::os {
namespace {

std::uint64_t round_up_to_huge_page(std::uint64_t bytes) {
  return (bytes + kHugePage - 1) & ~(kHugePage - 1);
}

#ifdef __linux__
// Returns the number that follows `label` in a file, times `unit`, or else UINT64_MAX.
std::uint64_t read_size(const char* path, std::string_view label, std::uint64_t unit) {
  std::ifstream file(path);
  for (std::string word; word != label && file;) file >> word;
  std::uint64_t number = 0;
  return file >> number ? number * unit : UINT64_MAX;
}
#endif

}  // namespace

void* map_zeroed(std::uint64_t bytes) {
  const bool huge = bytes >= kHugePage;
  const std::uint64_t rounded = round_up_to_huge_page(bytes);
  int flags = MAP_PRIVATE | MAP_ANONYMOUS;
#ifdef MAP_NORESERVE
  flags |= MAP_NORESERVE;
#endif
  void* const area =
      mmap(nullptr, huge ? rounded + kHugePage : bytes, PROT_READ | PROT_WRITE, flags, -1, 0);
  if (area == MAP_FAILED) throw std::bad_alloc();
  if (!huge) return area;
  // Unmap the padding before and after the aligned region.
  const std::uint64_t padding =
      (kHugePage - reinterpret_cast<std::uintptr_t>(area) % kHugePage) % kHugePage;
  char* const aligned = static_cast<char*>(area) + padding;
  if (padding != 0) munmap(area, padding);
  munmap(aligned + rounded, kHugePage - padding);
#ifdef MADV_HUGEPAGE
  madvise(aligned, rounded, MADV_HUGEPAGE);
#endif
  return aligned;
}

void unmap(void* area, std::uint64_t bytes) {
  if (area != nullptr) munmap(area, bytes >= kHugePage ? round_up_to_huge_page(bytes) : bytes);
}

void discard_pages([[maybe_unused]] void* first, [[maybe_unused]] std::uint64_t bytes) {
#ifdef MADV_DONTNEED
  madvise(first, bytes, MADV_DONTNEED);
#endif
}

std::uint64_t peak_memory_bytes() {
#ifdef __APPLE__
  constexpr std::uint64_t kUnitBytes = 1;
#else
  constexpr std::uint64_t kUnitBytes = 1024;
#endif
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return static_cast<std::uint64_t>(usage.ru_maxrss) * kUnitBytes;
}

std::uint64_t resident_bytes() {
#ifdef __linux__
  static const int file = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);  // kept open for reuse
  char text[128];
  const ssize_t size = pread(file, text, sizeof(text) - 1, 0);
  text[std::max<ssize_t>(size, 0)] = '\0';
  unsigned long pages = 0;
  const int found = std::sscanf(text, "%*u %lu", &pages);
  return found == 1 ? pages * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE)) : 0;
#else
  return 0;
#endif
}

std::uint64_t available_bytes() {
#ifdef __linux__
  const std::uint64_t limit = read_size("/sys/fs/cgroup/memory.max", "", 1);
  return std::min(read_size("/proc/meminfo", "MemAvailable:", 1024),
                  limit - std::min(limit, resident_bytes()));
#else
  return UINT64_MAX;
#endif
}

}  // namespace slotlab::os
