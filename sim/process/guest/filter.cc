// The seccomp filter. A program can manage its own memory; every other system call raises SIGSYS
// and is simulated. The library itself can make a few more calls, from one instruction.
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/mman.h>

#include <initializer_list>

#include "sim/process/guest/guest.h"

asm(R"(
  .pushsection .text
  .globl native_syscall, native_syscall_return
  .hidden native_syscall, native_syscall_return
  .type native_syscall, @function
native_syscall:
  .cfi_startproc
  mov %rdi, %rax
  mov 0(%rsi), %rdi
  mov 16(%rsi), %rdx
  mov 24(%rsi), %r10
  mov 32(%rsi), %r8
  mov 40(%rsi), %r9
  mov 8(%rsi), %rsi
  syscall
native_syscall_return:
  ret
  .cfi_endproc
  .popsection
)");
extern "C" const char native_syscall_return[];

namespace slotlab::sim::process::guest {
namespace {

// Builds a classic BPF program in which each test is followed by the return that it guards.
class FilterBuilder {
 public:
  void load(std::uint32_t offset) { add({BPF_LD | BPF_W | BPF_ABS, 0, 0, offset}); }
  void finish(std::uint32_t action) { add({BPF_RET | BPF_K, 0, 0, action}); }

  void require(std::uint32_t offset, std::uint32_t value, std::uint32_t otherwise) {
    load(offset);
    add({BPF_JMP | BPF_JEQ | BPF_K, 1, 0, value});
    finish(otherwise);
  }

  void allow(std::initializer_list<std::uint32_t> numbers) {
    load(offsetof(seccomp_data, nr));
    for (const std::uint32_t number : numbers) {
      add({BPF_JMP | BPF_JEQ | BPF_K, 0, 1, number});
      finish(SECCOMP_RET_ALLOW);
    }
  }

  void allow_anonymous_mmap() {
    load(offsetof(seccomp_data, nr));
    add({BPF_JMP | BPF_JEQ | BPF_K, 0, 3, SYS_mmap});
    load(offsetof(seccomp_data, args[3]));
    add({BPF_JMP | BPF_JSET | BPF_K, 0, 1, MAP_ANONYMOUS});
    finish(SECCOMP_RET_ALLOW);
  }

  sock_fprog program() { return {size_, code_}; }

 private:
  void add(sock_filter instruction) { code_[size_++] = instruction; }

  sock_filter code_[96];
  unsigned short size_ = 0;
};

}  // namespace

void install_filter() {
  constexpr std::uint32_t kAddress = offsetof(seccomp_data, instruction_pointer);
  const long address = to_register(native_syscall_return);
  FilterBuilder filter;
  filter.require(offsetof(seccomp_data, arch), AUDIT_ARCH_X86_64, SECCOMP_RET_KILL_PROCESS);
  filter.allow({SYS_rt_sigreturn, SYS_brk, SYS_munmap, SYS_mremap, SYS_mprotect, SYS_madvise});
  filter.allow_anonymous_mmap();
  filter.require(kAddress, static_cast<std::uint32_t>(address), SECCOMP_RET_TRAP);
  filter.require(kAddress + 4, static_cast<std::uint32_t>(address >> 32), SECCOMP_RET_TRAP);
  filter.allow({SYS_futex, SYS_arch_prctl, SYS_clone, SYS_prctl, SYS_getppid, SYS_exit_group,
                SYS_restart_syscall});
  filter.allow({SYS_open, SYS_pread64, SYS_fstat, SYS_mmap, SYS_close});  // for shared libraries
  filter.finish(SECCOMP_RET_KILL_PROCESS);
  const sock_fprog program = filter.program();
  if (call_native(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program) !=
      0) {
    fail_simulation("cannot install a seccomp filter; Linux 4.17 or later is required");
  }
}

}  // namespace slotlab::sim::process::guest
