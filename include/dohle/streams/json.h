// JSON in Streams. A struct with json_fields() needs no serde; dohle/json.h describes it.
#pragma once

#include <string_view>

#include <dohle/json.h>
#include <dohle/streams/serde.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {

// JSON for any type that can be a field, such as std::vector<std::string>. Reading fails with kInvalidRecord if the
// bytes are not valid JSON or do not fit T. A null key or value stays null; it is not the JSON text `null`.
template <typename T>
[[nodiscard]] Serde<T> json_serde() {
  return Serde<T>([](std::string_view /*topic*/, const T& value) { return structs::JsonSerializer<T>::write(value); },
                  [](std::string_view /*topic*/, Bytes bytes) { return structs::JsonSerializer<T>::read(bytes); });
}

}  // namespace dohle::DOHLE_V1::streams
