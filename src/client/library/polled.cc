// Converts the records of a poll to the types of the public headers.
#include <span>
#include <utility>

#include "convert.h"

namespace dohle::v1::detail {

namespace {

struct Polled {
  std::shared_ptr<const client::ConsumerRecords> memory;
  std::vector<ConsumerRecord> records;
  std::vector<Header> headers;
};

}  // namespace

ConsumerRecord to_public(const client::ConsumerRecord& record, std::vector<Header>& headers) {
  const std::size_t first = headers.size();
  for (const auto& header : record.headers) headers.push_back({header.key, view_of(header.value)});
  ConsumerRecord out;
  out.topic = record.topic;
  out.partition = record.partition;
  out.offset = record.offset;
  out.timestamp_ms = record.timestamp_ms;
  out.is_log_append_time = record.timestamp_type == records::TimestampType::kLogAppendTime;
  out.leader_epoch = record.leader_epoch;
  out.key = view_of(record.key);
  out.value = view_of(record.value);
  out.headers = std::span(headers).subspan(first);
  out.delivery_count = record.delivery_count;
  return out;
}

Records to_public(std::shared_ptr<const client::ConsumerRecords> polled) {
  if (polled->empty()) return {};
  auto out = std::make_shared<Polled>();
  std::size_t header_count = 0;
  for (const auto& record : *polled) header_count += record.headers.size();
  out->headers.reserve(header_count);  // never grows: spans of it stay valid
  out->records.reserve(polled->size());
  for (const auto& record : *polled) out->records.push_back(to_public(record, out->headers));
  out->memory = std::move(polled);
  const std::span<const ConsumerRecord> records = out->records;
  return {records, std::move(out)};
}

}  // namespace dohle::v1::detail
