// A container's environment variables, one NAME=VALUE on each line. After a line "--" comes the content of the mounted
// properties file, which also stands for every file with a password.
#include <cstddef>
#include <cstdint>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>

#include <base/ascii.h>
#include <base/bytes.h>
#include <base/check.h>
#include <base/properties.h>
#include <broker/config/server_config.h>

#include "dohle/container_settings.h"

namespace dohle::app {
namespace {

constexpr std::string_view kDefaults =
    "process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://:9092,CONTROLLER://localhost:19093\n"
    "controller.listener.names=CONTROLLER\ncontroller.quorum.bootstrap.servers=localhost:19093\n";

void check_input(std::string_view text) {
  constexpr std::string_view kSeparator = "\n--\n";
  const std::size_t end = text.find(kSeparator);
  ContainerInput input{.defaults = std::string(kDefaults), .log_dir = "/data"};
  if (end != std::string_view::npos) input.mounted = text.substr(end + kSeparator.size());
  for (const auto part : std::views::split(text.substr(0, end), '\n')) {
    const std::string_view line(part);
    const std::size_t equals = line.find('=');
    if (equals != std::string_view::npos) input.environment.emplace(line.substr(0, equals), line.substr(equals + 1));
  }
  input.read_file = [&input](const std::string& path) -> Result<std::string> {
    DOHLE_CHECK(path.starts_with("/etc/kafka/secrets/"));
    return input.mounted.value_or("password");
  };
  for (const auto& [key, value] : settings_from_variables(input.environment, "")) DOHLE_CHECK(key == ascii_lower(key));
  const auto properties = container_properties(input);
  DOHLE_CHECK(properties || properties.error().code == Errc::kInvalidConfig);
  if (!properties) return;
  auto settings = parse_java_properties(*properties);
  if (settings) static_cast<void>(broker::config::ServerConfig::from(std::move(*settings)));
}

}  // namespace
}  // namespace dohle::app

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  dohle::app::check_input(dohle::as_text({data, size}));
  return 0;
}
