#include <rebalance/balancer_client.h>

#include <algorithm>
#include <string>
#include <utility>

#include <base/bytes.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <placement/status.h>
#include <protocol/admin_requests.h>

namespace dohle::rebalance {
namespace {

using client::Answer;
using protocol::ConfigEditType;
using protocol::ConfigScope;
using runtime::Task;

Task<Answer<>> send_edits(client::Admin& admin, protocol::IncrementalAlterConfigsRequest request) {
  if (request.resources.empty()) co_return Answer<>{};
  DOHLE_CO_ASSIGN(const auto replies, co_await admin.incremental_alter_configs(std::move(request)));
  for (const auto& reply : replies) {
    for (const auto& result : reply->responses) {
      const protocol::ErrorCode error = protocol::error_code_from(result.error_code);
      if (error == protocol::ErrorCode::kNone || error == protocol::ErrorCode::kUnknownTopicOrPartition) continue;
      co_return client::failure(error, result.error_message ? result.error_message->str() : std::string());
    }
  }
  co_return Answer<>{};
}

}  // namespace

Task<Answer<std::optional<Json>>> read_status(client::Admin& admin) {
  protocol::UnknownTags tags;
  tags.push_back({placement::kStatusTag, Blob::copy_of(as_bytes(std::string_view("{}")))});
  const auto reply = co_await admin.describe_quorum(std::move(tags));
  if (!reply && reply.error().code == protocol::ErrorCode::kUnsupportedVersion) co_return std::optional<Json>();
  if (!reply) co_return std::unexpected(reply.error());
  const protocol::UnknownTags& fields = reply->body.unknown_tags;
  const auto field = std::ranges::find(fields, placement::kStatusTag, &protocol::UnknownTag::tag);
  if (field == fields.end()) co_return std::optional<Json>();
  auto status = parse_json(as_text(field->data.get()));
  if (status && status->is_object()) co_return std::optional(std::move(*status));
  co_return client::failure(protocol::ErrorCode::kUnknownServerError, "The balancer's status is not a JSON object.");
}

std::vector<placement::ConfigEdit> edits_for(Command command) {
  const bool pauses = command == Command::kPause || command == Command::kCancel;
  std::vector<placement::ConfigEdit> edits{{"", std::string(placement::kPausedSetting), std::nullopt}};
  if (pauses) edits.back().value = "true";
  if (command == Command::kApply || command == Command::kCancel) {
    edits.push_back({"", std::string(placement::kRequestSetting), command == Command::kApply ? "apply" : "cancel"});
  }
  return edits;
}

Task<Answer<>> alter_configs(client::Admin& admin, std::vector<placement::ConfigEdit> edits) {
  protocol::IncrementalAlterConfigsRequest request;
  std::ranges::sort(edits, {}, &placement::ConfigEdit::topic);
  for (const auto& [topic, name, value] : edits) {
    add_updates(request, topic.empty() ? ConfigScope::kBroker : ConfigScope::kTopic, topic, {{name, value}});
  }
  return send_edits(admin, std::move(request));
}

Task<Answer<>> mark_drained(client::Admin& admin, placement::BrokerIds brokers, bool is_drained) {
  protocol::IncrementalAlterConfigsRequest request;
  add_updates(request, ConfigScope::kBroker, "",
              {{placement::kDrainedSetting, fmt::format("{}", fmt::join(brokers, ",")),
                is_drained ? ConfigEditType::kAppend : ConfigEditType::kSubtract}});
  return send_edits(admin, std::move(request));
}

}  // namespace dohle::rebalance
