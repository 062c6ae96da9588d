// BrokerLifecycle: the broker half's ties to the controller: it registers this incarnation, sends heartbeats, becomes
// unfenced when it has caught up and the broker is ready, and leaves by a controlled shutdown. It speaks only through
// the ControllerChannel. Belongs to one shard.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <base/result.h>
#include <metadata/controller_channel.h>
#include <metadata/image.h>
#include <metadata/publisher.h>
#include <protocol/error_code.h>
#include <runtime/shard.h>
#include <runtime/sync.h>

namespace dohle::metadata {

struct BrokerLifecycleConfig {
  std::int32_t broker_id = -1;
  std::string cluster_id;
  Uuid incarnation_id;                   // new for every start of the process
  std::vector<EndpointImage> endpoints;  // as advertised; no controller listeners
  std::optional<std::string> rack;
  std::vector<Uuid> directories;            // directory.id of every online log directory
  std::vector<Uuid> cordoned_directories;   // cordoned.log.dirs
  std::int64_t previous_broker_epoch = -1;  // of the .kafka_cleanshutdown files; -1 after an unclean stop
  runtime::Duration heartbeat_interval = std::chrono::seconds(2);    // broker.heartbeat.interval.ms
  runtime::Duration registration_timeout = std::chrono::minutes(1);  // initial.broker.registration.timeout.ms
  // The controller has answered a heartbeat that was sent then, and counts on this broker.
  std::function<void(runtime::MonotonicTime sent)> on_counted;
  std::int32_t min_insync_replicas = 0;  // of the file; 0 if it has none
  std::int32_t default_replication_factor = 0;  // likewise
};

enum class BrokerState : std::uint8_t {
  kNotRunning,
  kStarting,  // registering, then catching up with the metadata log
  kRecovery,  // caught up, still fenced
  kRunning,
  kPendingControlledShutdown,  // asked to leave, leaderships are moving
  kShuttingDown,
};

class BrokerLifecycle final : public MetadataListener {
 public:
  // `metadata` is that of `shard`. All must outlive the lifecycle.
  BrokerLifecycle(BrokerLifecycleConfig config, runtime::Shard& shard, ControllerChannel& channel,
                  ShardMetadata& metadata);
  BrokerLifecycle(const BrokerLifecycle&) = delete;
  BrokerLifecycle& operator=(const BrokerLifecycle&) = delete;

  void start();
  // Another broker that leaves waits until all have heard of it, so this one says at once that it has.
  void on_metadata_update(const MetadataUpdate& update) override;
  // Completes when this shard has seen all metadata up to the registration; the error says why the controller refuses
  // this broker (another one with its id, an unknown cluster ...) or that it did not answer in time.
  [[nodiscard]] runtime::Task<Result<>> wait_caught_up();
  // Between wait_caught_up() and set_ready(): these directories may lack committed records. Completes once the
  // controller no longer counts their replicas as complete, or at give_up().
  //
  // The registration is amended twice: with other ids in their place, and with their own again. The metadata log then
  // says what it says of a replaced disk, in Apache Kafka's records, while a voter keeps its directory id.
  [[nodiscard]] runtime::Task<void> report_lost_records(std::vector<Uuid> directories);
  // The broker can serve: from the next heartbeat on it asks to be unfenced.
  void set_ready();
  [[nodiscard]] runtime::Task<void> wait_unfenced();
  // While set, the broker asks to be fenced, so that the controller moves all its leaderships.
  void set_unfit(bool is_unfit);
  // From the heartbeat on that is sent now, the controller moves leaderships away from it.
  void report_offline_directory(const Uuid& directory);
  // The process of another broker has ended. The heartbeat that is sent now reports it, once.
  void report_ended_broker(std::int32_t id, std::int64_t epoch);
  // Replaces BrokerLifecycleConfig::cordoned_directories, and reports a change at once.
  void set_cordoned_directories(std::vector<Uuid> directories);

  // The start is not wanted any more: whoever waits for it goes on at once, and a registration is not tried again.
  void give_up();
  // Asks to leave and waits until the controller has moved all leaderships, at most `limit`. True when it has. Waits
  // for nothing when the broker never registered. Gives up earlier, with a warning, when no partition has moved for
  // 15 s or no controller responds.
  [[nodiscard]] runtime::Task<bool> controlled_shutdown(runtime::Duration limit);
  // Ends the heartbeats. The last call.
  [[nodiscard]] runtime::Task<void> stop();

  [[nodiscard]] BrokerState state() const { return state_; }
  [[nodiscard]] std::int64_t broker_epoch() const { return broker_epoch_; }  // -1 before the registration
  // Whether the controller that last accepted a heartbeat knows <metadata/heartbeat_fields.h>.
  [[nodiscard]] bool controller_has_calls() const { return controller_has_calls_; }

 private:
  runtime::Task<void> run(runtime::Gate::Pass pass);
  runtime::Task<Result<>> register_broker();
  runtime::Task<void> amend_directories();
  runtime::Task<bool> send_amendment(bool with_substitutes);
  // One heartbeat; how long to wait before the next.
  runtime::Task<runtime::Duration> heartbeat();
  [[nodiscard]] runtime::Duration heartbeat_failed(protocol::ErrorCode error, const std::string& why);
  [[nodiscard]] runtime::Duration heard(bool caught_up, bool fenced, bool should_shut_down);
  void restart_stall_timer();
  void abandon_shutdown(std::string reason);
  void send_soon();
  runtime::Task<void> pause(runtime::Duration duration);

  BrokerLifecycleConfig config_;
  runtime::Shard& shard_;
  ControllerChannel& channel_;
  ShardMetadata& metadata_;
  BrokerState state_ = BrokerState::kNotRunning;
  std::int64_t broker_epoch_ = -1;
  bool ready_ = false;
  bool is_unfit_ = false;
  bool stopped_ = false;
  bool send_now_ = false;                                // asked for while a heartbeat was out
  std::optional<runtime::MonotonicTime> failing_since_;  // heartbeats
  std::vector<Uuid> offline_;
  std::map<std::int32_t, std::int64_t> ended_;  // for the next heartbeat
  bool controller_has_calls_ = false;
  enum class Amendment : std::uint8_t { kNone, kSubstitutes, kOwnIds };  // what is to be sent next
  Amendment amendment_ = Amendment::kNone;
  std::map<Uuid, Uuid> substitutes_;  // by the id of a directory that has lost records
  runtime::Event amended_;
  Result<> registered_;
  runtime::Event caught_up_;
  runtime::Event unfenced_;
  runtime::Event may_leave_;
  runtime::TimerId stall_timer_ = runtime::kNoTimer;  // set while controlled_shutdown() waits
  std::string shutdown_failure_;
  std::unique_ptr<runtime::StopSource> pausing_;
  runtime::Gate gate_;
};

}  // namespace dohle::metadata
