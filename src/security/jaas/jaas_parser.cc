#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <security/jaas.h>

namespace dohle::security {
namespace {

enum class JaasSyntax : std::uint8_t { kSetting, kFile };

struct JaasToken {
  enum class Kind : std::uint8_t { kEnd, kText, kSymbol };
  Kind kind = Kind::kEnd;
  std::string text;  // a word, the content of a quoted string, or one character
  std::size_t offset = 0;

  [[nodiscard]] bool is(char symbol) const { return kind == Kind::kSymbol && text.front() == symbol; }
};

// Follows the rules of java.io.StreamTokenizer as Kafka and the JDK configure it.
class JaasTokenizer {
 public:
  // `text` must outlive the tokenizer.
  JaasTokenizer(std::string_view text, JaasSyntax syntax) : text_(text), syntax_(syntax) {}

  [[nodiscard]] JaasToken next() {
    skip_blanks_and_comments();
    const std::size_t start = at_;
    if (at_ == text_.size()) return {.offset = start};
    const char first = text_[at_++];
    if (first == '"' || (first == '\'' && syntax_ == JaasSyntax::kSetting)) {
      return {JaasToken::Kind::kText, read_quoted(first), start};
    }
    // This includes the start of a number, which Java accepts nowhere in JAAS text.
    if (!starts_word(first)) return {JaasToken::Kind::kSymbol, std::string(1, first), start};
    const auto continues_word = [this](char c) {
      return starts_word(c) || (c >= '0' && c <= '9') || c == '.' || c == '-';
    };
    while (at_ < text_.size() && continues_word(text_[at_])) ++at_;
    return {JaasToken::Kind::kText, std::string(text_.substr(start, at_ - start)), start};
  }

  // "line 2, column 7"
  [[nodiscard]] std::string describe_position(std::size_t offset) const {
    const std::string_view before = text_.substr(0, offset);
    const std::size_t line_start = before.rfind('\n') + 1;
    return fmt::format("line {}, column {}", std::ranges::count(before, '\n') + 1, offset - line_start + 1);
  }

 private:
  void skip_blanks_and_comments() {
    while (at_ < text_.size()) {
      if (static_cast<unsigned char>(text_[at_]) <= ' ') {
        ++at_;
      } else if (text_.substr(at_).starts_with("/*")) {
        const std::size_t end = text_.find("*/", at_ + 2);
        at_ = end == std::string_view::npos ? text_.size() : end + 2;
      } else if (text_[at_] == '/') {  // a single slash is enough
        at_ = std::min(text_.find_first_of("\r\n", at_), text_.size());
      } else {
        return;
      }
    }
  }

  [[nodiscard]] bool starts_word(char c) const {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == '$' ||
           static_cast<unsigned char>(c) >= 0x80 || (c == '*' && syntax_ == JaasSyntax::kFile);
  }

  // The end of a line also ends the string.
  [[nodiscard]] std::string read_quoted(char quote) {
    std::string out;
    while (at_ < text_.size()) {
      const char c = text_[at_++];
      if (c == quote || c == '\n' || c == '\r') break;
      if (c == '\\') {
        read_escape(out);
      } else {
        out += c;
      }
    }
    return out;
  }

  void read_escape(std::string& out) {
    if (at_ == text_.size()) return;
    const auto at_octal_digit = [this] { return at_ < text_.size() && text_[at_] >= '0' && text_[at_] <= '7'; };
    if (at_octal_digit()) {
      std::uint32_t code_point = 0;
      for (int digits = text_[at_] <= '3' ? 3 : 2; digits > 0 && at_octal_digit(); --digits) {
        code_point = code_point * 8 + static_cast<std::uint32_t>(text_[at_++] - '0');
      }
      append_utf8(out, code_point);
      return;
    }
    constexpr std::string_view kLetters = "abfnrtv";
    constexpr std::string_view kControls = "\a\b\f\n\r\t\v";
    const char c = text_[at_++];
    const std::size_t index = kLetters.find(c);
    out += index == std::string_view::npos ? c : kControls[index];
  }

  std::string_view text_;
  JaasSyntax syntax_;
  std::size_t at_ = 0;
};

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
        DOHLE_ASSIGN(entries.emplace_back(), parse_entry());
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
  DOHLE_ASSIGN(text, utf8_text(text));
  return JaasParser(text, &properties).parse_file();
}

}  // namespace dohle::security
