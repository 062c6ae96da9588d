#include "sql/url/oracle_descriptor.h"

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <base/trim.h>

#include "data/text_syntax.h"
#include "sql/url/jdbc_url.h"

namespace dohle::connect {
namespace {

constexpr int kMaxDescriptorDepth = 10;

std::unexpected<Error> invalid_descriptor() {
  return fail(Errc::kInvalidConfig, "connection.url has a malformed connect descriptor; each part is (NAME=VALUE)");
}

bool take_symbol(std::string_view& text, char symbol) {
  text = trimmed(text);
  return take_prefix(text, {&symbol, 1});
}

std::string take_before(std::string_view& text, std::string_view ends) {
  const std::string_view out = text.substr(0, text.find_first_of(ends));
  text.remove_prefix(out.size());
  return std::string(trimmed(out));
}

// After its opening parenthesis.
Result<OracleDescriptor> take_descriptor(std::string_view& text, int depth) {
  OracleDescriptor out{ascii_lower(take_before(text, "="))};
  if (depth > kMaxDescriptorDepth || out.name.empty() || !is_alphanumeric_or(out.name, "_.") ||
      !take_symbol(text, '=')) {
    return invalid_descriptor();
  }
  while (take_symbol(text, '(')) {
    DOHLE_ASSIGN(out.children.emplace_back(), take_descriptor(text, depth + 1));
  }
  if (out.children.empty()) {
    const bool is_quoted = take_symbol(text, '"');
    out.value = take_before(text, is_quoted ? "\"" : "()");
    if (is_quoted) take_symbol(text, '"');
  }
  if (!take_symbol(text, ')')) return invalid_descriptor();
  return out;
}

// In "a,b:1522", the port is that of both hosts. Semicolons separate lists of addresses.
Result<> add_addresses(std::string_view hosts, const std::string& protocol, OracleDescriptor& description) {
  do {
    DOHLE_ASSIGN(std::vector<JdbcUrl::Host> list, parse_host_list(take_before(hosts, ";")));
    if (list.empty()) return fail(Errc::kInvalidConfig, "connection.url has no host after the @");
    OracleDescriptor& addresses = description.children.emplace_back(OracleDescriptor{"address_list"});
    if (list.size() > 1) addresses.child("load_balance").value = "on";
    for (auto host = list.begin(); host != list.end(); ++host) {
      const auto next = std::find_if(host, list.end(), [](const JdbcUrl::Host& one) { return !one.port.empty(); });
      addresses.children.push_back(
          {"address",
           "",
           {{"protocol", protocol}, {"host", host->name}, {"port", next == list.end() ? "1521" : next->port}}});
    }
  } while (take_symbol(hosts, ';'));
  return {};
}

}  // namespace

Result<OracleDescriptor> OracleDescriptor::parse(std::string_view text) {
  if (!take_symbol(text, '(')) return invalid_descriptor();
  DOHLE_ASSIGN(OracleDescriptor out, take_descriptor(text, 0));
  if (!trimmed(text).empty()) return invalid_descriptor();
  return out;
}

Result<OracleDescriptor> OracleDescriptor::of_address(std::string_view address) {
  if (address.starts_with('(')) return parse(address);
  std::string protocol = "tcp";
  if (const auto at = address.find("//"); at != std::string_view::npos) {
    if (at > 0) protocol = ascii_lower(address.substr(0, at - 1));
    address.remove_prefix(at + 2);
  } else if (ascii_lower(address).starts_with("tcps:")) {
    protocol = "tcps";
    address.remove_prefix(protocol.size() + 1);
  }
  std::string hosts = take_before(address, "/");
  OracleDescriptor data{"connect_data"};
  const std::size_t last = hosts.rfind(':');
  // A SID follows a port, or stands in its place.
  const bool has_sid = address.empty() && last != std::string::npos && !hosts.ends_with(']') &&
                       (hosts.find_first_not_of("0123456789", last + 1) != std::string::npos);
  if (has_sid) {
    data.child("sid").value = hosts.substr(last + 1);
    hosts.erase(last);
  } else {
    take_symbol(address, '/');
    data.child("service_name").value = take_before(address, ":/");
    if (take_symbol(address, ':')) data.child("server").value = take_before(address, "/");
    if (take_symbol(address, '/')) data.child("instance_name").value = address;
  }
  OracleDescriptor out{"description"};
  DOHLE_TRY(add_addresses(hosts, protocol, out));
  out.children.push_back(std::move(data));
  return out;
}

const OracleDescriptor* OracleDescriptor::find(std::string_view wanted) const {
  if (name == wanted) return this;
  for (const OracleDescriptor& one : children) {
    if (const OracleDescriptor* found = one.find(wanted)) return found;
  }
  return nullptr;
}

OracleDescriptor& OracleDescriptor::child(std::string_view wanted) {
  const auto at = std::ranges::find(children, wanted, &OracleDescriptor::name);
  return at != children.end() ? *at : children.emplace_back(OracleDescriptor{std::string(wanted)});
}

Result<std::string> OracleDescriptor::text() const {
  if (value.find_first_of("\"\\;{}") != std::string::npos) {
    return fail(Errc::kInvalidConfig,
                "the value of " + name + " must not have a quote, a backslash, a semicolon or a brace");
  }
  std::string out =
      "(" + name + "=" + (value.find_first_of("()=,#' ") == std::string::npos ? value : '"' + value + '"');
  for (const OracleDescriptor& one : children) {
    DOHLE_ASSIGN(const std::string inner, one.text());
    out += inner;
  }
  return out + ")";
}

}  // namespace dohle::connect
