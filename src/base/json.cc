#include <base/json.h>

#include <algorithm>
#include <set>

#include <base/text_encoding.h>
#include <fmt/format.h>

namespace dohle {

Json::Json() = default;
Json::Json(std::string text) : kind_(Kind::kString), text_(std::move(text)) {}
Json::Json(std::string_view text) : kind_(Kind::kString), text_(text) {}
Json::Json(const char* text) : kind_(Kind::kString), text_(text) {}
Json::Json(bool value) : kind_(Kind::kBool), integer_(value ? 1 : 0) {}
Json::Json(int value) : kind_(Kind::kInteger), integer_(value) {}
Json::Json(std::int64_t value) : kind_(Kind::kInteger), integer_(value) {}
Json::Json(const Json& other) = default;
Json::Json(Json&& other) noexcept = default;
Json& Json::operator=(const Json& other) = default;
Json& Json::operator=(Json&& other) noexcept = default;
Json::~Json() = default;

Json Json::number(std::string text) {
  Json out(std::move(text));
  out.kind_ = Kind::kNumber;
  return out;
}

Json Json::array(std::vector<Json> items) {
  Json out;
  out.kind_ = Kind::kArray;
  out.items_ = std::move(items);
  return out;
}

Json Json::object() { return object({}); }

Json Json::object(std::vector<Member> members) {
  Json out;
  out.kind_ = Kind::kObject;
  out.members_ = std::move(members);
  return out;
}

const Json* Json::find(std::string_view name) const {
  const auto found = std::ranges::find(members_, name, &Member::name);
  return found == members_.end() ? nullptr : &found->value;
}

const Json& Json::member(std::string_view name) const {
  static const Json kMissing;
  const Json* found = find(name);
  return found == nullptr ? kMissing : *found;
}

std::string Json::text_of(std::string_view name, std::string_view otherwise) const {
  const Json* found = find(name);
  return found != nullptr && found->is_string() ? found->text_ : std::string(otherwise);
}

std::int64_t Json::integer_of(std::string_view name, std::int64_t otherwise) const {
  const Json* found = find(name);
  return found != nullptr && found->is_integer() ? found->integer_ : otherwise;
}

Json& Json::add(std::string name, Json value) {
  members_.push_back({std::move(name), std::move(value)});
  return *this;
}

Json& Json::add(Json item) {
  items_.push_back(std::move(item));
  return *this;
}

void Json::drop_repeated() {
  std::set<std::string_view> seen;
  std::vector<bool> repeated(members_.size());
  for (std::size_t at = members_.size(); at-- > 0;) repeated[at] = !seen.insert(members_[at].name).second;
  if (seen.size() == members_.size()) return;
  std::vector<Member> kept;
  for (std::size_t at = 0; at < members_.size(); ++at) {
    if (!repeated[at]) kept.push_back(std::move(members_[at]));
  }
  members_ = std::move(kept);
}

void append_quoted(std::string& out, std::string_view text, JsonEscapes escapes) {
  constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t";
  constexpr std::string_view kEscapeLetters = "\"\\bfnrt";
  unsigned plain_end = escapes == JsonEscapes::kSurrogatePairs ? 0xF0 : 0x100;
  if (escapes == JsonEscapes::kInvisible) plain_end = 0x7F;
  const auto is_plain = [plain_end](unsigned char c) { return c >= 0x20 && c < plain_end && c != '"' && c != '\\'; };
  out += '"';
  while (true) {
    const auto plain = static_cast<std::size_t>(std::ranges::find_if_not(text, is_plain) - text.begin());
    out.append(text, 0, plain);
    text.remove_prefix(plain);
    if (text.empty()) break;
    const auto [code, size] = decode_utf8(text);
    const bool is_invisible = code == 0x2028 || code == 0x2029 || code == 0xFEFF || (code >= 0xFFFD && code <= 0xFFFF);
    if (const std::size_t index = kEscaped.find(text.front()); index != std::string_view::npos) {
      out += {'\\', kEscapeLetters[index]};
    } else if (code < 0xA0 || (escapes == JsonEscapes::kInvisible && is_invisible)) {
      out += fmt::format("\\u{:04X}", code);
    } else if (escapes == JsonEscapes::kSurrogatePairs && code > 0xFFFF) {
      out += fmt::format("\\u{:04X}\\u{:04X}", 0xD800 + ((code - 0x10000) >> 10U), 0xDC00 + (code & 0x3FFU));
    } else {
      out.append(text, 0, size);
    }
    text.remove_prefix(size);
  }
  out += '"';
}

void Json::dump_to(std::string& out) const {
  switch (kind_) {
    case Kind::kNull:
      out += "null";
      return;
    case Kind::kBool:
      out += integer_ != 0 ? "true" : "false";
      return;
    case Kind::kInteger:
      out += std::to_string(integer_);
      return;
    case Kind::kNumber:
      out += text_;
      return;
    case Kind::kString:
      append_quoted(out, text_);
      return;
    case Kind::kArray: {
      char before = '[';
      for (const Json& item : items_) {
        out += before;
        item.dump_to(out);
        before = ',';
      }
      out += items_.empty() ? "[]" : "]";
      return;
    }
    case Kind::kObject: {
      char before = '{';
      for (const Member& member : members_) {
        out += before;
        append_quoted(out, member.name);
        out += ':';
        member.value.dump_to(out);
        before = ',';
      }
      out += members_.empty() ? "{}" : "}";
      return;
    }
  }
}

std::string Json::dump() const {
  std::string out;
  dump_to(out);
  return out;
}

bool operator==(const Json& a, const Json& b) {
  return a.kind_ == b.kind_ && a.integer_ == b.integer_ && a.text_ == b.text_ && a.items_ == b.items_ &&
         a.members_ == b.members_;
}

Json sorted(const Json& json) {
  if (json.is_array()) return Json::array_of(json.items(), sorted);
  if (!json.is_object()) return json;
  std::vector<Json::Member> members = json.members();
  std::ranges::sort(members, {}, &Json::Member::name);
  for (Json::Member& member : members) member.value = sorted(member.value);
  return Json::object(std::move(members));
}

namespace {

class Builder final : public JsonHandler {
 public:
  explicit Builder(RepeatedKeys repeated) : repeated_(repeated) {}

  void on_null() override { put(Json()); }
  void on_bool(bool value) override { put(Json(value)); }
  void on_integer(std::int64_t value) override { put(Json(value)); }
  bool on_number(double /*nearest*/, const std::string& text) override {
    put(Json::number(text));
    return true;
  }
  void on_string(std::string& text) override { put(Json(std::move(text))); }
  void on_key(std::string& name) override { open_.back().name = std::move(name); }
  void on_object_start() override { open_.push_back({Json::object(), {}}); }
  void on_object_end() override {
    if (repeated_ == RepeatedKeys::kKeepLast) open_.back().value.drop_repeated();
    close();
  }
  void on_array_start() override { open_.push_back({Json::array(), {}}); }
  void on_array_end() override { close(); }

  [[nodiscard]] Json take() { return std::move(root_); }

 private:
  struct Open {
    Json value;
    std::string name;  // of the member that comes next
  };
  void put(Json value) {
    if (open_.empty()) {
      root_ = std::move(value);
    } else if (open_.back().value.is_object()) {
      open_.back().value.add(std::move(open_.back().name), std::move(value));
    } else {
      open_.back().value.add(std::move(value));
    }
  }
  void close() {
    Json done = std::move(open_.back().value);
    open_.pop_back();
    put(std::move(done));
  }

  RepeatedKeys repeated_;
  Json root_;
  std::vector<Open> open_;
};

}  // namespace

std::expected<Json, JsonError> read_json_tree(std::string_view text, JsonReadOptions options, RepeatedKeys repeated) {
  Builder builder(repeated);
  DOHLE_TRY(read_json(text, builder, options));
  return builder.take();
}

Result<Json> parse_json(std::string_view text) {
  auto json = read_json_tree(text, {});
  if (json) return std::move(*json);
  if (json.error().cause == JsonError::Cause::kTooDeep) {
    return fail(Errc::kMalformed, fmt::format("it is nested more than {} levels deep", kMaxJsonDepth));
  }
  const char* const cause = valid_utf8_size(text) < text.size() ? "; it must be UTF-8" : "";
  return fail(Errc::kMalformed, fmt::format("it is not valid JSON at character {}{}", json.error().bytes_read, cause));
}

}  // namespace dohle
