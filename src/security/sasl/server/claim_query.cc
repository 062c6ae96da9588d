#include "sasl/server/claim_query.h"

#include <algorithm>
#include <compare>
#include <optional>
#include <utility>

#include <base/ascii.h>
#include <base/java_regex.h>
#include <base/trim.h>
#include <fmt/format.h>

#include "ascii.h"
#include "options/option_table.h"

namespace dohle::security {

struct ClaimFilter::Node {
  struct Operand {
    std::optional<ClaimPath> path;
    Json literal;
  };
  std::string operation;       // in lower case; also "exists", "!", "&&" and "||"
  std::vector<Node> children;  // of the last three
  Operand left;
  Operand right;
  std::optional<JavaRegex> pattern;  // of "=~"
};

namespace {

using FilterNode = ClaimFilter::Node;

constexpr int kMaxFilterDepth = 50;

class ClaimQueryParser {
 public:
  explicit ClaimQueryParser(std::string_view text) : size_(text.size()), rest_(text) {}

  Result<FilterNode> parse_filter() {
    DOHLE_ASSIGN(FilterNode root, parse_chain("||", 0));
    if (!trimmed(rest_).empty()) return error("the end");
    return root;
  }

  Result<ClaimPath> parse_whole_path() {
    ClaimPath path;
    if (!take_prefix(rest_, "$") && !rest_.starts_with('[')) DOHLE_TRY(parse_member_name(path));
    DOHLE_TRY(parse_steps(path));
    if (!rest_.empty() || path.empty()) return error("a path to one claim");
    return path;
  }

 private:
  Result<FilterNode> parse_chain(std::string_view operation, int depth) {
    FilterNode chain{.operation = std::string(operation)};
    do {
      DOHLE_ASSIGN(chain.children.emplace_back(), operation == "||" ? parse_chain("&&", depth) : parse_term(depth));
    } while (take(operation));
    return chain;
  }

  Result<FilterNode> parse_term(int depth) {
    if (depth > kMaxFilterDepth) return error("less nesting");
    if (take("(")) {
      DOHLE_ASSIGN(FilterNode inner, parse_chain("||", depth + 1));
      if (!take(")")) return error("')'");
      return inner;
    }
    if (!take("!")) return parse_comparison();
    const bool is_path = trimmed(rest_).starts_with('@');
    DOHLE_ASSIGN(FilterNode inner, parse_term(depth + 1));
    // Jayway silently drops the negation in "!@.a == 1".
    if (is_path && inner.operation != "exists") return error("parentheses around a negated comparison");
    return FilterNode{.operation = "!", .children = {std::move(inner)}};
  }

  Result<FilterNode> parse_comparison() {
    FilterNode node;
    DOHLE_ASSIGN(node.left, parse_operand());
    skip_spaces();
    const bool is_symbol = !rest_.empty() && std::string_view("<>=!~").contains(rest_.front());
    node.operation = ascii_lower(take_while(
        [is_symbol](char c) { return is_symbol ? std::string_view("<>=!~").contains(c) : is_ascii_word({&c, 1}); }));
    if (node.operation.empty() && node.left.path) {
      node.operation = "exists";
      return node;
    }
    if (!matches_pattern("==|!=|<|<=|>|>=|=~|in|nin|contains|subsetof|anyof|noneof|size|empty", node.operation)) {
      return error("a supported operator");
    }
    if (node.operation == "=~") {
      DOHLE_ASSIGN(node.pattern, parse_pattern());
      return node;
    }
    DOHLE_ASSIGN(node.right, parse_operand());
    const bool is_equality = node.operation == "==" || node.operation == "!=";
    if (is_equality && node.left.literal.is_array()) return error("the list on the right of the comparison");
    return node;
  }

  Result<FilterNode::Operand> parse_operand() {
    FilterNode::Operand operand;
    if (take("@")) {
      DOHLE_TRY(parse_steps(operand.path.emplace()));
      // Jayway would take anything else for a part of the name.
      if (!rest_.empty() && !std::string_view(" <>=!~)").contains(rest_.front())) return error("a space");
    } else if (take("[")) {
      operand.literal = Json::array();
      if (take("]")) return operand;
      do {
        DOHLE_ASSIGN(Json item, parse_scalar());
        operand.literal.add(std::move(item));
      } while (take(","));
      if (!take("]")) return error("']'");
    } else {
      DOHLE_ASSIGN(operand.literal, parse_scalar());
    }
    return operand;
  }

  Result<Json> parse_scalar() {
    skip_spaces();
    if (rest_.starts_with('\'') || rest_.starts_with('"')) {
      DOHLE_ASSIGN(std::string text, parse_quoted());
      return Json(std::move(text));
    }
    auto value = parse_json(take_while([](char c) { return is_name_character(c) || c == '.'; }));
    if (!value) return error("a path that starts with '@', a string, a number, true, false or null");
    return value;
  }

  Result<std::string> parse_quoted() {
    const char quote = rest_.front();
    std::string text;
    for (rest_.remove_prefix(1); !rest_.empty() && rest_.front() != quote; rest_.remove_prefix(1)) {
      if (take_prefix(rest_, "\\") && (rest_.empty() || !std::string_view("\\'\"/").contains(rest_.front()))) {
        return error("a quote, a slash or a backslash after the backslash");
      }
      text += rest_.front();
    }
    if (!take_prefix(rest_, {&quote, 1})) return error("the closing quote");
    return text;
  }

  Result<JavaRegex> parse_pattern() {
    if (!take("/")) return error("a pattern between slashes");
    std::size_t end = 0;
    while (end < rest_.size() && rest_[end] != '/') end += rest_[end] == '\\' ? 2 : 1;
    if (end >= rest_.size()) return error("the closing slash");
    const std::string_view pattern = rest_.substr(0, end);
    rest_.remove_prefix(end + 1);
    return JavaRegex::compile(pattern, take_while([](char c) { return std::string_view("dixmsuU").contains(c); }));
  }

  Result<> parse_steps(ClaimPath& path) {
    while (true) {
      if (take_prefix(rest_, "[") || take_prefix(rest_, ".[")) {
        DOHLE_TRY(parse_subscript(path));
      } else if (take_prefix(rest_, ".")) {
        DOHLE_TRY(parse_member_name(path));
      } else {
        return {};
      }
    }
  }

  Result<> parse_member_name(ClaimPath& path) {
    const std::string_view name = take_while(is_name_character);
    if (name.empty()) return error("the name of a claim");
    path.emplace_back(std::string(name));
    return {};
  }

  Result<> parse_subscript(ClaimPath& path) {
    const auto subscript = parse_scalar();
    if (subscript && subscript->is_string()) {
      path.emplace_back(subscript->as_string());
    } else if (subscript && subscript->is_integer() && subscript->as_integer() >= 0) {
      path.emplace_back(static_cast<std::size_t>(subscript->as_integer()));
    } else {
      return error("a quoted name or an index");
    }
    if (!take("]")) return error("']'");
    return {};
  }

  static bool is_name_character(char c) {
    return is_ascii_word({&c, 1}) || std::string_view("0123456789_-:/").contains(c) || (c & 0x80) != 0;
  }

  template <typename Predicate>
  std::string_view take_while(Predicate predicate) {
    const std::string_view taken(rest_.begin(), std::ranges::find_if_not(rest_, predicate));
    rest_.remove_prefix(taken.size());
    return taken;
  }

  void skip_spaces() {
    take_while([](char c) { return c == ' '; });
  }

  bool take(std::string_view symbol) {
    skip_spaces();
    return take_prefix(rest_, symbol);
  }

  [[nodiscard]] std::unexpected<Error> error(std::string_view expected) const {
    return fail(Errc::kInvalidConfig, fmt::format("expected {} at character {}", expected, size_ - rest_.size() + 1));
  }

  std::size_t size_;
  std::string_view rest_;
};

bool is_json_number(const Json& value) { return value.is_integer() || value.kind() == Json::Kind::kNumber; }

// Unordered unless both are numbers, or strings that hold numbers. long double holds every 64-bit integer.
std::partial_ordering compare_as_numbers(const Json& left, const Json& right) {
  const auto number_of = [](const Json& value) -> std::optional<long double> {
    const std::string text = value.is_string() ? value.as_string() : value.dump();
    if (const auto integer = parse_number<std::int64_t>(text)) return static_cast<long double>(*integer);
    return parse_number<double>(text);
  };
  const auto first = number_of(left);
  const auto second = number_of(right);
  return first && second ? *first <=> *second : std::partial_ordering::unordered;
}

// Not symmetric: Jayway converts the right side to the type of the left.
bool claim_equals(const Json& left, const Json& right) {
  if (left.is_string() && is_json_number(right)) return left.as_string() == right.dump();
  if (is_json_number(left) && (is_json_number(right) || right.is_string()))
    return std::is_eq(compare_as_numbers(left, right));
  return sorted(left) == sorted(right);
}

bool claim_is_in(const Json& value, const Json& list) {
  return std::ranges::any_of(list.items(), [&value](const Json& item) { return claim_equals(value, item); });
}

bool is_ordered_as(std::string_view operation, const Json& left, const Json& right) {
  std::partial_ordering order = std::partial_ordering::unordered;
  if (left.is_string() && right.is_string()) order = left.as_string() <=> right.as_string();
  if (is_json_number(left) && is_json_number(right)) order = compare_as_numbers(left, right);
  return (std::is_eq(order) && operation.ends_with('=')) ||
         (operation.starts_with('<') ? std::is_lt(order) : std::is_gt(order));
}

// From here on, no value means that the operation is invalid for its operands, which rejects the token.
using Verdict = std::optional<bool>;

Verdict matches_claim_pattern(const JavaRegex& pattern, const Json& value, bool is_item = false) {
  if (value.is_array() && !is_item) {
    for (const Json& item : value.items()) {
      if (const Verdict verdict = matches_claim_pattern(pattern, item, true); verdict != false) return verdict;
    }
    return false;
  }
  const bool is_scalar = is_json_number(value) || value.kind() == Json::Kind::kBool;
  const auto matches = pattern.matches(value.is_string() ? value.as_string() : (is_scalar ? value.dump() : ""));
  return matches ? Verdict(*matches) : std::nullopt;
}

Verdict compare_lists(std::string_view operation, const Json& left, const Json& right) {
  const bool has_left_list = operation != "in" && operation != "nin";
  if (right.is_object()) return operation == "nin";
  if (!right.is_array()) return std::nullopt;
  if (!has_left_list) return claim_is_in(left, right) == (operation == "in");
  if (left.is_object()) return false;
  if (!left.is_array()) return std::nullopt;
  const auto is_in_right = [&right](const Json& item) { return claim_is_in(item, right); };
  if (operation == "subsetof") return std::ranges::all_of(left.items(), is_in_right);
  return std::ranges::any_of(left.items(), is_in_right) == (operation == "anyof");
}

Verdict compare_size(std::string_view operation, const Json& left, const Json& right) {
  if (left.is_object() && operation == "empty") return std::nullopt;
  if (!left.is_string() && !left.is_array()) return false;
  std::size_t size = left.items().size();
  for (const char c : left.as_string()) {  // in UTF-16 units, as Java counts
    const auto byte = static_cast<unsigned char>(c);
    size += ((byte & 0xC0U) != 0x80U ? 1 : 0) + (byte >= 0xF0U ? 1 : 0);
  }
  if (operation == "empty") {
    return right.kind() == Json::Kind::kBool ? Verdict((size == 0) == right.as_bool()) : std::nullopt;
  }
  if (right.kind() == Json::Kind::kNumber) return std::nullopt;
  return right.is_integer() && std::cmp_equal(right.as_integer(), size);
}

Verdict compare_claims(const FilterNode& node, const Json& claims) {
  const Json missing;
  const auto value_of = [&](const FilterNode::Operand& operand) -> const Json& {
    const Json* value = operand.path ? find_claim(claims, *operand.path) : &operand.literal;
    return value != nullptr ? *value : missing;
  };
  const Json& left = value_of(node.left);
  const Json& right = value_of(node.right);
  const std::string& operation = node.operation;
  if (node.pattern) return matches_claim_pattern(*node.pattern, left);
  if (operation == "==" || operation == "!=") return claim_equals(left, right) == (operation == "==");
  if (operation.starts_with('<') || operation.starts_with('>')) return is_ordered_as(operation, left, right);
  if (operation == "size" || operation == "empty") return compare_size(operation, left, right);
  if (operation != "contains") return compare_lists(operation, left, right);
  return left.is_string() && right.is_string() ? left.as_string().contains(right.as_string())
                                               : claim_is_in(right, left);
}

// To Jayway, every index of an array exists.
bool claim_exists(const Json& claims, ClaimPath path) {
  const bool ends_with_index = !path.empty() && std::holds_alternative<std::size_t>(path.back());
  if (ends_with_index) path.pop_back();
  const Json* claim = find_claim(claims, path);
  return claim != nullptr && (!ends_with_index || claim->is_array());
}

Verdict evaluate_filter(const FilterNode& node, const Json& claims) {
  if (node.operation == "exists") return claim_exists(claims, *node.left.path);
  if (node.children.empty()) return compare_claims(node, claims);
  if (node.operation == "!") {
    const Verdict inner = evaluate_filter(node.children.front(), claims);
    return inner ? Verdict(!*inner) : std::nullopt;
  }
  const bool continues_on = node.operation == "&&";
  for (const FilterNode& child : node.children) {
    if (const Verdict verdict = evaluate_filter(child, claims); verdict != continues_on) return verdict;
  }
  return continues_on;
}

}  // namespace

Result<ClaimPath> parse_claim_path(std::string_view text) { return ClaimQueryParser(text).parse_whole_path(); }

const Json* find_claim(const Json& claims, const ClaimPath& path) {
  const Json* value = &claims;
  for (const auto& step : path) {
    if (const auto* index = std::get_if<std::size_t>(&step)) {
      value = *index < value->items().size() ? &value->items()[*index] : nullptr;
    } else {
      value = value->find(std::get<std::string>(step));
    }
    if (value == nullptr) break;
  }
  return value;
}

Result<ClaimFilter> ClaimFilter::parse(std::string_view text) {
  DOHLE_ASSIGN(Node root, ClaimQueryParser(trimmed(text)).parse_filter());
  ClaimFilter filter;
  filter.root_ = std::make_shared<const Node>(std::move(root));
  return filter;
}

bool ClaimFilter::matches(const Json& claims) const { return evaluate_filter(*root_, claims).value_or(false); }

}  // namespace dohle::security
