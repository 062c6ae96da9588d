#include "data/text_values.h"

#include <algorithm>
#include <cmath>
#include <memory>
#include <optional>
#include <utility>

#include <base/base64.h>

#include "data/simple_date_format.h"
#include "data/text_syntax.h"

namespace dohle::connect {
namespace {

constexpr std::int64_t kDayMs = 86'400'000;
constexpr int kDeepest = 100;  // lists in lists
constexpr std::string_view kMarks = ":,{}[]\"";

const SimpleDateFormat& date_format() {
  static const SimpleDateFormat kFormat = *SimpleDateFormat::make("yyyy-MM-dd");
  return kFormat;
}
const SimpleDateFormat& time_format() {
  static const SimpleDateFormat kFormat = *SimpleDateFormat::make("HH:mm:ss.SSS'Z'");
  return kFormat;
}
const SimpleDateFormat& timestamp_format() {
  static const SimpleDateFormat kFormat = *SimpleDateFormat::make("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'");
  return kFormat;
}

std::string_view trimmed(std::string_view text) {
  while (!text.empty() && static_cast<unsigned char>(text.front()) <= ' ') text.remove_prefix(1);
  while (!text.empty() && static_cast<unsigned char>(text.back()) <= ' ') text.remove_suffix(1);
  return text;
}

// Cuts a text at its marks. Blanks before a mark that is asked for do not count; one after a backslash is none.
class Tokens {
 public:
  explicit Tokens(std::string_view text) : text_(text) {}

  [[nodiscard]] bool at_end() const { return at_ >= text_.size(); }
  [[nodiscard]] std::size_t place() const { return at_; }
  void go_back(std::size_t to) { at_ = to; }

  std::string_view next() {
    const std::size_t begin = at_;
    bool is_escaped = false;
    while (at_ < text_.size()) {
      const char c = text_[at_];
      if (!is_escaped && kMarks.find(c) != std::string_view::npos) {
        if (at_ == begin) ++at_;
        break;
      }
      is_escaped = c == '\\' && !is_escaped;
      ++at_;
    }
    return text_.substr(begin, at_ - begin);
  }

  bool take(std::string_view expected) {
    std::size_t before = at_;
    std::string_view token = next();
    while (trimmed(token).empty() && !at_end()) {
      before = at_;
      token = next();
    }
    if (trimmed(token) == expected) return true;
    at_ = before;
    return false;
  }

 private:
  std::string_view text_;
  std::size_t at_ = 0;
};

std::optional<SchemaAndValue> temporal(std::string_view token) {
  std::string text;
  for (std::size_t i = 0; i < token.size(); ++i) {
    if (token[i] != '\\' || i + 1 == token.size() || token[i + 1] != ':') text += token[i];
  }
  constexpr std::size_t kDateSize = std::string_view("2020-01-31").size();
  constexpr std::size_t kTimeSize = std::string_view("12:34:56.789Z").size();
  const auto made = [&](const SimpleDateFormat& format, std::string_view name,
                        std::int64_t unit) -> std::optional<SchemaAndValue> {
    const auto ms = format.parse(text);
    if (!ms) return std::nullopt;
    return SchemaAndValue{logical_schema(name), *ms / unit};
  };
  if (text.size() == kDateSize) return made(date_format(), kDate, kDayMs);
  if (text.size() == kTimeSize) return made(time_format(), kTime, 1);
  if (text.size() == kDateSize + 1 + kTimeSize) return made(timestamp_format(), kTimestamp, 1);
  return std::nullopt;
}

Type smallest_type(std::int64_t number) {
  if (number >= INT8_MIN && number <= INT8_MAX) return Type::kInt8;
  if (number >= INT16_MIN && number <= INT16_MAX) return Type::kInt16;
  return number >= INT32_MIN && number <= INT32_MAX ? Type::kInt32 : Type::kInt64;
}

bool is_whole(const Decimal& number) {
  if (number.scale() <= 0) return true;
  const std::string text = number.to_plain_string();
  return text.find_first_not_of('0', text.find('.') + 1) == std::string::npos;
}

std::optional<SchemaAndValue> number_of(std::string_view token) {
  const auto number = Decimal::parse(token);
  if (!number) return std::nullopt;
  if (is_whole(*number)) {
    if (const auto whole = number->to_int64()) return SchemaAndValue{schema_of(smallest_type(*whole)), *whole};
  }
  const double wide = number->to_double();
  if (number->scale() != 0 && std::isfinite(wide)) {
    const auto narrow = static_cast<float>(wide);
    if (std::isfinite(narrow)) return SchemaAndValue{schema_of(Type::kFloat32), double{narrow}};
    return SchemaAndValue{schema_of(Type::kFloat64), wide};
  }
  return SchemaAndValue{decimal_schema(number->scale()), *number};
}

bool is_number(Type type) { return type <= Type::kFloat64; }

// The schema of elements that were read one by one: numbers become as wide as the widest, all else has to be the same.
class CommonSchema {
 public:
  void add(const SchemaAndValue& element) {
    if (!element.schema || !is_common_) return;
    if (!schema_ || schema_->type == element.schema->type) {
      schema_ = element.schema;
    } else if (is_number(schema_->type) && is_number(element.schema->type)) {
      if (element.schema->type > schema_->type) schema_ = element.schema;
    } else {
      schema_ = nullptr;
      is_common_ = false;
    }
  }
  [[nodiscard]] const SchemaRef& get() const { return schema_; }

  // Converts an element to the common schema, if there is one. False for a null, which that schema does not allow.
  [[nodiscard]] bool align(Value& value) const {
    if (!schema_) return true;
    const auto* whole = value.as<std::int64_t>();
    if (whole != nullptr && schema_->type == Type::kFloat32) value = double{static_cast<float>(*whole)};
    if (whole != nullptr && schema_->type == Type::kFloat64) value = static_cast<double>(*whole);
    return !value.is_null();
  }

 private:
  SchemaRef schema_;
  bool is_common_ = true;
};

class TextReader {
 public:
  explicit TextReader(std::string_view text) : text_(text), tokens_(text) {}

  // Nothing: what stands there is no value, so that the whole text is a string.
  std::optional<SchemaAndValue> read(bool is_inner, int depth) {
    if (tokens_.at_end() || depth > kDeepest) return std::nullopt;
    if (is_inner && tokens_.take("\"")) return quoted();
    if (takes_word("null", is_inner)) return SchemaAndValue{};
    if (takes_word("true", is_inner)) return SchemaAndValue{schema_of(Type::kBoolean), true};
    if (takes_word("false", is_inner)) return SchemaAndValue{schema_of(Type::kBoolean), false};
    const std::size_t begin = tokens_.place();
    if (tokens_.take("[")) {
      if (auto list = read_list(depth)) return list;
      tokens_.go_back(begin);
    } else if (tokens_.take("{")) {
      if (auto map = read_map(depth)) return map;
      tokens_.go_back(begin);
    }
    return read_plain(is_inner);
  }

 private:
  bool takes_word(std::string_view word, bool is_inner) {
    const std::size_t begin = tokens_.place();
    if (tokens_.take(word) && (is_inner || tokens_.at_end())) return true;
    tokens_.go_back(begin);
    return false;
  }

  std::optional<SchemaAndValue> read_plain(bool is_inner) {
    const std::string_view token = tokens_.next();
    const std::string_view plain = trimmed(token);
    if (plain.empty()) return SchemaAndValue{schema_of(Type::kString), token};
    const bool is_digit = plain.front() >= '0' && plain.front() <= '9';
    if (is_digit) {
      if (auto time = read_time(plain)) return time;
    }
    if (is_digit || plain.front() == '+' || plain.front() == '-') {
      if (auto number = number_of(plain)) return number;
    }
    if (is_inner) return std::nullopt;
    return SchemaAndValue{schema_of(Type::kString), text_};
  }

  // The colons of a time have cut it into five.
  std::optional<SchemaAndValue> read_time(std::string_view first) {
    const std::size_t begin = tokens_.place();
    std::string together(first);
    int tokens = 1;
    while (tokens < 5 && !tokens_.at_end()) {
      together += tokens_.next();
      ++tokens;
    }
    if (tokens == 5) {
      if (auto time = temporal(together)) return time;
    }
    tokens_.go_back(begin);
    return temporal(first);
  }

  SchemaAndValue quoted() {
    std::string out;
    while (!tokens_.at_end() && !tokens_.take("\"")) out += tokens_.next();
    if (auto time = temporal(out)) return *std::move(time);
    return {schema_of(Type::kString), std::move(out)};
  }

  std::optional<SchemaAndValue> read_list(int depth) {
    CommonSchema common;
    Value::List elements;
    while (!tokens_.at_end()) {
      if (tokens_.take("]")) return finished(common, std::move(elements));
      if (tokens_.take(",")) return std::nullopt;
      auto element = read(true, depth + 1);
      if (!element) return std::nullopt;
      common.add(*element);
      elements.push_back(std::move(element->value));
      if (tokens_.take("]")) return finished(common, std::move(elements));
      if (!tokens_.take(",")) return std::nullopt;
    }
    return std::nullopt;
  }

  static std::optional<SchemaAndValue> finished(const CommonSchema& common, Value::List elements) {
    if (!std::ranges::all_of(elements, [&](Value& element) { return common.align(element); })) return std::nullopt;
    return SchemaAndValue{std::make_shared<const Schema>(Schema{.type = Type::kArray, .values = common.get()}),
                          std::move(elements)};
  }

  std::optional<SchemaAndValue> read_map(int depth) {
    CommonSchema keys;
    CommonSchema values;
    Value::Map entries;
    while (!tokens_.at_end()) {
      if (tokens_.take("}")) return finished(keys, values, std::move(entries));
      if (tokens_.take(",")) return std::nullopt;
      auto key = read(true, depth + 1);
      if (!key || key->value.is_null() || !tokens_.take(":")) return std::nullopt;
      auto value = read(true, depth + 1);
      if (!value) return std::nullopt;
      keys.add(*key);
      values.add(*value);
      const auto same_key = std::ranges::find(entries, key->value, &Value::Entry::key);
      if (same_key != entries.end()) {
        same_key->value = std::move(value->value);
      } else {
        entries.push_back({std::move(key->value), std::move(value->value)});
      }
      tokens_.take(",");
    }
    return std::nullopt;
  }

  static std::optional<SchemaAndValue> finished(const CommonSchema& keys, const CommonSchema& values,
                                                Value::Map entries) {
    Schema schema{.type = Type::kMap, .keys = keys.get(), .values = keys.get() ? values.get() : SchemaRef()};
    for (Value::Entry& entry : entries) {
      if (schema.keys && !(keys.align(entry.key) && values.align(entry.value))) return std::nullopt;
    }
    return SchemaAndValue{std::make_shared<const Schema>(std::move(schema)), std::move(entries)};
  }

  std::string_view text_;
  Tokens tokens_;
};

void append_quoted(std::string& to, std::string_view text, bool is_inner) {
  if (is_inner) return append_backslash_quoted(to, text);
  to += text;
}

void append(std::string& to, const SchemaAndValue& data, bool is_inner) {
  const Schema* schema = data.schema.get();
  const SchemaRef inner = schema == nullptr ? SchemaRef() : schema->values;
  if (const auto* text = data.value.as<std::string>()) {
    append_quoted(to, *text, is_inner);
  } else if (const auto* octets = data.value.as<Value::Octets>()) {
    append_quoted(to, base64_encode(as_bytes(octets->bytes)), is_inner);
  } else if (const auto moment = moment_of(schema, data.value)) {
    to += moment_text(*moment);
  } else if (const auto* fields = data.value.as<Value::Struct>(); fields != nullptr && schema != nullptr) {
    to += '{';
    for (std::size_t i = 0; i < std::min(fields->fields.size(), schema->fields.size()); ++i) {
      if (i > 0) to += ',';
      append_backslash_quoted(to, schema->fields[i].name);
      to += ':';
      const SchemaRef& field = schema->fields[i].schema;
      append(to, {field, fields->fields[i].is_null() && field ? field->default_value : fields->fields[i]}, true);
    }
    to += '}';
  } else if (const auto* list = data.value.as<Value::List>()) {
    to += '[';
    for (std::size_t i = 0; i < list->size(); ++i) {
      if (i > 0) to += ',';
      append(to, {inner, (*list)[i]}, true);
    }
    to += ']';
  } else if (const auto* map = data.value.as<Value::Map>()) {
    to += '{';
    for (std::size_t i = 0; i < map->size(); ++i) {
      if (i > 0) to += ',';
      append(to, {schema == nullptr ? SchemaRef() : schema->keys, (*map)[i].key}, true);
      to += ':';
      append(to, {inner, (*map)[i].value}, true);
    }
    to += '}';
  } else {
    to += to_text(data);
  }
}

}  // namespace

SchemaAndValue parse_text_value(std::string_view text) {
  if (auto out = TextReader(text).read(false, 0)) return *std::move(out);
  return {schema_of(Type::kString), text};
}

std::string text_value(const SchemaAndValue& data) {
  std::string out;
  append(out, data, false);
  return out;
}

std::string moment_text(std::int64_t ms) {
  if (ms < kDayMs) return time_format().format(ms);
  return ms % kDayMs == 0 ? date_format().format(ms) : timestamp_format().format(ms);
}

std::optional<std::int64_t> moment_of(const Schema* schema, const Value& value) {
  const auto* number = value.as<std::int64_t>();
  if (schema == nullptr || number == nullptr) return std::nullopt;
  // A record may give the name Date to a 64-bit type. Beyond 32 bits the value is a plain number.
  if (schema->is(kDate) && *number >= INT32_MIN && *number <= INT32_MAX) return *number * kDayMs;
  return schema->is(kTime) || schema->is(kTimestamp) ? std::optional(*number) : std::nullopt;
}

}  // namespace dohle::connect
