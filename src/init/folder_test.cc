#include <init/folder.h>

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include <base/collections.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <runtime/memory/seeded_random.h>
#include <tls/certificate_authority.h>

namespace dohle::init {
namespace {

using testing::Each;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

constexpr std::int64_t kDay = 86'400'000;

Request request_with(const auto& change) {
  Request request;
  change(request);
  return request;
}

Request nodes(const Texts& hosts) {
  return request_with([&](Request& request) { request.nodes = hosts; });
}

Request platform() {
  Request request = nodes({"a@x", "b@y", "c@z"});
  for (const std::string_view name : kServiceNames) request.services[std::string(name)] = {std::string(name)};
  return request;
}

Request rotation(const std::string& user, std::set<std::string> mechanisms, bool retires = false) {
  Request request;
  (retires ? request.retire : request.rotate) = user;
  request.mechanisms = std::move(mechanisms);
  return request;
}

class InitFolderTest : public testing::Test {
 protected:
  Update run(const Request& request) {
    auto update = plan_update(folder, request, random, now_ms);
    EXPECT_TRUE(update) << update.error().message;
    if (!update) return {};
    for (const auto& [path, content] : update->writes) folder[path] = content;
    for (const std::string& path : update->removals) folder.erase(path);
    return *update;
  }
  Texts written_by(const Request& request) {
    return to_vector(run(request).writes, [](const auto& write) { return write.first; });
  }
  std::string error_of(const Request& request) {
    const auto update = plan_update(folder, request, random, now_ms);
    return update ? "accepted" : update.error().message;
  }
  std::string setting(const std::string& path, const std::string& key) {
    return find_or(parse_java_properties(folder.at(path)).value(), key);
  }
  Texts files_with(const std::string& text) {
    Texts paths;
    for (const auto& [path, content] : folder) {
      if (content.contains(text)) paths.push_back(path);
    }
    return paths;
  }

  Files folder;
  runtime::SeededRandom random{1};
  std::int64_t now_ms = 20'000 * kDay;
};

TEST_F(InitFolderTest, SecondRunWritesNothing) {
  run(platform());
  now_ms += 100 * kDay;
  EXPECT_THAT(written_by(platform()), IsEmpty());
  EXPECT_THAT(written_by({}), IsEmpty());
}

TEST_F(InitFolderTest, AddedNodeIsABrokerAndChangesNoOtherNode) {
  run(nodes({"a@x", "b@y", "c@z"}));
  for (const std::string& path : written_by(nodes({"D@x"})))
    EXPECT_TRUE(!path.starts_with(kBundlesFolder) || path.starts_with("machines/d/")) << path;
  EXPECT_EQ(setting("machines/d/dohle/server.properties", "process.roles"), "broker");
  EXPECT_EQ(setting("machines/d/dohle/server.properties", "node.id"), "4");
  EXPECT_THAT(folder.at("machines/d/dohle/format.properties"), Not(HasSubstr("saltedpassword")));
}

TEST_F(InitFolderTest, VotersAreInDifferentRacks) {
  run(nodes({"a@x", "b@x", "c@y", "d@y", "e@z", "f@z"}));
  EXPECT_EQ(setting("machines/b/dohle/server.properties", "controller.quorum.bootstrap.servers"),
            "a:9093,c:9093,e:9093");
}

TEST_F(InitFolderTest, BootstrapServersAreInDifferentRacks) {
  Request request = nodes({"a@x", "b@x", "c@x", "d@y", "e@y", "f@z"});
  request.controllers = {"g", "h", "i"};
  EXPECT_EQ(run(request).profile.at("bootstrap.servers"), "a:9092,d:9092,f:9092");
}

TEST_F(InitFolderTest, CorrectedNameOfAVoterIsNotAddedAsABroker) {
  run(nodes({"a@x", "b@y", "typo@z"}));
  EXPECT_THAT(error_of(nodes({"a@x", "b@y", "c@z"})), HasSubstr("omits typo"));
  EXPECT_EQ(error_of(nodes({"A@x", "b@y", "typo@z", "c@z"})), "accepted");
  EXPECT_EQ(error_of(nodes({"a@x"})), "accepted");
}

TEST_F(InitFolderTest, EachSecretIsOnlyWhereItIsNeeded) {
  run(platform());
  const auto holders = [&](const std::string& key) { return files_with(setting("secrets.properties", key)); };
  EXPECT_THAT(holders("password.admin"), ElementsAre("clients/admin.properties", "secrets.properties"));
  EXPECT_THAT(holders("password.connect"),
              ElementsAre("machines/connect/dohle-connect/connect.properties", "secrets.properties", "users.yaml"));
  EXPECT_THAT(holders("backup.key"), ElementsAre("machines/backup/dohle-backup/backup.key", "secrets.properties"));
  EXPECT_THAT(files_with(folder.at("ca/ca.key")), ElementsAre("ca/ca.key"));
  EXPECT_THAT(files_with(folder.at("keys/a/node.pem")), ElementsAre("keys/a/node.pem", "machines/a/dohle/node.pem"));
}

TEST_F(InitFolderTest, RenewalReplacesOnlyKeyStores) {
  run(platform());
  now_ms += 300 * kDay;
  EXPECT_THAT(written_by(request_with([](Request& request) { request.renews = true; })),
              Each(testing::EndsWith(".pem")));
  const std::string& store = folder.at("machines/a/dohle/server.pem");
  EXPECT_TRUE(tls::check_server_certificate(store, {"a"}, folder.at("clients/ca.crt"), now_ms + 300 * kDay));
  EXPECT_FALSE(tls::check_server_certificate(store, {"b"}, folder.at("clients/ca.crt"), now_ms));
}

TEST_F(InitFolderTest, AppendedLinesSurviveAnUpdate) {
  run(platform());
  const std::string path = "machines/console/dohle-console/console.properties";
  folder[path] += "read.only=true\n";
  run(nodes({"d@x"}));
  EXPECT_EQ(setting(path, "read.only"), "true");
  EXPECT_EQ(setting(path, "metrics.url.4"), "https://d:9404");
}

TEST_F(InitFolderTest, EditOfTheGeneratedPartIsNeverOverwritten) {
  run(platform());
  const std::string path = "machines/console/dohle-console/console.properties";
  folder[path].insert(0, "read.only=true\n");
  EXPECT_THAT(written_by({}), IsEmpty());
  EXPECT_THAT(error_of(nodes({"d@x"})), StartsWith(path));
}

TEST_F(InitFolderTest, LostStateIsNotCreatedAgain) {
  run(platform());
  const Files complete = folder;
  for (const std::string& path : Texts{"ca/ca.key", "ca/ca.crt", "secrets.properties", "cluster.properties"}) {
    folder = complete;
    folder.erase(path);
    EXPECT_THAT(error_of(nodes({"d@x"})), StartsWith(path + " is missing"));
  }
}

TEST_F(InitFolderTest, InterruptedUpdateCanBeRepeated) {
  run(platform());
  const Files before = folder;
  const Update update = run(nodes({"d@x"}));
  const Texts paths = map_keys(folder);
  Files partial = before;
  for (const auto& [path, content] : update.writes) {
    partial[path] = content;
    folder = partial;
    run(nodes({"d@x"}));
    EXPECT_EQ(map_keys(folder), paths);
    EXPECT_EQ(folder.at("machines/d/dohle/node.pem"), folder.at("keys/d/node.pem"));
  }
}

TEST_F(InitFolderTest, RejectsInvalidClusters) {
  EXPECT_THAT(error_of(nodes({"a", "b"})), HasSubstr("Two brokers"));
  EXPECT_THAT(error_of(nodes({"a@x", "b", "c@z"})), HasSubstr("all brokers or to none"));
  for (const char* host : {"a:9092", "../a", "", "a b", "-a", "a,b", "0.0.0.0"})
    EXPECT_THAT(error_of(nodes({host})), HasSubstr("not a host name")) << host;
  Request request = nodes({"a"});
  request.log_dirs = {"/tmp/data"};
  EXPECT_THAT(error_of(request), HasSubstr("below /tmp/"));
  request = nodes({"a"});
  request.controllers = {"b", "c"};
  EXPECT_THAT(error_of(request), HasSubstr("odd number"));
  run(nodes({"a@x"}));
  EXPECT_THAT(error_of(nodes({"b@y", "c@z"})), HasSubstr("single node"));
  EXPECT_THAT(error_of(nodes({"a@y"})), HasSubstr("already in the rack"));
  EXPECT_THAT(error_of(request_with([](Request& later) { later.controllers = {"b"}; })), HasSubstr("first run"));
}

TEST_F(InitFolderTest, RotationLeavesTheCredentialInUseAlone) {
  run(platform());
  const std::string path = "machines/connect/dohle-connect/connect.properties";
  const std::set<std::string> both{"SCRAM-SHA-256", "SCRAM-SHA-512"};
  for (int round = 0; round < 3; ++round) {
    const std::string in_use = setting(path, "sasl.mechanism");
    const ScramPassword added = run(rotation("connect", both)).credential.value();
    EXPECT_NE(added.mechanism, in_use);
    EXPECT_EQ(setting(path, "sasl.mechanism"), added.mechanism);
    EXPECT_THAT(setting(path, "sasl.jaas.config"), HasSubstr(added.password));
    EXPECT_THAT(error_of(rotation("connect", both)), HasSubstr("--retire connect"));
    const ScramPassword overwritten = run(rotation("connect", both, true)).credential.value();
    EXPECT_EQ(overwritten.mechanism, in_use);
    EXPECT_EQ(overwritten.password, added.password);
  }
}

TEST_F(InitFolderTest, ApiAcceptsBothLoginsDuringARotation) {
  run(platform());
  const auto logins = [&] { return parse_java_properties(folder.at("machines/a/dohle/metrics.passwords")).value(); };
  const std::string old_hash = logins().at("prometheus");
  EXPECT_FALSE(run(rotation("prometheus", {})).credential);
  EXPECT_THAT(map_keys(logins()), ElementsAre("console", "prometheus", "prometheus-2"));
  EXPECT_EQ(logins().at("prometheus"), old_hash);
  run(rotation("prometheus", {}, true));
  EXPECT_THAT(map_keys(logins()), ElementsAre("console", "prometheus-2"));
}

TEST_F(InitFolderTest, RotatesAnApplicationOnlyIfItsMechanismIsKnown) {
  run(platform());
  EXPECT_THAT(error_of(rotation("shop", {})), HasSubstr("no SCRAM user"));
  EXPECT_THAT(error_of(rotation("shop", {"SCRAM-SHA-256", "SCRAM-SHA-512"})), HasSubstr("both SCRAM mechanisms"));
  EXPECT_THAT(error_of(rotation("../shop", {"SCRAM-SHA-256"})), HasSubstr("only letters"));
  EXPECT_EQ(run(rotation("주문", {"SCRAM-SHA-256"})).credential.value().mechanism, "SCRAM-SHA-512");
  EXPECT_THAT(setting("clients/주문.properties", "sasl.jaas.config"), HasSubstr("\"주문\""));
  EXPECT_FALSE(run(rotation("주문", {}, true)).credential);
}

TEST_F(InitFolderTest, PasswordThatAnotherCommandReplacedIsNotRestored) {
  run(platform());
  EXPECT_FALSE(stored_password(folder, "shop"));
  const ScramPassword added = run(rotation("shop", {"SCRAM-SHA-512"})).credential.value();
  EXPECT_EQ(stored_password(folder, "shop").value().password, added.password);
  const auto stale = [](Request request) {
    request.is_password_stale = true;
    return request;
  };
  const std::set<std::string> both{"SCRAM-SHA-256", "SCRAM-SHA-512"};
  EXPECT_THAT(error_of(stale(rotation("shop", both, true))), HasSubstr("would restore it"));
  EXPECT_THAT(error_of(stale(rotation("shop", both))), HasSubstr("--delete-config"));
  EXPECT_NE(run(stale(rotation("shop", {"SCRAM-SHA-512"}))).credential.value().password, added.password);
}

TEST_F(InitFolderTest, DeletedServiceUserGetsANewPasswordOnlyInTheFolder) {
  run(platform());
  const std::string leaked = setting("secrets.properties", "password.connect");
  EXPECT_FALSE(run(rotation("connect", {})).credential);
  EXPECT_FALSE(run(rotation("connect", {}, true)).credential);
  EXPECT_THAT(files_with(leaked), IsEmpty());
}

TEST_F(InitFolderTest, ExternalCaSignsOnlyWhatClientsSee) {
  const tls::Validity validity{now_ms - kDay, now_ms + kDay};
  const std::string key = tls::make_private_key().value();
  const std::string ca = tls::make_authority(key, "Company", validity).value();
  Request request = nodes({"a"});
  request.external_ca = key + ca;
  EXPECT_THAT(run(request).unsigned_hosts, ElementsAre("a"));
  EXPECT_THAT(files_with(key), IsEmpty());
  EXPECT_FALSE(folder.contains("machines/a/install"));
  EXPECT_THAT(written_by(request), IsEmpty());

  const auto respond = [&](const std::string& subject_key, const std::string& host, const std::string& issuer) {
    folder["requests/a.crt"] = tls::issue_certificate(subject_key, {host, {host}}, issuer, validity).value();
  };
  const std::string own_key = folder.at("keys/a/request.key");
  respond(own_key, "b", key + ca);
  EXPECT_THAT(error_of({}), HasSubstr("lacks the alternative name a"));
  respond(own_key, "a", folder.at("ca/ca.key") + folder.at("ca/ca.crt"));
  EXPECT_THAT(error_of({}), HasSubstr("clients would reject"));
  respond(tls::make_private_key().value(), "a", key + ca);
  EXPECT_THAT(error_of({}), StartsWith("requests/a.crt"));
  respond(own_key, "a", key + ca);
  EXPECT_THAT(run({}).unsigned_hosts, IsEmpty());
  EXPECT_EQ(folder.at("machines/a/dohle/ca.crt"), ca);
  EXPECT_EQ(folder.at("machines/a/dohle/node-ca.crt"), folder.at("ca/ca.crt"));
  EXPECT_THAT(written_by(request), IsEmpty());

  const std::string store = folder.at("machines/a/dohle/server.pem");
  request.renews = true;
  EXPECT_THAT(run(request).unsigned_hosts, ElementsAre("a"));
  EXPECT_EQ(folder.at("machines/a/dohle/server.pem"), store);
}

}  // namespace
}  // namespace dohle::init
