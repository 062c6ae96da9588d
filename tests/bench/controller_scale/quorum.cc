#include "quorum.h"

#include <limits>
#include <sstream>
#include <string>

#include <base/check.h>
#include <fmt/format.h>
#include <metadata/storage_format.h>

namespace dohle::scale {
namespace {

constexpr const char* kDataDirectory = "data";

class LockstepOutbound final : public raft::Outbound {
 public:
  LockstepOutbound(Quorum& quorum, Machine& machine) : quorum_(quorum), machine_(machine) {}

#define DOHLE_X(name)                                                                                  \
  Call<protocol::name##Request> call(runtime::Endpoint to, protocol::name##Request request) override { \
    return send(to.port, std::move(request));                                                          \
  }
  DOHLE_X(Vote)
  DOHLE_X(BeginQuorumEpoch)
  DOHLE_X(EndQuorumEpoch)
  DOHLE_X(Fetch)
  DOHLE_X(UpdateRaftVoter)
#undef DOHLE_X
#define DOHLE_X(name)                                                                                          \
  Call<protocol::name##Request> call(runtime::Endpoint /*to*/, protocol::name##Request /*request*/) override { \
    co_return fail(Errc::kUnsupported, "no scenario needs this request");                                      \
  }
  DOHLE_X(FetchSnapshot)
  DOHLE_X(AddRaftVoter)
  DOHLE_X(RemoveRaftVoter)
  DOHLE_X(ApiVersions)
#undef DOHLE_X

 private:
  template <typename Request>
  Call<Request> send(std::int32_t to, Request request) {
    using Response = typename Request::Response;
    const auto reply = co_await scale::call(machine_, quorum_.node(to), request);
    if (!reply) co_return fail(Errc::kTimedOut, "no response");
    Slice frame = Slice::copy_of(flatten(reply->encoded));
    Reader reader(frame.bytes());
    DOHLE_CO_ASSIGN(Response response, Response::decode(reader, Request::kMaxVersion));
    co_return raft::Answer<Response>{std::move(response), std::move(frame)};
  }

  Quorum& quorum_;
  Machine& machine_;
};

void format_directory(runtime::MemoryShards& shards, std::int32_t id) {
  metadata::FormatOptions options{.cluster_id = kClusterId};
  for (std::uint64_t voter = 1; voter <= kVoters && id <= kVoters; ++voter) {
    const std::string entry = fmt::format("{0}@host:{0}:{1}", voter, Uuid{70, voter}.to_string());
    options.initial_controllers = voter == 1 ? entry : *options.initial_controllers + "," + entry;
  }
  std::ostringstream output;
  metadata::StorageTool tool{shards.files(), shards.at(0).random(), shards.clock(), output, output};
  const int status = tool.format({.node_id = id,
                                  .is_controller = id <= kVoters,
                                  .log_dirs = {kDataDirectory},
                                  .metadata_log_dir = kDataDirectory,
                                  .controller_listener = "CONTROLLER"},
                                 options);
  DOHLE_CHECK(status == 0);
}

}  // namespace

QuorumNode::QuorumNode(Quorum& quorum, std::int32_t id)
    : Machine(static_cast<std::uint64_t>(id)), outbound_(std::make_unique<LockstepOutbound>(quorum, *this)) {
  format_directory(shards, id);
  shards.run(0, [this, id] { return start(id); }).value();
}

runtime::Task<Result<>> QuorumNode::start(std::int32_t id) {
  runtime::Shard& shard = shards.at(0);
  storage::LogManagerConfig log_config{.log_dirs = {kDataDirectory}, .journal_bytes = 64U << 10U, .reserve_bytes = 0};
  log_config.shard_of = [](const TopicIdPartition&) { return std::size_t{0}; };
  DOHLE_CO_ASSIGN(logs_, storage::LogManager::open(shards, log_config));
  DOHLE_CO_TRY(logs_->check_and_complete_meta(kClusterId, id));
  raft::RaftConfig config{.node_id = id, .cluster_id = kClusterId, .can_vote = id <= kVoters};
  if (config.can_vote) config.endpoints = {{"CONTROLLER", "host", static_cast<std::uint16_t>(id)}};
  for (std::uint16_t voter = 1; voter <= kVoters; ++voter) config.bootstrap_servers.push_back({"host", voter});
  auto opening = raft::RaftNode::open(
      config,
      {.shard = shard, .directory = logs_->metadata_directory(), .logs = logs_->on(0), .outbound = outbound_.get()});
  DOHLE_CO_ASSIGN(raft, co_await std::move(opening));
  DOHLE_CO_TRY(co_await logs_->load({}));
  io_ = shards.make_io_thread("snapshots");
  publisher_ =
      std::make_unique<metadata::Publisher>(std::vector<metadata::Publisher::Target>{{&shard.executor(), &images}});
  // A snapshot would fall into a scenario by chance; its cost is measured separately.
  const metadata::SnapshotPolicy never{.max_new_bytes = std::numeric_limits<std::int64_t>::max(), .max_interval = {}};
  loader_ = std::make_unique<metadata::MetadataLoader>(shard, *raft, *io_, *publisher_, never,
                                                       [](const Error&) { DOHLE_CHECK(false); });
  if (config.can_vote) {
    controller = std::make_unique<metadata::Controller>(
        metadata::ControllerConfig{
            .node_id = id, .cluster_id = kClusterId, .leader_imbalance_check = kImbalanceCheckInterval},
        metadata::Controller::Surroundings{shard, *raft, *loader_, validator_});
  }
  raft->set_health_source([] { return std::vector<protocol::HealthProblem>{}; });
  raft->register_listener(*loader_);
  raft->start();
  co_return Result<>{};
}

std::size_t QuorumNode::release_metadata() {
  is_powered = false;
  const auto scope = shards.enter(0);
  raft->unregister_listener(*loader_);
  return bytes_freed_by([this] {
    shards.run(0, [this] { return raft->shutdown(); });
    publisher_->close();
    shards.run(0, [this] { return controller->close(); });
    controller.reset();
    loader_.reset();
    publisher_.reset();
    images.accept({.image = metadata::MetadataImage::empty()});
  });
}

Quorum::Quorum() {
  for (std::int32_t id = 1; id <= kVoters + 1; ++id) nodes.push_back(std::make_unique<QuorumNode>(*this, id));
}

QuorumNode* Quorum::active() {
  for (const auto& node : nodes) {
    if (node->is_powered && node->controller != nullptr && node->controller->is_active()) return node.get();
  }
  return nullptr;
}

}  // namespace dohle::scale
