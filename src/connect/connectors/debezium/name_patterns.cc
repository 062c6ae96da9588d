#include "connectors/debezium/name_patterns.h"

#include <algorithm>

#include <base/result.h>
#include <base/trim.h>

#include "data/text_syntax.h"

namespace dohle::connect::debezium {

std::vector<std::string> split_escaped(std::string_view text, char at, char escape) {
  std::vector<std::string> out(1);
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == escape && i + 1 < text.size() && text[i + 1] == at) {
      out.back() += text[++i];
    } else if (text[i] == at) {
      out.emplace_back();
    } else {
      out.back() += text[i];
    }
  }
  for (std::string& each : out) each = std::string(trimmed(each));
  std::erase(out, "");
  return out;
}

Result<NamePatterns> NamePatterns::parse(std::string_view list) {
  NamePatterns out;
  for (std::string& text : split_escaped(list, ',')) {
    DOHLE_ASSIGN(JavaRegex pattern, JavaRegex::compile(text, "i"));
    out.patterns_.emplace_back(std::move(text), std::move(pattern));
  }
  return out;
}

Result<NamePatterns> NamePatterns::of(const Config& config, const std::string& key) {
  auto patterns = parse(config.text(key));
  if (!patterns) return fail(Errc::kInvalidConfig, key + ": " + patterns.error().message);
  return patterns;
}

std::optional<std::size_t> NamePatterns::find(const std::string& name) const {
  const auto at =
      std::ranges::find_if(patterns_, [&](const auto& one) { return one.second.matches_name(name); });
  if (at == patterns_.end()) return std::nullopt;
  return static_cast<std::size_t>(at - patterns_.begin());
}

std::string NamePatterns::first_missing(const std::vector<std::string>& names) const {
  for (const auto& one : patterns_) {
    std::string text = one.first;
    for (std::size_t at = text.find("[.]"); at != std::string::npos; at = text.find("[.]")) text.replace(at, 3, ".");
    const auto matches = [&one](const std::string& name) { return one.second.matches_name(name); };
    if (text.find_first_of("*+?[{|") == std::string::npos && std::ranges::none_of(names, matches)) return one.first;
  }
  return {};
}

std::vector<std::string> NamePatterns::plain_names() const {
  std::vector<std::string> out;
  for (const auto& [text, pattern] : patterns_) {
    if (is_alphanumeric_or(text, "_.- ")) out.push_back(text);
  }
  return out;
}

Result<NameFilter> NameFilter::of(const Config& config, const std::string& include_key,
                                  const std::string& exclude_key) {
  NameFilter out;
  DOHLE_ASSIGN(out.include, NamePatterns::of(config, include_key));
  DOHLE_ASSIGN(out.exclude, NamePatterns::of(config, exclude_key));
  if (out.include.is_empty() || out.exclude.is_empty()) return out;
  return fail(Errc::kInvalidConfig, include_key + " and " + exclude_key + " cannot both be set");
}

}  // namespace dohle::connect::debezium
