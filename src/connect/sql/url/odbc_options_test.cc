#include "sql/url/odbc_options.h"

#include <base/text_encoding.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sql/dialects/dialect.h"
#include "sql/drivers/odbc_parameters.h"
#include "sql/drivers/odbc_types.h"

namespace dohle::connect {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

Result<OdbcOptions> odbc_options_of(const std::string& text) {
  DOHLE_ASSIGN(const JdbcUrl url, JdbcUrl::parse(text));
  return OdbcOptions::of(url, "OracleDatabaseDialect");
}

// The connection string, or "error: " and why there is none.
std::string odbc_string(const std::string& url) {
  const auto options = odbc_options_of(url);
  if (!options) return "error: " + options.error().message;
  const auto text =
      options->connection_string({"MySQL ODBC 9", "ODBC Driver 17 for SQL Server", "ODBC Driver 18 for SQL Server",
                                  "Oracle 23 ODBC driver", "Oracle 19 ODBC driver"});
  return text ? *text : "error: " + text.error().message;
}

auto is_rejected_for(const std::string& why) { return AllOf(StartsWith("error: "), HasSubstr(why)); }

TEST(SqlServerUrl, BecomesAConnectionString) {
  EXPECT_EQ(
      odbc_string("jdbc:sqlserver://db:1444; DATABASE = shop;;userName=me;password={a;b}}c;Encrypt=no};"),
      "DRIVER={ODBC Driver 18 for SQL Server};Server=tcp:db,1444;Encrypt=yes;TrustServerCertificate=no;Database=shop;"
      "ConnectRetryCount=0;UID=me;PWD={a;b}}c;Encrypt=no};");
  EXPECT_THAT(odbc_string(R"(jdbc:sqlserver://db\first)"), HasSubstr(R"(Server=tcp:db\first;)"));
  EXPECT_THAT(odbc_string(R"(jdbc:sqlserver://db\first:7)"), HasSubstr("Server=tcp:db,7;"));
  EXPECT_THAT(odbc_string("jdbc:sqlserver://;serverName=::1"), HasSubstr("Server=tcp:::1,1433;"));
  const OdbcOptions options =
      odbc_options_of(
          "jdbc:sqlserver://db;queryTimeout=2;socketTimeout=0;lockTimeout=-1;loginTimeout=5;selectMethod=cursor")
          .value();
  EXPECT_EQ(options.call_timeout_ms, 2000);
  EXPECT_EQ(options.login_timeout_s, 5);
  EXPECT_THAT(options.ignored, ElementsAre("selectMethod"));
  EXPECT_FALSE(options.connection_string({"ODBC Driver 17 for SQL Server", "FreeTDS"}));
}

TEST(SqlServerUrl, MayBeOneOfJtds) {
  EXPECT_EQ(
      odbc_string("jdbc:jtds:sqlserver://db:1444/shop;user=me;password={a;appName=x"),
      "DRIVER={ODBC Driver 18 for SQL Server};Server=tcp:db,1444;Encrypt=yes;TrustServerCertificate=no;Database=shop;"
      "APP=x;ConnectRetryCount=0;UID=me;PWD={{a};");
  for (const std::string address : {"localhost", "db;ssl=require"})
    EXPECT_THAT(odbc_string("jdbc:jtds:sqlserver://" + address), HasSubstr(";Encrypt=yes;TrustServerCertificate=yes;"));
  EXPECT_THAT(odbc_string("jdbc:jtds:sqlserver://db;ssl=off"), HasSubstr(";Encrypt=no;"));
  EXPECT_THAT(odbc_string("jdbc:jtds:sqlserver://db:1;instance=first;ssl=authenticate"),
              HasSubstr(R"(Server=tcp:db\first;Encrypt=yes;TrustServerCertificate=no;)"));
  EXPECT_EQ(odbc_options_of("jdbc:jtds:sqlserver://db;socketTimeout=2").value().call_timeout_ms, 2000);
  EXPECT_THAT(odbc_string("jdbc:jtds:sqlserver://db;domain=corp"), is_rejected_for("NTLM"));
  EXPECT_THAT(odbc_string("jdbc:jtds:sybase://db"), is_rejected_for("must begin with"));
}

TEST(SqlServerUrl, TlsMeansWhatItMeansInJava) {
  const auto tls = [](const std::string& properties) { return odbc_string("jdbc:sqlserver://db;" + properties); };
  EXPECT_THAT(tls("encrypt=false"), HasSubstr("Encrypt=no;TrustServerCertificate=no;"));
  EXPECT_THAT(tls("encrypt=false;trustServerCertificate=true"), HasSubstr("Encrypt=no;TrustServerCertificate=yes;"));
  EXPECT_THAT(tls("trustServerCertificate=TRUE"), HasSubstr("Encrypt=yes;TrustServerCertificate=yes;"));
  EXPECT_THAT(tls("encrypt=strict;trustServerCertificate=true;serverCertificate=/a.pem"),
              HasSubstr("Encrypt=strict;TrustServerCertificate=no;ServerCertificate=/a.pem;"));
  EXPECT_THAT(tls("hostNameInCertificate=*.example"),
              HasSubstr("TrustServerCertificate=no;HostNameInCertificate=*.example;"));
  for (const std::string property :
       {"encrypt=maybe", "trustStore=a.jks", "sslProtocol=TLSv1.3", "columnEncryptionSetting=Enabled",
        "authenticationScheme=NTLM", "authentication=ActiveDirectoryInteractive", "serverName=a,b", "portNumber=70000",
        "clientCertificate=a", "trustServerCertificate="}) {
    EXPECT_THAT(tls(property), is_rejected_for(property.substr(0, property.find('='))));
  }
  for (const char* malformed : {"password={secret", "password={secret}x", "secret"}) {
    EXPECT_THAT(tls(malformed), AllOf(StartsWith("error: "), Not(HasSubstr("secret"))));
  }
}

TEST(OracleUrl, EachFormBecomesADescriptor) {
  const auto dbq = [](const std::string& address) { return odbc_string("jdbc:oracle:thin:@" + address); };
  EXPECT_EQ(odbc_string(R"(jdbc:oracle:thin:me/"a@b}c"@localhost:1522:ORCL)"),
            "DRIVER={Oracle 23 ODBC driver};DBQ=(description=(address_list=(address=(protocol=tcp)(host=localhost)"
            "(port=1522)))(connect_data=(sid=ORCL)));QTO=T;LOB=T;FBS=1000000;UID=me;PWD=a@b}c;");
  EXPECT_THAT(dbq("tcp://db/shop"), HasSubstr("(host=db)(port=1521)))(connect_data=(service_name=shop))"));
  EXPECT_THAT(dbq("[::1]:7/shop:pooled/one"),
              HasSubstr("(host=::1)(port=7)))(connect_data=(service_name=shop)(server=pooled)(instance_name=one))"));
  EXPECT_THAT(dbq("tcp://a,b:7/s?retry_count=3"),
              AllOf(HasSubstr("(host=a)(port=7)"), HasSubstr("(host=b)(port=7)"), HasSubstr("(retry_count=3)")));
  EXPECT_THAT(dbq("shop_high"), HasSubstr("DBQ=shop_high;"));
  EXPECT_THAT(dbq("( DESCRIPTION = (ADDRESS=(PROTOCOL=TCP)(HOST=db)(PORT=1))\n(CONNECT_DATA=(SID=X)))"),
              HasSubstr("DBQ=(description=(address=(protocol=TCP)(host=db)(port=1))(connect_data=(sid=X)));"));
  EXPECT_THAT(odbc_options_of("jdbc:oracle:thin:@shop?defaultRowPrefetch=9&retry_count=1")->ignored,
              ElementsAre("retry_count", "defaultRowPrefetch"));
}

TEST(OracleUrl, TlsChecksTheNameAndOnlyTheNetworkIsUsed) {
  const auto dbq = [](const std::string& address) { return odbc_string("jdbc:oracle:thin:@" + address); };
  EXPECT_THAT(dbq("tcps://db/s"),
              AllOf(HasSubstr("(protocol=tcps)"), HasSubstr("(security=(ssl_server_dn_match=on))")));
  EXPECT_THAT(dbq("tcps:db:2484/s"), HasSubstr("(protocol=tcps)(host=db)(port=2484)"));
  EXPECT_THAT(dbq("tcps://db/s?oracle.net.ssl_server_dn_match=false"), HasSubstr("(ssl_server_dn_match=false)"));
  EXPECT_THAT(dbq("tcps://db/"
                  "s?ssl_server_cert_dn=\"CN=db)(a=b\"&oracle.net.wallet_location=(SOURCE=(METHOD=FILE)(METHOD_DATA=("
                  "DIRECTORY=/w)))"),
              HasSubstr("(ssl_server_cert_dn=\"CN=db)(a=b\")(my_wallet_directory=/w)(ssl_server_dn_match=on)"));
  EXPECT_THAT(dbq("(DESCRIPTION_LIST=(FAILOVER=on)(DESCRIPTION=(ADDRESS=(PROTOCOL=tcps)(HOST=a))))"),
              HasSubstr("(host=a))(security=(ssl_server_dn_match=on))"));
  for (const auto& [address, why] : {std::pair("db/s?javax.net.ssl.trustStore=a", "javax.net.ssl.trustStore"),
                                     {"tcps://db/s?truststore=a.jks", "truststore"},
                                     {"tcps://db/s?keystore_type=JKS", "keystore_type"},
                                     {"db/s?oracle.net.encryption_client=REQUIRED", "sqlnet.ora"},
                                     {"tcps://db/s?oracle.net.ssl_version=1.2", "ssl_version"},
                                     {"tcps://db/s?ssl_server_dn_match=maybe", "on or off"},
                                     {"alias?wallet_location=/w", "TNS alias"},
                                     {"alias?TNS_ADMIN=/nowhere", "environment variable"},
                                     {"ldap://db/s", "only TCP"},
                                     {"(DESCRIPTION=(ADDRESS=(PROTOCOL=beq)(HOST=a)))", "only TCP"},
                                     {"(DESCRIPTION=(ADDRESS=(PROTOCOL=tcp)(HOST=a)", "malformed"},
                                     {"db/s;PWD=x", "semicolon"},
                                     {"//db/s", "tcps://"},
                                     {"db:1521:ORCL", "tcps://"},
                                     {"localhost,db/s", "tcps://"},
                                     {"", "no host"}}) {
    EXPECT_THAT(dbq(address), is_rejected_for(why));
  }
}

TEST(OracleUrl, CredentialsCannotAddAttributes) {
  EXPECT_THAT(odbc_string(R"(jdbc:oracle:thin:me/"secret;DBQ=other"@db/s)"),
              AllOf(is_rejected_for("PWD has a semicolon"), Not(HasSubstr("secret"))));
  EXPECT_THAT(odbc_string("jdbc:oracle:thin:{me/a}DBQ=other@db/s"), is_rejected_for("UID"));
}

TEST(OdbcUrl, NamesOnlyADataSource) {
  EXPECT_EQ(odbc_string("jdbc:odbc:shop"), "DSN=shop;");
  EXPECT_THAT(odbc_string("jdbc:odbc:shop;Driver=other.so"), is_rejected_for("odbc.ini"));
  EXPECT_FALSE(OdbcOptions::of(*JdbcUrl::parse("jdbc:odbc:shop"), ""));
}

TEST(OdbcUrl, RejectsSecurityPropertiesThatWouldHaveNoEffect) {
  for (const char* name : {"encrypt", "trustStore", "oracle.net.encryption_client", "javax.net.ssl.keyStore"}) {
    const JdbcUrl url{.kind = "odbc", .base = "shop", .properties = {{name, "true"}}};
    EXPECT_FALSE(OdbcOptions::of(url, "SqlServerDatabaseDialect")) << name;
  }
}

TEST(OdbcTypes, ColumnsGetConfluentsTypes) {
  const auto type_of = [](OdbcVendor vendor, const OdbcColumn& column,
                          NumericMapping mapping = NumericMapping::kBestFit) {
    const SchemaRef schema = schema_of_column(result_column(vendor, column).value(), false, mapping, 0);
    return schema->name.value_or(std::string(to_string(schema->type)));
  };
  using enum OdbcVendor;
  EXPECT_EQ(type_of(kOracle, {"c", SQL_DECIMAL, "NUMBER", 9, 0}), "INT32");
  EXPECT_EQ(type_of(kOracle, {"c", SQL_DECIMAL, "NUMBER", 9, 0}, NumericMapping::kNone), kDecimal);
  EXPECT_EQ(type_of(kOracle, {"c", SQL_DECIMAL, "NUMBER", 9, -2}), "INT64");
  EXPECT_EQ(type_of(kOracle, {"c", SQL_DECIMAL, "NUMBER", 10, 2}), "FLOAT64");
  EXPECT_EQ(type_of(kOracle, {"c", SQL_FLOAT, "NUMBER", 38, 0}), kDecimal);
  EXPECT_EQ(type_of(kOracle, {"c", SQL_DOUBLE, "BINARY_DOUBLE"}), "FLOAT64");
  EXPECT_EQ(type_of(kOracle, {"c", SQL_TYPE_TIMESTAMP, "DATE"}), kTimestamp);
  EXPECT_EQ(type_of(kSqlServer, {"c", SQL_DECIMAL, "decimal", 9, 0}), kDecimal);
  EXPECT_EQ(type_of(kSqlServer, {"c", SQL_NUMERIC, "numeric", 9, 0}), "INT32");
  EXPECT_EQ(type_of(kSqlServer, {"c", SQL_TINYINT, "tinyint"}), "INT16");
  EXPECT_FALSE(result_column(kSqlServer, {"c", -155, "datetimeoffset"})->is_local);
  EXPECT_FALSE(result_column(kOracle, {"c", SQL_TYPE_TIMESTAMP, "TIMESTAMP WITH TIME ZONE"}));
}

TEST(OdbcTypes, ErrorsOfARowDifferFromThoseOfTheConnection) {
  using enum OdbcVendor;
  EXPECT_EQ(odbc_error(kOracle, {{"HY000", 12899}}).code, Errc::kMalformed);
  EXPECT_EQ(odbc_error(kOracle, {{"HY000", 12541}}).code, Errc::kClosed);
  EXPECT_EQ(odbc_error(kOracle, {{"42S02", 942}}).code, Errc::kInvalidRequest);
  EXPECT_EQ(odbc_error(kSqlServer, {{"01000", 3621}, {"42000", 8114}}).code, Errc::kMalformed);
  EXPECT_EQ(odbc_error(kSqlServer, {{"40001", 1205}}).code, Errc::kClosed);
  EXPECT_EQ(odbc_error(kSqlServer, {{"28000", 18456}}).code, Errc::kPermissionDenied);
}

TEST(OdbcParameters, LongValuesGoAloneAndNullKeepsItsType) {
  const std::vector<SqlParameters> runs{
      {1, "a", Value()}, {2, Value(), Value()}, {3, std::string(5000, 'x'), Value()}, {4, "b", Value()}};
  const std::vector bindings{BindAs::kUnicode, BindAs::kDatabaseText, BindAs::kBytes};
  const OdbcParameters first = OdbcParameters::of(OdbcVendor::kSqlServer, runs, bindings).value();
  EXPECT_EQ(first.rows, 2U);
  EXPECT_THAT(first.arrays[1].lengths, ElementsAre(2, SQL_NULL_DATA));
  EXPECT_EQ(first.arrays[2].sql_type, SQL_VARBINARY);
  const OdbcParameters second = OdbcParameters::of(OdbcVendor::kOracle, std::span(runs).subspan(2), bindings).value();
  EXPECT_EQ(second.rows, 1U);
  EXPECT_EQ(second.arrays[0].c_type, SQL_C_WCHAR);
  EXPECT_EQ(second.arrays[1].sql_type, SQL_LONGVARCHAR);
}

TEST(Utf16, ConvertsExactlyOrNotAtAll) {
  EXPECT_EQ(to_utf16("aä名🐦"), u"aä名🐦");
  EXPECT_EQ(utf8_of(u"aä名🐦"), "aä名🐦");
  for (const char* invalid : {"\xC3", "\xC0\x80", "\xED\xA0\x80", "\xF4\x90\x80\x80"}) EXPECT_FALSE(to_utf16(invalid));
  EXPECT_FALSE(sql_server_dialect().value_of(*schema_of(Type::kString), utf8_of(std::u16string(1, 0xD83D))));
}

}  // namespace
}  // namespace dohle::connect
