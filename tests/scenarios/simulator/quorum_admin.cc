// Who votes in the quorum changes: controllers are removed, whether they run or not, and those that do not vote are
// added. Where a controller has a new disk, the voter with the old one goes first.
#include <algorithm>

#include <client/admin.h>
#include <fmt/format.h>
#include <protocol/messages/add_raft_voter_request.h>
#include <protocol/messages/remove_raft_voter_request.h>

#include "client_program.h"

namespace dohle::scenarios {
namespace {

using runtime::Task;
using Replica = protocol::DescribeQuorumResponse::ReplicaState;

class QuorumAdmin final : public ClientProgram {
 public:
  using ClientProgram::ClientProgram;

 private:
  Task<void> body(client::Cluster& cluster) override {
    client::Admin admin(cluster);
    const double rate = arguments().draw(random(), "rate", "0.3..2");
    const auto least = arguments().draw_int(random(), "least", "1..3");
    while (co_await pause((0.5 + 0.001 * static_cast<double>(random().below(1000))) / rate)) {
      const auto quorum = co_await admin.describe_quorum();
      if (!quorum || quorum->body.topics.empty() || quorum->body.topics[0].partitions.empty()) continue;
      co_await change(cluster, quorum->body.topics[0].partitions[0], static_cast<std::size_t>(least));
    }
  }

  Task<void> change(client::Cluster& cluster, const protocol::DescribeQuorumResponse::PartitionData& quorum,
                    std::size_t least) {
    const auto& voters = quorum.current_voters;
    if (quorum.error_code != 0 || voters.empty()) co_return;
    const auto same_node = [](const Replica& replica) {
      return [&replica](const Replica& other) { return other.replica_id == replica.replica_id; };
    };
    std::vector<Replica> others;
    for (const Replica& observer : quorum.observers) {
      const auto old = std::ranges::find_if(voters, same_node(observer));
      if (old == voters.end()) {
        others.push_back(observer);
      } else if (old->replica_directory_id != observer.replica_directory_id) {
        co_return co_await remove(cluster, *old);
      }
    }
    if (!others.empty() && (voters.size() <= least || random().below(2) == 0)) {
      co_await add(cluster, others[random().below(others.size())]);
    } else if (voters.size() > least) {
      // Often the one that has not been heard of for the longest time, as people do with the dead.
      const auto silent = std::ranges::min_element(voters, {}, &Replica::last_fetch_timestamp);
      co_await remove(cluster, random().below(3) > 0 ? *silent : voters[random().below(voters.size())]);
    }
  }

  Task<void> add(client::Cluster& cluster, Replica replica) {
    protocol::AddRaftVoterRequest request;
    request.cluster_id.reset();
    request.timeout_ms = 3'000;
    request.voter_id = replica.replica_id;
    request.voter_directory_id = replica.replica_directory_id;
    const auto home = client_config().bootstrap_servers.at(static_cast<std::size_t>(replica.replica_id - 1)).host;
    request.listeners.push_back({Text(listeners().controller.name), Text(home), listeners().controller.port, {}});
    const auto answer = co_await cluster.send_any(std::move(request));
    tell("add", replica, answer ? answer->body.error_code : -1);
  }

  Task<void> remove(client::Cluster& cluster, Replica replica) {
    protocol::RemoveRaftVoterRequest request;
    request.cluster_id.reset();
    request.voter_id = replica.replica_id;
    request.voter_directory_id = replica.replica_directory_id;
    const auto answer = co_await cluster.send_any(std::move(request));
    tell("remove", replica, answer ? answer->body.error_code : -1);
  }

  void tell(std::string_view what, const Replica& replica, std::int64_t code) {
    note_answer(
        "voter",
        sim::Json().field("what", what).field("id", static_cast<std::int64_t>(replica.replica_id)).field("code", code));
  }
};

}  // namespace

std::unique_ptr<ClientProgram> make_quorum_admin(ClientSurroundings surroundings) {
  return std::make_unique<QuorumAdmin>(std::move(surroundings));
}

}  // namespace dohle::scenarios
