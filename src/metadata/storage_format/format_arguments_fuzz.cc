// One argument of `kafka-storage format`: the initial controllers, a feature level, a release, or a SCRAM user.
#include <cstddef>
#include <cstdint>
#include <string>

#include <base/bytes.h>
#include <base/check.h>
#include <runtime/memory/seeded_random.h>

#include "storage_format/format_plan.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle::metadata;
  const std::string text(dohle::as_text({data, size}));
  const StorageSettings settings{.node_id = 1,
                                 .log_dirs = {"data"},
                                 .metadata_log_dir = "data",
                                 .controller_listener = "CONTROLLER",
                                 .controller_host = "localhost",
                                 .controller_port = 9093};
  dohle::runtime::SeededRandom random(1);
  for (const FormatOptions& options :
       {FormatOptions{.initial_controllers = text}, FormatOptions{.features = {text}, .standalone = true},
        FormatOptions{.release_version = text, .standalone = true},
        FormatOptions{.standalone = true, .add_scram = {text}}}) {
    const auto plan = plan_format(settings, options, random);
    DOHLE_CHECK(plan ? plan->version.is_known() && !plan->records.empty() : !plan.error().message.empty());
  }
  return 0;
}
