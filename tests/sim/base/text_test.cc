// Tests the string helpers and the formatting of input errors.
#include "sim/base/text.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "sim/base/input_error.h"

namespace slotlab {
namespace text_test {

using Tokens = std::vector<std::string_view>;

TEST(Text, ParsesOnlyCanonicalIntegers) {
  EXPECT_EQ(read_number<std::uint16_t>("65535"), 65535);
  EXPECT_EQ(read_number<std::int64_t>("-7"), -7);
  EXPECT_EQ(read_number<std::int64_t>("0"), 0);
  for (const char* text : {"", "-", "-0", "0100", "-07", "+7", " 7", "7 ", "7x", "0x7", "65536"}) {
    EXPECT_EQ(read_number<std::uint16_t>(text), std::nullopt) << text;
    if (std::string_view(text) == "65536") continue;
    EXPECT_EQ(read_number<std::int64_t>(text), std::nullopt) << text;
  }
  EXPECT_EQ(read_digits<std::uint16_t>("0100"), 100);
  EXPECT_EQ(read_digits<std::uint16_t>("-1"), std::nullopt);
}

TEST(Text, SplitsAndConvertsCase) {
  EXPECT_EQ(split("a,,b,", ','), (Tokens{"a", "", "b", ""}));
  EXPECT_EQ(split("", ','), (Tokens{""}));
  EXPECT_EQ(split_whitespace(" a\t bc\r\n"), (Tokens{"a", "bc"}));
  EXPECT_EQ(split_whitespace(" "), Tokens{});
  EXPECT_EQ(to_lower("SetSlot \xc3\x89"), "setslot \xc3\x89");
  EXPECT_EQ(to_upper("az{"), "AZ{");
  EXPECT_TRUE(equals_ignore_case("Force", "FORCE"));
}

TEST(Utf8, FindsFirstInvalidByte) {
  const std::string good = "slot \xc3\xa9 \xe2\x82\xac \xf0\x9f\x8e\xb0";
  EXPECT_EQ(first_invalid_utf8(good), good.size());
  EXPECT_EQ(first_invalid_utf8(""), 0u);
  const std::string bad[] = {"\x80",
                             "\xc0\xaf",
                             "\xc1\xbf",
                             "\xc3",
                             "\xc3(",
                             "\xe0\x9f\xbf",
                             "\xed\xa0\x80",
                             "\xe2\x82",
                             "\xf0\x8f\xbf\xbf",
                             "\xf4\x90\x80\x80",
                             "\xf5\x80\x80\x80",
                             "\xff",
                             "\xf0\x9f\x8e"};
  for (const std::string& text : bad) {
    EXPECT_EQ(first_invalid_utf8("ok " + text), 3u) << testing::PrintToString(text);
  }
}

TEST(Errors, PrefixesMessageWithLocation) {
  EXPECT_STREQ(InputError("f.yaml", {3, 7}, "bad").what(), "f.yaml:3:7: bad");
  EXPECT_STREQ(InputError("f.yaml", {}, "bad").what(), "f.yaml: bad");
  EXPECT_EQ(InputError("f.yaml", {3, 7}, "bad").message(), "bad");
}

TEST(Errors, SuggestsOnlyCloseMatches) {
  const std::vector<std::string> candidates = {"may-abort", "steps", "on-error"};
  EXPECT_EQ(did_you_mean("may_abort", candidates), "; did you mean 'may-abort'?");
  EXPECT_EQ(did_you_mean("step", candidates), "; did you mean 'steps'?");
  EXPECT_EQ(did_you_mean("stpes", candidates), "; did you mean 'steps'?");
  EXPECT_EQ(did_you_mean("banana", candidates), "");
  EXPECT_EQ(did_you_mean("D", {"A", "B"}), "");
  EXPECT_EQ(did_you_mean("a1", {"A1", "B1"}), "; did you mean 'A1'?");
}

TEST(Errors, PrefersANameThatDiffersOnlyInCase) {
  EXPECT_EQ(did_you_mean("b", {"A", "B1", "B"}), "; did you mean 'B'?");
  EXPECT_EQ(did_you_mean("b", {"B", "B1"}), "; did you mean 'B'?");
  EXPECT_EQ(did_you_mean("a-1", {"A1", "A-1"}), "; did you mean 'A-1'?");
  EXPECT_EQ(did_you_mean("max_time", {"max-time-ms", "max-time"}), "; did you mean 'max-time'?");
  const std::string long_name(50, 'x');
  EXPECT_EQ(did_you_mean(to_upper(long_name), {long_name}), "; did you mean '" + long_name + "'?");
}

TEST(Errors, SanitizesAndTruncatesQuotedInput) {
  EXPECT_EQ(quote_input("a\nb"), "'a.b'");
  EXPECT_EQ(quote_input(std::string(50, 'x')), "'" + std::string(40, 'x') + "...'");
  EXPECT_EQ(quote_input(std::string(39, 'x') + "é"), "'" + std::string(39, 'x') + "...'");
  EXPECT_EQ(format_alternatives({"a", "b", "c"}), "'a', 'b' or 'c'");
}

TEST(Text, QuotesLongRunOfContinuationBytes) {
  EXPECT_EQ(quote_input(std::string(41, '\x80')), "'...'");
}

}  // namespace text_test
}  // namespace slotlab
