// Pub/Sub. A message reaches subscribers on all nodes or, for a sharded channel, on the nodes of
// its shard.
// SOURCE: Redis 7.0.15, src/pubsub.c, and clusterPropagatePublish in src/cluster.c.
#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "models/node/replies.h"
#include "models/node/serving/commands.h"
#include "models/protocol/packet.h"

namespace slotlab::node {
namespace {

using Kind = Subscription::Kind;

// A PUBLISH packet on the cluster bus.
struct Published final : sim::Message {
  std::string channel, message;
  bool sharded = false;
  auto members() const { return std::tie(channel, message, sharded); }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
};

std::string text(const Published& published) {
  return fmt::format("{} {} {}", published.sharded ? "SPUBLISH" : "PUBLISH", published.channel,
                     published.message);
}

void push(Context& context, const Caller& caller, Reply reply) {
  auto message = std::make_shared<protocol::ReplyMessage>();
  message->reply = std::move(reply);
  message->connection = caller.connection;
  message->asked = false;
  context.effects.reply(caller.actor, std::move(message));
}

Reply told(std::vector<Reply> items) {
  return Reply::array(std::move(items)).as(Reply::Shape::push);
}

bool hears(const Subscription& subscription, const Published& published) {
  if ((subscription.kind == Kind::sharded) != published.sharded) return false;
  if (subscription.kind != Kind::pattern) return subscription.name == published.channel;
  return fnmatch(subscription.name.c_str(), published.channel.c_str(), 0) == 0;
}

Reply message_for(const Subscription& subscription, const Published& published) {
  const Reply channel = Reply::bulk(published.channel), message = Reply::bulk(published.message);
  switch (subscription.kind) {
    case Kind::channel:
      return told({Reply::bulk("message"), channel, message});
    case Kind::pattern:
      return told({Reply::bulk("pmessage"), Reply::bulk(subscription.name), channel, message});
    case Kind::sharded:
      break;
  }
  return told({Reply::bulk("smessage"), channel, message});
}

// Delivers the message to local subscribers and returns their number.
std::int64_t deliver(Context& context, const Published& published) {
  std::int64_t count = 0;
  for (const auto& [caller, connection] : context.memory().connections) {
    for (const Subscription& subscription : connection.subscriptions) {
      if (!hears(subscription, published)) continue;
      push(context, caller, message_for(subscription, published));
      ++count;
    }
  }
  return count;
}

NodeId master_of(const NodeRecord& record, NodeId node) {
  return record.replica ? record.master : node;
}

Reply publish(Context& context, const Words& words) {
  auto published = std::make_shared<Published>();
  published->channel = words[1];
  published->message = words[2];
  published->sharded = same_word(words[0], "SPUBLISH");
  const NodeId shard = master_of(context.my_record(), context.me());
  for (const auto& [node, record] : context.config().nodes) {
    if (node == context.me() || record.handshake || record.no_addr) continue;
    if (published->sharded && master_of(record, node) != shard) continue;
    context.effects.send(context.actor_of(node), protocol::kOutbound, published);
  }
  return Reply::integer(deliver(context, *published));
}

void on_published(Context& context, Sender, const Published& published) {
  deliver(context, published);
}

// The commands of one kind of subscription.
struct Pair {
  std::string_view subscribe, unsubscribe;
  Kind kind;
};
constexpr Pair kPairs[] = {{"subscribe", "unsubscribe", Kind::channel},
                           {"psubscribe", "punsubscribe", Kind::pattern},
                           {"ssubscribe", "sunsubscribe", Kind::sharded}};

// Returns the count for a confirmation. Sharded channels are counted separately.
std::int64_t counted(const Connection& connection, Kind kind) {
  return std::ranges::count_if(connection.subscriptions, [&](const Subscription& each) {
    return (each.kind == Kind::sharded) == (kind == Kind::sharded);
  });
}

// Runs any SUBSCRIBE or UNSUBSCRIBE variant. Each channel gets a confirmation; the last one is
// returned as the reply and the others are pushed.
Reply change(Context& context, const Words& words) {
  const std::string name = lower(words[0]);
  const auto of = std::ranges::find_if(
      kPairs, [&](const Pair& each) { return each.subscribe == name || each.unsubscribe == name; });
  Connection& connection = context.memory().connections[context.caller];
  std::vector<std::string> channels(words.begin() + 1, words.end());
  if (channels.empty()) {
    for (const Subscription& each : connection.subscriptions) {
      if (each.kind == of->kind) channels.push_back(each.name);
    }
  }
  const auto answer = [&](Reply channel) {
    return told(
        {Reply::bulk(name), std::move(channel), Reply::integer(counted(connection, of->kind))});
  };
  if (channels.empty()) return answer(Reply::nil());
  for (const std::string& channel : channels) {
    const Subscription subscription{.kind = of->kind, .name = channel};
    if (of->subscribe == name) {
      connection.subscriptions.insert(subscription);
    } else {
      connection.subscriptions.erase(subscription);
    }
    if (&channel != &channels.back()) push(context, context.caller, answer(Reply::bulk(channel)));
  }
  return answer(Reply::bulk(channels.back()));
}

}  // namespace

std::vector<CommandRow> channel_commands() {
  constexpr auto k70 = protocol::Release::redis_7_0;
  return {{"publish", 3, "c", publish},
          {"subscribe", -2, "cs", change},
          {"unsubscribe", -1, "cs", change},
          {"psubscribe", -2, "cs", change},
          {"punsubscribe", -1, "cs", change},
          since(k70, one_key({"spublish", 3, "cp", publish})),
          since(k70, many_keys({"ssubscribe", -2, "cps", change})),
          since(k70, {"sunsubscribe", -1, "cs", change})};
}

std::vector<MessageRow> channel_messages() { return {message_row<Published, on_published>()}; }

}  // namespace slotlab::node
