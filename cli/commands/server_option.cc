#include "cli/commands/server_option.h"

#include "cli/interrupt.h"
#include "models/scenario/server_options.h"

namespace slotlab::cli {

CLI::Option* add_server(CLI::App& command, std::vector<std::string>& values,
                        const std::string& purpose) {
  return command
      .add_option("--server", values,
                  purpose + "; repeat with NAME= for each binary that the scenario names")
      ->type_name("[NAME=]PATH")
      ->allow_extra_args(false);
}

backend::ServerBinaries load_servers(const std::vector<std::string>& values) {
  std::map<std::string, std::string> paths;
  for (const std::string& value : values) {
    const std::string prefix = value.substr(0, value.find('='));
    const bool has_name = prefix != value && scenario::is_binary_name(prefix);
    const std::string name = has_name && prefix != "default" ? prefix : "";
    const std::string path = has_name ? value.substr(prefix.size() + 1) : value;
    if (path.empty()) throw InputError("--server: expected the path of a server binary");
    if (!paths.emplace(name, path).second) {
      throw InputError(
          name.empty()
              ? "--server: there can be only one default binary; give the others as NAME=PATH"
              : "--server: " + quote_input(name) + " is given twice");
    }
  }
  if (!paths.empty() && !paths.contains("")) {
    throw InputError("--server: there is no default binary; add --server PATH without a name");
  }
  backend::ServerBinaries binaries;
  for (const auto& [name, path] : paths)
    binaries[name] = backend::validate_server(path, &Interrupt::flag());
  return binaries;
}

}  // namespace slotlab::cli
