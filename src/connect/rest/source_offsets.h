// What people may set as the offset of a source, where that is known: a typing error would have it begin anew.
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include <base/result.h>
#include <connect/value.h>

namespace dohle::connect {

// Partitions with their offsets; null forgets one. kMalformed says what belongs there.
[[nodiscard]] Result<> check_source_offsets(std::string_view class_name,
                                            const std::vector<std::pair<Value, Value>>& offsets);

}  // namespace dohle::connect
