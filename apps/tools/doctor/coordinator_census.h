// Which groups and open transactions the logs of coordinators tell of: __consumer_offsets and __transaction_state,
// batch by batch in their order. No I/O.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <base/ids.h>
#include <records/codec.h>
#include <storage/stored_logs.h>

namespace dohle::app {

class CoordinatorCensus {
 public:
  // Empty for other topics. Records that no release has known yet are passed over.
  [[nodiscard]] storage::BatchVisitor visitor_for(std::string_view topic);
  // Those with members or settings, by kind ("classic", "consumer", "share", "streams"), and those with offsets alone,
  // which are "classic" too.
  [[nodiscard]] std::map<std::string, std::set<std::string>> groups() const;
  // Transactional ids, with "ongoing", "committing" or "aborting".
  [[nodiscard]] const std::map<std::string, std::string>& open_transactions() const { return open_; }

 private:
  void note_group(Bytes key, const std::optional<Bytes>& value);
  void note_transaction(Bytes key, const std::optional<Bytes>& value);

  std::map<std::string, std::string_view> kinds_;
  std::set<std::pair<std::string, TopicPartition>> commits_;  // by group
  std::map<std::string, std::string> open_;
  records::Decompressor decompressor_;
};

}  // namespace dohle::app
