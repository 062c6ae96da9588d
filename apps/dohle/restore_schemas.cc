#include "dohle/restore_schemas.h"

#include <cstdint>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <mirror/log_bounds.h>
#include <mirror/record_reader.h>
#include <registry/id_comparison.h>
#include <serde/schema_tag.h>

namespace dohle::app {
namespace {

runtime::Task<Result<std::set<std::int32_t>>> find_conflicting_ids(ArchiveSession session,
                                                                   const backup::Manifest& manifest) {
  registry::IdComparison comparison;
  const std::vector names{manifest.schemas_topic};
  const auto add_original = [&comparison](const client::ConsumerRecord& record) {
    comparison.add_original(record.key.value_or(Bytes{}), record.value);
    return true;
  };
  DOHLE_CO_TRY(co_await backup::read_records(session.archive, manifest, names, session.meter, add_original));
  const auto add_other = [&comparison](const client::ConsumerRecord& record) {
    comparison.add_other(record.key.value_or(Bytes{}), record.value);
  };
  client::Admin admin(*session.cluster);
  mirror::LogFollower follower;
  const auto read = co_await follower.read_new(admin, mirror::partitions_of(*session.cluster, names), add_other);
  if (!read) {
    co_return fail(Errc::kInvalidRequest,
                   fmt::format("Failed to read {} on the target, which --accept-schema-conflicts would skip: {}",
                               manifest.schemas_topic, read.error().message));
  }
  co_return comparison.differing_ids();
}

// A GUID is derived from its schema, so it cannot mean another one.
std::optional<std::int32_t> used_id_among(const std::set<std::int32_t>& ids, const client::ConsumerRecord& record) {
  for (const auto& [part, field] :
       {std::pair(serde::RecordPart::kKey, record.key), std::pair(serde::RecordPart::kValue, record.value)}) {
    const auto tag = field ? serde::find_schema_tag(part, *field, record.headers) : std::nullopt;
    if (tag && !tag->is_guid() && ids.contains(tag->number())) return tag->number();
  }
  return std::nullopt;
}

}  // namespace

runtime::Task<Result<std::optional<std::string>>> find_schema_conflict(ArchiveSession session,
                                                                       const backup::Manifest& manifest,
                                                                       std::vector<std::string> topics) {
  DOHLE_CO_ASSIGN(const std::set<std::int32_t> ids, co_await find_conflicting_ids(session, manifest));
  std::optional<std::string> conflict;
  if (ids.empty()) co_return conflict;
  const auto check = [&](const client::ConsumerRecord& record) {
    const auto id = used_id_among(ids, record);
    if (!id) return true;
    conflict = fmt::format(
        "The record at offset {} of {}-{} has the schema id {}, for which the target's registry has another schema or "
        "none, so readers could get wrong values. Restore into a cluster without a registry; or give a second registry "
        "the schemas with --rename {}=NAME, and add --accept-schema-conflicts",
        record.offset, record.topic, record.partition, *id, manifest.schemas_topic);
    return false;
  };
  DOHLE_CO_TRY(co_await backup::read_records(session.archive, manifest, std::move(topics), session.meter, check));
  co_return conflict;
}

}  // namespace dohle::app
