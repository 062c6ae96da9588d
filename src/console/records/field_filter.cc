#include "records/field_filter.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/base64.h>
#include <base/exact_number.h>
#include <base/text_encoding.h>
#include <base/trim.h>
#include <fmt/format.h>
#include <formats/avro/logical_types.h>
#include <re2/re2.h>

namespace dohle::console {

struct FieldFilter::Node {
  enum class Operator : std::uint8_t {
    kOr,
    kAnd,
    kNot,
    kExists,
    kEqual,
    kNotEqual,
    kLess,
    kAtMost,
    kGreater,
    kAtLeast,
    kContains,
    kMatches
  };
  Operator op = Operator::kOr;
  std::vector<Node> operands;
  FieldPath path;
  std::string literal;  // a string's contents, or the text of another value
  bool is_string = false;
  std::optional<ExactNumber> number;
  std::optional<registry::avro::IsoTime> time;
  std::shared_ptr<const re2::RE2> pattern;
};

namespace {

using FilterNode = FieldFilter::Node;
using FilterOperator = FilterNode::Operator;

class FilterParser {
 public:
  explicit FilterParser(std::string_view text) : rest_(text) {}

  Result<FilterNode> parse() {
    DOHLE_ASSIGN(FilterNode root, list(FilterOperator::kOr));
    skip_space();
    if (!rest_.empty()) return fail(Errc::kMalformed, "expected and, or, or the end of the filter");
    return root;
  }
  [[nodiscard]] std::string_view rest() const { return rest_; }

 private:
  void skip_space() { rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size())); }

  bool take(std::string_view token) {
    const auto is_in_word = [](unsigned char c) { return std::isalnum(c) != 0; };
    skip_space();
    if (ascii_lower(rest_.substr(0, token.size())) != token) return false;
    if (is_in_word(token.back()) && rest_.size() > token.size() && is_in_word(rest_[token.size()])) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  Result<FilterNode> list(FilterOperator op) {
    FilterNode node{op};
    do {
      DOHLE_ASSIGN(node.operands.emplace_back(), op == FilterOperator::kOr ? list(FilterOperator::kAnd) : factor());
    } while (take(op == FilterOperator::kOr ? "or" : "and"));
    if (node.operands.size() == 1) return std::move(node.operands.front());
    return node;
  }

  Result<FilterNode> factor() {
    constexpr std::size_t kMaxFactors = 64;  // also bounds the recursion
    if (++factors_ > kMaxFactors) return fail(Errc::kMalformed, "the filter has more than 64 conditions");
    if (take("not")) {
      FilterNode node{FilterOperator::kNot};
      DOHLE_ASSIGN(node.operands.emplace_back(), factor());
      return node;
    }
    if (!take("(")) return comparison();
    DOHLE_ASSIGN(FilterNode inner, list(FilterOperator::kOr));
    if (!take(")")) return fail(Errc::kMalformed, "expected )");
    return inner;
  }

  Result<FilterNode> comparison() {
    using enum FilterOperator;
    static constexpr std::array<std::pair<std::string_view, FilterOperator>, 10> kOperators{{{"==", kEqual},
                                                                                             {"=", kEqual},
                                                                                             {"!=", kNotEqual},
                                                                                             {"<=", kAtMost},
                                                                                             {"<", kLess},
                                                                                             {">=", kAtLeast},
                                                                                             {">", kGreater},
                                                                                             {"contains", kContains},
                                                                                             {"matches", kMatches},
                                                                                             {"exists", kExists}}};
    FilterNode node;
    DOHLE_ASSIGN(node.path, take_field_path(rest_, PathUse::kRead));
    const auto* const found = std::ranges::find_if(kOperators, [this](const auto& one) { return take(one.first); });
    if (found == kOperators.end())
      return fail(Errc::kMalformed, "expected =, !=, <, <=, >, >=, contains, matches or exists");
    node.op = found->second;
    if (node.op == kExists) return node;
    DOHLE_TRY(literal(node));
    if (node.op >= kContains && !node.is_string) return fail(Errc::kMalformed, "contains and matches need a string");
    if (node.op >= kLess && !node.is_string && !node.number)
      return fail(Errc::kMalformed, "true, false and null have no order");
    const bool is_instant = node.path.root == FieldPath::Root::kTimestamp && node.time && node.time->days;
    if (is_instant && node.op < kContains) {
      node.number = ExactNumber::parse(fmt::format("{}e-6", node.time->epoch_nanos()));
    } else if (node.path.root > FieldPath::Root::kHeaders && (node.is_string || !node.number)) {
      return fail(Errc::kMalformed, "partition, offset and timestamp (Unix milliseconds) are numbers");
    }
    if (node.op != kMatches) return node;
    re2::RE2::Options options(re2::RE2::Quiet);
    options.set_max_mem(1 << 20);
    node.pattern = std::make_shared<re2::RE2>(node.literal, options);
    if (!node.pattern->ok()) return fail(Errc::kMalformed, "invalid regular expression: " + node.pattern->error());
    return node;
  }

  Result<> literal(FilterNode& node) {
    skip_space();
    node.is_string = rest_.starts_with('"') || rest_.starts_with('\'');
    if (node.is_string) {
      DOHLE_ASSIGN(node.literal, take_quoted(rest_));
      node.number = ExactNumber::parse(node.literal);
      node.time = registry::avro::parse_iso_time(node.literal);
      return {};
    }
    node.literal = ascii_lower(rest_.substr(0, rest_.find_first_of(" \t\r\n)")));
    node.number = ExactNumber::parse(node.literal);
    if (!node.number && node.literal != "true" && node.literal != "false" && node.literal != "null")
      return fail(Errc::kMalformed, "expected a quoted string, a number, true, false or null");
    rest_.remove_prefix(node.literal.size());
    return {};
  }

  std::string_view rest_;
  std::size_t factors_ = 0;
};

// Nothing unless `text` is a time, and the literal is one of the same kind or a number of Unix milliseconds.
std::optional<std::strong_ordering> order_of_time(const FilterNode& node, std::string_view text) {
  if (!node.time && (node.is_string || !node.number)) return std::nullopt;
  const auto time = registry::avro::parse_iso_time(text);
  if (!time || time->days.has_value() != (!node.time || node.time->days)) return std::nullopt;
  if (node.time) return time->epoch_nanos() <=> node.time->epoch_nanos();
  return ExactNumber::parse(fmt::format("{}e-6", time->epoch_nanos()))->compare(*node.number);
}

// The digits of Protobuf's confluent.type.Decimal; empty for any other value.
std::string protobuf_decimal_text(std::string_view token) {
  constexpr std::size_t kMaxTokenBytes = 200;
  std::string text;
  if (!token.starts_with(R"({"value":")") || token.size() > kMaxTokenBytes) return text;
  const Json json = parse_json(token).value_or(Json());
  const auto bytes = base64_decode(json.text_of("value"));
  if (!bytes || !json.member("precision").is_integer() || !json.member("scale").is_integer()) return text;
  if (!registry::avro::append_decimal(text, as_text(*bytes), 0)) return text;
  return fmt::format("{}e{}", text, -static_cast<__int128>(json.integer_of("scale", 0)));
}

// Strings may hold numbers and booleans: headers do, and Protobuf's JSON quotes 64-bit integers.
std::partial_ordering order_to_literal(const FilterNode& node, std::string_view token, std::string_view text) {
  const bool are_strings = node.is_string && token.starts_with('"');
  if (const auto order = token.starts_with('"') ? order_of_time(node, text) : std::nullopt) return *order;
  // Two strings are equal only as text: "007" is another id than "7".
  if (node.number && (!are_strings || node.op >= FilterOperator::kLess)) {
    const auto number = ExactNumber::parse(token.starts_with('{') ? protobuf_decimal_text(token) : text);
    if (number) return number->compare(*node.number);
    if (!are_strings) return std::partial_ordering::unordered;
  }
  if (are_strings) return text <=> node.literal;
  const bool is_equal = text == node.literal && (token == "null") == (!node.is_string && node.literal == "null");
  return is_equal ? std::partial_ordering::equivalent : std::partial_ordering::unordered;
}

bool scalar_satisfies(const FilterNode& node, std::string_view token) {
  using enum FilterOperator;
  std::string buffer;
  std::string_view text = json_string_contents(token, buffer);
  if (node.op >= kContains) {
    if (looks_like_json(token) && token.contains('\\')) text = buffer = unescaped_json(token);
    if (token == "null") return false;
    return node.op == kContains ? text.contains(node.literal)
                                : re2::RE2::PartialMatch({text.data(), text.size()}, *node.pattern);
  }
  const std::partial_ordering order = order_to_literal(node, token, text);
  if (std::is_lt(order)) return node.op == kLess || node.op == kAtMost || node.op == kNotEqual;
  if (std::is_gt(order)) return node.op == kGreater || node.op == kAtLeast || node.op == kNotEqual;
  if (std::is_eq(order)) return node.op == kEqual || node.op == kAtMost || node.op == kAtLeast;
  return node.op == kNotEqual;
}

bool value_satisfies(const FilterNode& node, std::string_view token) {
  static const PathStep kEachItem{PathStep::Kind::kAnyItem};
  if (node.op == FilterOperator::kExists) return true;
  if (!token.starts_with('[') || (!node.is_string && node.literal == "null")) return scalar_satisfies(node, token);
  return visit_json_path(token, {&kEachItem, 1}, [&](std::string_view item) { return scalar_satisfies(node, item); });
}

bool record_satisfies(const FilterNode& node, FieldSource& record) {
  const auto holds = [&record](const FilterNode& operand) { return record_satisfies(operand, record); };
  if (node.op == FilterOperator::kOr) return std::ranges::any_of(node.operands, holds);
  if (node.op == FilterOperator::kAnd) return std::ranges::all_of(node.operands, holds);
  if (node.op == FilterOperator::kNot) return !holds(node.operands.front());
  return record.visit(node.path, [&node](std::string_view token) { return value_satisfies(node, token); });
}

}  // namespace

Result<FieldFilter> FieldFilter::parse(std::string_view text) {
  FieldFilter filter;
  if (trimmed(text).empty()) return filter;
  FilterParser parser(text);
  auto root = parser.parse();
  if (!root) {
    const auto position = count_utf8_characters(text.substr(0, text.size() - parser.rest().size()));
    return fail(Errc::kMalformed, fmt::format("at character {}: {}", position + 1, root.error().message));
  }
  filter.root_ = std::make_shared<const Node>(std::move(*root));
  return filter;
}

bool FieldFilter::accepts(FieldSource& record) const { return empty() || record_satisfies(*root_, record); }

}  // namespace dohle::console
