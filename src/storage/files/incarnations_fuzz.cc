#include <storage/incarnations.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using dohle::storage::parse_incarnations;
  const auto parsed = parse_incarnations(std::string_view(reinterpret_cast<const char*>(data), size));
  if (!parsed) return 0;
  const auto again = parse_incarnations(format_incarnations(*parsed));
  if (!again || *again != *parsed) std::abort();
  return 0;
}
