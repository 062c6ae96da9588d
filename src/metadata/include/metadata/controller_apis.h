// ControllerApis: what the controller listener serves, from the bytes of a request to the bytes of its answer: the
// controller's own APIs, KRaft's, and Envelope (58), by which brokers forward what clients asked them. ApiVersions and
// authentication are the listener's own affair. Lives on the raft shard.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <base/bytes.h>
#include <metadata/controller.h>
#include <metadata/loader.h>
#include <protocol/header.h>
#include <protocol/writer.h>
#include <raft/driver.h>
#include <runtime/fragment.h>
#include <runtime/task.h>

namespace dohle::metadata {

class ControllerApis {
 public:
  struct Surroundings {
    Controller& controller;
    raft::RaftNode& raft;
    MetadataLoader& loader;
  };
  // All must outlive this and its open requests.
  ControllerApis(std::string cluster_id, Surroundings around) : cluster_id_(std::move(cluster_id)), around_(around) {}

  struct Request {
    protocol::RequestHeader header;
    Bytes body;  // after the header; must live until the answer is there
    std::string principal = "User:ANONYMOUS";
    std::string listener;  // its name
    bool forwarded = false;
    std::string host{};  // of the client, numeric
    bool token_authenticated = false;
    ClosedFlag connection{};
  };
  // Whether `handle` knows this API key; ApiVersions (18) is added by whoever owns the listener.
  [[nodiscard]] static bool serves(std::int16_t api_key);
  [[nodiscard]] security::Authorizer& authorizer() { return around_.controller.authorizer(); }
  // The answer with its header, without the frame's length; finish_frame() makes it a frame. Nothing when the body does
  // not parse or the key is not served: the connection should be closed.
  [[nodiscard]] runtime::Task<std::optional<protocol::Writer>> handle(Request request);
  // Called with each request that the controller has handled, forwarded ones too, and its response with the header.
  using Observer = std::function<void(const Request&, Bytes response)>;
  void set_observer(Observer observer) { observer_ = std::move(observer); }

 private:
  template <typename T>
  runtime::Task<std::optional<protocol::Writer>> to_controller(Request request);
  // Decodes the request, checks its rule, and calls respond().
  template <typename T>
  runtime::Task<std::optional<protocol::Writer>> serve(Request request);
  template <typename T>
  runtime::Task<typename T::Response> respond(const Request& request, const T& decoded);

  std::string cluster_id_;
  Surroundings around_;
  Observer observer_;
};

}  // namespace dohle::metadata
