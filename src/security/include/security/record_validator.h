// RecordValidator: how a broker has produced records checked against their schemas. The module `validation` implements
// it, so that the broker does not depend on the schema languages and the registry's client.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <base/bytes.h>
#include <base/ids.h>
#include <base/properties.h>
#include <base/result.h>
#include <runtime/shard.h>
#include <runtime/task.h>

namespace dohle::security {

// What a topic's settings require.
struct SchemaRules {
  std::string_view key_strategy = {};  // the name of a subject name strategy; empty: keys are not validated
  std::string_view value_strategy = {};
  bool checks_payload = false;
  bool counts_only = false;
  std::size_t max_record_bytes = SIZE_MAX;  // of a record in a compressed batch
};

struct ProducedBatch {
  std::string_view topic;
  TopicIdPartition partition = {};
  LeaderEpoch leader_epoch = {};
  Bytes bytes;  // begins with a whole batch of format 2
};

struct SchemaViolation {
  std::int32_t index = 0;  // of the record in its batch
  std::string reason;      // one line of valid UTF-8
};

struct SchemaVerdict {
  std::int64_t invalid_records = 0;
  std::vector<SchemaViolation> violations = {};  // the first of them
  // Records whose schema could not be looked up now, and why. Unless the rules only count, the check ends at the first.
  std::int64_t unchecked_records = 0;
  std::string unchecked_reason = {};
  // The batch was not checked, because an earlier batch of its transaction was rejected.
  bool is_behind_rejection = false;
};

struct RegistryLookups {
  std::uint64_t found = 0;
  std::uint64_t missing = 0;
  std::uint64_t failed = 0;
};

// One for each shard.
class RecordValidator {
 public:
  virtual ~RecordValidator() = default;
  // Call it for a producer's batches in their order, each after the verdict on the one before. What `batch` views must
  // outlive the task.
  [[nodiscard]] virtual runtime::ValueTask<SchemaVerdict> validate(const ProducedBatch& batch,
                                                                   const SchemaRules& rules) = 0;
  [[nodiscard]] virtual RegistryLookups lookups() const = 0;
  // Ends the checks in progress with unchecked records. Must complete before the object is destroyed.
  [[nodiscard]] virtual runtime::Task<void> close() = 0;
};

// On `shard`. `settings` are those of a registry's client, such as schema.registry.url. Blocks while it reads TLS
// files.
using RecordValidatorFactory = Result<std::unique_ptr<RecordValidator>> (*)(runtime::Shards& shards, std::size_t shard,
                                                                            const PropertyMap& settings);

}  // namespace dohle::security
