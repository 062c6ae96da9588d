#include "dohle/service_process.h"

#include <chrono>
#include <string>
#include <utility>

#include <base/trim.h>
#include <broker/config/properties.h>
#include <fmt/format.h>
#include <runtime/expiry_warnings.h>
#include <runtime/live/live_shards.h>

#include "dohle/connect.h"
#include "dohle/environment.h"
#include "tools/cli/closing.h"
#include "tools/cli/config_providers.h"

namespace dohle::app {

Result<PropertyMap> read_service_settings(const Arguments& arguments, std::string_view prefix) {
  broker::config::TextMap properties;
  std::size_t at = 0;
  if (!arguments.empty() && !arguments.front().starts_with("--")) {
    DOHLE_ASSIGN(properties, read_properties(arguments[at++]));
  }
  properties = with_variables(std::move(properties), prefix);
  for (; at < arguments.size(); at += 2) {
    if (arguments[at] != "--override" || at + 1 == arguments.size()) {
      return fail(Errc::kInvalidConfig, fmt::format("expected --override property=value, found '{}'", arguments[at]));
    }
    DOHLE_TRY(broker::config::apply_override(properties, arguments[at + 1]));
  }
  DOHLE_ASSIGN(properties, resolve_variables(std::move(properties)));
  return with_trimmed_values(std::move(properties));
}

int run_service(const std::function<runtime::Task<int>(runtime::Shards&, runtime::StopSource&)>& serve) {
  constexpr auto kLongestStop = std::chrono::seconds(8);
  runtime::StopSource stopped;
  runtime::LiveShards shards({.shards = 1, .on_signal = [&](int) {
                                end_within(kLongestStop, 0);
                                stopped.stop();
                              }});
  return shards.run([&]() {
    runtime::start_expiry_warnings(shards.at(0));
    return serve(shards, stopped);
  });
}

}  // namespace dohle::app
