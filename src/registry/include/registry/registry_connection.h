// RegistryConnection: the requests of RegistryClient, with failover between URLs. It caches nothing.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <base/json.h>
#include <base/result.h>
#include <formats/parsed_schema.h>
#include <formats/schema_reference.h>
#include <http/client.h>
#include <runtime/shard.h>
#include <runtime/task.h>
#include <serde/schema_tag.h>

namespace dohle::registry {

// A schema under its id, with all that it refers to, each after those that it refers to itself.
struct RegisteredText {
  std::int32_t id = -1;
  std::string type;  // "AVRO"
  std::string text;
  std::vector<NamedText> references;
  std::string write_rule = {};  // an enabled rule that transforms what is written, such as encryption; empty: none
};

// Fails with kInvalidRequest if schema `id` has a `write_rule`. Dohle executes no rules.
[[nodiscard]] Result<> check_no_write_rule(std::int32_t id, const std::string& write_rule);

// Those of `settings` that begin with schema.registry.ssl., as ssl.*.
[[nodiscard]] PropertyMap registry_ssl_settings(const PropertyMap& settings);

// What the body of a successful response must be.
enum class ResponseShape : std::uint8_t { kList, kSchema, kId, kObject };

class RegistryConnection {
 public:
  // `urls` are http(s)://host:port, with a path if need be, and commas between them: the next one is asked where one is
  // away. `login` is "user:password"; empty: none. `ssl` has Kafka's ssl.* settings, see registry_ssl_settings().
  // kInvalidConfig says what is wrong.
  [[nodiscard]] static Result<RegistryConnection> open(runtime::Shard& shard, const std::string& urls,
                                                       const std::string& login = "", const PropertyMap& ssl = {});
  // The same from a serializer's settings: schema.registry.url, schema.registry.ssl.* and basic.auth.*.
  [[nodiscard]] static Result<RegistryConnection> open(runtime::Shard& shard, const PropertyMap& settings);

  // A copy that shares the HTTP client, and waits this long for each response.
  [[nodiscard]] RegistryConnection with_timeout(runtime::Duration timeout) const;

  // Every call may fail with:
  //   kClosed, kWouldBlock  no URL gave a usable response; retriable
  //   kNotFound             the registry says that the schema, subject or version does not exist
  //   kPermissionDenied     the registry rejects the login, or the user lacks a right
  //   kInvalidRequest       the registry rejects the request
  // `subject`, if known, selects the context in which the id is looked up. A GUID may also be in another context.
  [[nodiscard]] runtime::Task<Result<RegisteredText>> text_of(serde::SchemaTag tag, std::string subject = "");
  // The schemas that these references lead to, directly or not, each after those that it refers to itself.
  [[nodiscard]] runtime::Task<Result<std::vector<NamedText>>> referenced_texts(std::vector<SchemaReference> references);
  // `version` is a number or "latest".
  [[nodiscard]] runtime::Task<Result<RegisteredText>> version_text_of(std::string subject, std::string version);
  struct Question {
    std::string subject;
    std::string type = "AVRO";
    std::string text;
    bool normalize = false;
    std::vector<SchemaReference> references = {};
    Json metadata = {};
  };
  // The id of a schema. Registers it unless it is there.
  [[nodiscard]] runtime::Task<Result<std::int32_t>> register_schema(Question question);
  [[nodiscard]] runtime::Task<Result<std::int32_t>> look_up(Question question);
  // Which version of the subject has this id; 0: none.
  [[nodiscard]] runtime::Task<Result<std::int32_t>> version_of(std::string subject, std::int32_t id);
  // Whether the schema is a version of the subject or of its alias, in any context. Soft-deleted versions count.
  [[nodiscard]] runtime::Task<Result<bool>> is_in_subject(serde::SchemaTag tag, std::string subject);
  // Fails the calls in flight and all later ones.
  void cancel() { client_->cancel(); }

 private:
  RegistryConnection(std::shared_ptr<http::Client> client, std::vector<http::Url> servers, std::string login)
      : client_(std::move(client)), servers_(std::move(servers)), login_(std::move(login)) {}

  [[nodiscard]] runtime::Task<Result<Json>> ask(ResponseShape shape, std::string target, std::string body = "");
  [[nodiscard]] runtime::Task<Result<std::int32_t>> ask_id(std::string target, Question question);
  // The id of `tag`, and the subject or context in which it is valid.
  [[nodiscard]] runtime::Task<Result<std::pair<std::int32_t, std::string>>> locate(serde::SchemaTag tag,
                                                                                   std::string subject);
  [[nodiscard]] runtime::Task<Result<bool>> has_version_in(serde::SchemaTag tag, std::string subject);
  using SeenReferences = std::set<std::pair<std::string, std::int32_t>>;
  [[nodiscard]] runtime::Task<Result<>> add_referenced(std::vector<SchemaReference> references, SeenReferences& seen,
                                                       std::vector<NamedText>& texts);
  // From an answer that describes a schema.
  [[nodiscard]] runtime::Task<Result<RegisteredText>> with_references(std::int32_t id, Json answer);

  std::shared_ptr<http::Client> client_;
  std::vector<http::Url> servers_;
  std::string login_;  // as the header Authorization has it; empty: none
  std::shared_ptr<std::size_t> first_server_ = std::make_shared<std::size_t>(0);  // the last one that responded
  runtime::Duration timeout_ = std::chrono::seconds(10);
};

}  // namespace dohle::registry
