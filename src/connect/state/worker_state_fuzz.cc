// What a worker reads from other workers: a standalone worker's offsets file, an assignment, and the records of the
// config, status and offset topics. A record is a line with a key, and a tab and a value unless it is a tombstone.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <base/bytes.h>
#include <base/check.h>
#include <base/log.h>

#include "state/config_state.h"
#include "state/file_offsets.h"
#include "state/offset_state.h"
#include "state/status_state.h"
#include "worker/work_sharing.h"

namespace dohle::connect {
namespace {

void replay_records(std::string_view text) {
  ConfigState configs;
  StatusState statuses;
  OffsetState offsets;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    const std::size_t tab = line.find('\t');
    StateRecord record{.key = std::string(line.substr(0, tab))};
    if (tab != std::string_view::npos) record.value = line.substr(tab + 1);
    configs.apply(record);
    static_cast<void>(ConfigState::logger_change(record));
    statuses.apply(record);
    offsets.apply(record);
  }
  for (const auto& [id, status] : statuses.all("c")) {
    StatusState copy;
    copy.apply(StatusState::record(id, status));
    DOHLE_CHECK(copy.find(id) != nullptr && copy.find(id)->state == status.state);
  }
  for (const auto& [partition, offset] : offsets.all("c")) DOHLE_CHECK(!offsets.find("c", partition).is_null());
}

void check_input(std::string_view text) {
  if (const auto file = read_java_map(text)) DOHLE_CHECK(read_java_map(write_java_map(*file)) == *file);
  if (const auto tasks = tasks_of(text)) DOHLE_CHECK(tasks_of(to_text(*tasks)) == *tasks);
  replay_records(text);
}

}  // namespace
}  // namespace dohle::connect

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  dohle::log::set_level("connect", dohle::log::Level::kOff);
  dohle::connect::check_input(dohle::as_text({data, size}));
  return 0;
}
