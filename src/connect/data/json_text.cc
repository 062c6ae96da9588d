#include <connect/json_text.h>

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include <base/base64.h>
#include <base/json.h>
#include <base/text_encoding.h>

#include "data/java_text.h"

namespace dohle::connect {
namespace {

constexpr std::size_t kDeepest = 1000;

class TreeBuilder final : public JsonHandler {
 public:
  explicit TreeBuilder(Fractions fractions) : fractions_(fractions) {}

  void on_null() override { add({}); }
  void on_bool(bool truth) override { add(truth); }
  void on_integer(std::int64_t number) override { add(number); }
  bool on_number(double nearest, const std::string& text) override {
    if (fractions_ == Fractions::kDouble) {
      add(nearest);
    } else if (auto decimal = Decimal::parse(text)) {
      add(std::move(*decimal));
    } else {
      why_ = decimal.error().message;
      return false;
    }
    return true;
  }
  void on_string(std::string& text) override { add(std::move(text)); }
  void on_key(std::string& name) override { names_.push_back(std::move(name)); }
  void on_object_start() override { open_.emplace_back(Value::Map()); }
  void on_object_end() override {
    drop_doubles(*open_.back().as<Value::Map>());
    close();
  }
  void on_array_start() override { open_.emplace_back(Value::List()); }
  void on_array_end() override { close(); }

  [[nodiscard]] Value take() { return std::move(root_); }
  [[nodiscard]] const std::string& why() const { return why_; }

 private:
  void close() {
    Value done = std::move(open_.back());
    open_.pop_back();
    add(std::move(done));
  }
  void add(Value value) {
    if (open_.empty()) {
      root_ = std::move(value);
    } else if (auto* map = open_.back().as<Value::Map>()) {
      map->push_back({std::move(names_.back()), std::move(value)});
      names_.pop_back();
    } else {
      open_.back().as<Value::List>()->push_back(std::move(value));
    }
  }
  // The first place of a name with its last value, as Java's maps keep it.
  void drop_doubles(Value::Map& map) {
    sorted_.clear();
    for (const auto& entry : map) sorted_.push_back(*entry.key.as<std::string>());
    std::ranges::sort(sorted_);
    if (std::ranges::adjacent_find(sorted_) == sorted_.end()) return;
    std::map<std::string, std::size_t> places;
    Value::Map unique;
    for (Value::Entry& entry : map) {
      const auto [at, is_new] = places.emplace(*entry.key.as<std::string>(), unique.size());
      (is_new ? unique.emplace_back() : unique[at->second]) = std::move(entry);
    }
    map = std::move(unique);
  }

  Fractions fractions_;
  Value root_;
  std::vector<Value> open_;
  std::vector<std::string> names_;
  std::vector<std::string_view> sorted_;
  std::string why_;
};

bool has_texts_as_keys(const Value::Map& map) {
  return std::ranges::all_of(map, [](const Value::Entry& e) { return e.key.as<std::string>() != nullptr; });
}

void append_map(std::string& to, const Value::Map& map) {
  const bool is_object = has_texts_as_keys(map);
  to += is_object ? '{' : '[';
  bool first = true;
  for (const auto& [key, value] : map) {
    if (!std::exchange(first, false)) to += ',';
    if (!is_object) to += '[';
    append_json(to, key);
    to += is_object ? ':' : ',';
    append_json(to, value);
    if (!is_object) to += ']';
  }
  to += is_object ? '}' : ']';
}

void append_list(std::string& to, const Value::List& list) {
  to += '[';
  bool first = true;
  for (const Value& element : list) {
    if (!std::exchange(first, false)) to += ',';
    append_json(to, element);
  }
  to += ']';
}

}  // namespace

Result<Value> parse_json(std::string_view text, Fractions fractions) {
  TreeBuilder builder(fractions);
  const auto done = read_json(text, builder, {.max_depth = kDeepest});
  if (done) return builder.take();
  if (done.error().cause == JsonError::Cause::kHandler) return fail(Errc::kMalformed, builder.why());
  if (done.error().cause == JsonError::Cause::kTooDeep) {
    return fail(Errc::kMalformed, "the JSON is nested more than 1000 levels deep");
  }
  const char* const cause = valid_utf8_size(text) < text.size() ? "; it must be UTF-8" : "";
  return fail(Errc::kMalformed, fmt::format("invalid JSON at byte {}{}", done.error().bytes_read, cause));
}

void append_json_string(std::string& to, std::string_view text) {
  append_quoted(to, text, JsonEscapes::kSurrogatePairs);
}

void append_json(std::string& to, const Value& value) {
  if (const auto* text = value.as<std::string>()) return append_json_string(to, *text);
  if (const auto* integer = value.as<std::int64_t>())
    return void(fmt::format_to(std::back_inserter(to), "{}", *integer));
  if (const auto* truth = value.as<bool>()) return void(to += *truth ? "true" : "false");
  if (const auto* map = value.as<Value::Map>()) return append_map(to, *map);
  if (const auto* list = value.as<Value::List>()) return append_list(to, *list);
  if (const auto* fields = value.as<Value::Struct>()) return append_list(to, fields->fields);
  if (const auto* decimal = value.as<Decimal>()) return void(to += decimal->to_string());
  if (const auto* octets = value.as<Value::Octets>()) {
    return append_json_string(to, base64_encode(as_bytes(octets->bytes)));
  }
  if (const auto* number = value.as<double>()) {
    const std::string text = java_double(*number);
    // JSON has no word for these; Jackson puts them into quotes.
    const bool is_number = text.back() >= '0' && text.back() <= '9';
    return void(to += is_number ? text : "\"" + text + "\"");
  }
  to += "null";
}

std::string to_json(const Value& value) {
  std::string out;
  append_json(out, value);
  return out;
}

}  // namespace dohle::connect
