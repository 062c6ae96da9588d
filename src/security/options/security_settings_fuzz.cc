// A properties file as the security settings of a node and of a client, and as JVM system properties. Only the settings
// are read: nothing is started, and no file or connection is opened.
#include <cstddef>
#include <cstdint>

#include <base/bytes.h>
#include <base/check.h>
#include <base/log.h>
#include <base/properties.h>
#include <security/options.h>

#include "testing/sasl_world.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle::security;
  dohle::log::configure(dohle::log::Level::kOff, dohle::log::Format::kText);
  const auto settings = dohle::parse_java_properties(dohle::as_text({data, size}));
  if (!settings) return 0;
  const JavaEnvironment java{.properties = *settings};
  for (const auto program : {OptionScope::Program::kNode, OptionScope::Program::kClient}) {
    const OptionScope scope{.program = program, .uses_tls = true, .uses_sasl = true, .listeners = {"l"}};
    for (const OptionFinding& finding : review_options(*settings, java, scope)) DOHLE_CHECK(!finding.option.empty());
  }
  static_cast<void>(with_jvm_tls_defaults({}, *settings));
  const auto server = read_sasl_server_config(lookup_in(*settings), java, "L");
  DOHLE_CHECK(server || server.error().code == dohle::Errc::kInvalidConfig);
  const auto client = read_sasl_client_config(lookup_in(*settings), java);
  DOHLE_CHECK(client || client.error().code == dohle::Errc::kInvalidConfig);
  return 0;
}
