#include "tools/cli/web/server/browser.h"

#include <fcntl.h>
#include <spawn.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>

#include "sim/base/input_error.h"
#include "tools/cli/report/output.h"
#include "tools/cli/web/server/render_page.h"

extern char** environ;

namespace slotlab::cli {

bool open_in_browser(const std::string& location) {
#ifdef __APPLE__
  std::string program = "open";
#else
  std::string program = "xdg-open";
#endif
  // The browser must neither use the terminal nor receive its Ctrl-C.
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  for (const int descriptor : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    posix_spawn_file_actions_addopen(&files, descriptor, "/dev/null", O_RDWR, 0);
  }
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  std::string argument = location;
  char* const args[] = {program.data(), argument.data(), nullptr};
  pid_t child = 0;
  const int error = posix_spawnp(&child, args[0], &files, &attributes, args, environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  return error == 0;
}

std::string choose_page_path() {
  std::error_code error;
  std::string directory = (std::filesystem::temp_directory_path(error) / "page-").string();
  directory.append(6, 'X');  // mkdtemp() replaces these characters
  if (error || ::mkdtemp(directory.data()) == nullptr) {
    throw InputError("cannot create a temporary directory; name a file with --out");
  }
  return directory + "/slotlab.html";
}

void open_answer_page(const CheckResult& check) { open_page(render_answer_page(check)); }

void open_page(const std::string& page) {
  const std::string path = choose_page_path();
  write_file("--open", path, kPageFile, page);
  write_err(open_in_browser(path) ? "slotlab: opening " + path + "\n"
                                  : "slotlab: cannot start a browser; open " + path + " in one\n");
}

}  // namespace slotlab::cli
