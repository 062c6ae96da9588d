#include <cstddef>
#include <cstdint>

#include <base/json.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto json = dohle::read_json_tree({reinterpret_cast<const char*>(data), size}, {});
  if (json ? dohle::parse_json(json->dump()) != *json : json.error().offset > size) __builtin_trap();
  return 0;
}
