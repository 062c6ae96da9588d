#include "topic_records.h"

#include <algorithm>
#include <array>
#include <limits>

#include <boost/uuid/name_generator_sha1.hpp>
#include <boost/uuid/uuid_io.hpp>

#include "metadata.h"

namespace dohle::registry {
namespace {

std::string schema_key(const SchemaVersion& version) {
  return Json::object()
      .add("keytype", "SCHEMA")
      .add("subject", version.subject)
      .add("version", std::int64_t{version.version})
      .add("magic", version.magic)
      .dump();
}

bool is_int32(std::int64_t number) { return number >= 0 && number <= std::numeric_limits<std::int32_t>::max(); }

}  // namespace

void add_content(Json& to, const SchemaContent& content) {
  if (content.type != "AVRO") to.add("schemaType", content.type);
  if (!content.references.empty()) to.add("references", to_json(content.references));
  if (!content.metadata.is_null()) to.add("metadata", content.metadata);
  if (!content.rule_set.is_null()) to.add("ruleSet", content.rule_set);
  to.add("schema", content.text);
}

TopicRecord schema_record(const SchemaVersion& version) {
  Json value = Json::object();
  value.add("subject", version.subject);
  value.add("version", std::int64_t{version.version});
  value.add("id", std::int64_t{version.id});
  add_content(value, version.content);
  value.add("deleted", version.deleted);
  for (const Json::Member& other : version.others) value.add(other.name, other.value);
  return {schema_key(version), value.dump()};
}

TopicRecord schema_tombstone(const SchemaVersion& version) { return {schema_key(version), std::nullopt}; }

TopicRecord delete_subject_record(std::string_view subject, std::int32_t up_to_version) {
  return {Json::object().add("keytype", "DELETE_SUBJECT").add("subject", subject).add("magic", 0).dump(),
          Json::object().add("subject", subject).add("version", std::int64_t{up_to_version}).dump()};
}

void add_scope_records(std::vector<TopicRecord>& out, std::string_view keytype, std::string_view scope,
                       const Json& value) {
  Json key = Json::object();
  key.add("keytype", keytype);
  if (!scope.empty()) {
    key.add("subject", scope);
  } else {
    // Older registries say "subject": null. What they have left would come back when the other key is gone.
    Json old = key;
    out.push_back({old.add("subject", Json()).add("magic", 0).dump(), std::nullopt});
  }
  out.push_back({key.add("magic", 0).dump(), value.is_null() ? std::nullopt : std::optional(value.dump())});
}

TopicRecord noop_record() { return {Json::object().add("keytype", "NOOP").add("magic", 0).dump(), std::nullopt}; }

TopicRecord context_record(std::string_view context) {
  Json key = Json::object();
  key.add("keytype", "CONTEXT").add("tenant", "default").add("context", context).add("magic", 0);
  return {key.dump(), Json::object().add("tenant", "default").add("context", context).dump()};
}

TopicRecord retained_ids_record(const IdsByContext& ids) {
  Json highest = Json::object();
  for (const auto& [context, id] : ids) highest.add(context, id);
  return {Json::object().add("magic", 0).add("keytype", "NOOP").dump(),
          Json::object().add("highestIds", std::move(highest)).dump()};
}

IdsByContext read_retained_ids(const Json& value) {
  IdsByContext out;
  for (const auto& [context, id] : value.member("highestIds").members()) {
    if (id.is_integer() && is_int32(id.as_integer())) out[context] = static_cast<std::int32_t>(id.as_integer());
  }
  return out;
}

std::optional<SchemaVersion> read_schema(const Json& key, const Json& value) {
  SchemaVersion out;
  out.subject = key.text_of("subject");
  const std::int64_t version = key.integer_of("version", -1);
  const std::int64_t id = value.integer_of("id", -1);
  const Json* text = value.find("schema");
  auto references = read_references(value);
  if (!is_int32(version) || !is_int32(id) || text == nullptr || !text->is_string() || !references) return std::nullopt;
  out.version = static_cast<std::int32_t>(version);
  out.id = static_cast<std::int32_t>(id);
  out.magic = key.integer_of("magic", 1);
  out.content.type = value.text_of("schemaType", "AVRO");
  out.content.text = text->as_string();
  out.content.references = std::move(*references);
  out.content.metadata = value.member("metadata");
  out.content.rule_set = value.member("ruleSet");
  out.deleted = value.member("deleted").as_bool();
  static constexpr std::array<std::string_view, 9> kKnown = {
      "subject", "version", "id", "schemaType", "references", "metadata", "ruleSet", "schema", "deleted"};
  for (const Json::Member& member : value.members()) {
    if (std::ranges::find(kKnown, member.name) == kKnown.end()) out.others.push_back(member);
  }
  out.guid = value.text_of("guid");
  if (out.guid.empty()) out.guid = guid_of(out.content);
  // Earlier releases stored numbers in metadata. The GUID derived from them must survive a rewrite of the record.
  if (Json converted = with_string_values(out.content.metadata); converted != out.content.metadata) {
    if (value.find("guid") == nullptr) out.others.push_back({"guid", out.guid});
    out.content.metadata = std::move(converted);
  }
  return out;
}

std::string guid_of(const SchemaContent& content) {
  Json all = Json::object();
  add_content(all, content);
  const boost::uuids::name_generator_sha1 generator(boost::uuids::ns::oid());
  return boost::uuids::to_string(generator(all.dump()));
}

}  // namespace dohle::registry
