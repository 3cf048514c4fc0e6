// Signals. The library owns the real handlers and calls those of the program. Signal masks are
// ignored, and a call that a handler interrupts is always restarted.
#include <initializer_list>

#include "sim/process/guest/guest.h"

// Unwinders recognize a signal frame by these exact instructions, and gdb also by the name.
asm(R"(
  .pushsection .text
  nop
  .globl __restore_rt
  .hidden __restore_rt
  .type __restore_rt, @function
__restore_rt:
  movq $15, %rax
  syscall
  .popsection
)");
extern "C" void __restore_rt();

namespace slotlab::sim::process::guest {

// The kernel's layout of struct sigaction.
struct SignalAction {
  using Handler = void (*)(int, siginfo_t*, void*);
  Handler handler;
  unsigned long flags;
  void (*restorer)();
  std::uint64_t mask;
};

namespace {

constexpr unsigned long kHasRestorer = 0x04000000;  // SA_RESTORER

SignalAction actions[65];

bool is_ignored(int signal) {
  if (actions[signal].handler != nullptr)
    return to_register(actions[signal].handler) == to_register(SIG_IGN);
  return signal == SIGCHLD || signal == SIGCONT || signal == SIGURG || signal == SIGWINCH;
}

// Also the real handler of hardware faults, which cannot be ignored.
void handle_signal(int signal, siginfo_t* info, void* context) {
  if (info->si_code > 0 && fault_address == nullptr) {
    fault_address =
        reinterpret_cast<void*>(static_cast<ucontext_t*>(context)->uc_mcontext.gregs[REG_RIP]);
  }
  const SignalAction action = actions[signal];
  if (action.handler == nullptr || is_ignored(signal)) terminate(GuestOutcome::signaled, signal);
  if ((action.flags & SA_RESETHAND) != 0) actions[signal] = {};
  const bool was_in_system_call = in_system_call;
  in_system_call = false;
  action.handler(signal, info, context);
  in_system_call = was_in_system_call;
}

void handle_trapped_call(int, siginfo_t* info, void* context) {
  greg_t* const registers = static_cast<ucontext_t*>(context)->uc_mcontext.gregs;
  registers[REG_RAX] = simulate({info->si_syscall,
                                 {registers[REG_RDI], registers[REG_RSI], registers[REG_RDX],
                                  registers[REG_R10], registers[REG_R8], registers[REG_R9]},
                                 context});
}

void handle_cpu_limit(int, siginfo_t*, void*) {
  if (start_busy_period()) return;
  hang_detected = true;
  if (!in_system_call) terminate(GuestOutcome::hung, 0);
}

// SA_NODEFER keeps the real mask empty, so that threads can be switched inside a handler.
void install_handler(int signal, SignalAction::Handler handler) {
  const SignalAction action{handler, SA_SIGINFO | SA_NODEFER | kHasRestorer, __restore_rt, 0};
  call_native(SYS_rt_sigaction, signal, &action, 0, sizeof action.mask);
}

}  // namespace

void install_signal_handlers() {
  for (const int signal : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP})
    install_handler(signal, handle_signal);
  install_handler(SIGSYS, handle_trapped_call);
  install_handler(SIGXCPU, handle_cpu_limit);
  const std::uint64_t empty_mask = 0;
  call_native(SYS_rt_sigprocmask, SIG_SETMASK, &empty_mask, 0, sizeof empty_mask);
}

void raise_signal(int signal, ucontext_t* context) {
  if (is_ignored(signal)) return;
  if (signal == SIGSTOP) fail_simulation("SIGSTOP is not simulated");
  siginfo_t info = {};
  info.si_signo = signal;
  info.si_code = SI_TKILL;
  info.si_pid = task->pid;
  ucontext_t empty = {};
  handle_signal(signal, &info, context != nullptr ? context : &empty);
}

long sys_rt_sigaction(int signal, const SignalAction* action, SignalAction* previous) {
  if (!is_signal(signal) || signal == SIGKILL || signal == SIGSTOP) return -EINVAL;
  const SignalAction old = actions[signal];
  if (action != nullptr) actions[signal] = *action;
  if (previous != nullptr) *previous = old;
  return 0;
}

long sys_kill(int pid, int signal) {
  if (signal != 0 && !is_signal(signal)) return -EINVAL;
  if (pid == task->pid) {
    if (signal != 0) raise_signal(signal, trap_context);
    return 0;
  }
  for (const Task::Child& child : task->children) {
    if (child.pid == 0 || child.pid != pid) continue;
    if (child.task && signal != 0) kernel()[child.task].pending_signals |= signal_bit(signal);
    ++machine().changes;
    return 0;
  }
  fail_simulation("a process can signal only itself and its children");
}

}  // namespace slotlab::sim::process::guest
