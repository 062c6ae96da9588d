#include "doctor/query_files.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <utility>

#include <base/ascii.h>
#include <base/java_regex.h>
#include <base/json.h>
#include <base/text_encoding.h>
#include <base/trim.h>
#include <fmt/format.h>

namespace dohle::app {
namespace {

bool is_metric_char(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == ':' || c == '$';
}
bool starts_with_any(std::string_view text, std::string_view chars) { return !text.empty() && chars.contains(text[0]); }

std::string_view take_chars(std::string_view& text, std::size_t count) {
  const std::string_view head = text.substr(0, count);
  text.remove_prefix(head.size());
  return head;
}

// Removes a quoted string of YAML or PromQL, and returns its content.
std::string take_quoted(std::string_view& text) {
  const char quote = take_chars(text, 1)[0];
  std::string out;
  while (!text.empty()) {
    const char c = take_chars(text, 1)[0];
    if (c == '\\' && quote == '"' && starts_with_any(text, "\r\n")) {
      take_chars(text, text.find_first_not_of(" \r\n"));
    } else if ((c == '\\' && quote == '"') || (c == quote && quote == '\'' && text.starts_with(quote))) {
      const std::string_view escaped = take_chars(text, 1);
      out += starts_with_any(escaped, "nrt") ? "\n" : escaped;
    } else if (c == quote) {
      break;
    } else {
      out += c;
    }
  }
  return out;
}

// Removes the value of a key that starts in `column`.
std::string take_yaml_value(std::string_view& text, std::size_t column, bool is_in_braces) {
  if (starts_with_any(trimmed(text), "\"'")) {
    take_chars(text, text.find_first_of("\"'"));
    return take_quoted(text);
  }
  std::string out(trimmed(take_chars(text, text.find_first_of(is_in_braces ? ",}\n" : "\n"))));
  if (starts_with_any(out, "|>*")) out.clear();
  if (out.starts_with('&')) out.erase(0, out.find(' '));
  while (!is_in_braces && !text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n', 1));
    if (line.find_first_not_of(" \r\n") <= column + 1) break;
    out += take_chars(text, line.size());
  }
  return std::string(trimmed(out));
}

std::vector<MonitoringQuery> yaml_queries(std::string_view text) {
  std::vector<MonitoringQuery> out(1);
  bool is_in_braces = false;
  while (!text.empty()) {
    const std::string_view lead = take_chars(text, text.find_first_not_of(" \t\r\n-{[,"));
    if (lead.contains('\n')) is_in_braces = false;
    is_in_braces = is_in_braces || lead.contains('{');
    const std::size_t column = lead.size() - (lead.rfind('\n') + 1);
    if (lead.find_first_of("-{") != std::string_view::npos && !out.back().expression.empty()) out.emplace_back();
    const std::string_view key = trimmed(take_chars(text, text.find_first_of(":\n")), " \"'");
    if (!text.starts_with(':')) continue;
    text.remove_prefix(1);
    if (key == "expr") {
      if (!out.back().expression.empty()) out.emplace_back();
      out.back().expression = take_yaml_value(text, column, is_in_braces);
    } else if (key == "alert" || key == "record") {
      out.back().title = take_yaml_value(text, column, is_in_braces);
      if (key == "record") out.back().recorded = out.back().title;
    } else if (key.starts_with('#') || !starts_with_any(trimmed(text, " "), "[{")) {
      take_chars(text, text.find_first_of(is_in_braces ? ",\n" : "\n"));
    }
  }
  std::erase_if(out, [](const MonitoringQuery& query) { return query.expression.empty(); });
  return out;
}

void add_json_queries(const Json& json, std::string title, std::vector<MonitoringQuery>& out) {
  for (const Json& item : json.items()) add_json_queries(item, title, out);
  for (const char* key : {"title", "alert", "record"}) title = json.text_of(key, title);
  if (!json.text_of("expr").empty()) out.push_back({title, json.text_of("expr"), json.text_of("record")});
  // A dashboard's variable, or a rule as Prometheus' API lists it.
  const std::string type = json.text_of("type");
  const Json* query = json.find("query");
  if (query != nullptr && (type == "query" || type == "alerting" || type == "recording")) {
    out.push_back({(type == "query" ? "variable " : "") + json.text_of("name"),
                   query->is_string() ? query->as_string() : query->text_of("query"),
                   type == "recording" ? json.text_of("name") : ""});
  }
  for (const Json::Member& member : json.members()) add_json_queries(member.value, title, out);
}

// A name, with any of Grafana's variables in it.
std::string_view take_metric_word(std::string_view& text) {
  std::size_t size = 0;
  while (size < text.size() && is_metric_char(text[size])) {
    size = text.substr(size).starts_with("${") ? std::min(text.find('}', size), text.size()) + 1 : size + 1;
  }
  return take_chars(text, size);
}

bool requires_label(std::string_view relation, const std::string& value) {
  if (value.contains('$') || value.contains("[[")) return false;
  bool matches_empty = value.empty();
  if (relation.ends_with('~')) {
    const auto regex = JavaRegex::compile(value);
    if (!regex) return false;
    matches_empty = regex->matches("").value_or(true);
  }
  return matches_empty == relation.starts_with('!');
}

void take_matchers(std::string_view& text, SeriesSelector& selector) {
  std::string_view label;
  std::string relation;
  while (!text.empty() && !text.starts_with('}')) {
    if (is_metric_char(text[0])) {
      label = take_metric_word(text);
    } else if (starts_with_any(text, "\"'`")) {
      const std::string value = take_quoted(text);
      if (label.empty() ? selector.metric.empty() : label == "__name__" && relation.starts_with('=')) {
        selector.metric = value;
        selector.is_pattern = relation == "=~";
      } else if (requires_label(relation, value)) {
        selector.required_labels.emplace_back(label);
      }
      label = {};
      relation.clear();
    } else if (const std::string_view c = take_chars(text, 1); starts_with_any(c, "=!~")) {
      relation += c;
    }
  }
}

bool is_listed_word(std::string_view word, std::string_view words) {
  return words.contains(fmt::format(" {} ", ascii_lower(word)));
}

}  // namespace

Result<std::vector<MonitoringQuery>> read_monitoring_queries(std::string_view text) {
  DOHLE_ASSIGN(text, utf8_text(text));
  const std::string_view content = trimmed(text);
  if (!starts_with_any(content, "{[") || content.starts_with("{{")) return yaml_queries(text);
  const auto json = parse_json(content);
  if (!json) return fail(Errc::kMalformed, "it is not valid JSON: " + json.error().message);
  std::vector<MonitoringQuery> out;
  add_json_queries(*json, "", out);
  return out;
}

std::vector<SeriesSelector> series_selectors(std::string_view expression) {
  std::string_view text = trimmed(expression);
  // Its last argument is a label.
  if (text.starts_with("label_values")) text = text.substr(0, text.contains(',') ? text.rfind(',') : 0);
  std::vector<SeriesSelector> out;
  while (!text.empty()) {
    if (starts_with_any(text, "\"'`")) {
      take_quoted(text);
    } else if (starts_with_any(text, "#[")) {
      take_chars(text, text.find(text[0] == '#' ? '\n' : ']'));
    } else if (is_metric_char(text[0]) || text[0] == '{') {
      SeriesSelector selector{std::string(take_metric_word(text))};
      text = trimmed(text);
      std::string_view ahead = text;
      if (text.starts_with('(')) {
        const bool lists_labels = is_listed_word(selector.metric, " by without on ignoring group_left group_right ");
        if (lists_labels) take_chars(text, text.find(')'));
      } else if (!is_listed_word(take_metric_word(ahead), " by without ") &&
                 !is_listed_word(selector.metric, " and or unless bool offset atan2 inf nan group_left group_right ")) {
        if (text.starts_with('{')) take_matchers(text, selector);
        if (!selector.metric.empty() && !starts_with_any(selector.metric, "0123456789"))
          out.push_back(std::move(selector));
      }
    } else {
      text.remove_prefix(1);
    }
  }
  return out;
}

}  // namespace dohle::app
