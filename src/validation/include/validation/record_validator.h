// The validator of produced records that looks schemas up in a Schema Registry.
#pragma once

#include <cstddef>
#include <memory>

#include <security/record_validator.h>

namespace dohle::validation {

// A security::RecordValidatorFactory. It does not contact the registry. kInvalidConfig names a wrong setting.
[[nodiscard]] Result<std::unique_ptr<security::RecordValidator>> make_record_validator(runtime::Shards& shards,
                                                                                       std::size_t shard,
                                                                                       const PropertyMap& settings);

}  // namespace dohle::validation
