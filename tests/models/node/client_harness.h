// Extends EventHarness to check the replies and recorded reasons of client commands.
#pragma once

#include <gtest/gtest.h>

#include <any>
#include <initializer_list>
#include <string>

#include "models/protocol/reason_text.h"
#include "tests/models/node/event_harness.h"

namespace slotlab::node {

// The keys "gve", "g2m" and "vtu" hash to slot 7, "emj" to slot 1, and "fkt" to slot 8.
class ClientHarness : public EventHarness {
 public:
  explicit ClientHarness(NodeId me = A, const std::string& dialect = "redis-7.0")
      : EventHarness(me, dialect) {
    ignore_connections();
    configure().migrations = AtomicMigration::none;
    configure().keep_finished_jobs = false;
  }

  struct Exchange {
    const char *command, *reply;
  };
  void expect_replies(std::initializer_list<Exchange> exchanges) {
    for (const auto& [command, reply] : exchanges) EXPECT_EQ(send(command), reply) << command;
  }

  // Returns the name and the keys of each reason of the last event.
  Lines reasons() const {
    Lines lines;
    for (const sim::Note& note : effects.notes) {
      const auto& reason = std::any_cast<const protocol::Reason&>(note.value);
      lines.push_back(name_reason(reason));
      for (const std::string& key : reason.keys) lines.back() += " " + key;
    }
    return lines;
  }
};

}  // namespace slotlab::node
