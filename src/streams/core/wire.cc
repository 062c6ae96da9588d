#include "core/wire.h"

#include <vector>

namespace dohle::v1::streams::detail {

void append_sized(std::string& out, Bytes bytes) {
  append_number<std::int32_t>(out, bytes.is_null() ? -1 : static_cast<std::int32_t>(bytes.size()));
  out += bytes.text();
}

void append_headers(std::string& out, std::span<const Header> headers) {
  append_number(out, static_cast<std::int32_t>(headers.size()));
  for (const Header& header : headers) {
    append_sized(out, header.key);
    append_sized(out, header.value);
  }
}

std::vector<Header> FieldReader::headers() {
  std::vector<Header> headers;
  for (auto count = number<std::int32_t>(); count > 0; --count) {
    const std::string_view name = sized().text();
    headers.push_back({name, sized()});
  }
  return headers;
}

}  // namespace dohle::v1::streams::detail
