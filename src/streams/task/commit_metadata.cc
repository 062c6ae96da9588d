#include "task/commit_metadata.h"

#include <algorithm>
#include <stdexcept>

#include <base/base64.h>

#include "core/wire.h"

namespace dohle::v1::streams::detail {

std::string CommitMetadata::encode() const {
  std::string bytes(1, '\2');
  append_number(bytes, partition_time_ms);
  if (!processor_times_ms.empty()) append_number(bytes, static_cast<std::int32_t>(processor_times_ms.size()));
  for (const auto& [name, time_ms] : processor_times_ms) {
    append_sized(bytes, name);
    append_number(bytes, time_ms);
  }
  return base64_encode(as_bytes(bytes));
}

CommitMetadata CommitMetadata::decode(std::string_view text) {
  const auto bytes = base64_decode(text);
  if (!bytes || bytes->empty()) return {};
  try {
    FieldReader fields(as_text(*bytes));
    const auto version = fields.number<std::int8_t>();
    if (version != 1 && version != 2) return {};
    CommitMetadata metadata{std::max<std::int64_t>(-1, fields.number<std::int64_t>())};
    if (version == 1 || fields.rest().empty()) return metadata;
    for (auto count = fields.number<std::int32_t>(); count > 0; --count) {
      const std::string name = fields.sized().str();
      metadata.processor_times_ms[name] = fields.number<std::int64_t>();
    }
    return metadata;
  } catch (const std::runtime_error&) {
    return {};
  }
}

}  // namespace dohle::v1::streams::detail
