// Another node's fields of BrokerHeartbeat: accepted values are consistent, and survive a round trip.
#include <cstddef>
#include <cstdint>

#include <base/check.h>
#include <metadata/demotion.h>
#include <metadata/early_ack_field.h>
#include <metadata/heartbeat_fields.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace metadata = dohle::metadata;
  const auto field = dohle::Blob::view({data, size});
  const dohle::protocol::UnknownTags tags{{metadata::kEndedBrokersTag, field}, {metadata::kCallTag, field}};
  dohle::protocol::UnknownTags encoded;
  const auto ended = metadata::read_ended_brokers(tags);
  if (ended) metadata::add_ended_brokers(encoded, *ended);
  DOHLE_CHECK(metadata::read_ended_brokers(encoded) == ended);
  const auto frame = metadata::read_call_frame(tags);
  if (frame) metadata::add_call_frame(encoded, *frame);
  DOHLE_CHECK(metadata::read_call_frame(encoded) == frame);

  const dohle::protocol::UnknownTags demotion{{metadata::kDemotionTag, field}};
  const auto report = metadata::read_delay_report(demotion);
  if (report) metadata::add_delay_report(encoded, *report);
  DOHLE_CHECK(metadata::read_delay_report(encoded) == report);
  encoded.clear();
  const auto verdicts = metadata::read_demotion_verdicts(demotion);
  if (verdicts) metadata::add_demotion_verdicts(encoded, *verdicts);
  DOHLE_CHECK(metadata::read_demotion_verdicts(encoded) == verdicts);
  encoded.clear();
  const auto topics = metadata::read_early_ack_topics(demotion);
  if (topics) metadata::add_early_ack_topics(encoded, *topics);
  DOHLE_CHECK(metadata::read_early_ack_topics(encoded) == topics);

  const auto requests = metadata::decode_log_requests(field.get());
  DOHLE_CHECK(requests.empty() || metadata::encode_log_requests(requests) == field);
  const auto logs = metadata::decode_replica_logs(field.get());
  for (const auto& log : logs) DOHLE_CHECK(!log || log->high_watermark <= log->end_offset);
  const auto again = metadata::decode_replica_logs(metadata::encode_replica_logs(logs).get());
  DOHLE_CHECK(again.empty() || again == logs);
  return 0;
}
