// Numbers and times as Java writes them, which is what stands in topics.
#pragma once

#include <cstdint>
#include <string>

#include <base/java_number.h>

namespace dohle::connect {

// "Thu Jan 01 00:00:00 UTC 1970"
[[nodiscard]] std::string java_date(std::int64_t ms);

}  // namespace dohle::connect
