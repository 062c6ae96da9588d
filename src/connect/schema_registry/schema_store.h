// SchemaStore: what converters ask of a Schema Registry, with the settings that those of Confluent have in common.
// It blocks the thread that asks, and belongs to it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/config_keys.h>
#include <base/properties.h>
#include <base/result.h>
#include <registry/registry_client.h>
#include <runtime/live/guest_shard.h>
#include <serde/subject_name.h>

namespace dohle::connect {

class SchemaStore {
 public:
  using Parsed = std::shared_ptr<const registry::ParsedSchema>;

  // `own` are the settings that the converter itself reads: others are named in a warning when it begins to work.
  [[nodiscard]] static Result<SchemaStore> from(const PropertyMap& settings, bool is_key, const ConfigKeys& own);

  // While the registry is away, the error is worth another try; else it is kPermissionDenied or kMalformed, and names
  // the subject.
  //
  // The schema under which a record of this schema is written: registered, looked up, or another one, as
  // auto.register.schemas, use.schema.id and use.latest.version say.
  // `forms` are one or more schemas for the same values, the preferred one first. A later one is used if the subject
  // has it but no earlier one, or rejects those.
  [[nodiscard]] Result<registry::RegisteredSchema> to_write(std::string_view topic, const std::vector<Parsed>& forms);
  [[nodiscard]] Result<registry::RegisteredSchema> by_id(std::string_view topic, const serde::SchemaTag& tag);
  // Which version of its subject a schema is; 0: none.
  [[nodiscard]] Result<std::int32_t> version(std::string_view topic, const registry::RegisteredSchema& schema);
  [[nodiscard]] auto part() const { return config_.is_key ? serde::RecordPart::kKey : serde::RecordPart::kValue; }

 private:
  struct Config {
    std::string urls;
    std::string login;
    PropertyMap ssl;
    bool is_key = false;
    bool registers = true;       // auto.register.schemas
    bool normalizes = false;     // normalize.schemas
    bool takes_latest = false;   // use.latest.version
    bool is_strict = true;       // latest.compatibility.strict, id.compatibility.strict
    std::int64_t fixed_id = -1;  // use.schema.id
    serde::SubjectNameStrategy subjects = serde::SubjectNameStrategy::kTopicName;
    std::vector<std::string> without_effect;
  };
  struct Connection {
    runtime::GuestShard guest{runtime::GuestShard::Drive::kByCaller};
    Result<registry::RegistryClient> client = fail(Errc::kClosed);
  };
  explicit SchemaStore(Config config) : config_(std::move(config)) {}

  // Opened by the first question: settings are also checked by who asks none.
  [[nodiscard]] Result<> open();
  // Runs `ask(client)`, which is a Task<Result<T>>, to its end.
  template <typename Ask>
  [[nodiscard]] auto wait_for(Ask ask);
  [[nodiscard]] Result<registry::RegisteredSchema> choose(const std::string& subject, const Parsed& schema);
  [[nodiscard]] Result<bool> is_registered(const std::string& subject, const Parsed& schema);

  Config config_;
  std::unique_ptr<Connection> connection_;
  std::map<std::pair<std::string, std::string>, registry::RegisteredSchema> chosen_;  // by subject and text
};

}  // namespace dohle::connect
