#include "store_rules.h"

#include <algorithm>

#include <fmt/format.h>

namespace dohle::objects {

bool is_transient(const Error& error) {
  using enum Errc;
  const Errc code = error.code;
  return code == kWouldBlock || code == kTimedOut || code == kClosed || code == kCorrupt || code == kIo ||
         code == kNoSpace;
}

runtime::Task<Result<std::string>> ObjectStore::read_metadata(std::string /*key*/, std::string /*name*/) {
  co_return std::string();
}

runtime::Task<Result<>> ObjectStore::check_bucket() { co_return Result<>(); }

runtime::Task<Result<>> ObjectStore::put_tags(std::string /*key*/, ObjectTags /*tags*/) {
  co_return fail(Errc::kUnsupported, "the store has no tags");
}

Result<> check_key(std::string_view key) {
  if (key.empty() || key.size() > kMaxKeyBytes) {
    return fail(Errc::kInvalidRequest, fmt::format("an object's key must have 1 to {} bytes", kMaxKeyBytes));
  }
  const std::string path = fmt::format("/{}/", key);
  const bool has_control = std::ranges::any_of(key, [](char c) { return static_cast<std::uint8_t>(c) < 0x20; });
  if (has_control || path.contains("/../") || path.contains("/./")) {
    return fail(Errc::kInvalidRequest,
                "an object's key must not have a control character, or '.' or '..' as a segment");
  }
  return {};
}

Result<> check_range(ByteRange range) {
  constexpr std::uint64_t kMax = INT64_MAX;
  if (range.length > 0 && range.length <= kMax && range.offset <= kMax - range.length) return {};
  return fail(Errc::kInvalidRequest, fmt::format("{} bytes at {} are not a valid range", range.length, range.offset));
}

std::unexpected<Error> missing_object(std::string_view name) {
  return fail(Errc::kNotFound, fmt::format("the object {} does not exist", name));
}

std::unexpected<Error> range_beyond_end(std::string_view name, ByteRange range) {
  return fail(Errc::kOffsetOutOfRange, fmt::format("the object {} ends before byte {}", name, range.offset));
}

std::unexpected<Error> failed_condition(std::string_view name, const WriteCondition& condition) {
  const bool exists = condition.kind == WriteCondition::Kind::kIfAbsent;
  return fail(Errc::kAlreadyExists, fmt::format("the object {} {}", name, exists ? "already exists" : "has changed"));
}

std::unexpected<Error> cancelled_call() { return fail(Errc::kCancelled, "the object store was closed"); }

bool holds(const WriteCondition& condition, const std::optional<std::string>& current) {
  if (condition.kind == WriteCondition::Kind::kIfAbsent) return !current;
  return condition.kind == WriteCondition::Kind::kNone || current == condition.etag;
}

Result<> PartLedger::check_next() const {
  if (parts_ == kMaxParts) return fail(Errc::kInvalidRequest, fmt::format("an object has at most {} parts", kMaxParts));
  if (parts_ > 0 && last_part_bytes_ < min_part_bytes_) {
    return fail(Errc::kInvalidRequest,
                fmt::format("only an object's last part may be smaller than {} bytes", min_part_bytes_));
  }
  return {};
}

void PartLedger::add(std::size_t bytes, std::uint32_t crc32c) {
  ++parts_;
  last_part_bytes_ = bytes;
  receipt_.size += bytes;
  receipt_.crc32c = crc32c;
}

}  // namespace dohle::objects
