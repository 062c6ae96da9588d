// The audit log: logins, denials and administrative changes, as one JSON object each. docs/AUDIT-LOG.md has the format.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include <base/json.h>
#include <base/properties.h>
#include <base/result.h>
#include <runtime/shard.h>
#include <runtime/task.h>

namespace dohle::security {

inline constexpr std::string_view kAuditSettingPrefix = "audit.log.";

// kOffset is a commit by a client that is not a member of the group, such as an offset reset. kRead is a reading of
// records in the console, and is off by default.
enum class AuditCategory : std::uint8_t { kLogin, kDenial, kChange, kOffset, kRead };
// kUnknown: the request failed in a way that leaves open whether it took effect.
enum class AuditOutcome : std::uint8_t { kSuccess, kFailure, kDenied, kUnknown };

// Who sent a request. The views need to live only during the call that they are passed to.
struct AuditCaller {
  std::string_view principal;  // "User:alice"; empty if a login failed before the client gave a name
  std::string_view address;
  std::string_view listener = {};
  std::string_view client_id = {};
};

// Empty fields are left out. Texts may hold any bytes and have any length, but never a secret.
struct AuditEvent {
  AuditCategory category = AuditCategory::kChange;
  std::string_view action;
  AuditOutcome outcome = AuditOutcome::kSuccess;
  AuditCaller caller;
  std::string_view resource_type = {};
  std::string_view resource_name = {};
  std::string_view error = {};
  Json details = {};              // an object, or null
  std::string_view cluster = {};  // for a server without AuditEnvironment::cluster
};

// Where events are stored. Called on the shard of the AuditLog, and never blocks it.
class AuditOutput {
 public:
  virtual ~AuditOutput() = default;
  // Succeeds when all `events` are durable. After a failure it is called again with the same events.
  [[nodiscard]] virtual runtime::Task<Result<>> write(std::span<const std::string> events) = 0;
  // Makes a pending write fail at once. No write follows.
  virtual void cancel() = 0;
  // After the last write has ended.
  [[nodiscard]] virtual runtime::Task<void> close() = 0;
};

struct AuditTopic {
  std::string name;
  std::string key;       // of this process's records, so that they stay in order
  PropertyMap producer;  // audit.log.producer.*, without the prefix
};

struct AuditEnvironment {
  runtime::Shards& shards;  // the log lives on shard 0
  std::string service;      // "broker", "connect" ...
  std::string instance;     // a node id or a host name
  std::function<Result<std::unique_ptr<AuditOutput>>(runtime::Shard&, AuditTopic)> open_topic;
  std::string cluster = {};  // of all events; empty if the server has several, or none
};

struct AuditCounts {
  std::uint64_t written = 0;
  std::uint64_t dropped = 0;
  std::uint64_t pending_bytes = 0;
};

// Everything but record() and records() is called on shard 0.
class AuditLog {
 public:
  // Reads the audit.log.* settings and starts writing. Null if neither a file nor a topic is set. Blocks while it opens
  // the file. kInvalidConfig names the setting.
  [[nodiscard]] static Result<std::unique_ptr<AuditLog>> open(const PropertyMap& settings,
                                                              const AuditEnvironment& environment);
  ~AuditLog();  // after stop()
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  [[nodiscard]] bool records(AuditCategory category) const;
  // From any shard; never waits. An event for which there is no room is counted, and the count is written instead.
  void record(const AuditEvent& event);

  [[nodiscard]] AuditCounts counts() const;
  // Waits until the events so far are written, for at most two seconds.
  [[nodiscard]] runtime::Task<void> flush();
  // Writes the remaining events, for at most two seconds, and logs how many are left.
  [[nodiscard]] runtime::Task<void> stop();

 private:
  class Queue;
  explicit AuditLog(std::shared_ptr<Queue> queue);
  std::shared_ptr<Queue> queue_;  // shared with the events that are on their way from other shards
};

}  // namespace dohle::security
