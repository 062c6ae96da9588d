// The input is read as a dohle-dev.properties, and as a command line with one argument on each line.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include <base/check.h>

#include "dohle/dev/data_directory.h"
#include "dohle/dev/node_settings.h"
#include "tools/cli/options.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle::app;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto cluster = parse_dev_cluster(text)) DOHLE_CHECK(cluster->nodes >= 1 && cluster->nodes <= kMaxDevNodes);
  const auto options = parse_dev_options(split(text, '\n'));
  if (!options) return 0;
  const int nodes = options->nodes.value_or(1);
  static_cast<void>(generated_node_settings(*options, {nodes, "data", 9093}, nodes));
  return 0;
}
