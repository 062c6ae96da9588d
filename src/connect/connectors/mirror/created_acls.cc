#include "connectors/mirror/created_acls.h"

#include <string_view>
#include <utility>

#include "connectors/mirror/mirror_records.h"

namespace dohle::connect::mm2 {
namespace {

constexpr const char* kCopiedFromField = "copied_from";

}  // namespace

CreatedAcls::CreatedAcls(const TaskContext& context, std::string alias) : context_(context), alias_(std::move(alias)) {
  for (const auto& [key, value] : context_.stored_offsets()) {
    if (const auto acl = decode_acl(key)) cluster_ids_[*acl] = value.text_at(kCopiedFromField);
  }
}

void CreatedAcls::add(const mirror::Acls& acls, const std::string& cluster_id) {
  for (const security::Acl& acl : acls) {
    if (std::exchange(cluster_ids_[acl], cluster_id) != cluster_id) unstored_.insert(acl);
  }
}

mirror::Acls CreatedAcls::revoked(const mirror::Acls& originals, const std::string& cluster_id) const {
  mirror::Acls acls;
  for (const auto& [acl, copied_from] : cluster_ids_) {
    if (!copied_from.empty() && copied_from == cluster_id && !mirror::has_acl(originals, acl)) acls.insert(acl);
  }
  return acls;
}

std::vector<SourceRecord> CreatedAcls::unstored_records() const {
  std::vector<SourceRecord> records;
  records.reserve(unstored_.size());
  for (const security::Acl& acl : unstored_)
    records.push_back({encode(acl, alias_), object({{kCopiedFromField, cluster_ids_.at(acl)}}), {}});
  return records;
}

void CreatedAcls::read_back() {
  std::erase_if(unstored_, [this](const security::Acl& acl) {
    const Value stored = context_.stored_offset(encode(acl, alias_));
    return stored.text_at(kCopiedFromField) == cluster_ids_.at(acl);
  });
}

}  // namespace dohle::connect::mm2
