// Catalog: all that the topic _schemas says, replayed record by record. The same records give the same catalog on every
// node.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/bytes.h>
#include <base/collections.h>
#include <base/json.h>

#include "subject.h"
#include "topic_records.h"

namespace dohle::registry {

class Catalog {
 public:
  using Versions = std::map<std::int32_t, SchemaVersion>;
  using Scopes = std::map<std::string, Json, std::less<>>;

  // A record that nobody can read is skipped with a warning.
  void replay(Bytes key, std::optional<Bytes> value);

  // By qualified names. Deleted versions are among them until they are gone for good.
  [[nodiscard]] const std::map<std::string, Versions, std::less<>>& subjects() const { return subjects_; }
  [[nodiscard]] const Versions* versions(std::string_view subject) const { return find_or_null(subjects_, subject); }
  [[nodiscard]] const SchemaVersion* find(std::string_view subject, std::int32_t version) const;
  // The newest that is not deleted.
  [[nodiscard]] const SchemaVersion* latest(std::string_view subject) const;
  [[nodiscard]] bool has_subject(std::string_view subject, bool deleted) const;
  // The subject itself, then, if it is in the default context, the subjects of that name in the other contexts.
  [[nodiscard]] std::vector<Subject> search_path(const Subject& subject) const;

  // Where a schema is used, by subject and version: in a whole context, or in one subject.
  [[nodiscard]] std::vector<const SchemaVersion*> with_id(const Subject& scope, std::int32_t id) const;
  [[nodiscard]] const SchemaVersion* first_with_id(std::string_view context, std::int32_t id) const;
  // The ids that this content has in a context, ascending. Only an import makes it more than one.
  [[nodiscard]] std::vector<std::int32_t> ids_of(std::string_view context, const SchemaContent& content) const;
  // The contexts and ids that have this GUID.
  [[nodiscard]] std::vector<std::pair<std::string, std::int32_t>> with_guid(const std::string& guid) const;
  // The version numbers of a subject for which `compute` returns `fingerprint`. It is called at most once for each
  // stored version, on demand, because it parses the schema. Valid until the next replay().
  [[nodiscard]] const std::set<std::int32_t>& with_fingerprint(
      const std::string& subject, const std::string& fingerprint,
      const std::function<std::string(const SchemaVersion&)>& compute) const;

  // One that no schema of the context has had.
  [[nodiscard]] std::int64_t next_id(std::string_view context) const;
  [[nodiscard]] const IdsByContext& highest_ids() const { return highest_ids_; }
  // What the last retained_ids_record() says.
  [[nodiscard]] const IdsByContext& retained_ids() const { return retained_ids_; }
  // Versions that refer to this one, including soft-deleted ones.
  [[nodiscard]] std::vector<const SchemaVersion*> referring_to(const std::string& subject, std::int32_t version) const;
  [[nodiscard]] std::set<std::string> contexts() const;
  // The records' keys that declare a context; compaction compares their bytes.
  [[nodiscard]] std::set<std::string> context_keys(std::string_view context) const;

  // What was set for exactly this: a subject, a whole context (":.context:"), or all (empty). Null without it.
  [[nodiscard]] const Json* config(std::string_view scope) const { return find_or_null(configs_, scope); }
  [[nodiscard]] const Json* mode(std::string_view scope) const { return find_or_null(modes_, scope); }
  [[nodiscard]] const Scopes& configs() const { return configs_; }
  [[nodiscard]] const Scopes& modes() const { return modes_; }

 private:
  using Place = std::pair<std::string, std::int32_t>;  // subject and version
  using Id = std::pair<std::string, std::int32_t>;     // context and id

  struct SubjectIndex {
    std::set<std::int32_t> live;  // versions that are not deleted
    // A cache that with_fingerprint() fills.
    mutable std::set<std::int32_t> without_fingerprint;
    mutable std::map<std::int32_t, std::string> fingerprints;
    mutable std::map<std::string, std::set<std::int32_t>> by_fingerprint;
  };

  void replay_schema(const Json& key, const Json& value);
  void delete_up_to(std::string_view subject, std::int64_t version);
  void clear_deleted(const Subject& scope);
  void put(SchemaVersion version);
  void remove(const std::string& subject, std::int32_t version);

  std::map<std::string, Versions, std::less<>> subjects_;
  std::map<std::string, SubjectIndex, std::less<>> indexes_;  // has the same keys
  std::map<Id, std::set<Place>> ids_;
  std::map<std::pair<std::string, std::size_t>, std::multiset<std::int32_t>> ids_by_content_;  // by context and hash
  std::map<std::string, std::multiset<Id>> ids_by_guid_;
  std::map<Place, std::set<Place>> referrers_;
  std::map<std::string, std::size_t> version_counts_;  // by context
  IdsByContext highest_ids_;
  IdsByContext retained_ids_;
  std::map<std::string, std::set<std::string>, std::less<>> context_keys_;  // the records' keys, by context
  Scopes configs_;
  Scopes modes_;
};

}  // namespace dohle::registry
