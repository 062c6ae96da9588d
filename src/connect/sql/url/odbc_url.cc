#include "sql/url/odbc_url.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <base/trim.h>

#include "data/text_syntax.h"
#include "sql/url/url_parameters.h"

namespace dohle::connect {
namespace {

std::unexpected<Error> invalid_url(std::string_view why) {
  return fail(Errc::kInvalidConfig, "connection.url " + std::string(why));
}

// Up to a semicolon, or in braces with }} for a brace.
Result<std::string> take_sql_server_value(std::string_view& text) {
  if (!trimmed(text).starts_with('{')) return std::string(trimmed(take_until(text, ';')));
  text.remove_prefix(text.find('{') + 1);
  for (std::string out; text.contains('}'); text.remove_prefix(1)) {
    out += take_until(text, '}');
    if (text.starts_with('}')) {
      out += '}';
    } else if (trimmed(take_until(text, ';')).empty()) {
      return out;
    } else {
      break;
    }
  }
  return invalid_url("has a value whose braces do not enclose all of it");
}

std::string main_property_name(std::string_view name) {
  constexpr auto kSynonyms = std::to_array<std::pair<std::string_view, std::string_view>>(
      {{"database", "databaseName"}, {"username", "user"}, {"server", "serverName"}, {"port", "portNumber"}});
  const auto* const known =
      std::ranges::find(kSynonyms, ascii_lower(name), &std::pair<std::string_view, std::string_view>::first);
  return std::string(known == kSynonyms.end() ? name : known->second);
}

// "host\instance:port;name=value;..."
Result<JdbcUrl> parse_sql_server_url(std::string_view text) {
  JdbcUrl out{.kind = "sqlserver"};
  const auto add = [&](const char* name, std::string_view value) {
    if (!value.empty()) out.properties.emplace_back(name, value);
  };
  std::string_view server = trimmed(take_until(text, ';'));
  if (const auto colon = server.rfind(':'); colon != std::string_view::npos && !server.ends_with(']')) {
    add("portNumber", server.substr(colon + 1));
    server = server.substr(0, colon);
  }
  add("serverName", take_until(server, '\\'));
  add("instanceName", server);
  while (!trimmed(text).empty()) {
    if (trimmed(text).starts_with(';')) {
      take_until(text, ';');
      continue;
    }
    if (text.find('=') >= text.find(';')) return invalid_url("has a property without a value; each is ;NAME=VALUE");
    std::string name = main_property_name(trimmed(take_until(text, '=')));
    DOHLE_ASSIGN(std::string value, take_sql_server_value(text));
    if (ascii_lower(name) == "databasename") out.base = value;
    out.properties.emplace_back(std::move(name), std::move(value));
  }
  return out;
}

// "host:port/database;name=value;...", without any quoting.
Result<JdbcUrl> parse_jtds_url(std::string_view text) {
  std::string_view database = take_until(text, ';');
  DOHLE_ASSIGN(JdbcUrl out, parse_sql_server_url(take_until(database, '/')));
  out.is_jtds = true;
  if (!database.empty()) out.properties.emplace_back("databaseName", database);
  while (!text.empty()) {
    std::string_view value = take_until(text, ';');
    if (const std::string_view name = trimmed(take_until(value, '=')); !name.empty())
      out.properties.emplace_back(name, value);
  }
  out.base = out.property("databaseName");
  return out;
}

// Text in double quotes, or up to the separator.
std::string take_quotable(std::string_view& text, char separator) {
  if (!text.starts_with('"')) return std::string(trimmed(take_until(text, separator)));
  text.remove_prefix(1);
  std::string out(take_until(text, '"'));
  take_until(text, separator);
  return out;
}

// "user/password@address?name=value&..."
Result<JdbcUrl> parse_oracle_url(std::string_view text) {
  JdbcUrl out{.kind = "oracle"};
  if (!text.contains('@')) return invalid_url("has no @; it is jdbc:oracle:thin:@//HOST:PORT/SERVICE");
  if (text.find('/') < text.find('@')) {
    out.properties.emplace_back("user", take_until(text, '/'));
    out.properties.emplace_back("password", take_quotable(text, '@'));
  } else if (const std::string_view user = take_until(text, '@'); !user.empty()) {
    out.properties.emplace_back("user", user);
  }
  out.base = trimmed(take_until(text, '?'));
  while (!text.empty()) {
    if (text.find('=') >= text.find('&')) return invalid_url("has a parameter without a value; each is NAME=VALUE");
    std::string name(trimmed(take_until(text, '=')));
    out.properties.emplace_back(std::move(name), take_quotable(text, '&'));
  }
  return out;
}

}  // namespace

std::optional<Result<JdbcUrl>> parse_odbc_url(std::string_view url) {
  if (take_prefix(url, "jdbc:sqlserver://")) return parse_sql_server_url(url);
  if (take_prefix(url, "jdbc:jtds:sqlserver://")) return parse_jtds_url(url);
  if (take_prefix(url, "jdbc:oracle:thin:") || take_prefix(url, "jdbc:oracle:oci:")) return parse_oracle_url(url);
  if (take_prefix(url, "jdbc:odbc:")) return JdbcUrl{.kind = "odbc", .base = std::string(trimmed(url))};
  return std::nullopt;
}

}  // namespace dohle::connect
