#include <console/secrets.h>

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include <base/trim.h>
#include <fmt/format.h>
#include <re2/re2.h>
#include <security/secret_addresses.h>
#include <security/secret_names.h>

#include "api/json_fields.h"

namespace dohle::console {
namespace {

// Each matches a password within a text, and has what precedes and what follows it as its two groups.
const std::array<re2::RE2, 6>& password_patterns() {
  static const std::array<re2::RE2, 6> kPatterns{
      re2::RE2(R"re((?i)((?:password|passwd|pwd|secret|accountkey|accesskey)(?: += *|=)))re"
               R"re((?:"[^"]*"|'[^']*'|\{[^}]*\}|[^\s&;]+)())re"),
      re2::RE2(R"((?i)([?&;](?:[\w.-]*(?:token|(?:api|access|secret|private)[_-]?key|signature)|sig)=)[^\s&;]+())"),
      re2::RE2(R"((://[^/@:\s]*:)[^/\s]*(@))"),
      // What follows the colon is not a port, so the slash belongs to the password.
      re2::RE2(R"((://[^/@:\s[]*:)\d*[^\d/@\s,;?$][^@\s]*(@))"),
      re2::RE2(R"re((:(?:thin|oci8?):[^/@\s]+/)(?:"[^"]*"|[^@\s]+)(@))re"),
      re2::RE2(R"((?i)(authorization\s*:\s*)[^\n]+())")};
  return kPatterns;
}

bool holds_password(const std::string& text) {
  // A setting is hidden as a whole, so the end of its password need not be found.
  static const re2::RE2 kUndelimited(R"((?i)(password|pwd)=|://[^/@]*:[^/@]*@|:thin:[^/@]+/[^@]+@)");
  const auto occurs = [&text](const re2::RE2& pattern) { return re2::RE2::PartialMatch(text, pattern); };
  return occurs(kUndelimited) || std::ranges::any_of(password_patterns(), occurs);
}

bool is_secret(const std::string& name, const Json& value) {
  // A reference to a config provider is not the secret itself.
  static const re2::RE2 kReference(R"(\$\{[^}]*\})");
  const std::string& text = value.as_string();
  if (!value.is_string() || text.empty() || name == "documentation") return false;
  return !re2::RE2::FullMatch(text, kReference) && (security::may_be_secret_name(name) || holds_password(text));
}

// Drivers quote their URLs in errors. The rest of the text is needed to find the cause.
std::string with_hidden_passwords(std::string text) {
  const std::string replacement = "\\1" + std::string(kHiddenSecret) + "\\2";
  for (const re2::RE2& pattern : password_patterns()) re2::RE2::GlobalReplace(&text, pattern, replacement);
  return text;
}

bool is_shown_masked(const std::string& name, const Json& value) {
  const Json shown = with_hidden_secrets(object({{name, value}}));
  return shown.text_of(name).contains(kHiddenSecret);
}

bool has_secret_name(const std::string& name) {
  return is_shown_masked(name, "value") || name.ends_with("ssl.keystore.certificate.chain") ||
         name.ends_with("ssl.truststore.certificates");
}

// Asterisks are an ordinary value elsewhere, such as the replacement of a MaskField transformation.
bool is_whole_mask(const std::string& name, std::string_view value) {
  static const re2::RE2 kSymbols(R"([*•●]{3,})");
  return trimmed(value) == kHiddenSecret ||
         (re2::RE2::FullMatch(std::string(trimmed(value)), kSymbols) && has_secret_name(name));
}

bool has_mask(const std::string& name, std::string_view value) {
  return value.contains(kHiddenSecret) || is_whole_mask(name, value);
}

bool is_blank(const Json& value) {
  return value.is_null() || (value.is_string() && trimmed(value.as_string()).empty());
}

PropertyMap connector_properties(const Json& config) {
  PropertyMap out;
  for (const auto& [name, value] : config.members()) out[name] = value.is_string() ? value.as_string() : value.dump();
  return out;
}

std::unexpected<client::KafkaError> mask_error(std::string_view name) {
  return bad_request(fmt::format("{} holds a mask in place of a secret. Enter the whole value.", name));
}

}  // namespace

bool holds_plain_secret(std::string_view name, std::string value) {
  static const re2::RE2 kVariable(R"(\$\{[\w.-]+:[^}]*\})");
  // SQL and the names of tables may have any word.
  if (name.contains("query") || name.contains("statement") || value == "true" || value == "false") return false;
  re2::RE2::GlobalReplace(&value, kVariable, std::string(kHiddenSecret));
  const auto is_plain = [](std::string_view secret) { return !secret.empty() && !secret.contains(kHiddenSecret); };

  const bool is_path = value.starts_with('/') && (name.ends_with("keyfile") || name.ends_with("credentials"));
  if (security::is_secret_name(name) && !is_path && !name.ends_with("jaas.config")) {
    return is_plain(std::string_view(value).substr(name.ends_with("user.info") ? value.find(':') + 1 : 0));
  }
  // In host:1433;user=name@server, it only looks like the password of a URL's login.
  static const re2::RE2 kPortAndParameters(R"(\d+[;?].*)");
  for (const re2::RE2& pattern : password_patterns()) {
    re2::StringPiece rest(value);
    for (re2::StringPiece before, after; re2::RE2::FindAndConsume(&rest, pattern, &before, &after);) {
      const std::string secret(before.end(), after.begin());
      if (is_plain(secret) && !re2::RE2::FullMatch(secret, kPortAndParameters)) return true;
    }
  }
  return false;
}

Json with_hidden_secrets(const Json& response) {
  if (!response.is_array() && !response.is_object()) return response;
  Json out = response.is_array() ? Json::array() : Json::object();
  for (const Json& item : response.items())
    out.add(item.is_string() ? Json(with_hidden_passwords(item.as_string())) : with_hidden_secrets(item));
  for (const auto& [name, value] : response.members()) {
    if (value.is_string() && (name == "trace" || name == "message")) {
      out.add(name, with_hidden_passwords(value.as_string()));
      continue;
    }
    // A validation result is {"name": setting, "value": ...}.
    const bool hides = is_secret(name == "value" ? response.text_of("name") : name, value);
    out.add(name, hides ? Json(kHiddenSecret) : with_hidden_secrets(value));
  }
  return out;
}

client::Answer<> reject_mask(const std::string& name, const std::string& value) {
  if (has_mask(name, value)) return mask_error(name);
  if (trimmed(value).empty() && has_secret_name(name)) {
    return bad_request(fmt::format("{} is empty. Leave it out to keep the secret, or reset it to remove it.", name));
  }
  return {};
}

bool needs_stored_settings(const Json& config) {
  return std::ranges::any_of(config.members(), [](const Json::Member& member) {
    return is_blank(member.value) || has_mask(member.name, member.value.dump()) ||
           is_whole_mask(member.name, member.value.as_string());
  });
}

client::Answer<Json> resolve_masks(const Json& config, const Json& stored) {
  Json out = Json::object();
  std::vector<std::string> restored;
  for (const auto& [name, value] : config.members()) {
    const Json* kept = stored.find(name);
    // Dohle's workers mask secrets too, also within a URL, and restore a value that comes back unchanged.
    const bool keeps =
        kept != nullptr && (*kept == value || is_whole_mask(name, value.as_string()) ||
                            (is_blank(value) && (has_secret_name(name) || is_shown_masked(name, *kept))));
    if (!keeps && has_mask(name, value.is_string() ? value.as_string() : value.dump())) return mask_error(name);
    out.add(name, keeps ? *kept : value);
    if (keeps && *kept != value && !is_blank(*kept)) restored.push_back(name);
  }
  for (const std::string& name : restored) {
    if (const auto address = security::changed_address(name, connector_properties(stored), connector_properties(out)))
      return bad_request(fmt::format("{} has changed. Enter {} again.", *address, name));
  }
  return out;
}

}  // namespace dohle::console
