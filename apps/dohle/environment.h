// What a server process takes from its environment, beside LOG_LEVEL and LOG_FORMAT.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <runtime/live/output_file.h>

namespace dohle::app {

// Every variable with its value.
[[nodiscard]] PropertyMap environment_variables();
// `settings`, and over them those of the variables that begin with `prefix`: CONNECT_GROUP_ID is group.id.
[[nodiscard]] PropertyMap with_variables(PropertyMap settings, std::string_view prefix);
// LOG_FILE, with LOG_FILE_MAX_BYTES and LOG_FILE_COUNT, in place of standard error; null without it.
[[nodiscard]] Result<std::unique_ptr<runtime::OutputFile>> log_file_from_environment();
// A sentence for each variable of Kafka's scripts that is set and does nothing here.
[[nodiscard]] std::vector<std::string> variables_without_effect();

// Report the progress of a start to bin/dohle-start.sh, which waits for a daemon. They do nothing in other processes.
// The settings are valid, the directories are locked and the ports are free; the server may now wait for other nodes.
void report_bound();
// The server accepts requests.
void report_ready();

}  // namespace dohle::app
