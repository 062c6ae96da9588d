// Transform: changes a record on its way between a connector and its topic, or drops it. Kafka's single message
// transforms, under their class names.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <connect/config.h>
#include <connect/schema.h>

namespace dohle::connect {

struct Header {
  std::string name;  // several may have the same
  SchemaAndValue value;
};

// What a transform sees of a record, whichever way that goes.
struct Record {
  std::string topic;
  std::optional<std::int32_t> partition = {};  // nothing: the producer chooses
  std::optional<std::int64_t> timestamp_ms = {};
  SchemaAndValue key = {};
  SchemaAndValue value = {};
  std::vector<Header> headers = {};
  std::optional<std::int64_t> offset = {};  // of a record on its way to a sink
};

class Transform {
 public:
  virtual ~Transform() = default;
  // Nothing: the record is dropped. kMalformed for one that it cannot change; errors.tolerance decides about that.
  [[nodiscard]] virtual Result<std::optional<Record>> apply(Record record) = 0;
};

struct TransformPlugin {
  std::string_view class_name;
  const ConfigKeys& (*keys)() = nullptr;
  // With its own settings, those behind "transforms.NAME.". kInvalidConfig names what is wrong.
  Result<std::unique_ptr<Transform>> (*make)(const Config& config) = nullptr;
};

// Whether a transform is for a record: "transforms.NAME.predicate", or for all others with "transforms.NAME.negate".
class Predicate {
 public:
  virtual ~Predicate() = default;
  // An error fails the record, like an error of a transform.
  [[nodiscard]] virtual Result<bool> test(const Record& record) = 0;
};

struct PredicatePlugin {
  std::string_view class_name;
  const ConfigKeys& (*keys)() = nullptr;
  // With the settings behind "predicates.NAME.".
  Result<std::unique_ptr<Predicate>> (*make)(const Config& config) = nullptr;
};

}  // namespace dohle::connect
