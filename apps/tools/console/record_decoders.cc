#include "console/record_decoders.h"

#include <array>

#include <base/ascii.h>
#include <base/base64.h>
#include <base/reader.h>
#include <base/text_encoding.h>
#include <base/tokens.h>
#include <fmt/core.h>
#include <protocol/coordinator_json.h>
#include <protocol/coordinator_record.h>
#include <protocol/messages/kraft_version_record.h>
#include <protocol/messages/leader_change_message.h>
#include <protocol/messages/snapshot_footer_record.h>
#include <protocol/messages/snapshot_header_record.h>
#include <protocol/messages/voters_record.h>
#include <protocol/metadata_record.h>
#include <records/control.h>

namespace dohle::app {

namespace {

constexpr std::string_view kDecoderPackage = "org.apache.kafka.tools.api.";

using ValueDecoder = std::optional<std::string> (*)(Bytes);

template <typename T>
std::optional<std::string> leading_number(Bytes bytes) {
  if (bytes.size() < sizeof(T)) return std::nullopt;
  return std::to_string(load_be<T>(bytes.data()));
}

ValueDecoder value_decoder(std::string_view class_name) {
  static constexpr std::array<std::pair<std::string_view, ValueDecoder>, 4> kDecoders = {
      {{"StringDecoder", [](Bytes bytes) { return std::optional(java_text(bytes)); }},
       {"IntegerDecoder", leading_number<std::int32_t>},
       {"LongDecoder", leading_number<std::int64_t>},
       {"DefaultDecoder", [](Bytes bytes) { return std::optional(base64_encode(bytes)); }}}};
  for (const auto& [name, decode] : kDecoders) {
    if (class_name.starts_with(kDecoderPackage) && class_name.substr(kDecoderPackage.size()) == name) return decode;
  }
  return nullptr;
}

Checked<std::optional<std::string>> decoded(ValueDecoder decode, const std::optional<Bytes>& bytes, Offset at) {
  if (!bytes) return std::nullopt;
  auto text = decode(*bytes);
  if (!text) return complain(fmt::format("the record at offset {} is too short for the decoder", at.value()));
  return text;
}

// {"<label>":"<number>","data":{...}} of a key or value.
std::string tagged_json(const char* label, std::int16_t number, const auto& variant, std::int16_t version) {
  Json data = std::visit([version](const auto& one) { return protocol::coordinator_json(one, version); }, variant);
  return Json::object({{label, std::to_string(number)}, {"data", std::move(data)}}).dump();
}

Checked<DecodedRecord> coordinator_decoder(const records::RecordView& record, auto decode_key, auto decode_value) {
  const std::int64_t at = record.offset.value();
  if (!record.key) {
    return complain(fmt::format(
        "Failed to decode message at offset {} using the specified decoder (message had a missing key)", at));
  }
  const auto skip = [at](const std::string& why) {
    return DecodedRecord{fmt::format("Error at offset {}, skipping. {}", at, why)};
  };
  const auto type = protocol::coordinator_record_type(*record.key);
  if (!type) return skip("Could not read version from key's buffer.");
  const auto key = decode_key(*record.key);
  if (!key && key.error().code == Errc::kUnsupported) {
    return DecodedRecord{fmt::format("Unknown record type {} at offset {}, skipping.", *type, at)};
  }
  if (!key) return skip(key.error().message);
  DecodedRecord out{tagged_json("type", *type, *key, 0), "<DELETE>"};
  if (!record.value) return out;
  if (record.value->size() < sizeof(std::int16_t)) return skip("Could not read version from value's buffer.");
  const auto value = decode_value(*type, *record.value);
  if (!value) return skip(value.error().message);
  const auto version = load_be<std::int16_t>(record.value->data());
  out.value = tagged_json("version", version, *value, version);
  return out;
}

std::string metadata_text(const records::RecordView& record) {
  const auto skip = [&](const std::string& why) {
    return fmt::format("Error at {}, skipping. {}", record.offset.value(), why);
  };
  if (!record.value) return skip("the record has no value");
  const auto framed = protocol::decode_metadata_record(*record.value);
  if (!framed) return skip(framed.error().message);
  return std::visit(
      [&]<typename Record>(const Record& one) {
        return Json::object({{"type", ascii_upper(underscore_words(Record::kName))},
                             {"version", std::int64_t{framed->version}},
                             {"data", protocol::to_json(one, framed->version)}})
            .dump();
      },
      framed->record);
}

// The JSON of a control record's value, which begins with its version.
template <typename Message>
std::string control_json(std::string_view title, Bytes value) {
  Reader version_reader(value);
  const auto version = std::clamp(version_reader.read<std::int16_t>(), Message::kMinVersion, Message::kMaxVersion);
  Reader reader(value);
  const auto message = Message::decode(reader, version);
  if (!message) return fmt::format(" {} {}", title, message.error().message);
  return fmt::format(" {} {}", title, protocol::to_json(*message, version).dump());
}

std::string marker_text(records::ControlType type, Bytes value) {
  const auto marker = records::decode_end_transaction_marker(value);
  if (!marker) return fmt::format(" endTxnMarker: {}", marker.error().message);
  return fmt::format(" endTxnMarker: {} coordinatorEpoch: {}", to_string(type), marker->coordinator_epoch);
}

}  // namespace

Checked<RecordDecoder> decoder_of_classes(std::string_view key_class, std::string_view value_class) {
  const ValueDecoder key = value_decoder(key_class);
  const ValueDecoder value = value_decoder(value_class);
  if (key == nullptr || value == nullptr) {
    return complain(
        fmt::format("Failed to load decoder class {}: supported are {}StringDecoder, IntegerDecoder, LongDecoder and "
                    "DefaultDecoder",
                    key == nullptr ? key_class : value_class, kDecoderPackage));
  }
  return [key, value](const records::RecordView& record) -> Checked<DecodedRecord> {
    DOHLE_ASSIGN(auto key_text, decoded(key, record.key, record.offset));
    DOHLE_ASSIGN(auto value_text, decoded(value, record.value, record.offset));
    return DecodedRecord{std::move(key_text), std::move(value_text)};
  };
}

Checked<DecodedRecord> offsets_decoder(const records::RecordView& record) {
  return coordinator_decoder(record, protocol::decode_group_key, protocol::decode_group_value);
}
Checked<DecodedRecord> transaction_log_decoder(const records::RecordView& record) {
  return coordinator_decoder(record, protocol::decode_transaction_key, protocol::decode_transaction_value);
}
Checked<DecodedRecord> share_group_state_decoder(const records::RecordView& record) {
  return coordinator_decoder(record, protocol::decode_share_key, protocol::decode_share_value);
}

DecodedRecord cluster_metadata_decoder(const records::RecordView& record) { return {.value = metadata_text(record)}; }

std::string_view timestamp_type_name(records::TimestampType type) {
  if (type == records::TimestampType::kNone) return "NoTimestampType";
  return type == records::TimestampType::kCreateTime ? "CreateTime" : "LogAppendTime";
}

std::string control_text(const records::RecordView& record) {
  using records::ControlType;
  const auto type = record.key ? records::decode_control_key(*record.key) : fail(Errc::kInvalidRecord, "no key");
  if (!type || !record.value) return " controlType: UNKNOWN";
  switch (*type) {
    case ControlType::kAbort:
    case ControlType::kCommit:
      return marker_text(*type, *record.value);
    case ControlType::kLeaderChange:
      return control_json<protocol::LeaderChangeMessage>("LeaderChange:", *record.value);
    case ControlType::kSnapshotHeader:
      return control_json<protocol::SnapshotHeaderRecord>("SnapshotHeader", *record.value);
    case ControlType::kSnapshotFooter:
      return control_json<protocol::SnapshotFooterRecord>("SnapshotFooter", *record.value);
    case ControlType::kKraftVersion:
      return control_json<protocol::KRaftVersionRecord>("KRaftVersion", *record.value);
    case ControlType::kKraftVoters:
      return control_json<protocol::VotersRecord>("KRaftVoters", *record.value);
    case ControlType::kUnknown:
      break;
  }
  return fmt::format(" controlType: UNKNOWN({})", load_be<std::int16_t>(record.key->data() + 2));
}

std::string java_text(Bytes bytes) { return replace_invalid_utf8(as_text(bytes), decode_utf8_like_java); }

}  // namespace dohle::app
