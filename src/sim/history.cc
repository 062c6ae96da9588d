#include <sim/history.h>

#include <fmt/format.h>

namespace dohle::sim {

std::string json_text(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    if (c >= ' ' && c <= '~') {
      out += c;
    } else {
      out += fmt::format("\\u{:04x}", static_cast<unsigned char>(c));
    }
  }
  out += '"';
  return out;
}

Json& Json::field(std::string_view name, std::string_view text) { return raw(name, json_text(text)); }
Json& Json::field(std::string_view name, std::int64_t number) { return raw(name, std::to_string(number)); }

Json& Json::raw(std::string_view name, std::string_view json) {
  if (!text_.empty()) text_.push_back(',');
  text_.append("\"").append(name).append("\":").append(json);
  return *this;
}

std::int64_t History::now_us() const {
  return std::chrono::duration_cast<std::chrono::microseconds>(clock_->now() - start_).count();
}

void History::add(std::string_view who, std::string_view event, const Json& fields) {
  text_.append("{\"t\":").append(std::to_string(now_us())).append(",\"w\":\"").append(who);
  text_.append("\",\"e\":\"").append(event).push_back('"');
  if (!fields.fields().empty()) text_.append(",").append(fields.fields());
  text_ += "}\n";
}

}  // namespace dohle::sim
