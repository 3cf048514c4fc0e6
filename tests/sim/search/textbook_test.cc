// Tests the textbook model registry: lookup by name, and the errors for invalid specifications.
#include "models/textbook/textbook.h"

#include <gtest/gtest.h>

#include "sim/base/input_error.h"
#include "sim/explorer.h"

namespace slotlab::textbook {
namespace textbook_test {

std::string load_error(std::string_view spec) {
  try {
    make_textbook_space(spec);
  } catch (const InputError& error) {
    return error.what();
  }
  return "accepted";
}

TEST(Textbook, MakesModelsByName) {
  EXPECT_EQ(sim::explore(*make_textbook_space("two-phase-commit/3"), {}).states, 288u);
  EXPECT_EQ(sim::explore(*make_textbook_space("peterson"), {}).states, 20u);
  EXPECT_NE(make_textbook_space("migrate-core/3-right-0-0"), nullptr);
}

TEST(Textbook, RejectsInvalidSpecifications) {
  EXPECT_EQ(load_error("paxos"),
            "unknown textbook model 'paxos'; expected one of handover, migrate-core, peterson, "
            "two-phase-commit");
  EXPECT_EQ(load_error("two-phase-commit"),
            "two-phase-commit/: expected a number of resource managers, 1 to 12, as in "
            "two-phase-commit/3");
  EXPECT_NE(load_error("two-phase-commit/3x").find("expected a number"), std::string::npos);
  EXPECT_EQ(load_error("two-phase-commit/13"),
            "two-phase-commit: 13 resource managers, expected 1 to 12");
  EXPECT_EQ(load_error("peterson/2"), "peterson/2: peterson has no parameters");
}

TEST(Textbook, ListsEachModelWithDescription) {
  for (const auto& model : textbook_models()) {
    EXPECT_FALSE(model.description.empty()) << model.name;
    EXPECT_EQ(load_error(model.name).find("unknown textbook model"), std::string::npos)
        << model.name;
  }
}

}  // namespace textbook_test
}  // namespace slotlab::textbook
