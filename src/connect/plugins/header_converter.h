// How headers of records are read and written: by SimpleHeaderConverter, as text that says itself what it is, or by any
// converter.
#pragma once

#include <connect/converter.h>

namespace dohle::connect {

inline constexpr std::string_view kSimpleHeaderConverter = "org.apache.kafka.connect.storage.SimpleHeaderConverter";
[[nodiscard]] Result<std::unique_ptr<Converter>> make_header_converter(std::string_view class_name,
                                                                       const PropertyMap& settings);

}  // namespace dohle::connect
