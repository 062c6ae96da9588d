// A generated file ends with a comment that has the checksum of the text above it. Users append their lines below it.
#pragma once

#include <string>
#include <string_view>

#include <base/result.h>

namespace dohle::init {

// The file with a new generated part. `existing` is null for a new file. An edited part is kept while `generated` is
// the same as before; otherwise that is an error, because either the edit or the update would be lost.
[[nodiscard]] Result<std::string> merge_generated(const std::string* existing, std::string_view generated);

}  // namespace dohle::init
