// TransactionPayload: the events of a transaction that MySQL has compressed (binlog_transaction_compression).
// It holds one event at a time in memory. No I/O.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include <base/result.h>

namespace dohle::connect::debezium::mysql {

class TransactionPayload {
 public:
  // `body` is that of the payload event, and must outlive this.
  [[nodiscard]] static Result<TransactionPayload> open(std::string_view body);

  // The next event, without a checksum and valid until the next call; empty at the end.
  [[nodiscard]] Result<std::string_view> next();

 private:
  // Appends to event_ until it has `size` bytes, or the input ends.
  [[nodiscard]] Result<> fill(std::size_t size);

  std::string_view input_;
  std::shared_ptr<void> decoder_;  // null: not compressed
  std::string event_;
};

}  // namespace dohle::connect::debezium::mysql
