#include <base/prometheus.h>

#include <cmath>
#include <iterator>

#include <base/text_encoding.h>
#include <fmt/format.h>

namespace dohle::prometheus {
namespace {

// Help text has no escape for a quote.
void append_escaped(std::string& out, std::string_view text, bool escape_quotes) {
  if (valid_utf8_size(text) < text.size()) return append_escaped(out, replace_invalid_utf8(text), escape_quotes);
  for (const char c : text) {
    if (c == '\\' || c == '\n' || (c == '"' && escape_quotes)) out += '\\';
    out += c == '\n' ? 'n' : c;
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
