// Tests for option validators, shell quoting and edge cases of reports.
#include "tools/cli/options.h"
#include "tools/cli/report/ci_formats.h"
#include "tools/cli/report/shell_quote.h"

#include <gtest/gtest.h>

namespace slotlab::cli {
namespace options_test {

// Returns the converted input, or "rejected: " followed by the error.
std::string validate(const CLI::Validator& validator, std::string input) {
  const std::string error = validator(input);
  return error.empty() ? input : "rejected: " + error;
}

TEST(SizeValidator, AcceptsBinaryUnits) {
  EXPECT_EQ(validate(size_validator(), "7"), "7");
  EXPECT_EQ(validate(size_validator(), "2K"), "2048");
  EXPECT_EQ(validate(size_validator(), "512M"), "536870912");
  EXPECT_EQ(validate(size_validator(), "4GB"), "4294967296");
}

TEST(SizeValidator, RejectsInvalidSizes) {
  for (const char* text : {"", "0", "G", "4X", "-1", "1.5G", " 1G", "18446744073709551615K"}) {
    EXPECT_EQ(validate(size_validator(), text),
              std::string("rejected: invalid value '") + text +
                  "'; expected a size such as 512M or 4G, from 1 to 2^60 bytes");
  }
}

TEST(DurationValidator, ConvertsUnitsToSeconds) {
  EXPECT_EQ(validate(duration_validator(), "200ms"), "0.2");
  EXPECT_EQ(validate(duration_validator(), "90s"), "90");
  EXPECT_EQ(validate(duration_validator(), "5m"), "300");
  EXPECT_EQ(validate(duration_validator(), "2h"), "7200");
  for (const char* text : {"1d", "0s", "90", "-5s", "s"}) {
    EXPECT_TRUE(validate(duration_validator(), text).starts_with("rejected")) << text;
  }
}

TEST(CountValidator, EnforcesRange) {
  EXPECT_EQ(validate(count_validator(1, 64), "64"), "64");
  EXPECT_EQ(validate(count_validator(1), "3M"), "3000000");
  EXPECT_EQ(validate(count_validator(0), "0"), "0");
  EXPECT_EQ(validate(count_validator(1, 64), "65"),
            "rejected: invalid value '65'; expected an integer from 1 to 64");
  for (const char* text : {"0", "two", "-1", "010", "0x10", "1.5", "18446744073709551616"}) {
    EXPECT_TRUE(validate(count_validator(1), text).starts_with("rejected")) << text;
  }
}

TEST(ShellQuote, QuotesOnlyWhenNecessary) {
  EXPECT_EQ(shell_quote("scenarios/manual/a-b_1.yaml"), "scenarios/manual/a-b_1.yaml");
  EXPECT_EQ(shell_quote("a b"), "'a b'");
  EXPECT_EQ(shell_quote("it's"), "'it'\\''s'");
  EXPECT_EQ(shell_quote(""), "''");
}

TEST(SarifReport, LocatesACaseByTheUriOfItsFile) {
  const TestReportCase failure{
      .file = "a b/#1%.yaml", .run = ", seed 2", .status = ExitStatus::failure};
  Json location = make_sarif_report({failure})["runs"][0]["results"][0]["locations"][0];
  EXPECT_EQ(location["physicalLocation"]["artifactLocation"]["uri"].get<std::string>(),
            "a%20b/%231%25.yaml");
}

}  // namespace options_test
}  // namespace slotlab::cli
