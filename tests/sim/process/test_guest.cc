// Small programs for the tests of sim/process. The first argument selects one.
#include <arpa/inet.h>
#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>

extern "C" void spin_forever() {
  while (true) asm volatile("");
}

namespace {

const char* argument = "";
char buffer[100'000];
const sockaddr_in kServer = {AF_INET, htons(80), {htonl(INADDR_LOOPBACK)}, {}};

void show(const char* label, long result) {
  printf("%s: %ld %s\n", label, result, result < 0 ? strerror(errno) : "");
}

// The next three programs print the same on a real kernel.

void use_files() {
  if (chdir(argument) != 0) abort();
  show("mkdir", mkdir("d", 0700));
  show("no parent", open("e/f", O_CREAT | O_RDWR, 0600));
  const int file = open("d/f", O_CREAT | O_RDWR, 0600);
  show("exclusive", open("d/f", O_CREAT | O_EXCL | O_RDWR, 0600));
  show("write", write(file, "abcdef", 6));
  show("truncate", ftruncate(file, 2));
  show("write past the end", write(dup(file), "g", 1));
  show("append", write(open("./d/f", O_WRONLY | O_APPEND), "h", 1));
  show("rename", rename("d/f", "d/g"));
  show("old name", access("d/f", F_OK));
  DIR* const directory = opendir("d");
  while (const dirent* entry = readdir(directory)) {
    if (entry->d_name[0] != '.') puts(entry->d_name);
  }
  show("rmdir", rmdir("d"));
  show("unlink", unlink("d/g"));
  show("seek", lseek(file, -7, SEEK_END));
  while (read(file, buffer, 1) == 1) show("byte", buffer[0]);
  show("rmdir", rmdir("d"));
}

pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
pthread_cond_t turn_changed = PTHREAD_COND_INITIALIZER;
long turn = 0;
thread_local long own_turns = 0;

void* take_turns(void* parity) {
  pthread_mutex_lock(&mutex);
  for (; own_turns < 3; ++own_turns) {
    while (turn % 2 != (parity != nullptr)) pthread_cond_wait(&turn_changed, &mutex);
    usleep(100);
    printf("turn %ld, own turn %ld\n", turn++, own_turns);
    pthread_cond_signal(&turn_changed);
  }
  pthread_mutex_unlock(&mutex);
  return nullptr;
}

void* sleep_forever(void*) {
  while (true) sleep(1000);
}

void use_threads() {
  pthread_t partner, sleeper;
  pthread_create(&partner, nullptr, take_turns, &turn);
  pthread_create(&sleeper, nullptr, sleep_forever, nullptr);
  take_turns(nullptr);
  show("join", pthread_join(partner, nullptr));
  pthread_cancel(sleeper);
  show("join after cancel", pthread_join(sleeper, nullptr));
}

void use_children() {
  int ends[2], status = 0;
  show("pipe", pipe(ends));
  signal(SIGUSR1, [](int) { _exit(7); });
  const int child = fork();
  if (child == 0) {
    for (int i = 0; i < 10; ++i) show("write", write(ends[1], buffer, sizeof buffer));
    close(ends[1]);
    sleep_forever(nullptr);
  }
  close(ends[1]);
  long total = 0;
  while (const long count = read(ends[0], buffer, 999)) total += count;
  show("read", total);
  show("still running", waitpid(child, &status, WNOHANG));
  kill(child, SIGUSR1);
  show("reaped", waitpid(-1, &status, 0) == child);
  show("status", WEXITSTATUS(status));
  show("no children", waitpid(-1, &status, 0));
}

void print_time_and_entropy() {
  while (true) {
    long bits[2] = {};
    syscall(SYS_getrandom, bits, sizeof(long), 0);  // bypasses libc's wrapper
    if (fread(bits + 1, sizeof(long), 1, fopen("/dev/urandom", "r")) != 1) abort();
    printf("%ld %d %lx %lx\n", time(nullptr), getpid(), bits[0], bits[1]);
    sleep(3600);
  }
}

// Prints each small chunk that it receives, and replies with one byte.
void serve() {
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  if (bind(listener, reinterpret_cast<const sockaddr*>(&kServer), sizeof kServer) != 0) abort();
  listen(listener, 1);
  while (true) {
    const int client = accept(listener, nullptr, nullptr);
    long count = 0;
    while ((count = read(client, buffer, sizeof buffer)) > 0) {
      if (count < 100) printf("[%.*s]", static_cast<int>(count), buffer);
      send(client, "+", 1, 0);
    }
    printf("%s", count == 0 ? "end" : strerror(errno));
    close(client);
  }
}

int connect_to_server() {
  const int server = socket(AF_INET, SOCK_STREAM, 0);
  if (connect(server, reinterpret_cast<const sockaddr*>(&kServer), sizeof kServer) != 0)
    exit(errno);
  return server;
}

void send_periodically() {
  const int server = connect_to_server();
  while (write(server, "hello", 5) > 0) sleep(10);
  exit(errno);
}

void fill_socket() {
  const int server = connect_to_server(), epoll = epoll_create(1);
  fcntl(server, F_SETFL, O_NONBLOCK);
  long total = 0;
  for (long count = 0; (count = write(server, buffer, sizeof buffer)) > 0;) total += count;
  printf("%ld", total);
  epoll_event event = {EPOLLOUT, {}};
  epoll_ctl(epoll, EPOLL_CTL_ADD, server, &event);
  epoll_wait(epoll, &event, 1, -1);
}

void write_with_one_sync() {
  FILE* const log = fopen("log", "w");
  fputs("synced", log);
  fflush(log);
  fsync(fileno(log));
  rewind(log);
  fputs("overwritten", log);
  fclose(log);
  show("write", write(open("new", O_CREAT | O_WRONLY, 0600), "new", 3));
  rename("new", "config");
  sleep_forever(nullptr);
}

void wait_busily() {
  const time_t start = time(nullptr);
  while (time(nullptr) < start + 1) poll(nullptr, 0, 0);
  while (time(nullptr) < start + 2) continue;
}

// Imitates a server whose behaviour depends on the CPU's clock.
void fail_nondeterministically() {
  printf("# Guru Meditation: %llu\n", __builtin_ia32_rdtsc());
  abort();
}

void overflow_stack() {
  if (argument != nullptr) overflow_stack();
}

constexpr struct {
  const char* name;
  void (*run)();
} kPrograms[] = {
    {"files", use_files},
    {"threads", use_threads},
    {"children", use_children},
    {"entropy", print_time_and_entropy},
    {"serve", serve},
    {"send", send_periodically},
    {"fill", fill_socket},
    {"sync", write_with_one_sync},
    {"busy", wait_busily},
    {"overflow", overflow_stack},
    {"abort", abort},
    {"spin", spin_forever},
    {"create", [] { show("open", syscall(SYS_open, argument, O_CREAT | O_WRONLY, 0600)); }},
    {"--version", [] { puts("Redis server v=7.0.15"); }},
    {"-", fail_nondeterministically},
    {"exec", [] { execl("/bin/true", "true", nullptr); }},
};

}  // namespace

int main(int argc, char** argv) {
  setbuf(stdout, nullptr);
  if (argc > 2) argument = argv[2];
  for (const auto& program : kPrograms) {
    if (argc < 2 || strcmp(argv[1], program.name) != 0) continue;
    program.run();
    return 0;
  }
  return 2;
}
