// The console producer and consumer with a serializer of another module, as the schema console tools use them.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <base/result.h>
#include <client/consumer.h>
#include <runtime/shard.h>
#include <runtime/task.h>

#include "cli/line_reader.h"
#include "cli/tool.h"

namespace dohle::app {

class RecordSerializer {
 public:
  virtual ~RecordSerializer() = default;
  // Called once, before the first line is read.
  [[nodiscard]] virtual runtime::Task<Result<>> open(runtime::Shard* shard, std::string topic) = 0;
  // Replaces the text of the key and the value by their bytes.
  [[nodiscard]] virtual Result<> serialize(LineRecord& record) = 0;
};

class RecordDeserializer {
 public:
  virtual ~RecordDeserializer() = default;
  // Called once, before the first poll.
  [[nodiscard]] virtual Result<> open(runtime::Shard& shard) = 0;
  // Replaces the key and the value by text that is valid until the next call. kMalformed: the record is at fault, and
  // may be skipped.
  [[nodiscard]] virtual runtime::Task<Result<>> deserialize(client::ConsumerRecord* record) = 0;
  // Releases what open() has created on the shard.
  virtual void close() = 0;
};

struct ProducerPlugin {
  std::string_view about;
  std::string_view properties_help;
  std::string_view line_reader;  // the class that --line-reader may name
  std::function<Checked<std::unique_ptr<RecordSerializer>>(const client::Properties& properties)> make;
};

struct ConsumerPlugin {
  std::string_view about;
  std::string_view properties_help;
  std::string_view formatter_package;  // --formatter may name its classes
  // Removes from `properties` the deserializers that it stands for.
  std::function<Checked<std::unique_ptr<RecordDeserializer>>(client::Properties& properties)> make;
};

// Both return the exit code. They print no deprecation warnings, which would mix with the records.
int run_console_producer_with(const Arguments& arguments, const ProducerPlugin& plugin);
int run_console_consumer_with(const Arguments& arguments, const ConsumerPlugin& plugin);

}  // namespace dohle::app
