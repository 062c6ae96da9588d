// The topic settings that decide which records a topic accepts and keeps. No I/O.
#pragma once

#include <string_view>

#include <base/properties.h>

namespace dohle::connect::mirror {

// Whether the setting can make a topic reject or delete a record.
[[nodiscard]] bool is_topic_limit(std::string_view key);
// Whether it deletes records: the retention settings and the cleanup policy.
[[nodiscard]] bool deletes_records(std::string_view key);
// Whether, as far as `key` decides, a topic with the effective settings `copy` accepts and keeps every record that one
// with `source` does. A missing or malformed number counts as no limit.
[[nodiscard]] bool keeps_as_much(std::string_view key, const PropertyMap& copy, const PropertyMap& source);

}  // namespace dohle::connect::mirror
