// A value of __transaction_state, the subscription and assignment of a classic member, and the key of a share
// partition.
#include <cstddef>
#include <cstdint>

#include <base/bytes.h>
#include <base/check.h>
#include <coordinator/share/share_partition_key.h>

#include "group/consumer/embedded_protocol.h"
#include "testing/test_topics.h"
#include "transaction/transaction_records.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle::coordinator;
  const dohle::Bytes bytes(data, size);
  if (const auto transaction = decode_transaction(bytes)) {
    const CoordinatorRecord record = transaction_record("id", *transaction, 2);
    const auto again = decode_transaction(record.value.value());
    DOHLE_CHECK(again && again->producer_id == transaction->producer_id && again->status == transaction->status &&
                again->partitions == transaction->partitions);
  }
  TestTopics topics;
  topics.set("t", 2);
  static_cast<void>(read_subscription(bytes, topics));
  if (const auto partitions = read_assignment(bytes, topics)) {
    const auto written = write_assignment(*partitions, bytes, topics);
    DOHLE_CHECK(!written || read_assignment(*written, topics) == *partitions);
  }
  if (const auto key = SharePartitionKey::parse(dohle::as_text(bytes))) {
    DOHLE_CHECK(SharePartitionKey::parse(key->to_string()) == key && key->state_partition(50) >= 0);
  }
  return 0;
}
