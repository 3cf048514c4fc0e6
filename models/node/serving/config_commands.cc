// CONFIG, for the options that cluster tools and client set-up use.
// SOURCE: Redis 7.0.15, src/config.c.
#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>
#include <variant>

#include "models/node/replies.h"
#include "models/node/served_settings.h"
#include "models/node/serving/commands.h"
#include "sim/base/input_error.h"

namespace slotlab::node {
namespace {

constexpr std::uint64_t kMaxOptionValue = 86'400'000;

// A copy of everything that CONFIG can change, so that a failed command changes nothing.
struct EditableConfig {
  NodeSettings settings;
  ServedSettings served;
  bool no_failover = false, is_out_of_memory = false;
};

// The model does not count bytes, so its limit is either 0, which means none, or 1.
struct MemoryLimit {
  bool* is_exceeded;
};

struct DurationOption {
  sim::Duration* value;
  sim::Duration unit;
};

struct ConfigOption {
  std::string_view name;
  // A plain string is the only value that the model implements.
  std::variant<std::string, std::string*, bool*, std::uint16_t*, DurationOption, MemoryLimit> value;
  Release since = Release::redis_3_0;
};

EditableConfig copy_config(Context& context) {
  const NodeSettings& settings = context.new_settings ? *context.new_settings : context.settings;
  return {settings, settings.served ? *settings.served : ServedSettings{},
          context.my_record().no_failover, context.memory().is_out_of_memory};
}

// The result points into `config`.
std::vector<ConfigOption> list_options(EditableConfig& config, NodeId me) {
  using namespace std::string_literals;
  constexpr Release k70 = Release::redis_7_0;
  NodeSettings& settings = config.settings;
  const protocol::Identity& identity = settings.directory[me];
  std::vector<ConfigOption> options = {
      {"appendonly", settings.persist_keys ? "yes"s : "no"s},
      {"bind", identity.ip},
      {"cluster-allow-reads-when-down", &settings.reads_when_down, k70},
      {"cluster-allow-replica-migration", &settings.allow_replica_migration, k70},
      {"cluster-announce-hostname", identity.hostname, k70},
      {"cluster-announce-ip", ""s, k70},
      {"cluster-announce-port", "0"s, k70},
      {"cluster-databases", "1"s, Release::valkey_9},
      {"cluster-enabled", "yes"s},
      {"cluster-migration-barrier", "1"s},
      {"cluster-node-timeout", DurationOption{&settings.node_timeout, sim::milliseconds(1)}},
      {"cluster-port", "0"s, k70},
      {"cluster-preferred-endpoint-type", config.served.prefer_hostnames ? "hostname"s : "ip"s,
       k70},
      {"cluster-replica-no-failover", &config.no_failover, k70},
      {"cluster-replica-validity-factor", &settings.replica_validity_factor, k70},
      {"cluster-require-full-coverage", &settings.full_coverage},
      {"cluster-slave-no-failover", &config.no_failover, k70},
      {"databases", "16"s},
      {"maxmemory", MemoryLimit{&config.is_out_of_memory}},
      {"maxmemory-policy", "noeviction"s},
      {"min-replicas-to-write", "0"s, k70},
      {"notify-keyspace-events", ""s},
      {"port", std::to_string(identity.port)},
      {"repl-diskless-sync-delay", std::to_string(settings.sync_delay.us / sim::seconds(1).us)},
      {"repl-timeout", DurationOption{&settings.replication_timeout, sim::seconds(1)}},
      {"requirepass", &config.served.password},
      {"save", settings.has_save_points ? "3600 1 300 100 60 10000"s : ""s},
      {"timeout", "0"s},
  };
  std::erase_if(options, [&](const ConfigOption& option) {
    return !settings.dialect.descends_from(option.since);
  });
  return options;
}

struct OptionFormatter {
  std::string operator()(const std::string& fixed) const { return fixed; }
  std::string operator()(const std::string* text) const { return *text; }
  std::string operator()(const bool* flag) const { return *flag ? "yes" : "no"; }
  std::string operator()(const std::uint16_t* number) const { return std::to_string(*number); }
  std::string operator()(MemoryLimit limit) const { return *limit.is_exceeded ? "1" : "0"; }
  std::string operator()(DurationOption option) const {
    return std::to_string(option.value->us / option.unit.us);
  }
};

// Assigns `text` to an option. Returns OK or the error reply.
struct OptionSetter {
  std::string_view name;
  const std::string& text;

  Reply fail(std::string_view reason) const {
    return err(
        fmt::format("CONFIG SET failed (possibly related to argument '{}') - {}", name, reason));
  }
  Reply reject_value() const { return not_modelled(fmt::format("this value of {}", name)); }

  Reply operator()(const std::string& fixed) const {
    return equals_ignore_case(text, fixed) ? Reply::ok() : reject_value();
  }
  Reply operator()(std::string* value) const {
    *value = text;
    return Reply::ok();
  }
  Reply operator()(bool* flag) const {
    *flag = equals_ignore_case(text, "yes");
    const bool is_valid = *flag || equals_ignore_case(text, "no");
    return is_valid ? Reply::ok() : fail("argument must be 'yes' or 'no'");
  }
  Reply operator()(std::uint16_t* value) const {
    const auto number = read_number<std::uint16_t>(text);
    if (!number) return reject_value();
    *value = *number;
    return Reply::ok();
  }
  Reply operator()(MemoryLimit limit) const {
    *limit.is_exceeded = text == "1";
    return text == "0" || text == "1" ? Reply::ok() : reject_value();
  }
  Reply operator()(DurationOption option) const {
    const auto number = read_number<std::uint64_t>(text);
    if (!number) return fail("argument couldn't be parsed into an integer");
    if (*number == 0 || *number > kMaxOptionValue) return reject_value();
    option.value->us = *number * option.unit.us;
    return Reply::ok();
  }
};

void replace_settings(Context& context, EditableConfig config) {
  config.settings.served = std::make_shared<const ServedSettings>(std::move(config.served));
  context.new_settings = std::make_shared<const NodeSettings>(std::move(config.settings));
}

Reply config_set(Context& context, const Args& args) {
  if (args.size() % 2 != 0) return err("syntax error");
  const EditableConfig before = copy_config(context);
  EditableConfig config = before;
  const std::vector<ConfigOption> options = list_options(config, context.me());
  for (std::size_t i = 2; i < args.size(); i += 2) {
    const std::string name = to_lower(args[i]);
    const auto option = std::ranges::find(options, name, &ConfigOption::name);
    // Only these options are in the node's state, so a search cannot change another one.
    const bool is_settable =
        context.settings.served || name.ends_with("-no-failover") || name == "maxmemory";
    if (option == options.end() || !is_settable) {
      return not_modelled("CONFIG SET " + quote_input(name));
    }
    const Reply reply = std::visit(OptionSetter{name, args[i + 1]}, option->value);
    if (reply.is_error()) return reply;
  }
  context.memory().is_out_of_memory = config.is_out_of_memory;
  // Other nodes learn the flag from the next heartbeat (clusterUpdateMyselfFlags).
  if (config.no_failover != before.no_failover) {
    context.my_record().no_failover = config.no_failover;
    context.todo.save = context.todo.update_state = true;
  }
  if (!context.settings.served) return Reply::ok();
  if (!config.served.saved) config.served.saved = std::make_shared<NodeSettings>(before.settings);
  replace_settings(context, std::move(config));
  return Reply::ok();
}

Reply config_rewrite(Context& context, const Args&) {
  if (!context.settings.served) return not_modelled("CONFIG REWRITE");
  EditableConfig config = copy_config(context);
  const sim::ActorId actor = context.actor_of(context.me());
  std::erase(config.settings.no_failover, actor);
  if (config.no_failover) config.settings.no_failover.push_back(actor);
  config.served.saved = nullptr;
  replace_settings(context, std::move(config));
  return Reply::ok();
}

Reply config_get(Context& context, const Args& args) {
  EditableConfig config = copy_config(context);
  std::vector<Reply> found;
  for (const ConfigOption& option : list_options(config, context.me())) {
    const std::string name(option.name);
    const auto matches = [&](const std::string& pattern) {
      return fnmatch(to_lower(pattern).c_str(), name.c_str(), 0) == 0;
    };
    if (std::none_of(args.begin() + 2, args.end(), matches)) continue;
    add_field(found, name, Reply::bulk(std::visit(OptionFormatter{}, option.value)));
  }
  return Reply::array(std::move(found)).as(Reply::WireType::map);
}

// Model nodes keep no statistics.
Reply reset_statistics(Context&, const Args&) { return Reply::ok(); }

}  // namespace

std::vector<CommandSpec> config_commands() {
  return {{"config|get", -3, "", config_get},
          {"config|resetstat", 2, "", reset_statistics},
          {"config|rewrite", 2, "", config_rewrite},
          {"config|set", -4, "", config_set}};
}

}  // namespace slotlab::node
