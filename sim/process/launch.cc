#include "sim/process/launch.h"

#include <elf.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "sim/base/printable.h"
#include "sim/process/control_block.h"
#include "sim/process/embedded.h"
#include "sim/process/guest_pool.h"

namespace slotlab::sim::process {
namespace {

constexpr long kCloseRangeCall = 436;  // missing from older kernel headers

template <class T>
bool read_at(std::ifstream& file, std::uint64_t offset, T& out) {
  file.seekg(static_cast<std::streamoff>(offset));
  return file.read(reinterpret_cast<char*>(&out), sizeof out).good();
}

// Any other kind of executable would ignore LD_PRELOAD and run outside the simulation.
void require_glibc_executable(const std::string& path) {
  const auto fail = [&](const char* reason) {
    throw SimulationError(printable(path) + ": " + reason);
  };
  if (access(path.c_str(), R_OK | X_OK) != 0)
    throw_system_error("cannot execute " + printable(path));
  if (!std::filesystem::is_regular_file(path)) fail("not a regular file; specify the executable");
  std::ifstream file(path, std::ios::binary);
  Elf64_Ehdr header = {};
  if (!read_at(file, 0, header) || std::memcmp(header.e_ident, ELFMAG, SELFMAG) != 0) {
    fail("not an ELF executable; specify the binary itself, not a script");
  }
  if (header.e_machine != EM_X86_64) fail("not an x86-64 executable");
  for (std::size_t i = 0; i < header.e_phnum; ++i) {
    Elf64_Phdr segment = {};
    if (!read_at(file, header.e_phoff + i * sizeof segment, segment)) fail("the file is truncated");
    if (segment.p_type != PT_INTERP) continue;
    std::string interpreter;
    std::getline(file.seekg(static_cast<std::streamoff>(segment.p_offset)), interpreter, '\0');
    if (interpreter.ends_with("/ld-linux-x86-64.so.2")) return;
  }
  fail("not dynamically linked with glibc; rebuild it without -static or musl");
}

// GCC names the array of a function's arc counters "__gcov0.FUNCTION". Unlike the data structures
// of libgcov, that has not changed between its releases.
// SOURCE: GCC 12, build_var in gcc/coverage.cc.
std::vector<Counter> list_counters(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  Elf64_Ehdr header = {};
  read_at(file, 0, header);
  const auto read_section = [&](std::size_t index) {
    Elf64_Shdr section = {};
    read_at(file, header.e_shoff + index * sizeof section, section);
    return section;
  };
  std::vector<Counter> counters;
  for (std::size_t i = 0; i < header.e_shnum; ++i) {
    const Elf64_Shdr table = read_section(i);
    if (table.sh_type != SHT_SYMTAB) continue;
    const Elf64_Shdr names = read_section(table.sh_link);
    Elf64_Sym symbol = {};
    for (std::size_t at = 0; at < table.sh_size && read_at(file, table.sh_offset + at, symbol);
         at += sizeof symbol) {
      char prefix[8] = {};
      if (ELF64_ST_TYPE(symbol.st_info) != STT_OBJECT) continue;
      read_at(file, names.sh_offset + symbol.st_name, prefix);
      file.clear();  // the name may be the last bytes of the file
      if (std::string_view(prefix, sizeof prefix) != "__gcov0.") continue;
      for (std::size_t byte = 0; byte < symbol.st_size; byte += sizeof(std::uint64_t))
        counters.push_back({.offset = symbol.st_value + byte - header.e_entry, .total = 0});
    }
  }
  return counters;
}

template <class T>
std::string_view view_bytes(std::span<const T> items) {
  return {reinterpret_cast<const char*>(items.data()), items.size_bytes()};
}

struct LibraryFile : MemoryFile {
  LibraryFile() : MemoryFile("slotlab-guest") { append(view_bytes(guest_library())); }
};

std::vector<char*> to_pointers(std::vector<std::string>& strings) {
  std::vector<char*> pointers;
  for (std::string& text : strings) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

struct ExecArguments {
  const char* path;
  char** argv;
  char** environment;
  int descriptors[kCoverageDescriptor + 1];
  volatile int error = 0;
};

// Runs after vfork(), so it only makes system calls. Returns if the program cannot be executed.
void exec_guest(const ExecArguments& exec) {
  setsid();  // Ctrl-C is for the coordinator
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  personality(ADDR_NO_RANDOMIZE);  // containers may forbid this; it rarely matters
  const rlimit core{0, 0}, stack{8 << 20, 8 << 20};
  setrlimit(RLIMIT_CORE, &core);
  setrlimit(RLIMIT_STACK, &stack);
  for (int i = 0; i <= kCoverageDescriptor; ++i) {
    if (dup2(exec.descriptors[i], i) < 0) return;
  }
  syscall(kCloseRangeCall, kCoverageDescriptor + 1, ~0U, 0);
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 || chdir("/proc/self/fd") != 0) return;
  execve(exec.path, exec.argv, exec.environment);
}

// The cost of fork() would grow with the coordinator's memory.
[[gnu::noinline]] int spawn_guest(ExecArguments& exec) {
  const int pid = vfork();
  if (pid != 0) return pid;
  exec_guest(exec);
  exec.error = errno;
  _exit(127);
}

}  // namespace

void throw_system_error(const std::string& action) {
  throw SimulationError(action + ": " + std::generic_category().message(errno));
}

MemoryFile::MemoryFile(const char* label) {
  const int created = memfd_create(label, MFD_CLOEXEC);
  if (created >= 0) {
    // Stay above the numbers that exec_guest() assigns.
    descriptor_ = fcntl(created, F_DUPFD_CLOEXEC, kCoverageDescriptor + 1);
    ::close(created);
  }
  if (descriptor_ < 0) throw_system_error("cannot create a file in memory");
}

MemoryFile::~MemoryFile() { ::close(descriptor_); }

std::string MemoryFile::read() const {
  struct stat status = {};
  fstat(descriptor_, &status);
  std::string text(static_cast<std::size_t>(status.st_size), '\0');
  return pread(descriptor_, text.data(), text.size(), 0) < 0 ? "" : text;
}

void MemoryFile::append(std::string_view bytes) {
  if (::write(descriptor_, bytes.data(), bytes.size()) != std::ssize(bytes))
    throw_system_error("cannot write a file in memory");
}

std::shared_ptr<Coverage> track_coverage(const std::string& path) {
  require_glibc_executable(path);
  const std::vector<Counter> counters = list_counters(path);
  if (counters.empty()) return nullptr;
  const auto coverage = std::make_shared<Coverage>();
  coverage->counters.append(view_bytes(std::span(counters)));
  coverage->counter_count = counters.size();
  return coverage;
}

int launch(const Program& program, const MemoryFile& shared_memory,
           const MemoryFile& loader_output) {
  static const LibraryFile library;
  require_glibc_executable(program.path);
  const std::string path = std::filesystem::absolute(program.path).string();
  std::vector<std::string> args = program.args;
  std::vector<std::string> environment;  // nothing is inherited
  // A path with the process ID would differ between runs, and gdb would misread /proc/self.
  environment.push_back(fmt::format("LD_PRELOAD=./{}", kLibraryDescriptor));
  // Restartable sequences belong to a kernel thread, which the simulated threads share.
  environment.emplace_back("GLIBC_TUNABLES=glibc.pthread.rseq=0");
  environment.emplace_back("TZ=UTC0");
  // The .gcda files of a guest are /dev/null, about which libgcov would complain in its log.
  environment.emplace_back("GCOV_ERROR_FILE=/dev/null");
  std::vector<char*> argv = to_pointers(args), variables = to_pointers(environment);
  const int output = loader_output.descriptor();
  const int counters = program.coverage ? program.coverage->counters.descriptor() : output;
  ExecArguments exec{
      path.c_str(),
      argv.data(),
      variables.data(),
      {output, output, output, library.descriptor(), shared_memory.descriptor(), counters}};
  const int pid = spawn_guest(exec);
  if (pid < 0) throw_system_error("cannot create a process");
  if (exec.error == 0) return pid;
  waitpid(pid, nullptr, 0);
  errno = exec.error;
  throw_system_error("cannot execute " + printable(path));
}

}  // namespace slotlab::sim::process
