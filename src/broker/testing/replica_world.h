// ReplicaWorld: several brokers in memory, and a client. No controller decides here: the test writes the metadata,
// answers what leaders propose, and may keep news from a broker. Topics have one partition.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <base/buffer.h>
#include <broker/config/node_config.h>
#include <metadata/delta.h>
#include <protocol/metadata_record.h>
#include <protocol/writer.h>
#include <records/builder.h>
#include <replication/broker_session.h>
#include <replication/partition.h>
#include <replication/shard_replicas.h>
#include <runtime/memory/memory_world.h>
#include <sim/machine.h>
#include <transport/client_connection.h>

#include "node_world.h"

namespace dohle::broker {

class ReplicaWorld {
 public:
  // Brokers 1, 2 ... with the racks a, b ...; `overrides` go over the settings of each.
  ReplicaWorld(std::size_t brokers, std::size_t shards, config::TextMap overrides = {}, std::uint64_t seed = 1);
  ~ReplicaWorld();
  ReplicaWorld(const ReplicaWorld&) = delete;
  ReplicaWorld& operator=(const ReplicaWorld&) = delete;

  // The first replica leads; all are in sync.
  void create_topic(const std::string& name, const std::vector<std::int32_t>& replicas,
                    const std::map<std::string, std::string>& configs = {});
  void configure_topic(const std::string& topic, const std::map<std::string, std::string>& configs);
  void delete_topic(const std::string& topic);
  // Sets it for all brokers.
  void configure_brokers(const std::string& name, const std::string& value);
  [[nodiscard]] const metadata::PartitionRegistration& partition(const std::string& topic) const;
  void elect(const std::string& topic, std::int32_t leader);
  // Makes a replica outside the ISR its leader and only member.
  void elect_uncleanly(const std::string& topic, std::int32_t leader);
  void assign(const std::string& topic, const std::vector<std::int32_t>& replicas);
  // What a controller does once it misses a broker: it is fenced and leaves the in-sync sets, and others lead.
  void give_up(std::int32_t broker);
  // From now on it hears nothing of the metadata and reaches no controller; then it hears all of it.
  void cut_off(std::int32_t broker, bool cut);

  // Every sync of its disk fails from now on.
  void break_disk(std::int32_t broker);
  // A bit in the middle of what it has of the topic turns over.
  void rot(std::int32_t broker, const std::string& topic);
  [[nodiscard]] sim::Machine& machine(std::int32_t broker) { return *member(broker).machine; }
  [[nodiscard]] runtime::MemoryFileSystem& disk(std::int32_t broker) { return member(broker).machine->disk(); }
  // The object store of brokers whose settings enable tiered storage.
  [[nodiscard]] objects::MemoryBucket& bucket() { return bucket_; }
  // Summed over its shards.
  [[nodiscard]] replication::ReplicaTraffic replica_traffic(std::int32_t broker);
  // What it knows of the controller's patience: 9 s, as long as nobody says that it was heard.
  [[nodiscard]] replication::BrokerSession& session(std::int32_t broker);

  [[nodiscard]] runtime::MemoryFileSystem& files_of(std::int32_t broker) { return member(broker).machine->disk(); }

  // The power fails, or the process is killed.
  void stop(std::int32_t broker, runtime::CrashLoss loss);
  void start(std::int32_t broker);

  // From the client to that broker, whoever leads.
  template <typename M>
  typename M::Response call(std::int32_t broker, const M& request, std::int16_t version) {
    std::optional<typename M::Response> out;
    start_call(broker, request, version, [&out](typename M::Response answer) { out = std::move(answer); });
    client_.run_until([&out] { return out.has_value(); });
    return std::move(*out);
  }
  template <typename M>
  void start_call(std::int32_t broker, const M& request, std::int16_t version,
                  std::function<void(typename M::Response)> done) {
    transport::ClientConnection& over = connection(broker);
    const auto scope = client_.enter(0);
    runtime::spawn(finish_call<M>(this, over.call(request, version, std::chrono::minutes(10)), std::move(done)));
  }
  // A record of its own.
  Produced produce(std::int32_t broker, const std::string& topic, const std::string& value, std::int16_t acks = -1);
  // One of an idempotent producer.
  protocol::ErrorCode produce_in_order(std::int32_t broker, const std::string& topic, std::int32_t sequence);
  // Appears in the result once it is answered.
  std::shared_ptr<std::optional<Produced>> start_produce(std::int32_t broker, const std::string& topic,
                                                         const std::string& value, std::int16_t acks = -1,
                                                         records::BuilderOptions options = {});
  // What a client can read there.
  std::vector<std::string> read(std::int32_t broker, const std::string& topic);
  Fetched fetch(std::int32_t broker, const std::string& topic, std::int64_t offset, const std::string& rack = {});
  // The replica of a broker that runs.
  [[nodiscard]] replication::Partition& replica(std::int32_t broker, const std::string& topic);

  void advance(runtime::Duration by) { world_.advance(by); }
  void run_until(const std::function<bool()>& done) { world_.run_until(done, std::chrono::minutes(5)); }
  [[nodiscard]] runtime::MonotonicTime now() const { return world_.clock().now(); }
  [[nodiscard]] runtime::MemoryWorld& world() { return world_; }

 private:
  struct Process;
  class Channel;
  struct Member {
    std::unique_ptr<sim::Machine> machine;
    std::shared_ptr<Process> process;  // null while it is down
    bool cut = false;
    std::deque<metadata::MetadataUpdate> unheard;
    std::unique_ptr<transport::ClientConnection> connection;
  };

  template <typename M>
  static runtime::Task<void> finish_call(ReplicaWorld* self, runtime::Task<Result<transport::Reply<M>>> answer,
                                         std::function<void(typename M::Response)> done) {
    auto reply = co_await std::move(answer);
    if (!reply) co_return;
    self->kept_.push_back(std::move(reply->bytes));
    done(std::move(reply->message));
  }
  template <typename Record>
  void write(const Record& record, std::int16_t version) {
    protocol::Writer writer;
    protocol::encode_metadata_record(writer, record, version);
    const Bytes bytes = writer.bytes();
    records_.emplace_back(bytes.begin(), bytes.end());
  }
  void write_config(metadata::ConfigResourceType type, const std::string& resource, const std::string& name,
                    const std::string& value);
  // Makes known what was written.
  void commit();
  static void tell(Process& process, const metadata::MetadataUpdate& update);
  void change(const std::string& topic, const std::function<void(protocol::PartitionChangeRecord&)>& edit);
  [[nodiscard]] config::NodeConfig config_of(std::int32_t broker) const;
  [[nodiscard]] transport::ClientConnection& connection(std::int32_t broker);
  [[nodiscard]] Member& member(std::int32_t broker) { return members_[static_cast<std::size_t>(broker) - 1]; }
  [[nodiscard]] static runtime::Task<Result<>> open(Process* process, std::int32_t broker, metadata::ImageRef image);
  [[nodiscard]] static runtime::Task<runtime::Unit> close(Process* process);

  config::TextMap overrides_;
  std::size_t shards_;
  objects::MemoryBucket bucket_;
  mutable runtime::MemoryWorld world_;
  runtime::MemoryFileSystem client_files_;
  runtime::MemoryShards client_;
  std::vector<Member> members_;
  std::vector<metadata::EncodedRecord> records_;
  metadata::ImageRef image_;
  std::deque<Slice> kept_;  // what answers view
  std::deque<Slice> sent_;  // what requests view
};

}  // namespace dohle::broker
