// These need a KDC and keytabs, so tests/compat/kerberos runs them.
#include <cstdlib>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <runtime/live/guest_shard.h>

#include "testing/sasl_world.h"

namespace dohle::security {
namespace {

using testing::HasSubstr;

struct GssapiWorld : testing::Test, SaslWorld {
  static std::string keytab_login(const std::string& keytab, const std::string& principal) {
    return "useKeyTab=true keyTab=\"" + std::string(std::getenv("DOHLE_KEYTABS")) + "/" + keytab +
           ".keytab\" principal=\"" + principal + "\";";
  }
  Result<> listen(const std::string& keytab = "server", const std::string& rules = "DEFAULT") {
    return start_server(
        {{"listener.name.l.gssapi.sasl.jaas.config", module + keytab_login(keytab, "kafka/localhost@DOHLE.TEST")},
         {"sasl.kerberos.principal.to.local.rules", rules}});
  }
  std::string as(const std::string& options, const std::string& service = "kafka") {
    make_client({{"sasl.jaas.config", module + options}, {"sasl.kerberos.service.name", service}}).value();
    return outcome();
  }
  std::string module = "com.sun.security.auth.module.Krb5LoginModule required ";
};
using DISABLED_GssapiWithKdc = GssapiWorld;
using DISABLED_GssapiWithoutKdc = GssapiWorld;

TEST_F(DISABLED_GssapiWithKdc, KeytabTicketCacheAndRules) {
  listen().value();
  EXPECT_EQ(as(keytab_login("anna", "anna")), "anna");
  EXPECT_EQ(as("useTicketCache=true;"), "anna");
  listen("server", "RULE:[1:$1@$0](a.*)s/@.*//U").value();
  EXPECT_EQ(outcome(), "ANNA");
  EXPECT_THAT(as(keytab_login("server", "kafka/localhost")), HasSubstr("no rule"));
}

TEST_F(DISABLED_GssapiWithKdc, SessionsLastAnHourByDefault) {
  listen().value();
  EXPECT_EQ(server->max_reauth_ms(SaslMechanism::kGssapi), 3'600'000);
}

TEST_F(DISABLED_GssapiWithKdc, RejectsWrongKeytabsServicesAndReplays) {
  EXPECT_THAT(listen("other").error().message, HasSubstr("other.keytab"));
  listen().value();
  EXPECT_THAT(as(keytab_login("other", "anna")), HasSubstr("client: cannot"));
  EXPECT_THAT(as("useTicketCache=true;", "other"), HasSubstr("server: cannot accept"));
  as("useTicketCache=true;");
  const std::string ticket = **step(*client->begin("localhost"), "");
  EXPECT_EQ(step(*server->begin(SaslMechanism::kGssapi), ticket).state, SaslServerStep::State::kContinue);
  EXPECT_TRUE(step(*server->begin(SaslMechanism::kGssapi), ticket).is_retriable);
  EXPECT_EQ(step(*server->begin(SaslMechanism::kGssapi), "garbage").state, SaslServerStep::State::kFailed);
}

TEST_F(DISABLED_GssapiWithKdc, RenewsExpiredTicketFromKeytab) {
  listen().value();
  EXPECT_EQ(as(keytab_login("brief", "brief")), "brief");
  // The library reads the system's clock, and the ticket lasts four seconds.
  runtime::GuestShard(runtime::GuestShard::Drive::kByCaller).work_until([] { return false; }, std::chrono::seconds(6));
  EXPECT_EQ(outcome(), "brief");
}

TEST_F(DISABLED_GssapiWithoutKdc, IsRetriable) {
  listen().value();
  EXPECT_THAT(as(keytab_login("anna", "anna")), HasSubstr("KDC"));
  EXPECT_EQ(log_in().error().code, Errc::kClosed);
}

}  // namespace
}  // namespace dohle::security
