// Voters that come, go and move, over real logs: KIP-853 as tools and other nodes ask for it.
#include <gtest/gtest.h>

#include <protocol/messages/add_raft_voter_request.h>
#include <protocol/messages/remove_raft_voter_request.h>

#include "raft_world.h"
#include "wire.h"

namespace dohle::raft {
namespace {

constexpr std::int16_t code(ErrorCode error) { return number(error); }

runtime::Task<std::unique_ptr<SnapshotWriter>> begin_snapshot(RaftWorld::Node* node, Offset end) {
  auto writer = node->raft->create_snapshot({end, node->raft->leader_and_epoch().epoch}, 1);
  co_return std::move(writer.value());
}

class RaftVotersTest : public ::testing::Test {
 protected:
  void start_all() {
    for (auto& node : world_.nodes()) {
      if (!node->raft) ASSERT_TRUE(world_.start(*node));
    }
    static_cast<void>(world_.await_leader());
    world_.shards().advance(std::chrono::seconds(1));
  }
  template <typename Request>
  typename Request::Response ask(RaftWorld::Node& node, const Request& request) {
    return world_.run([&]() -> runtime::Task<typename Request::Response> {
      co_return co_await node.raft->handle(request, {.version = Request::kMaxVersion, .listener = "CONTROLLER"});
    });
  }
  static protocol::AddRaftVoterRequest to_add(const RaftWorld::Node& node) {
    protocol::AddRaftVoterRequest request;
    request.cluster_id = Text(kTestCluster);
    request.timeout_ms = 5000;
    request.voter_id = node.id;
    request.voter_directory_id = node.directory;
    request.listeners.push_back({Text("CONTROLLER"), Text("host"), node.port, {}});
    return request;
  }
  static protocol::RemoveRaftVoterRequest to_remove(const RaftWorld::Node& node) {
    protocol::RemoveRaftVoterRequest request;
    request.cluster_id = Text(kTestCluster);
    request.voter_id = node.id;
    request.voter_directory_id = node.directory;
    return request;
  }
  void expect_everywhere(std::int64_t offset, const std::string& text) {
    world_.shards().advance(std::chrono::seconds(3));
    for (auto& node : world_.nodes()) {
      if (node->raft) EXPECT_EQ(node->listener->records[offset], text) << "node " << node->id;
    }
  }

  RaftWorld world_;
};

TEST_F(RaftVotersTest, OneBecomesThreeAndTheFirstMayGo) {
  world_.format(1, 0, 2);
  start_all();
  RaftWorld::Node& first = world_.node(1);
  const auto one = world_.append(first, {"one"});
  for (const int id : {2, 3}) {
    const auto added = ask(first, to_add(world_.node(id)));
    ASSERT_EQ(added.error_code, 0) << added.error_message->get();
  }
  EXPECT_EQ(first.raft->voters().size(), 3U);
  EXPECT_EQ(ask(first, to_add(world_.node(3))).error_code, code(ErrorCode::kDuplicateVoter));
  world_.shards().advance(std::chrono::seconds(1));
  world_.crash(first, runtime::CrashLoss::kNothing);
  RaftWorld::Node& second = world_.await_leader();
  ASSERT_NE(&second, &first);
  const auto two = world_.append(second, {"two"});
  ASSERT_TRUE(two);
  const auto removed = ask(second, to_remove(first));
  ASSERT_EQ(removed.error_code, 0) << removed.error_message->get();
  EXPECT_EQ(second.raft->voters().size(), 2U);
  ASSERT_TRUE(world_.start(first));
  expect_everywhere(one->value(), "one");
  expect_everywhere(two->value(), "two");
  EXPECT_EQ(first.raft->voters().size(), 2U);
}

TEST_F(RaftVotersTest, WhatALeaderRefuses) {
  world_.format(1, 0, 1);
  start_all();
  RaftWorld::Node& first = world_.node(1);
  RaftWorld::Node& second = world_.node(2);
  const auto refusal = [&](const auto& request) {
    const auto response = ask(first, request);
    return std::pair(response.error_code, response.error_message ? response.error_message->str() : "");
  };
  auto add = to_add(second);
  add.cluster_id = Text("another");
  EXPECT_EQ(refusal(add).first, code(ErrorCode::kInconsistentClusterId));
  EXPECT_NE(refusal(add).second.find("another"), std::string::npos);
  add = to_add(second);
  add.voter_directory_id = Uuid{};
  EXPECT_EQ(refusal(add).first, code(ErrorCode::kInvalidRequest));
  add = to_add(second);
  add.listeners[0].name = Text("OTHER");
  EXPECT_EQ(refusal(add).first, code(ErrorCode::kInvalidRequest));
  EXPECT_NE(refusal(add).second.find("CONTROLLER"), std::string::npos);
  add = to_add(second);
  add.listeners[0].port = 17;
  EXPECT_EQ(refusal(add).first, code(ErrorCode::kRequestTimedOut));
  EXPECT_NE(refusal(add).second.find("host:17"), std::string::npos);
  add = to_add(second);
  add.voter_directory_id = Uuid{1, 1};  // of nobody who fetches
  EXPECT_EQ(refusal(add).first, code(ErrorCode::kRequestTimedOut));
  EXPECT_NE(refusal(add).second.find("caught up"), std::string::npos);
  EXPECT_EQ(refusal(to_remove(first)).first, code(ErrorCode::kVoterNotFound));
  EXPECT_EQ(refusal(to_remove(second)).first, code(ErrorCode::kVoterNotFound));
  EXPECT_EQ(ask(second, to_add(second)).error_code, code(ErrorCode::kNotLeaderOrFollower));
  EXPECT_EQ(first.raft->voters().size(), 1U);
}

TEST_F(RaftVotersTest, ALeaderCanRemoveItself) {
  world_.format(3);
  start_all();
  RaftWorld::Node& old = world_.await_leader();
  const auto removed = ask(old, to_remove(old));
  ASSERT_EQ(removed.error_code, 0) << removed.error_message->get();
  world_.shards().advance(std::chrono::seconds(3));
  EXPECT_FALSE(old.raft->is_leader());
  RaftWorld::Node& fresh = world_.await_leader();
  ASSERT_NE(&fresh, &old);
  const auto after = world_.append(fresh, {"after"});
  ASSERT_TRUE(after);
  expect_everywhere(after->value(), "after");
}

TEST_F(RaftVotersTest, ControllersJoinByThemselvesAndWithANewDisk) {
  world_.config.auto_join = true;
  world_.format(1, 1, 2);
  start_all();
  world_.shards().advance(std::chrono::seconds(15));
  RaftWorld::Node& leader = world_.await_leader();
  EXPECT_EQ(leader.raft->voters().size(), 3U) << "and not the observer that can never vote";

  RaftWorld::Node& replaced = world_.node(3);
  const Uuid old = replaced.directory;
  world_.stop(replaced);
  world_.replace_directory(replaced);
  ASSERT_TRUE(world_.start(replaced));
  world_.shards().advance(std::chrono::seconds(15));
  const VoterSet voters = world_.await_leader().raft->voters();
  EXPECT_EQ(voters.size(), 3U);
  EXPECT_FALSE(voters.is_voter({3, old}));
  EXPECT_TRUE(voters.is_voter({3, replaced.directory}));
}

TEST_F(RaftVotersTest, AVoterThatRunsIsNotReplacedByOneWithItsId) {
  world_.config.auto_join = true;
  world_.format(3);
  start_all();
  const std::int32_t id = world_.await_leader().id % 3 + 1;
  const Uuid directory = world_.node(id).directory;
  RaftWorld::Node& other = world_.add(id, Uuid{81, 1}, "other");
  other.port = 9556;
  world_.replace_directory(other);
  ASSERT_TRUE(world_.start(other));
  world_.shards().advance(std::chrono::seconds(15));
  EXPECT_TRUE(world_.await_leader().raft->voters().is_voter({id, directory}));
}

TEST_F(RaftVotersTest, WhoMovesTellsTheLeader) {
  world_.format(3);
  start_all();
  RaftWorld::Node& leader = world_.await_leader();
  RaftWorld::Node& moved = world_.node(leader.id % 3 + 1);
  world_.stop(moved);
  moved.port = 9777;
  ASSERT_TRUE(world_.start(moved));
  world_.shards().advance(std::chrono::seconds(10));
  EXPECT_EQ(leader.raft->voters().find(moved.id)->endpoints.at(0).port, 9777);
  // A leader writes down its own address when its epoch begins.
  world_.stop(leader);
  leader.port = 9778;
  ASSERT_TRUE(world_.start(leader));
  world_.shards().advance(std::chrono::seconds(10));
  EXPECT_EQ(moved.raft->voters().find(leader.id)->endpoints.at(0).port, 9778);
}

TEST_F(RaftVotersTest, UnreachableAddressesStayOutOfTheVoterSet) {
  world_.format(3);
  start_all();
  RaftWorld::Node& old = world_.await_leader();
  const VoterSet before = old.raft->voters();
  for (auto& node : world_.nodes()) {
    if (node.get() == &old) continue;
    world_.stop(*node);
    node->advertised_port = 17;
    ASSERT_TRUE(world_.start(*node));
    world_.shards().advance(std::chrono::seconds(10));
  }
  EXPECT_EQ(old.raft->voters(), before);
  // The next leader advertises a wrong address too, and is reached at the one in the voter set.
  world_.crash(old, runtime::CrashLoss::kNothing);
  RaftWorld::Node& next = world_.await_leader();
  world_.shards().advance(std::chrono::seconds(20));
  const auto offset = world_.append(next, {"after"});
  ASSERT_TRUE(offset);
  expect_everywhere(offset->value(), "after");
  EXPECT_EQ(next.raft->voters(), before);
}

TEST_F(RaftVotersTest, AnotherVotersAddressStaysOutOfTheVoterSet) {
  world_.format(3);
  start_all();
  RaftWorld::Node& leader = world_.await_leader();
  const VoterSet before = leader.raft->voters();
  RaftWorld::Node& wrong = world_.node(leader.id % 3 + 1);
  world_.stop(wrong);
  wrong.advertised_port = world_.node(wrong.id % 3 + 1).port;
  ASSERT_TRUE(world_.start(wrong));
  world_.shards().advance(std::chrono::seconds(10));
  EXPECT_EQ(leader.raft->voters(), before);
}

TEST_F(RaftVotersTest, AllVotersMoveAtOnce) {
  world_.format(3);
  start_all();
  // To new ports, and then to each other's.
  for (const auto& ports : {std::vector<std::uint16_t>{9701, 9702, 9703}, {9702, 9703, 9701}}) {
    world_.config.bootstrap_servers.clear();
    for (auto& node : world_.nodes()) world_.stop(*node);
    for (auto& node : world_.nodes()) {
      node->port = ports.at(static_cast<std::size_t>(node->id) - 1);
      world_.config.bootstrap_servers.push_back({"host", node->port});
    }
    start_all();
    world_.shards().advance(std::chrono::seconds(15));
    const VoterSet voters = world_.await_leader().raft->voters();
    for (auto& node : world_.nodes()) EXPECT_EQ(voters.find(node->id)->endpoints.at(0).port, node->port);
  }
}

TEST_F(RaftVotersTest, ElectsAVoterWhoseListenerIsNotYetInTheVoterSet) {
  world_.formatted_listener = "PLAINTEXT_CONTROLLER";
  world_.format(3);
  start_all();
  world_.shards().advance(std::chrono::seconds(15));
  const auto offset = world_.append(world_.await_leader(), {"elected"});
  ASSERT_TRUE(offset);
  expect_everywhere(offset->value(), "elected");
}

TEST_F(RaftVotersTest, ARemovedVoterDoesNotJoinAgain) {
  world_.config.auto_join = true;
  world_.config.retention_bytes = 1;
  world_.format(1, 0, 1);
  start_all();
  world_.shards().advance(std::chrono::seconds(15));
  RaftWorld::Node& leader = world_.await_leader();
  RaftWorld::Node& removed = world_.node(leader.id % 2 + 1);
  ASSERT_EQ(ask(leader, to_remove(removed)).error_code, 0);
  world_.shards().advance(std::chrono::seconds(15));
  EXPECT_EQ(leader.raft->voters().size(), 1U);

  // Neither after a restart from a snapshot that no longer names it.
  const auto last = world_.append(leader, {"last"});
  world_.shards().advance(std::chrono::seconds(3));
  auto writer = world_.run([&] { return begin_snapshot(&removed, last->next()); });
  ASSERT_TRUE(world_.run([&] { return removed.raft->finish_snapshot(std::move(writer)); }));
  world_.stop(removed);
  ASSERT_TRUE(world_.start(removed));
  world_.shards().advance(std::chrono::seconds(15));
  EXPECT_EQ(leader.raft->voters().size(), 1U);
  EXPECT_EQ(ask(leader, to_add(removed)).error_code, 0) << "an operator can add it";
}

TEST_F(RaftVotersTest, SnapshotsCarryTheVoters) {
  world_.config.retention_bytes = 1;
  world_.format(1, 0, 2);
  ASSERT_TRUE(world_.start(world_.node(1)));
  ASSERT_TRUE(world_.start(world_.node(2)));
  RaftWorld::Node& leader = world_.await_leader();
  world_.shards().advance(std::chrono::seconds(1));
  ASSERT_EQ(ask(leader, to_add(world_.node(2))).error_code, 0);
  const auto last = world_.append(leader, {"old"});
  world_.run([&]() -> runtime::Task<void> {
    auto writer = leader.raft->create_snapshot({last->next(), LeaderEpoch(1)}, 1);
    EXPECT_TRUE((*writer)->append(std::vector<std::vector<std::uint8_t>>{as_record("state")}));
    EXPECT_TRUE(co_await leader.raft->finish_snapshot(std::move(*writer)));
  });
  RaftWorld::Node& late = world_.node(3);
  ASSERT_TRUE(world_.start(late));
  world_.shards().advance(std::chrono::seconds(3));
  EXPECT_EQ(late.raft->log_start(), last->next());
  EXPECT_EQ(late.raft->voters(), leader.raft->voters());
  world_.stop(late);
  ASSERT_TRUE(world_.start(late));
  EXPECT_EQ(late.raft->voters().size(), 2U);
}

// controller.quorum.voters names them, and the log does not, until kraft.version is 1.
TEST_F(RaftVotersTest, AStaticQuorumBecomesOneThatCanChange) {
  world_.format(0, 0, 3);
  const auto directory_of = [](const RaftWorld::Node& node) { return node.path + "/__cluster_metadata-0"; };
  std::vector<Voter> voters;
  for (auto& node : world_.nodes()) {
    voters.push_back({.key = {node->id, std::nullopt}, .endpoints = {{"CONTROLLER", "host", node->port}}});
    const auto scope = world_.shards().enter(0);
    ASSERT_TRUE(world_.shards().files().remove_file(snapshot_path(directory_of(*node), kBootstrapSnapshotId)));
  }
  world_.config.static_voters = VoterSet(voters);
  start_all();
  RaftWorld::Node& leader = world_.await_leader();
  EXPECT_EQ(leader.raft->kraft_version(), 0);
  EXPECT_EQ(ask(leader, to_remove(leader)).error_code, code(ErrorCode::kUnsupportedVersion));
  world_.shards().advance(std::chrono::seconds(5));
  const LeaderEpoch epoch = leader.raft->leader_and_epoch().epoch;
  {
    const auto scope = world_.shards().enter(0);
    EXPECT_TRUE(leader.raft->upgrade_kraft_version(epoch, 1, true));
    EXPECT_EQ(leader.raft->kraft_version(), 0);
    ASSERT_TRUE(leader.raft->upgrade_kraft_version(epoch, 1, false));
    EXPECT_EQ(leader.raft->upgrade_kraft_version(epoch, 0, false).error().code, Errc::kInvalidRequest);
  }
  world_.shards().advance(std::chrono::seconds(3));
  for (auto& node : world_.nodes()) {
    EXPECT_EQ(node->raft->kraft_version(), 1);
    EXPECT_TRUE(node->raft->voters().is_voter({node->id, node->directory}));
    EXPECT_EQ(node->raft->voters().find(node->id)->key.directory, node->directory);
  }
  ASSERT_EQ(ask(leader, to_remove(world_.node(leader.id % 3 + 1))).error_code, 0);
}

}  // namespace
}  // namespace dohle::raft
