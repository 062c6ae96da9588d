// The files of the front end. web/build.mjs generates the definition.
#pragma once

#include <span>
#include <string_view>

#include <base/bytes.h>

namespace dohle::console {

struct WebAsset {
  std::string_view name;
  std::string_view content_type;
  Bytes gzipped;
};

// index.html is among them.
[[nodiscard]] std::span<const WebAsset> web_assets();

}  // namespace dohle::console
