#include <base/prometheus.h>

#include <bit>
#include <cmath>
#include <cstddef>
#include <iterator>

#include <base/text_encoding.h>
#include <fmt/format.h>

namespace dohle::prometheus {
namespace {

// The length of the multi-byte UTF-8 sequence that `text` starts with, or 0 if it is invalid (RFC 3629, section 4).
std::size_t utf8_sequence_size(std::string_view text) {
  const auto size = static_cast<std::size_t>(std::countl_one(static_cast<std::uint8_t>(text.front())));
  const std::string_view sequence = text.substr(0, size);
  if (!looks_like_utf8(sequence)) return 0;
  const auto is_in = [sequence](std::string_view first, std::string_view end) {
    return sequence >= first && sequence < end;
  };
  // The gaps are overlong forms, surrogates, and code points above U+10FFFF.
  return is_in("\xC2", "\xE0") || is_in("\xE0\xA0", "\xED\xA0") || is_in("\xEE", "\xF0") ||
                 is_in("\xF0\x90", "\xF4\x90")
             ? size
             : 0;
}

// Help text has no escape for a quote.
void append_escaped(std::string& out, std::string_view text, bool escape_quotes) {
  while (!text.empty()) {
    const char c = text.front();
    std::size_t size = 1;
    if (static_cast<std::uint8_t>(c) < 0x80) {
      if (c == '\\' || c == '\n' || (c == '"' && escape_quotes)) out += '\\';
      out += c == '\n' ? 'n' : c;
    } else if (const std::size_t valid = utf8_sequence_size(text); valid > 0) {
      size = valid;
      out += text.substr(0, size);
    } else {
      out += "\uFFFD";
    }
    text.remove_prefix(size);
  }
}

template <typename T>
void append_line(std::string& out, std::string_view name, std::string_view labels, T value) {
  out += name;
  if (!labels.empty()) out.append("{").append(labels).append("}");
  fmt::format_to(std::back_inserter(out), " {}\n", value);
}

}  // namespace

std::string_view to_string(Type type) {
  if (type == Type::kHistogram) return "histogram";
  return type == Type::kCounter ? "counter" : "gauge";
}

Type type_of(std::string_view name) { return name.ends_with("_total") ? Type::kCounter : Type::kGauge; }

std::string label_text(std::initializer_list<Label> labels) {
  std::string out;
  for (const auto& [name, value] : labels) {
    if (!out.empty()) out += ',';
    out.append(name).append("=\"");
    append_escaped(out, value, /*escape_quotes=*/true);
    out += '"';
  }
  return out;
}

void append_header(std::string& out, std::string_view name, Type type, std::string_view help) {
  if (!help.empty()) {
    out.append("# HELP ").append(name).append(" ");
    append_escaped(out, help, /*escape_quotes=*/false);
    out += '\n';
  }
  out.append("# TYPE ").append(name).append(" ").append(to_string(type)).append("\n");
}

void append_sample(std::string& out, std::string_view name, std::string_view labels, std::int64_t value) {
  append_line(out, name, labels, value);
}

void append_sample(std::string& out, std::string_view name, std::string_view labels, double value) {
  if (std::isnan(value)) return append_line(out, name, labels, "NaN");
  if (std::isinf(value)) return append_line(out, name, labels, value > 0 ? "+Inf" : "-Inf");
  append_line(out, name, labels, value);
}

}  // namespace dohle::prometheus
