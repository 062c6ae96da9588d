// RegistryClient: schemas by id and ids by schema from any Schema Registry, kept once they are known.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/bytes.h>
#include <base/result.h>
#include <formats/parsed_schema.h>
#include <registry/registry_connection.h>
#include <runtime/shard.h>
#include <runtime/task.h>

namespace dohle::registry {

// A schema under its id.
struct RegisteredSchema {
  std::int32_t id = -1;
  std::shared_ptr<const ParsedSchema> parsed;
};

// Fails as its connection does.
class RegistryClient : public RegistryConnection {
 public:
  [[nodiscard]] static Result<RegistryClient> open(runtime::Shard& shard, const std::string& urls,
                                                   const std::string& login = "", const PropertyMap& ssl = {});
  explicit RegistryClient(RegistryConnection connection) : RegistryConnection(std::move(connection)) {}

  // `subject`, if known, selects the context in which the id is looked up.
  [[nodiscard]] runtime::Task<Result<RegisteredSchema>> schema(std::int32_t id, std::string subject = "");
  [[nodiscard]] runtime::Task<Result<RegisteredSchema>> schema(serde::SchemaTag tag, std::string subject);
  [[nodiscard]] runtime::Task<Result<RegisteredSchema>> latest(std::string subject);

 private:
  [[nodiscard]] Result<RegisteredSchema> parse(const RegisteredText& found, std::string id, std::string subject);

  std::map<std::pair<std::string, std::string>, RegisteredSchema> schemas_;  // by SchemaTag::id and subject
};

}  // namespace dohle::registry
