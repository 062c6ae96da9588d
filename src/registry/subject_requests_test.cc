#include "subject_requests.h"

#include <algorithm>
#include <ctime>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "purge.h"
#include "queries.h"
#include "registration.h"
#include "schema_lookup.h"

namespace dohle::registry {
namespace {

using testing::HasSubstr;

const Defaults kDefaults;

std::string record(std::string_view fields) {
  return R"({"type":"record","name":"shop.Order","fields":[)" + std::string(fields) + "]}";
}
const std::string kOne = record(R"({"name":"id","type":"long"})");
const std::string kTwo = record(R"({"name":"id","type":"long"},{"name":"note","type":"string","default":""})");
const std::string kBroken = record(R"({"name":"id","type":"long"},{"name":"note","type":"string"})");

// Decisions as they are stored, and replayed at once.
class SubjectRequests : public testing::Test {
 protected:
  std::string apply(const Checked<Decision>& decision) {
    if (!decision) return std::to_string(decision.error().code) + " " + decision.error().message;
    for (const TopicRecord& one : decision->records) {
      log_.push_back(one);
      replay(catalog_, one);
    }
    return decision->answer.dump();
  }
  static void replay(Catalog& catalog, const TopicRecord& one) {
    catalog.replay(as_bytes(one.key), one.value ? std::optional(as_bytes(*one.value)) : std::nullopt);
  }
  // The id that a schema gets, or the refusal.
  std::string add(std::string_view subject, const std::string& schema, const Json& more = Json::object()) {
    Json request = more;
    request.add("schema", schema);
    const auto decision = register_schema(catalog_, Subject::parse(subject), request, {}, kDefaults);
    const std::string answer = apply(decision);
    return decision ? std::to_string(decision->answer.integer_of("id", -1)) : answer;
  }
  std::string remove(std::string_view subject, bool permanent) {
    return apply(delete_subject(catalog_, Subject::parse(subject), permanent));
  }
  std::string versions(std::string_view subject, bool deleted = false) {
    const auto list = list_versions(catalog_, Subject::parse(subject), {.deleted = deleted});
    return list ? list->dump() : std::to_string(list.error().code);
  }
  static Json json(std::string_view text) { return *parse_json(text); }
  std::string configure(std::string_view scope, std::string_view body) {
    return apply(put_config(catalog_, Subject::parse(scope), json(body)));
  }
  std::string set_mode(std::string_view scope, std::string_view mode) {
    return apply(put_mode(catalog_, Subject::parse(scope), Json::object().add("mode", mode), false, kDefaults));
  }
  // "subject/version", or the error code.
  static std::string place(const Checked<const SchemaVersion*>& found) {
    return found ? fmt::format("{}/{}", (*found)->subject, (*found)->version) : std::to_string(found.error().code);
  }
  std::string look_up(std::string_view subject, const std::string& schema, Json request = Json::object()) {
    return place(
        look_up_schema(catalog_, Subject::parse(subject), request.add("schema", schema), false, false, kDefaults));
  }
  // Stores a version as another registry would have.
  void store(const std::string& subject, std::int32_t version, std::int32_t id, SchemaContent content) {
    SchemaVersion stored;
    stored.subject = subject;
    stored.version = version;
    stored.id = id;
    stored.content = std::move(content);
    apply(Decision{Json(), {schema_record(stored)}});
  }
  void compact_and_restart() {
    std::set<std::string> seen;
    std::vector<TopicRecord> kept;
    for (auto at = log_.rbegin(); at != log_.rend(); ++at) {
      if (seen.insert(at->key).second && at->value) kept.insert(kept.begin(), *at);
    }
    log_ = std::move(kept);
    catalog_ = Catalog();
    for (const TopicRecord& one : log_) replay(catalog_, one);
  }

  Catalog catalog_;
  std::vector<TopicRecord> log_;
};

TEST_F(SubjectRequests, GiveOneSchemaOneId) {
  EXPECT_EQ(add("a", kOne), "1");
  EXPECT_EQ(add("b", kOne), "1");
  EXPECT_EQ(add("a", kTwo), "2");
  EXPECT_EQ(add("a", kOne), "1");
  EXPECT_EQ(versions("a"), "[1,2]");
  EXPECT_EQ(add(":.other:a", kTwo), "1");  // a context has ids of its own
}

TEST_F(SubjectRequests, WriteWhatConfluentsRegistryReads) {
  add("a", kOne);
  ASSERT_EQ(log_.size(), 1U);
  EXPECT_EQ(log_[0].key, R"({"keytype":"SCHEMA","subject":"a","version":1,"magic":1})");
  EXPECT_THAT(*log_[0].value,
              testing::StartsWith(R"({"subject":"a","version":1,"id":1,"schema":"{\"type\":\"record\")"));
  EXPECT_THAT(*log_[0].value, testing::EndsWith(R"("deleted":false})"));
  apply(put_config(catalog_, Subject(), Json::object().add("compatibility", "full")));
  EXPECT_EQ(log_[2].key, R"({"keytype":"CONFIG","magic":0})");
  remove("a", false);
  EXPECT_EQ(log_[3].key, R"({"keytype":"DELETE_SUBJECT","subject":"a","magic":0})");
  EXPECT_EQ(*log_[3].value, R"({"subject":"a","version":1})");
}

// Keys of older registries have magic 0: what is written for them later has to have the same bytes.
TEST_F(SubjectRequests, KeepTheKeysOfWhoWroteThem) {
  replay(catalog_, {R"({"keytype":"SCHEMA","subject":"old","version":3,"magic":0})",
                    R"({"subject":"old","version":3,"id":70,"schema":"\"string\"","deleted":false,"md5":"x"})"});
  EXPECT_EQ(add("new", R"("string")"), "70");
  EXPECT_EQ(add("new", R"("bytes")"), "71");
  apply(delete_version(catalog_, Subject::parse("old"), "3", false));
  EXPECT_EQ(log_.back().key, R"({"keytype":"SCHEMA","subject":"old","version":3,"magic":0})");
  EXPECT_THAT(*log_.back().value, HasSubstr(R"("deleted":true,"md5":"x")"));
}

TEST_F(SubjectRequests, RefuseWhatBreaksReaders) {
  add("a", kOne);
  EXPECT_THAT(add("a", kBroken),
              testing::AllOf(testing::StartsWith("409 "), HasSubstr("READER_FIELD_MISSING_DEFAULT_VALUE: field note"),
                             HasSubstr("version 1 has no such field; give the new field a default"),
                             HasSubstr("compatibility: 'BACKWARD'")));
  apply(put_config(catalog_, Subject::parse("a"), Json::object().add("compatibility", "FORWARD")));
  EXPECT_EQ(add("a", kBroken), "2");
  // kOne lacks the field that readers of version 2 need.
  apply(delete_version(catalog_, Subject::parse("a"), "1", false));
  EXPECT_THAT(add("a", kOne), HasSubstr("field note"));
  apply(put_config(catalog_, Subject::parse("a"), Json::object().add("compatibility", "NONE")));
  EXPECT_EQ(add("a", R"("int")"), "3");
}

TEST_F(SubjectRequests, CompareWithAllVersionsWhereTheLevelSaysSo) {
  apply(put_config(catalog_, Subject::parse("a"), Json::object().add("compatibility", "NONE")));
  add("a", record(R"({"name":"x","type":"string"})"));
  add("a", kOne);
  const auto test = [&](std::string_view level) {
    apply(put_config(catalog_, Subject::parse("a"), Json::object().add("compatibility", level)));
    const auto answer = test_compatibility(
        catalog_, Subject::parse("a"), "",
        Json::object().add("schema", record(R"({"name":"x","type":"int","default":0})")), false, true, kDefaults);
    return answer ? answer->dump() : answer.error().message;
  };
  EXPECT_EQ(test("BACKWARD"), R"({"is_compatible":true,"messages":[]})");
  EXPECT_THAT(test("BACKWARD_TRANSITIVE"),
              HasSubstr("TYPE_MISMATCH: field x (at /fields/0/type): the new schema has int, version 1 has string"));
}

TEST_F(SubjectRequests, DeleteInTwoSteps) {
  add("a", kOne);
  add("a", kTwo);
  EXPECT_THAT(remove("a", true), testing::StartsWith("40405"));
  EXPECT_EQ(remove("a", false), "[1,2]");
  EXPECT_THAT(remove("a", false), testing::StartsWith("40404"));
  EXPECT_EQ(versions("a"), "40401");
  EXPECT_EQ(versions("a", true), "[1,2]");
  EXPECT_TRUE(find_id(catalog_, Subject(), "1"));  // data that was written with it can still be read
  EXPECT_EQ(add("a", kOne), "1");
  EXPECT_EQ(versions("a"), "[3]");
  EXPECT_EQ(remove("a", false), "[3]");
  EXPECT_EQ(remove("a", true), "[2,3]");  // version 3 has superseded version 1
  EXPECT_THAT(remove("a", true), testing::StartsWith("40401"));
  EXPECT_FALSE(find_id(catalog_, Subject(), "1"));
  EXPECT_EQ(add("a", R"("string")"), "3");  // an id is not given again
}

TEST_F(SubjectRequests, KeepWhatIsReferredTo) {
  add("customer", R"({"type":"record","name":"shop.Customer","fields":[]})");
  Json reference = Json::object().add("name", "shop.Customer").add("subject", "customer").add("version", 1);
  const Json more = Json::object().add("references", Json::array({reference}));
  EXPECT_EQ(add("order", record(R"({"name":"by","type":"Customer"})"), more), "2");
  EXPECT_THAT(add("order", record(R"({"name":"by","type":"Customer"})")), HasSubstr("there is no type \"Customer\""));
  EXPECT_THAT(remove("customer", false), testing::StartsWith("42206"));
  EXPECT_EQ(list_referring(catalog_, Subject::parse("customer"), "1", {})->dump(), "[2]");
  remove("order", false);
  EXPECT_EQ(remove("customer", false), "[1]");
}

TEST_F(SubjectRequests, ImportIdsOnlyWhereThatIsTheMode) {
  const Json with_id = Json::object().add("id", 42).add("version", 7);
  EXPECT_THAT(add("a", kOne, with_id), testing::StartsWith("42205"));
  add("b", kTwo);
  EXPECT_THAT(apply(put_mode(catalog_, Subject::parse("b"), Json::object().add("mode", "IMPORT"), false, kDefaults)),
              testing::StartsWith("42205"));
  EXPECT_EQ(apply(put_mode(catalog_, Subject::parse("a"), Json::object().add("mode", "import"), false, kDefaults)),
            R"({"mode":"IMPORT"})");
  EXPECT_EQ(add("a", kOne, with_id), "42");
  EXPECT_EQ(versions("a"), "[7]");
  EXPECT_THAT(add("a", R"("int")", with_id), testing::StartsWith("42205"));
  apply(put_mode(catalog_, Subject(), Json::object().add("mode", "READONLY_OVERRIDE"), true, kDefaults));
  EXPECT_THAT(add("c", R"("int")"), testing::StartsWith("42205"));
  EXPECT_EQ(add("b", kTwo), "1");  // what is there can be asked for
}

// A node that reads the topic later, or after compaction, knows the same.
TEST_F(SubjectRequests, AreTheSameAfterAReplay) {
  add("a", kOne);
  add("a", kTwo);
  apply(put_config(catalog_, Subject::parse("a"), Json::object().add("compatibility", "FULL")));
  apply(delete_version(catalog_, Subject::parse("a"), "1", false));
  add("b", R"("string")");
  remove("b", false);
  Catalog whole;
  for (const TopicRecord& one : log_) replay(whole, one);
  Catalog compacted;
  for (std::size_t at = 0; at < log_.size(); ++at) {
    const bool newer = std::any_of(log_.begin() + static_cast<std::ptrdiff_t>(at) + 1, log_.end(),
                                   [&](const TopicRecord& later) { return later.key == log_[at].key; });
    if (!newer) replay(compacted, log_[at]);
  }
  for (const Catalog* other : {&whole, &compacted}) {
    EXPECT_EQ(list_schemas(*other, ".", {.deleted = true}), list_schemas(catalog_, ".", {.deleted = true}));
    EXPECT_EQ(other->next_id("."), 4);
    EXPECT_EQ(get_config(*other, Subject::parse("a"), false, kDefaults)->dump(), R"({"compatibilityLevel":"FULL"})");
  }
}

// The settings of all have stood under two keys. Compaction keeps both, and neither may outlive the other.
TEST_F(SubjectRequests, SettingsOfOlderRegistriesDoNotComeBack) {
  log_ = {{R"({"keytype":"CONFIG","subject":null,"magic":0})", R"({"subject":null,"compatibilityLevel":"NONE"})"}};
  replay(catalog_, log_.front());
  const Subject all = Subject::parse("");
  apply(put_config(catalog_, all, Json::object().add("compatibility", "FULL")));
  EXPECT_EQ(compatibility_of(catalog_, all, kDefaults).level, "FULL");
  apply(delete_config(catalog_, all, kDefaults));
  Catalog compacted;
  for (std::size_t at = 0; at < log_.size(); ++at) {
    const auto newer = [&](const TopicRecord& other) { return other.key == log_[at].key; };
    if (std::ranges::none_of(log_.begin() + static_cast<std::ptrdiff_t>(at) + 1, log_.end(), newer)) {
      replay(compacted, log_[at]);
    }
  }
  EXPECT_EQ(compatibility_of(compacted, all, kDefaults).level, "BACKWARD");
}

using testing::StartsWith;

TEST_F(SubjectRequests, NeverReuseAnIdAfterCompaction) {
  for (const std::string context : {"", ":.lab:"}) {
    add(context + "a", kOne);
    add(context + "b", kTwo);
    remove(context + "b", false);
    remove(context + "b", true);
  }
  compact_and_restart();
  EXPECT_EQ(add("c", R"("int")"), "3");
  EXPECT_EQ(add(":.lab:c", R"("int")"), "3");
}

TEST_F(SubjectRequests, RetainIdsThatAnotherRegistryPurged) {
  store("a", 1, 9, {.text = kOne});
  apply(Decision{Json(), {schema_tombstone(*catalog_.find("a", 1))}});
  apply(retain_purged_ids(catalog_));
  EXPECT_TRUE(retain_purged_ids(catalog_).records.empty());
  compact_and_restart();
  EXPECT_EQ(add("b", kTwo), "10");
}

TEST_F(SubjectRequests, FindStoredSchemasThatWouldBeRejectedToday) {
  const std::string bad_default = record(R"({"name":"note","type":"string","default":null})");
  store("a", 1, 7, {.text = bad_default});
  store("p", 1, 8, {.type = "PROTOBUF", .text = "not even parsed"});
  EXPECT_EQ(look_up("a", " " + bad_default), "a/1");
  EXPECT_EQ(add("a", " " + bad_default), "7");
  EXPECT_EQ(add("p", "not even parsed", json(R"({"schemaType":"PROTOBUF"})")), "8");
  EXPECT_THAT(add("b", bad_default), StartsWith("42201"));
  set_mode("copy", "IMPORT");
  EXPECT_EQ(add("copy", bad_default, json(R"({"id":7,"version":1})")), "7");
  configure("", R"({"validateNewSchemas":false})");
  EXPECT_THAT(add("b", bad_default), testing::Not(StartsWith("422")));
}

TEST_F(SubjectRequests, LookUpEquivalentSchemas) {
  configure("", R"({"normalize":true})");
  const std::string unsorted = record(R"({"name":"id","type":"long","b":"2","a":"1"})");
  add("a", unsorted);
  EXPECT_EQ(look_up("a", unsorted), "a/1");
  EXPECT_EQ(look_up("a", kOne), "40403");
  EXPECT_EQ(look_up("none", kOne), "40401");
  const std::string customer = R"({"type":"record","name":"shop.Customer","fields":[]})";
  add("customer", customer);
  add("order", record(R"({"name":"by","type":"Customer"})"),
      json(R"({"references":[{"name":"shop.Customer","subject":"customer","version":1}]})"));
  EXPECT_EQ(look_up("order", record(R"({"name":"by","type":)" + customer + "}")), "order/1");
}

TEST_F(SubjectRequests, SearchOtherContextsForUnqualifiedSubjects) {
  add("weather", kOne);
  add(":.shop:parcels", kTwo);
  EXPECT_EQ(log_[1].key, R"({"keytype":"CONTEXT","tenant":"default","context":".shop","magic":0})");
  EXPECT_EQ(place(find_id(catalog_, Subject::parse("parcels"), "1")), ":.shop:parcels/1");
  EXPECT_EQ(place(find_id(catalog_, Subject::parse("other"), "1")), "weather/1");
  EXPECT_EQ(list_places(catalog_, Subject::parse("parcels"), "1", true, {})->dump(), R"([":.shop:parcels"])");
  EXPECT_EQ(place(find_version_in_contexts(catalog_, Subject::parse("parcels"), "latest")), ":.shop:parcels/1");
  EXPECT_EQ(place(find_version_in_contexts(catalog_, Subject::parse(":.lab:parcels"), "1")), "40401");
  EXPECT_EQ(look_up("parcels", kTwo), ":.shop:parcels/1");
  EXPECT_EQ(list_contexts(catalog_, {.prefix = ".s"}).dump(), R"([".shop"])");
}

TEST_F(SubjectRequests, ResolveNestedReferencesInTheirOwnContext) {
  add(":.lib:zip", R"({"type":"fixed","name":"Zip","size":5})");
  add(":.lib:home", R"({"type":"record","name":"Home","fields":[{"name":"zip","type":"Zip"}]})",
      json(R"({"references":[{"name":"Zip","subject":"zip","version":1}]})"));
  EXPECT_EQ(
      add("a", R"(["null","Home"])", json(R"({"references":[{"name":"Home","subject":":.lib:home","version":1}]})")),
      "1");
}

TEST_F(SubjectRequests, InheritEachSettingSeparately) {
  configure(":.__GLOBAL:", R"({"validateFields":true})");
  configure("", R"({"compatibility":"FULL","normalize":true,"compatibilityGroup":"major"})");
  configure("a", R"({"normalize":false})");
  const Compatibility found = compatibility_of(catalog_, Subject::parse("a"), kDefaults);
  EXPECT_EQ(found.level, "FULL");
  EXPECT_EQ(found.group, "major");
  EXPECT_FALSE(found.normalize);
  EXPECT_TRUE(found.validate_fields);
  configure("a", R"({"normalize":null})");
  EXPECT_TRUE(compatibility_of(catalog_, Subject::parse("a"), kDefaults).normalize);
  set_mode(":.__GLOBAL:", "READONLY");
  EXPECT_THAT(add(":.lab:a", kOne), StartsWith("42205"));
  EXPECT_THAT(configure("a", R"({"normalize":true})"), StartsWith("42205"));
}

TEST_F(SubjectRequests, KeepSettingsUntilPermanentDeletion) {
  configure("a", R"({"compatibility":"NONE"})");
  add("a", kOne);
  remove("a", false);
  EXPECT_NE(catalog_.config("a"), nullptr);
  remove("a", true);
  EXPECT_EQ(catalog_.config("a"), nullptr);
}

TEST_F(SubjectRequests, DeleteModesRecursively) {
  for (const char* scope : {":.lab:a", ":.lab:b", "c"}) set_mode(scope, "READONLY");
  EXPECT_THAT(apply(delete_mode(catalog_, Subject::parse(":.lab:"), false, kDefaults)), StartsWith("40401"));
  apply(delete_mode(catalog_, Subject::parse(":.lab:"), true, kDefaults));
  EXPECT_EQ(catalog_.modes().size(), 1U);
}

TEST_F(SubjectRequests, ResolveAliasesWithinTheirContext) {
  add(":.lab:a", kOne);
  configure(":.lab:b", R"({"alias":"a"})");
  EXPECT_EQ(resolve_alias(catalog_, Subject::parse(":.lab:b")).qualified(), ":.lab:a");
  EXPECT_THAT(list_schemas(catalog_, ".lab", {.prefix = "b", .aliases = true}).dump(),
              HasSubstr(R"("aliases":[":.lab:b"])"));
}

TEST_F(SubjectRequests, ValidateReservedFields) {
  configure("", R"({"validateFields":true})");
  const auto reserving = [](std::string_view names) {
    return json(fmt::format(R"({{"metadata":{{"properties":{{"confluent:reserved":"{}"}}}}}})", names));
  };
  EXPECT_EQ(add("a", kOne, reserving("note, old")), "1");
  EXPECT_THAT(add("a", kTwo), HasSubstr("FIELD_CONFLICTS_WITH_RESERVED_FIELD"));
  EXPECT_THAT(add("a", kOne, reserving("note")), HasSubstr("RESERVED_FIELD_REMOVED"));
  configure("a", R"({"validateFields":false})");
  EXPECT_EQ(add("a", kTwo), "2");
}

TEST_F(SubjectRequests, CheckTheExpectedVersion) {
  const auto expecting = [](int version) { return Json::object().add("version", version); };
  EXPECT_EQ(add("a", kOne), "1");
  EXPECT_EQ(add("a", kOne, expecting(-1)), "1");
  EXPECT_EQ(add("a", kOne, expecting(2)), "2");
  EXPECT_EQ(add("a", kOne, expecting(-1)), "2");
  EXPECT_THAT(add("a", kOne, expecting(2)), StartsWith("42201"));
  EXPECT_THAT(add("a", kTwo, expecting(9)), StartsWith("42201"));
  EXPECT_EQ(look_up("a", kOne), "a/1");
  for (const int version : {1, 2}) {
    EXPECT_EQ(look_up("a", kOne,
                      json(fmt::format(R"({{"metadata":{{"properties":{{"confluent:version":"{}"}}}}}})", version))),
              fmt::format("a/{}", version));
  }
  apply(delete_version(catalog_, Subject::parse("a"), "1", false));
  EXPECT_EQ(add("a", kOne), "2");
  EXPECT_EQ(add("a", kTwo), "3");
  EXPECT_EQ(catalog_.latest("a")->content.metadata.dump(), R"({"properties":{"confluent:version":"3"}})");
  EXPECT_EQ(add("a", kTwo), "3");
}

TEST_F(SubjectRequests, AddPropagateAndRemoveTags) {
  const std::string tags =
      R"([{"schemaEntity":{"entityPath":"shop.Order.id","entityType":"sr_field"},"tags":["PII"]}])";
  const auto latest_tags = [&] {
    return view_of(catalog_, *catalog_.latest("a"), {.tags_to_find = {"*"}})->find("schemaTags")->dump();
  };
  add("a", kOne);
  EXPECT_EQ(add("a", kOne, json(R"({"schemaTagsToAdd":)" + tags + "}")), "2");
  EXPECT_EQ(latest_tags(), tags);
  EXPECT_EQ(add("a", kTwo, json(R"({"propagateSchemaTags":true})")), "3");
  EXPECT_EQ(latest_tags(), tags);
  apply(modify_tags(catalog_, Subject::parse("a"), "latest", json(R"({"tagsToRemove":)" + tags + "}"), kDefaults));
  EXPECT_EQ(versions("a"), "[1,2,3,4]");
  EXPECT_EQ(latest_tags(), "[]");
}

TEST_F(SubjectRequests, ValidateAndChangeRules) {
  const std::string rule = R"({"name":"r","type":"CEL","mode":"READ"})";
  EXPECT_THAT(configure("", R"({"defaultRuleSet":{"migrationRules":[)" + rule + "]}}"), StartsWith("42210"));
  EXPECT_THAT(add("a", kOne, json(R"({"ruleSet":{"domainRules":[)" + rule + "," + rule + "]}}")), StartsWith("42210"));
  add("a", kOne);
  EXPECT_EQ(add("a", "", json(R"({"ruleSet":{"domainRules":[)" + rule + "]}}")), "2");  // keeps the text
  EXPECT_EQ(list_schemas(catalog_, ".", {.rule_type = "CEL"}).items().size(), 1U);
  apply(modify_tags(catalog_, Subject::parse("a"), "latest", json(R"({"rulesToRemove":["r"],"newVersion":3})"),
                    kDefaults));
  EXPECT_EQ(catalog_.latest("a")->content.rule_set.dump(), R"({"domainRules":[]})");
}

TEST_F(SubjectRequests, ImportAfterDeletion) {
  add("a", kOne);
  remove("a", false);
  set_mode("a", "IMPORT");
  EXPECT_THAT(add("a", kTwo, json(R"({"id":1,"version":1})")), HasSubstr("the soft-deleted version 1"));
  EXPECT_THAT(add("a", kTwo, json(R"({"id":2,"version":1})")), HasSubstr("delete it permanently first"));
  compact_and_restart();
  ASSERT_NE(catalog_.find("a", 1), nullptr);
  EXPECT_EQ(catalog_.find("a", 1)->id, 1);
  set_mode("a", "READWRITE");
  remove("a", true);
  set_mode("a", "IMPORT");
  EXPECT_EQ(add("a", kTwo, json(R"({"id":1,"version":1})")), "1");
  remove("a", false);
  EXPECT_EQ(add("a", kTwo, json(R"({"id":1,"version":1})")), "1");
  compact_and_restart();
  EXPECT_EQ(versions("a"), "[1]");
}

TEST_F(SubjectRequests, KeepWhatSoftDeletedSchemasReferTo) {
  const Json references = json(R"({"references":[{"name":"Zip","subject":"zip","version":1}]})");
  add("zip", R"({"type":"fixed","name":"Zip","size":5})");
  add("a", R"(["null","Zip"])", references);
  remove("a", false);
  remove("zip", false);
  EXPECT_THAT(add("b", R"(["null","Zip"])", references), StartsWith("42201"));
  EXPECT_THAT(remove("zip", true), StartsWith("42206"));
  EXPECT_THAT(apply(delete_version(catalog_, Subject::parse("zip"), "1", true)), StartsWith("42206"));
  EXPECT_EQ(list_referring(catalog_, Subject::parse("zip"), "1", {.deleted = true})->dump(), "[2]");
  remove("a", true);
  EXPECT_EQ(remove("zip", true), "[1]");
}

TEST_F(SubjectRequests, TheFirstSchemaOfASubjectIsCompatible) {
  const auto test = [&](std::string_view version, const std::string& schema) {
    const auto answer = test_compatibility(catalog_, Subject::parse("a"), version, Json::object().add("schema", schema),
                                           false, true, kDefaults);
    return answer ? answer->dump() : std::to_string(answer.error().code);
  };
  EXPECT_EQ(test("latest", kOne), R"({"is_compatible":true,"messages":[]})");
  EXPECT_EQ(test("1", kOne), "40402");
  EXPECT_THAT(test("latest", "{"), StartsWith(R"({"is_compatible":false)"));
}

// Compares processor time per registration in a small and in a 40 times larger catalog.
TEST_F(SubjectRequests, RegistrationCostDoesNotGrowWithTheCatalog) {
  configure("", R"({"compatibility":"NONE"})");
  int count = 0;
  const auto cost_of_rounds = [&](int rounds) {
    const std::clock_t began = std::clock();
    for (const int end = count + rounds; count < end; ++count) {
      add(fmt::format("own-{}", count), fmt::format(R"({{"type":"fixed","name":"Own","size":{}}})", count));
      add(fmt::format("shared-{}", count), R"("int")");
      add("versions", fmt::format(R"({{"type":"fixed","name":"Version","size":{}}})", count));
    }
    return std::clock() - began;
  };
  const std::clock_t small = cost_of_rounds(50);
  cost_of_rounds(1900);
  EXPECT_LT(std::min(cost_of_rounds(50), cost_of_rounds(50)), 5 * small);
  EXPECT_EQ(catalog_.latest("versions")->version, count);
}

TEST_F(SubjectRequests, ReadsNumbersWrittenAsStrings) {
  EXPECT_THAT(add("a", kOne, json(R"({"version":"5"})")), HasSubstr("not one more"));
  EXPECT_THAT(add("a", kOne, json(R"({"id":"77"})")), HasSubstr("not in import mode"));
  EXPECT_THAT(add("a", kOne, json(R"({"version":"five"})")), HasSubstr("must be an integer"));
  set_mode("a", "IMPORT");
  EXPECT_EQ(add("a", kOne, json(R"({"id":"77","version":"5"})")), "77");
  EXPECT_EQ(add("a", kTwo, json(R"({"id":78})")), "78");
  EXPECT_EQ(versions("a"), "[5,6]");
  EXPECT_EQ(add("b", R"("shop.Order")", json(R"({"references":[{"name":"shop.Order","subject":"a","version":"5"}]})")),
            "79");
  EXPECT_EQ(catalog_.referring_to("a", 5).size(), 1U);
}

TEST_F(SubjectRequests, MetadataValuesAreStrings) {
  const Json numbers = json(R"({"properties":{"major":1,"beta":true}})");
  const Json strings = json(R"({"properties":{"major":"1","beta":"true"}})");
  EXPECT_EQ(add("a", kOne, Json::object().add("metadata", numbers)), "1");
  EXPECT_EQ(look_up("a", kOne, Json::object().add("metadata", strings)), "a/1");
  SchemaContent old;
  old.text = kTwo;
  old.metadata = numbers;
  store("old", 1, 2, old);
  EXPECT_EQ(add("old", kTwo, Json::object().add("metadata", numbers)), "2");
  apply(delete_version(catalog_, Subject::parse("old"), "1", false));
  compact_and_restart();
  EXPECT_EQ(catalog_.find("old", 1)->content.metadata, strings);
  EXPECT_EQ(catalog_.find("old", 1)->guid, guid_of(old));
}

TEST_F(SubjectRequests, RejectSubjectsThatAreNotUtf8) {
  // Latin-1, an overlong sequence, a surrogate, and in a context.
  for (const std::string_view subject : {"caf\xE9", "\xC0\xAF", "\xED\xA0\x80", ":.\xE9:a"}) {
    EXPECT_THAT(add(subject, kOne), HasSubstr("42208"));
    EXPECT_THAT(configure(subject, R"({"compatibility":"FULL"})"), HasSubstr("42208"));
  }
  EXPECT_EQ(add("caf\xC3\xA9", kOne), "1");
  EXPECT_EQ(add("other", kTwo), "2");
}

TEST_F(SubjectRequests, StoredSubjectThatLooksLikeAContextKeepsItsId) {
  SchemaContent old;
  old.text = kOne;
  store(":.odd", 1, 1, old);
  EXPECT_NE(catalog_.first_with_id(kDefaultContext, 1), nullptr);
  EXPECT_EQ(add("a", kTwo), "2");
}

}  // namespace
}  // namespace dohle::registry
