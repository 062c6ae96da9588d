// FetchSession: what a node remembers of this consumer's partitions, so that a fetch names only what has changed
// (KIP-227). One for each node. Sans-I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>

#include <protocol/error_code.h>
#include <protocol/messages/fetch_request.h>

namespace dohle::client {

class FetchSession {
 public:
  static constexpr std::int16_t kFirstVersion = 7;

  // Makes of a request that names all partitions the session's next one.
  void shorten(protocol::FetchRequest& request);
  void take_answer(const protocol::FetchResponse& response);
  // The answer never came: the node may or may not have seen the request.
  void lose_answer() { epoch_ = kInitialEpoch; }
  // The node has forgotten the session, or knows another one: the same request, whole, will do.
  [[nodiscard]] static bool is_outdated(protocol::ErrorCode code);

 private:
  static constexpr std::int32_t kInitialEpoch = 0;
  using Partition = protocol::FetchRequest::FetchPartition;
  using Key = std::tuple<Uuid, std::string, std::int32_t>;

  std::int32_t id_ = 0;
  std::int32_t epoch_ = kInitialEpoch;  // of the next request
  std::map<Key, Partition> known_;      // to the node, after the last request
};

}  // namespace dohle::client
