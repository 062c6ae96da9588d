#include "catalog.h"

#include <algorithm>

#include <base/log.h>

#include "metadata.h"

namespace dohle::registry {
namespace {

// Equal exactly for contents that share an id.
std::string identity_of(SchemaContent content) {
  content.metadata = canonical(content.metadata);
  content.rule_set = canonical(content.rule_set);
  Json all = Json::object();
  add_content(all, content);
  return all.dump();
}

std::size_t hash_of(const SchemaContent& content) { return std::hash<std::string>()(identity_of(content)); }

// Removes one occurrence from a map of sets, and the set once it is empty.
template <typename Index>
void erase_entry(Index& index, const typename Index::key_type& key,
                 const typename Index::mapped_type::key_type& value) {
  const auto entry = index.find(key);
  if (entry == index.end()) return;
  if (const auto found = entry->second.find(value); found != entry->second.end()) entry->second.erase(found);
  if (entry->second.empty()) index.erase(entry);
}

// The distinct elements of a multiset, without visiting the repetitions.
template <typename T>
std::vector<T> distinct_values(const std::multiset<T>& values) {
  std::vector<T> out;
  for (auto at = values.begin(); at != values.end(); at = values.upper_bound(*at)) out.push_back(*at);
  return out;
}

}  // namespace

void Catalog::replay(Bytes key_bytes, std::optional<Bytes> value_bytes) {
  const auto key = parse_json(as_text(key_bytes));
  const auto value = value_bytes ? parse_json(as_text(*value_bytes)) : Result<Json>(Json());
  if (!key || !value || !key->is_object()) {
    log::warn("registry", "a record of the topic cannot be read and is skipped; its key is {}",
              as_text(key_bytes).substr(0, 200));
    return;
  }
  const std::string type = key->text_of("keytype");
  const std::string subject = key->text_of("subject");
  if (type == "SCHEMA") {
    replay_schema(*key, *value);
  } else if (type == "CONFIG" || type == "MODE") {
    Scopes& scopes = type == "CONFIG" ? configs_ : modes_;
    if (value->is_null()) {
      scopes.erase(subject);
    } else {
      scopes.insert_or_assign(subject, *value);
    }
  } else if (type == "DELETE_SUBJECT") {
    delete_up_to(subject, value->integer_of("version", 0));
  } else if (type == "CLEAR_SUBJECT") {
    if (!value->is_null()) clear_deleted(Subject::parse(subject, subject.empty() ? kGlobalContext : kDefaultContext));
  } else if (type == "CONTEXT" && value->is_null()) {
    erase_entry(context_keys_, key->text_of("context"), std::string(as_text(key_bytes)));
  } else if (type == "CONTEXT") {
    context_keys_[key->text_of("context")].emplace(as_text(key_bytes));
  } else if (type == "NOOP") {
    for (const auto& [context, id] : read_retained_ids(*value)) {
      retained_ids_[context] = id;
      highest_ids_[context] = std::max(highest_ids_[context], id);
    }
  } else {
    log::warn("registry", "records of the kind {} are unknown and are skipped", type.substr(0, 100));
  }
}

void Catalog::replay_schema(const Json& key, const Json& value) {
  if (value.is_null()) {
    remove(key.text_of("subject"), static_cast<std::int32_t>(key.integer_of("version", -1)));
    return;
  }
  auto version = read_schema(key, value);
  if (!version) {
    log::warn("registry", "a schema in the topic cannot be read and is skipped; its key is {}",
              key.dump().substr(0, 200));
    return;
  }
  put(std::move(*version));
}

void Catalog::delete_up_to(std::string_view subject, std::int64_t version) {
  const auto index = indexes_.find(subject);
  if (index == indexes_.end()) return;
  std::set<std::int32_t>& live = index->second.live;
  for (; !live.empty() && *live.begin() <= version; live.erase(live.begin())) {
    subjects_.at(index->first).at(*live.begin()).deleted = true;
  }
}

void Catalog::clear_deleted(const Subject& scope) {
  std::vector<Place> gone;
  const auto collect = [&](const Versions& versions) {
    for (const auto& [number, version] : versions) {
      if (version.deleted) gone.emplace_back(version.subject, number);
    }
  };
  if (scope.name.empty()) {
    for (const auto& [name, versions] : subjects_) {
      if (scope.covers(Subject::parse(name))) collect(versions);
    }
  } else if (const Versions* own = versions(scope.qualified())) {
    collect(*own);
  }
  for (const auto& [subject, number] : gone) remove(subject, number);
}

void Catalog::put(SchemaVersion version) {
  const Place place(version.subject, version.version);
  const std::string context = context_of_stored(version.subject);
  remove(version.subject, version.version);
  const SchemaVersion* other = first_with_id(context, version.id);
  if (other != nullptr && other->content.text != version.content.text) {
    log::error("registry",
               "id {} is assigned to two schemas: {} version {} and {} version {}; was another registry writing?",
               version.id, other->subject, other->version, version.subject, version.version);
  }
  ids_[{context, version.id}].insert(place);
  ids_by_content_[{context, hash_of(version.content)}].insert(version.id);
  ids_by_guid_[version.guid].emplace(context, version.id);
  for (const SchemaReference& reference : version.content.references) {
    referrers_[{Subject::parse(reference.subject, context).qualified(), reference.version}].insert(place);
  }
  ++version_counts_[context];
  std::int32_t& highest = highest_ids_[context];
  highest = std::max(highest, version.id);
  SubjectIndex& index = indexes_[version.subject];
  if (!version.deleted) index.live.insert(version.version);
  index.without_fingerprint.insert(version.version);
  subjects_[place.first].emplace(place.second, std::move(version));
}

void Catalog::remove(const std::string& subject, std::int32_t version) {
  const SchemaVersion* found = find(subject, version);
  if (found == nullptr) return;
  const Place place(subject, version);
  const std::string context = context_of_stored(subject);
  erase_entry(ids_, {context, found->id}, place);
  erase_entry(ids_by_content_, {context, hash_of(found->content)}, found->id);
  erase_entry(ids_by_guid_, found->guid, {context, found->id});
  for (const SchemaReference& reference : found->content.references) {
    erase_entry(referrers_, {Subject::parse(reference.subject, context).qualified(), reference.version}, place);
  }
  if (--version_counts_[context] == 0) version_counts_.erase(context);
  SubjectIndex& index = indexes_.at(subject);
  index.live.erase(version);
  index.without_fingerprint.erase(version);
  if (const auto known = index.fingerprints.extract(version))
    erase_entry(index.by_fingerprint, known.mapped(), version);
  Versions& versions = subjects_.at(subject);
  versions.erase(version);
  if (!versions.empty()) return;
  indexes_.erase(subject);
  subjects_.erase(subject);
}

const SchemaVersion* Catalog::find(std::string_view subject, std::int32_t version) const {
  const Versions* versions = this->versions(subject);
  return versions == nullptr ? nullptr : find_or_null(*versions, version);
}

const SchemaVersion* Catalog::latest(std::string_view subject) const {
  const auto index = indexes_.find(subject);
  if (index == indexes_.end() || index->second.live.empty()) return nullptr;
  return find(subject, *index->second.live.rbegin());
}

bool Catalog::has_subject(std::string_view subject, bool deleted) const {
  return deleted ? versions(subject) != nullptr : latest(subject) != nullptr;
}

std::vector<Subject> Catalog::search_path(const Subject& subject) const {
  std::vector<Subject> out = {subject};
  if (subject.context != kDefaultContext || subject.name.empty()) return out;
  for (const auto& [context, count] : version_counts_) {
    Subject other{context, subject.name};
    if (context != kDefaultContext && subjects_.contains(other.qualified())) out.push_back(std::move(other));
  }
  return out;
}

std::vector<const SchemaVersion*> Catalog::with_id(const Subject& scope, std::int32_t id) const {
  std::vector<const SchemaVersion*> out;
  const auto found = ids_.find({scope.context, id});
  if (found == ids_.end()) return out;
  const std::string only = scope.name.empty() ? "" : scope.qualified();
  for (auto at = found->second.lower_bound({only, 0}); at != found->second.end(); ++at) {
    if (!only.empty() && at->first != only) break;
    out.push_back(find(at->first, at->second));
  }
  return out;
}

const SchemaVersion* Catalog::first_with_id(std::string_view context, std::int32_t id) const {
  const auto found = ids_.find({std::string(context), id});
  return found == ids_.end() ? nullptr : find(found->second.begin()->first, found->second.begin()->second);
}

std::vector<std::int32_t> Catalog::ids_of(std::string_view context, const SchemaContent& content) const {
  const auto found = ids_by_content_.find({std::string(context), hash_of(content)});
  if (found == ids_by_content_.end()) return {};
  std::vector<std::int32_t> out = distinct_values(found->second);
  const std::string identity = identity_of(content);
  std::erase_if(out, [&](std::int32_t id) { return identity_of(first_with_id(context, id)->content) != identity; });
  return out;
}

std::vector<std::pair<std::string, std::int32_t>> Catalog::with_guid(const std::string& guid) const {
  const auto found = ids_by_guid_.find(guid);
  return found == ids_by_guid_.end() ? std::vector<Id>() : distinct_values(found->second);
}

const std::set<std::int32_t>& Catalog::with_fingerprint(
    const std::string& subject, const std::string& fingerprint,
    const std::function<std::string(const SchemaVersion&)>& compute) const {
  static const std::set<std::int32_t> kNone;
  const auto entry = indexes_.find(subject);
  if (entry == indexes_.end()) return kNone;
  const SubjectIndex& index = entry->second;
  for (const std::int32_t version : std::exchange(index.without_fingerprint, {})) {
    const std::string& computed = index.fingerprints[version] = compute(*find(subject, version));
    index.by_fingerprint[computed].insert(version);
  }
  const auto found = index.by_fingerprint.find(fingerprint);
  return found == index.by_fingerprint.end() ? kNone : found->second;
}

std::int64_t Catalog::next_id(std::string_view context) const {
  return std::int64_t{find_or(highest_ids_, context)} + 1;
}

std::vector<const SchemaVersion*> Catalog::referring_to(const std::string& subject, std::int32_t version) const {
  std::vector<const SchemaVersion*> out;
  const auto found = referrers_.find({subject, version});
  if (found == referrers_.end()) return out;
  for (const auto& [name, number] : found->second) out.push_back(find(name, number));
  return out;
}

std::set<std::string> Catalog::contexts() const {
  std::set<std::string> out = {std::string(kDefaultContext)};
  for (const auto& [context, count] : version_counts_) out.insert(context);
  for (const auto& [context, keys] : context_keys_) out.insert(context);
  return out;
}

std::set<std::string> Catalog::context_keys(std::string_view context) const { return find_or(context_keys_, context); }

}  // namespace dohle::registry
