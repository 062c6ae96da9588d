#include <registry/id_comparison.h>

#include <cstdint>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "catalog.h"

namespace dohle::registry {
namespace {

const SchemaVersion* referenced_version(const Catalog& catalog, const SchemaVersion& from,
                                        const SchemaReference& reference) {
  const Subject subject = Subject::parse(reference.subject, context_of_stored(from.subject));
  return catalog.find(subject.qualified(), reference.version);
}

bool is_same_schema(const Catalog& original, const SchemaVersion& first, const Catalog& other,
                    const SchemaVersion* second) {
  std::set<std::pair<std::string_view, std::int32_t>> compared;
  std::vector<std::pair<const SchemaVersion*, const SchemaVersion*>> pending{{&first, second}};
  while (!pending.empty()) {
    const auto [ours, theirs] = pending.back();
    pending.pop_back();
    if (ours == nullptr || !compared.emplace(ours->subject, ours->version).second) continue;
    if (theirs == nullptr || !(ours->content == theirs->content)) return false;
    for (const SchemaReference& reference : ours->content.references)
      pending.emplace_back(referenced_version(original, *ours, reference),
                           referenced_version(other, *theirs, reference));
  }
  return true;
}

}  // namespace

IdComparison::IdComparison() : original_(std::make_unique<Catalog>()), other_(std::make_unique<Catalog>()) {}

IdComparison::~IdComparison() = default;

void IdComparison::add_original(Bytes key, std::optional<Bytes> value) { original_->replay(key, value); }

void IdComparison::add_other(Bytes key, std::optional<Bytes> value) { other_->replay(key, value); }

std::set<std::int32_t> IdComparison::differing_ids() const {
  std::set<std::int32_t> ids;
  for (const auto& [subject, versions] : original_->subjects()) {
    for (const auto& [number, version] : versions) {
      if (!is_same_schema(*original_, version, *other_, other_->first_with_id(context_of_stored(subject), version.id)))
        ids.insert(version.id);
    }
  }
  return ids;
}

}  // namespace dohle::registry
