// A connector of one's own for Kafka Connect: a program that a worker runs (docs/CUSTOM-CONNECTORS.md), which reads
// from or writes to a system that no connector knows yet.
//
//   int main() {
//     int number = 0;
//     dohle::Source counter;
//     counter.poll = [&]() -> dohle::Result<std::vector<dohle::SourceRecord>> {
//       return std::vector<dohle::SourceRecord>{{.topic = "numbers", .value = std::to_string(++number)}};
//     };
//     return dohle::run_source(counter);
//   }
//
//   {"connector.class": "dohle.ProgramSourceConnector", "program": "/opt/connectors/counter"}
//
// Keys, values and all that says "JSON" are texts of JSON, as whichever library reads and writes it. Standard output
// belongs to the worker; what is written to standard error stands in its log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <dohle/record.h>
#include <dohle/result.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1 {

// What one program has to do.
struct ConnectorTask {
  std::size_t task = 0;  // of so many, which share the connector's work
  std::size_t tasks = 1;
  Settings settings = {};  // all of the connector
  // Of a source: where it goes on. JSON objects, each partition with the last offset of a record that was stored.
  std::vector<std::pair<std::string, std::string>> offsets = {};
};

struct SourceRecord {
  std::string topic;
  std::string value = "null";                     // JSON
  std::string key = "null";                       // JSON
  std::string source_partition = "{}";            // JSON object that names a table, a file ...
  std::string source_offset = "null";             // JSON object: how far that has been read with this record
  std::optional<std::int64_t> timestamp_ms = {};  // since 1970; absent: now
  std::vector<std::pair<std::string, std::string>> headers = {};  // names, and JSON
};

// An error with is_retriable() asks for the same again later; any other ends the program, and a new one is started.
// An exception is such an error too.
struct Source {
  std::function<Result<>(const ConnectorTask&)> start = {};  // once, before all else
  // What has come since the last call, after waiting for some time if need be. What that gave is stored.
  std::function<Result<std::vector<SourceRecord>>()> poll = {};
};

struct SinkRecord {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = -1;
  std::string key;                                                // JSON
  std::string value;                                              // JSON
  std::vector<std::pair<std::string, std::string>> headers = {};  // names, and JSON
};

struct Sink {
  std::function<Result<>(const ConnectorTask&)> start = {};
  // Delivers all of them. After an error with kInvalidRecord they come one by one, and errors.tolerance decides about
  // the bad one.
  std::function<Result<>(const std::vector<SinkRecord>&)> put = {};
};

// Do what the worker asks until it asks no more; for main() to return.
[[nodiscard]] int run_source(const Source& source);
[[nodiscard]] int run_sink(const Sink& sink);

}  // namespace dohle::DOHLE_V1
