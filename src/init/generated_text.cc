#include "generated_text.h"

#include <base/hex.h>
#include <fmt/core.h>
#include <security/digest.h>

namespace dohle::init {
namespace {

constexpr std::string_view kEndOfGenerated = "# dohle init generates the text above, and keeps what you add below. ";

std::string end_marker(std::string_view generated) {
  constexpr std::size_t kDigits = 12;
  const std::string hash = security::hash_of(security::HashAlgorithm::kSha256, generated);
  return fmt::format("{}[{}]", kEndOfGenerated, hex_encode(hash).substr(0, kDigits));
}

}  // namespace

Result<std::string> merge_generated(const std::string* existing, std::string_view generated) {
  const std::string marker = end_marker(generated);
  if (existing == nullptr) return fmt::format("{}{}\n", generated, marker);
  const std::string_view text = *existing;
  if (text.contains(marker)) return *existing;
  const std::string_view head = text.substr(0, text.find(kEndOfGenerated));
  if (!text.substr(head.size()).starts_with(end_marker(head))) {
    return fail(Errc::kInvalidConfig,
                "It must be updated, but its generated part has been edited. Move the file away, repeat the command, "
                "and append your lines to the new file.");
  }
  return fmt::format("{}{}{}", generated, marker, text.substr(head.size() + marker.size()));
}

}  // namespace dohle::init
