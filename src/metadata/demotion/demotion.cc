#include <metadata/demotion.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include <base/bytes.h>
#include <base/collections.h>
#include <base/log.h>
#include <base/reader.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <metadata/early_ack_field.h>
#include <protocol/writer.h>

namespace dohle::metadata {
namespace {

constexpr std::size_t kMaxDemotionTextBytes = 512;
constexpr std::size_t kMaxDemotionFieldBytes = 1U << 20U;

void write_demotion_text(protocol::Writer& writer, std::string_view text) {
  text = truncate_utf8(text, kMaxDemotionTextBytes);
  writer.write(static_cast<std::uint16_t>(text.size()));
  writer.write_raw(as_bytes(text));
}

std::string read_demotion_text(Reader& reader) {
  const auto size = reader.read<std::uint16_t>();
  if (size > kMaxDemotionTextBytes) reader.set_failed();
  return std::string(as_text(reader.read_bytes(size)));
}

void write_nanoseconds(protocol::Writer& writer, runtime::Duration time) { writer.write<std::int64_t>(time.count()); }

runtime::Duration read_nanoseconds(Reader& reader) {
  const auto count = reader.read<std::int64_t>();
  if (count < 0) reader.set_failed();
  return runtime::Duration(count);
}

void write_delay(protocol::Writer& writer, const Delay& delay) {
  writer.write_bool(delay.typical.has_value());
  if (delay.typical) write_nanoseconds(writer, *delay.typical);
  write_nanoseconds(writer, delay.peak);
  write_nanoseconds(writer, delay.waiting);
  writer.write(delay.stalls);
  writer.write_bool(delay.has_completed);
}

Delay read_delay(Reader& reader) {
  return {.typical = reader.read_bool() ? std::optional(read_nanoseconds(reader)) : std::nullopt,
          .peak = read_nanoseconds(reader),
          .waiting = read_nanoseconds(reader),
          .stalls = reader.read<std::uint8_t>(),
          .has_completed = reader.read_bool()};
}

void write_demotions(protocol::Writer& writer, const Demotions& demotions) {
  writer.write(static_cast<std::uint16_t>(demotions.size()));
  for (const auto& [broker, demotion] : demotions) {
    writer.write(broker);
    writer.write(demotion.broker_epoch);
    writer.write(std::to_underlying(demotion.cause));
    writer.write_bool(demotion.is_on_probation);
    writer.write(demotion.count);
    write_demotion_text(writer, demotion.evidence);
  }
}

Demotions read_demotions(Reader& reader) {
  Demotions demotions;
  for (auto left = reader.read<std::uint16_t>(); left > 0 && reader.ok(); --left) {
    Demotion& demotion = demotions[reader.read<std::int32_t>()];
    demotion = {.broker_epoch = reader.read<std::int64_t>(),
                .cause = DemotionCause{reader.read<std::uint8_t>()},
                .is_on_probation = reader.read_bool(),
                .count = reader.read<std::uint8_t>(),
                .evidence = read_demotion_text(reader)};
    if (demotion.cause > DemotionCause::kUnreachable) reader.set_failed();
  }
  return demotions;
}

void write_partition_list(protocol::Writer& writer, const std::vector<TopicIdPartition>& partitions) {
  writer.write(static_cast<std::uint16_t>(partitions.size()));
  for (const TopicIdPartition& id : partitions) {
    writer.write_uuid(id.topic.uuid);
    writer.write(id.partition);
  }
}

std::vector<TopicIdPartition> read_partition_list(Reader& reader) {
  std::vector<TopicIdPartition> partitions;
  for (auto left = reader.read<std::uint16_t>(); left > 0 && reader.ok(); --left) {
    partitions.push_back({{reader.read_uuid()}, reader.read<std::int32_t>()});
  }
  if (!std::ranges::is_sorted(partitions)) reader.set_failed();
  return partitions;
}

std::optional<Reader> open_demotion_field(const protocol::UnknownTags& tags) {
  const auto* field = find_by(tags, &protocol::UnknownTag::tag, kDemotionTag);
  if (field == nullptr || field->data.size() > kMaxDemotionFieldBytes) return std::nullopt;
  return Reader(field->data.get());
}

}  // namespace

std::string_view cause_name(DemotionCause cause) {
  constexpr auto kNames = std::to_array<std::string_view>({"disk", "link", "silence", "unreachable"});
  return kNames.at(std::to_underlying(cause));
}

std::string Demotion::describe() const {
  return fmt::format("it is {} ({}): {}", is_on_probation ? "on probation after a demotion" : "demoted",
                     cause_name(cause), evidence);
}

void log_demotions(const Demotions& before, const Demotions& after) {
  for (const auto& [broker, demotion] : after) {
    if (before.contains(broker) && before.at(broker).cause == demotion.cause) continue;
    log::warn("metadata", "Broker {} is degraded; {}.", broker, demotion.describe());
  }
  for (const auto& [broker, demotion] : before) {
    if (after.contains(broker)) continue;
    log::info("metadata", "Broker {} is no longer demoted: {}.", broker,
              demotion.is_on_probation
                  ? "its probation is over, or it has to take over from another broker"
                  : "it was fenced or has stopped, no controller responds, or demotions were turned off");
  }
}

bool has_demotion_tag(const protocol::UnknownTags& tags) { return open_demotion_field(tags).has_value(); }

void add_delay_report(protocol::UnknownTags& tags, const DelayReport& report) {
  protocol::Writer writer;
  writer.write(report.broker_epoch);
  write_nanoseconds(writer, report.limits.stall);
  writer.write_bool(report.is_catching_up);
  writer.write_bool(report.has_early_acks);
  writer.write(static_cast<std::uint16_t>(report.flushes.size()));
  for (const auto& [path, delay] : report.flushes) {
    write_demotion_text(writer, path);
    write_delay(writer, delay);
  }
  writer.write(static_cast<std::uint16_t>(report.peers.size()));
  for (const auto& [broker, peer] : report.peers) {
    writer.write(broker);
    writer.write(peer.broker_epoch);
    write_delay(writer, peer.round_trip);
  }
  write_demotions(writer, report.demotions);
  write_early_ack_topics(writer, report.early_ack_topics);
  write_partition_list(writer, report.offers);
  tags.push_back({kDemotionTag, Blob::copy_of(writer.bytes())});
}

std::optional<DelayReport> read_delay_report(const protocol::UnknownTags& tags) {
  auto reader = open_demotion_field(tags);
  if (!reader) return std::nullopt;
  DelayReport report{.broker_epoch = reader->read<std::int64_t>(),
                     .limits = {read_nanoseconds(*reader)},
                     .is_catching_up = reader->read_bool(),
                     .has_early_acks = reader->read_bool()};
  for (auto left = reader->read<std::uint16_t>(); left > 0 && reader->ok(); --left) {
    Delay& delay = report.flushes[read_demotion_text(*reader)];
    delay = read_delay(*reader);
  }
  for (auto left = reader->read<std::uint16_t>(); left > 0 && reader->ok(); --left) {
    PeerDelay& peer = report.peers[reader->read<std::int32_t>()];
    peer = {.broker_epoch = reader->read<std::int64_t>(), .round_trip = read_delay(*reader)};
  }
  report.demotions = read_demotions(*reader);
  if (reader->ok() && reader->rest().empty()) return report;  // from release 1.3
  report.early_ack_topics = parse_early_ack_topics(*reader);
  report.offers = read_partition_list(*reader);
  if (!reader->ok()) return std::nullopt;
  return report;
}

void add_demotion_verdicts(protocol::UnknownTags& tags, const DemotionVerdicts& verdicts) {
  protocol::Writer writer;
  write_nanoseconds(writer, verdicts.limits.stall);
  write_demotions(writer, verdicts.demotions);
  if (verdicts.logs_early_acks) write_partition_list(writer, verdicts.requested_offers);
  tags.push_back({kDemotionTag, Blob::copy_of(writer.bytes())});
}

std::optional<DemotionVerdicts> read_demotion_verdicts(const protocol::UnknownTags& tags) {
  auto reader = open_demotion_field(tags);
  if (!reader) return std::nullopt;
  DemotionVerdicts verdicts{.limits = {read_nanoseconds(*reader)}, .demotions = read_demotions(*reader)};
  verdicts.logs_early_acks = !reader->rest().empty();
  if (verdicts.logs_early_acks) verdicts.requested_offers = read_partition_list(*reader);
  if (!reader->ok()) return std::nullopt;
  return verdicts;
}

}  // namespace dohle::metadata
