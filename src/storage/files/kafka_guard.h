// The Kafka guard: a line in meta.properties that keeps Apache Kafka out of a log directory while acknowledged records
// may be only in the commit journal.
//
// It is a second `version`, and the last value of a property counts. Kafka reads this file before it opens or writes
// anything else, rejects the version, and prints it. It then does not start if the directory has its metadata log, and
// otherwise treats the directory as offline. Its storage tool does not format the directory either.
#pragma once

#include <string>
#include <string_view>

namespace dohle::storage {

// `text` is the content of meta.properties. All other lines stay as they are.
[[nodiscard]] bool has_kafka_guard(std::string_view text);
[[nodiscard]] std::string with_kafka_guard(std::string_view text);
[[nodiscard]] std::string without_kafka_guard(std::string_view text);

}  // namespace dohle::storage
