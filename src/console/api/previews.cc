#include "api/previews.h"

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/hex.h>
#include <fmt/format.h>
#include <security/digest.h>

namespace dohle::console {

std::string Preview::harm() const {
  const auto found = std::ranges::find_if(changes, [](const apply::Change& change) { return !change.harm.empty(); });
  return found == changes.end() ? "" : fmt::format("{}: {}", found->owner, found->harm);
}

std::string PreviewNames::digest_of(const Json& parts) const {
  return hex_encode(security::hmac_of(security::HashAlgorithm::kSha256, key_, parts.dump()));
}

std::string PreviewNames::name_of(std::uint64_t sequence, const ChangeRequest& request, const Preview& preview) const {
  Json parts = Json::array({std::to_string(sequence), request.text, preview.basis});
  for (apply::Change change : preview.changes) {
    // Counts move by themselves on a busy topic. What matters is whether any record is lost.
    parts.add(change.consequence.lost_records == 0);
    change.consequence = {};
    parts.add(apply::change_json(change));
  }
  return fmt::format("{}.{}", sequence, digest_of(parts));
}

bool PreviewNames::is_current(std::string_view name, const ChangeRequest& request, const Preview& preview) const {
  const std::uint64_t sequence = parse_number<std::uint64_t>(name.substr(0, name.find('.'))).value_or(0);
  const auto is_later = [&](const Entry& entry) {
    return preview.has_old_state && entry.resource == request.resource && entry.sequence > sequence;
  };
  return sequence > expired_up_to_ && name == name_of(sequence, request, preview) &&
         std::ranges::none_of(applied_, is_later);
}

void PreviewNames::remember(std::string_view name, const ChangeRequest& request, const Preview& preview,
                            AppliedChange change) {
  applied_.push_back({digest_of(Json::array({name, request.text})), preview.has_old_state ? request.resource : "",
                      next_sequence(), std::move(change)});
  if (applied_.size() <= kMaxApplied) return;
  expired_up_to_ = applied_.front().sequence;
  applied_.pop_front();
}

std::optional<AppliedChange> PreviewNames::find_applied(std::string_view name, const ChangeRequest& request) const {
  const Entry* entry = find_by(applied_, &Entry::digest, digest_of(Json::array({name, request.text})));
  return entry == nullptr ? std::nullopt : std::optional(entry->change);
}

}  // namespace dohle::console
