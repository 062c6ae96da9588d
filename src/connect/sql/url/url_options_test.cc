// The parameters of the JDBC drivers: each is implemented, rejected, or reported as having no effect.
#include <map>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sql/drivers/database.h"
#include "sql/url/mariadb_options.h"
#include "sql/url/postgres_options.h"

namespace dohle::connect {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

MariaDbOptions mariadb_options(const std::string& url) {
  return MariaDbOptions::of(JdbcUrl::parse(url).value()).value();
}

// As libpq reads them: the last value counts.
std::map<std::string, std::string> libpq_settings(const std::string& parameters) {
  const auto options = PostgresOptions::of(JdbcUrl::parse("jdbc:postgresql://a/b?" + parameters).value()).value();
  std::map<std::string, std::string> out;
  for (const auto& [name, value] : options.settings) out[name] = value;
  return out;
}

Result<std::vector<std::string>> ignored_in(const std::string& url) {
  return ignored_parameters(Config({}, {{"connection.url", url}}));
}

TEST(MariaDbOptions, TlsModeFollowsEachDriver) {
  using enum MariaDbTls::Mode;
  const std::map<std::string, MariaDbTls::Mode> modes{
      {"mysql://a/b", kUnset},
      {"mysql://a/b?sslMode=PREFERRED", kPreferred},
      {"mysql://a/b?useSSL=false", kDisabled},
      {"mysql://a/b?useSSL=true", kUnset},
      {"mysql://a/b?useSSL=true&requireSSL=false", kPreferred},
      {"mysql://a/b?useSSL=true&requireSSL=true", kRequired},
      {"mysql://a/b?verifyServerCertificate=true", kVerifyCa},
      {"mysql://a/b?sslMode=REQUIRED&useSSL=false", kRequired},
      {"mysql://a/b?sslmode=verify_identity", kVerifyIdentity},
      {"mariadb://a/b", kUnset},
      {"mariadb://a/b?useSsl=true", kVerifyIdentity},
      {"mariadb://a/b?useSsl&trustServerCertificate=true", kRequired},
      {"mariadb://a/b?useSsl=true&disableSslHostnameVerification=true", kVerifyCa},
      {"mariadb://a/b?sslMode=trust", kRequired},
      {"mariadb:sequential://a,c/b?sslMode=verify-full", kVerifyIdentity},
      {"mariadb://a/b?serverSslCert=/ca.pem", kVerifyIdentity},
      {"mysql://localhost,a/b?serverSslCert=/ca.pem&requireSSL=true", kVerifyIdentity},
      {"mariadb://a/b?serverSslCert=/ca.pem&disableSslHostnameVerification=true", kVerifyCa},
      {"mariadb://localhost/b?serverSslCert=/ca.pem", kVerifyCa},
  };
  for (const auto& [url, mode] : modes) EXPECT_EQ(mariadb_options("jdbc:" + url).tls.mode, mode) << url;
}

TEST(DefaultTls, IsVerifiedUnlessTheServerIsLocal) {
  using enum MariaDbTls::Mode;
  for (const char* host : {"localhost", "LOCALHOST", "127.0.0.1", "127.8.9.10", "::1"}) {
    EXPECT_EQ(default_sslmode(host), "prefer") << host;
    EXPECT_EQ(MariaDbTls{.mode = kUnset}.mode_for(host), kPreferred) << host;
  }
  for (const char* host : {"db", "localhost.example.com", "127.0.0.1.example.com", "192.0.2.1", "2001:db8::1"}) {
    EXPECT_EQ(default_sslmode(host), "verify-full") << host;
    EXPECT_EQ(MariaDbTls{.mode = kUnset}.mode_for(host), kVerifyIdentity) << host;
    EXPECT_EQ(MariaDbTls{.mode = kPreferred}.mode_for(host), kPreferred) << host;
  }
  EXPECT_EQ(default_sslmode("/run/postgresql,@abstract,::1"), "prefer");
  EXPECT_EQ(default_sslmode("localhost,db"), "verify-full");
  EXPECT_EQ(default_sslmode(""), "verify-full");
  for (const std::string parameter : {"verifyServerCertificate=false", "trustServerCertificate=true"}) {
    const MariaDbTls tls = mariadb_options("jdbc:mysql://a/b?" + parameter).tls;
    EXPECT_EQ(tls.mode_for("db"), kRequired) << parameter;
    EXPECT_EQ(tls.mode_for("localhost"), kPreferred) << parameter;
  }
  EXPECT_EQ(libpq_settings("sslfactory=org.postgresql.ssl.NonValidatingFactory")["sslmode"], "require");
}

TEST(MariaDbOptions, SetsTheSessionZoneOnlyOnRequest) {
  EXPECT_THAT(mariadb_options("jdbc:mysql://a/b?serverTimezone=UTC").session_statements, ElementsAre());
  EXPECT_THAT(mariadb_options("jdbc:mysql://a/b?connectionTimeZone=GMT-3&forceConnectionTimeZoneToSession=true")
                  .session_statements,
              ElementsAre("SET time_zone = '-03:00'"));
  EXPECT_THAT(mariadb_options("jdbc:mariadb://a/b?timezone=Asia/Seoul&sessionVariables=a=1;b='x;y'").session_statements,
              ElementsAre("SET time_zone = 'Asia/Seoul'", "SET a=1,b='x;y'"));
}

TEST(PostgresOptions, TlsFollowsTheDriver) {
  EXPECT_FALSE(libpq_settings("").contains("sslmode"));
  EXPECT_EQ(libpq_settings("ssl=false")["sslmode"], "prefer");
  EXPECT_EQ(libpq_settings("ssl")["sslmode"], "verify-full");
  EXPECT_EQ(libpq_settings("sslmode=require&ssl=true")["sslmode"], "require");
  EXPECT_EQ(libpq_settings("ssl=true&sslfactory=org.postgresql.ssl.NonValidatingFactory")["sslmode"], "require");
  EXPECT_EQ(libpq_settings("sslmode=require&sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory")["sslmode"],
            "verify-ca");
  EXPECT_FALSE(libpq_settings("sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory").contains("sslmode"));
  EXPECT_EQ(libpq_settings("sslmode=VERIFY-CA&sslrootcert=/ca")["sslrootcert"], "/ca");
  EXPECT_NE(libpq_settings("sslmode=require&sslrootcert=/ca")["sslrootcert"], "/ca");
}

TEST(PostgresOptions, TranslatesServerTypeAndStartupOptions) {
  EXPECT_EQ(libpq_settings("targetServerType=primary")["target_session_attrs"], "read-write");
  EXPECT_EQ(libpq_settings("targetServerType=secondary")["target_session_attrs"], "read-only");
  EXPECT_EQ(libpq_settings("targetServerType=preferSlave")["target_session_attrs"], "prefer-standby");
  EXPECT_EQ(libpq_settings("currentSchema=a,%20b&options=-c+x=1+-c+y=2")["options"],
            "-c x=1 -c y=2 -c search_path=a,\\ b");
}

TEST(UrlParameters, RejectsWhatAffectsDataOrSecurity) {
  for (const std::string url :
       {"mysql://a/b?sslMode=REQUIRD", "mysql://a/b?trustCertificateKeyStoreUrl=file:x",
        "mysql://a/b?tlsVersions=TLSv1", "mysql://a/b?socksProxyHost=p", "mysql://a/b?maxRows=5", "mysql://a/b?sslCa=x",
        "mysql://a/b?socketTimeout=soon", "mariadb://a/b?timezone=a'b",
        "postgresql://a/b?sslfactory=com.example.Factory", "postgresql://a/b?useSSL=true",
        "postgresql://a/b?sslkey=a.p12", "postgresql://a/b?targetServerType=leader", "sqlite:f?date_class=TEXT"}) {
    const auto ignored = ignored_in("jdbc:" + url);
    ASSERT_FALSE(ignored) << url;
    const auto name = url.find('?') + 1;
    EXPECT_THAT(ignored.error().message, HasSubstr(url.substr(name, url.find('=') - name)));
  }
}

TEST(UrlParameters, ReportsTheOthers) {
  EXPECT_THAT(ignored_in("jdbc:mysql://a/b?useSSL=false&cachePrepStmts=true&maxRows=-1").value(),
              ElementsAre("cachePrepStmts"));
  EXPECT_THAT(ignored_in("jdbc:postgresql://a/b?prepareThreshold=0&socketTimeout=3").value(),
              ElementsAre("prepareThreshold"));
}

TEST(JdbcUrl, TakesDriverPropertiesFromSettings) {
  const auto url = JdbcUrl::of(Config({}, {{"connection.url", "jdbc:mysql://a/b?user=x"},
                                           {"connection.user", "y"},
                                           {"connection.sslMode", "REQUIRED"},
                                           {"connection.attempts", "3"}}));
  const MariaDbOptions options = MariaDbOptions::of(url.value()).value();
  EXPECT_EQ(options.user, "y");
  EXPECT_EQ(options.tls.mode, MariaDbTls::Mode::kRequired);
  EXPECT_THAT(options.ignored, ElementsAre());
}

}  // namespace
}  // namespace dohle::connect
