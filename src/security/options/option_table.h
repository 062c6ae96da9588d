// The table of security options, by source.
#pragma once

#include <cstdint>
#include <string_view>

#include <security/options.h>

namespace dohle::security {

// The ssl.* settings that a TLS client reads, separated by '|'.
inline constexpr std::string_view kTlsClientSettings =
    "ssl.keystore.location|ssl.keystore.password|ssl.keystore.type|ssl.keystore.key|ssl.key.password|"
    "ssl.keystore.certificate.chain|"
    "ssl.truststore.location|ssl.truststore.password|ssl.truststore.type|ssl.truststore.certificates|"
    "ssl.protocol|ssl.enabled.protocols|ssl.cipher.suites|ssl.endpoint.identification.algorithm|"
    "ssl.crl.location|ssl.crl.distribution.points|ssl.crl.required|ssl.crl.scope|ssl.crl.refresh.ms|"
    "ssl.crl.expiry.ms|ssl.crl.timeout.ms|ssl.crl.proxy|ssl.crl.non.proxy.hosts";

// `names` and `values` are patterns; see matches_pattern().
struct OptionRow {
  OptionSupport support;
  std::string_view names;
  // kWorks, kNoEffect: any other value stops the program, unless this is empty. kStops: these values are harmless.
  // Each item of a comma-separated list of classes must match.
  std::string_view values;
  std::string_view reason;
};

enum class OptionTable : std::uint8_t {
  kCommonSetting,  // all settings are without their listener and mechanism prefixes
  kNodeSetting,
  kClientSetting,
  kRestSetting,
  kUnknownSetting,  // the security namespaces, for settings that no other table has
  kSystemProperty,
  kSecurityProperty,  // the file that java.security.properties names
  kLoginModule,
  kJaasOption,
  kStrimziOption,
};

// The first row that matches, or null.
[[nodiscard]] const OptionRow* find_option_row(OptionTable table, std::string_view name);

// `pattern` is a list of alternatives, separated by '|', in which '*' matches any text.
[[nodiscard]] bool matches_pattern(std::string_view pattern, std::string_view text);

}  // namespace dohle::security
