#include "files/kafka_guard.h"

namespace dohle::storage {
namespace {

// The number is that of the format. What follows it on the line is for the operator.
constexpr std::string_view kGuardStart = "\nversion=dohle-1 ";
constexpr std::string_view kGuardAdvice =
    "(Dohle is running here, or did not stop cleanly. Run \"dohle recover --config FILE\" before you start Apache "
    "Kafka. "
    "Removing this line can lose records.)\n";

}  // namespace

bool has_kafka_guard(std::string_view text) { return text.contains(kGuardStart); }

std::string with_kafka_guard(std::string_view text) {
  if (has_kafka_guard(text)) return std::string(text);
  if (text.ends_with('\n')) text.remove_suffix(1);
  return std::string(text).append(kGuardStart).append(kGuardAdvice);
}

std::string without_kafka_guard(std::string_view text) {
  const std::size_t start = text.find(kGuardStart);
  if (start == std::string_view::npos) return std::string(text);
  const std::size_t end = text.find('\n', start + 1);
  return std::string(text.substr(0, start)).append(end == std::string_view::npos ? "\n" : text.substr(end));
}

}  // namespace dohle::storage
