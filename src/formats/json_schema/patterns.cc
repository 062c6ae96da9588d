#include "json_schema/patterns.h"

#include <map>

#include <re2/re2.h>

namespace dohle::registry::json_schema {

std::optional<bool> is_found(const std::string& expression, std::string_view text) {
  RE2::Options options;
  options.set_log_errors(false);
  constexpr std::int64_t kMostBytes = 1 << 20;
  options.set_max_mem(kMostBytes);
  // Compiling an expression takes hundreds of times as long as matching a short text.
  constexpr std::size_t kMaxCached = 512;
  thread_local std::map<std::string, RE2> cache;
  if (cache.size() == kMaxCached && !cache.contains(expression)) cache.clear();
  const RE2& compiled = cache.try_emplace(expression, expression, options).first->second;
  if (!compiled.ok()) return std::nullopt;
  return RE2::PartialMatch(re2::StringPiece(text.data(), text.size()), compiled);
}

}  // namespace dohle::registry::json_schema
