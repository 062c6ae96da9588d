#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <security/jaas.h>

#include "jaas/tokenizer.h"

namespace dohle::security {
namespace {

// Nothing if a property is not defined. Java leaves "${{...}}" and an unterminated "${" as they are.
std::optional<std::string> expand_properties(std::string_view value, const PropertyMap& properties) {
  std::string out;
  for (std::size_t start = value.find("${"); start != std::string_view::npos; start = value.find("${")) {
    const bool is_literal = value.substr(start).starts_with("${{");
    const std::size_t end = value.find(is_literal ? "}}" : "}", start);
    if (end == std::string_view::npos) break;
    const std::string_view name = value.substr(start + 2, end - start - 2);
    const std::size_t after = end + (is_literal ? 2 : 1);
    out += value.substr(0, is_literal ? after : start);
    value.remove_prefix(after);
    if (is_literal) continue;
    if (name == "/") {
      out += '/';
    } else if (const auto found = properties.find(name); found != properties.end()) {
      out += found->second;
    } else {
      return std::nullopt;
    }
  }
  return out.append(value);
}

class JaasParser {
 public:
  // `properties` is null for a setting.
  JaasParser(std::string_view text, const PropertyMap* properties)
      : tokenizer_(text, properties != nullptr ? JaasSyntax::kFile : JaasSyntax::kSetting),
        properties_(properties),
        token_(tokenizer_.next()) {}

  Result<JaasEntry> parse_setting() {
    DOHLE_ASSIGN(JaasEntry entry, parse_entry());
    if (token_.kind != JaasToken::Kind::kEnd) return error("expected the end after one login module");
    return entry;
  }

  Result<JaasFile> parse_file() {
    JaasFile file;
    while (token_.kind != JaasToken::Kind::kEnd) {
      if (file.contains(token_.text)) return error("the section is defined twice");
      DOHLE_ASSIGN(const std::string name, take_text("expected the name of a section"));
      std::vector<JaasEntry>& entries = file[name];
      DOHLE_TRY(take('{', "expected '{'"));
      while (!token_.is('}')) {
        DOHLE_ASSIGN(JaasEntry entry, parse_entry());
        entries.push_back(std::move(entry));
      }
      advance();
      DOHLE_TRY(take(';', "expected ';' after '}'"));
    }
    std::erase_if(file, [](const auto& section) { return section.second.empty(); });
    return file;
  }

 private:
  Result<JaasEntry> parse_entry() {
    JaasEntry entry;
    if (token_.text.empty()) return error("expected the name of a login module");
    DOHLE_ASSIGN(entry.login_module, take_text("expected the name of a login module"));
    DOHLE_ASSIGN(entry.flag, take_flag());
    while (!token_.is(';')) {
      DOHLE_ASSIGN(const std::string key, take_text("expected an option, or ';' after the last one"));
      DOHLE_TRY(take('=', "expected '=' (a name or value with special characters needs double quotes)"));
      DOHLE_ASSIGN(entry.options[key], take_value());
    }
    advance();
    return entry;
  }

  Result<JaasFlag> take_flag() {
    constexpr std::array<std::string_view, 4> kFlags = {"required", "requisite", "sufficient", "optional"};
    for (std::size_t i = 0; i < kFlags.size(); ++i) {
      if (ascii_lower(token_.text) != kFlags[i]) continue;
      advance();
      return static_cast<JaasFlag>(i);
    }
    return error("expected required, requisite, sufficient or optional after the login module");
  }

  Result<std::string> take_value() {
    if (properties_ != nullptr && token_.kind == JaasToken::Kind::kText && !token_.text.empty()) {
      auto expanded = expand_properties(token_.text, *properties_);
      if (!expanded || expanded->empty()) return error("the value refers to an undefined or empty system property");
      token_.text = std::move(*expanded);
    }
    return take_text("expected a value (numbers, paths and special characters need double quotes)");
  }

  Result<std::string> take_text(std::string_view problem) {
    if (token_.kind != JaasToken::Kind::kText) return error(problem);
    std::string text = std::move(token_.text);
    advance();
    return text;
  }

  Result<> take(char symbol, std::string_view problem) {
    if (!token_.is(symbol)) return error(problem);
    advance();
    return {};
  }

  void advance() { token_ = tokenizer_.next(); }

  [[nodiscard]] std::unexpected<Error> error(std::string_view problem) const {
    return fail(Errc::kInvalidConfig, fmt::format("{}: {}", tokenizer_.describe_position(token_.offset), problem));
  }

  JaasTokenizer tokenizer_;
  const PropertyMap* properties_;
  JaasToken token_;
};

}  // namespace

Result<JaasEntry> parse_jaas_setting(std::string_view text) { return JaasParser(text, nullptr).parse_setting(); }

Result<JaasFile> parse_jaas_file(std::string_view text, const PropertyMap& properties) {
  const std::string decoded = plain_text(text);
  return JaasParser(decoded, &properties).parse_file();
}

}  // namespace dohle::security
