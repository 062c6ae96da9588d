#include "options/option_table.h"

#include <algorithm>
#include <array>
#include <span>
#include <vector>

#include <security/setting_names.h>

#include "ascii.h"

namespace dohle::security {
namespace {

constexpr OptionRow works(std::string_view names, std::string_view only_values = {},
                          std::string_view if_other_value = {}) {
  return {OptionSupport::kWorks, names, only_values, if_other_value};
}
constexpr OptionRow no_effect(std::string_view names, std::string_view why, std::string_view only_values = {}) {
  return {OptionSupport::kNoEffect, names, only_values, why};
}
constexpr OptionRow stops(std::string_view names, std::string_view why, std::string_view harmless_values = {}) {
  return {OptionSupport::kStops, names, harmless_values, why};
}

constexpr std::string_view kNoClasses = "Java classes cannot be loaded";
constexpr std::string_view kUnknownOption = "this security option is not supported; remove it if it is not needed";
constexpr std::string_view kUsesOpenSsl = "TLS is provided by the system's OpenSSL";
constexpr std::string_view kDebugOutput = "it only turns on debug output";
// The reader of each mechanism checks that the class is the right one for it. Shaded jars add a prefix.
constexpr std::string_view kKafkaClasses = "*org.apache.kafka.common.security.*";

constexpr std::array kSettings = {
    works(kTlsClientSettings),
    works("ssl.engine.factory.class", "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory", kNoClasses),
    no_effect("ssl.keymanager.algorithm|ssl.trustmanager.algorithm", kUsesOpenSsl,
              "PKIX|SunPKIX|X509|X.509|SunX509|NewSunX509"),
    no_effect("ssl.provider", kUsesOpenSsl, "SunJSSE"),
    no_effect("ssl.secure.random.implementation", kUsesOpenSsl),
    stops("security.providers", kNoClasses),
    stops("ssl.ca.location|ssl.ca.pem", "it is librdkafka's; use ssl.truststore.location"),
    stops("ssl.certificate.location|ssl.key.location", "it is librdkafka's; use ssl.keystore.location"),

    works("sasl.jaas.config|sasl.kerberos.service.name"),
    works("sasl.login.class|sasl.client.callback.handler.class", kKafkaClasses, kNoClasses),
    works("sasl.oauthbearer.jwt.retriever.class|sasl.oauthbearer.jwt.validator.class", kKafkaClasses, kNoClasses),
    works("sasl.login.callback.handler.class",
          "*org.apache.kafka.common.security.*|io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler",
          kNoClasses),
    works("sasl.login.connect.timeout.ms|sasl.login.read.timeout.ms|sasl.login.retry.backoff.ms|"
          "sasl.login.retry.backoff.max.ms|sasl.login.refresh.buffer.seconds|sasl.login.refresh.min.period.seconds|"
          "sasl.login.refresh.window.factor|sasl.login.refresh.window.jitter"),
    works("sasl.oauthbearer.token.endpoint.url|sasl.oauthbearer.scope|sasl.oauthbearer.header.urlencode|"
          "sasl.oauthbearer.client.credentials.client.id|sasl.oauthbearer.client.credentials.client.secret"),
    works("sasl.oauthbearer.assertion.file|sasl.oauthbearer.assertion.template.file|"
          "sasl.oauthbearer.assertion.algorithm|sasl.oauthbearer.assertion.private.key.file|"
          "sasl.oauthbearer.assertion.private.key.passphrase"),
    works("sasl.oauthbearer.assertion.claim.aud|sasl.oauthbearer.assertion.claim.iss|"
          "sasl.oauthbearer.assertion.claim.sub|sasl.oauthbearer.assertion.claim.exp.seconds|"
          "sasl.oauthbearer.assertion.claim.nbf.seconds|sasl.oauthbearer.assertion.claim.jti.include"),
    no_effect("sasl.kerberos.kinit.cmd|sasl.kerberos.min.time.before.relogin|sasl.kerberos.ticket.renew.jitter|"
              "sasl.kerberos.ticket.renew.window.factor",
              "tickets are renewed from the keytab when a login needs them"),
    no_effect("oauth.*", "Strimzi's handlers read their options from JAAS, -D and OAUTH_*, not from settings"),
};

constexpr std::array kNodeSettings = {
    works("listener.security.protocol.map|security.inter.broker.protocol|connections.max.reauth.ms"),
    works("ssl.client.auth|ssl.principal.mapping.rules|ssl.allow.dn.changes|ssl.allow.san.changes"),
    works("ssl.principal.alternative.name"),
    works("sasl.enabled.mechanisms|sasl.mechanism.inter.broker.protocol|sasl.mechanism.controller.protocol|"
          "sasl.server.max.receive.size|sasl.kerberos.principal.to.local.rules"),
    works("sasl.server.callback.handler.class",
          "*org.apache.kafka.common.security.*|io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler|"
          "io.strimzi.kafka.oauth.server.plain.JaasServerOauthOverPlainValidatorCallbackHandler|"
          "io.confluent.security.auth.provider.ldap.LdapAuthenticateCallbackHandler",
          kNoClasses),
    works("sasl.oauthbearer.jwks.endpoint.url|sasl.oauthbearer.jwks.endpoint.refresh.ms|"
          "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms|sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms"),
    works("sasl.oauthbearer.expected.audience|sasl.oauthbearer.expected.issuer|sasl.oauthbearer.clock.skew.seconds|"
          "sasl.oauthbearer.allow.unverified.audience|sasl.oauthbearer.allow.unverified.issuer|"
          "sasl.oauthbearer.sub.claim.name|sasl.oauthbearer.scope.claim.name"),
    works("principal.builder.class",
          "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder|"
          "io.strimzi.kafka.oauth.server.OAuthKafkaPrincipalBuilder",
          "Java classes cannot be loaded; use ssl.principal.mapping.rules or sasl.kerberos.principal.to.local.rules"),
    works("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer", kNoClasses),
    works("super.users|allow.everyone.if.no.acl.found|delegation.token.secret.key"),
    stops("ssl.client.authentication", "only REST APIs read it; did you mean ssl.client.auth?", "NONE"),
    no_effect("strimzi.authorization.*", "only Strimzi's authorizers read it"),

    works("ldap.java.naming.provider.url|ldap.java.naming.security.principal|ldap.java.naming.security.credentials|"
          "ldap.com.sun.jndi.ldap.connect.timeout|ldap.com.sun.jndi.ldap.read.timeout|ldap.starttls"),
    works("ldap.java.naming.security.authentication", "simple|none", "supported are simple and none"),
    works("ldap.java.naming.security.protocol", "SSL|PLAINTEXT", "supported is SSL"),
    works("ldap.user.search.base|ldap.user.search.filter|ldap.user.search.scope|ldap.user.object.class|"
          "ldap.user.name.attribute|ldap.user.name.exact.match|ldap.user.dn.template|ldap.principal.mapping"),
    stops("ldap.user.password.attribute", "passwords are checked by a bind; remove it"),
    no_effect("ldap.java.naming.factory.initial", "LDAP is provided by libldap", "com.sun.jndi.ldap.LdapCtxFactory"),
    no_effect("ldap.java.naming.referral", "referrals are never followed"),
    no_effect("ldap.com.sun.jndi.ldap.connect.pool*", "each login has its own connection"),
    no_effect("ldap.group.*|ldap.user.memberof.*|ldap.user.dn.name.pattern|ldap.search.*|ldap.refresh.interval.ms|"
              "ldap.retry.*",
              "only Confluent's authorizer uses groups"),
    stops("ldap.*", kUnknownOption),
};

constexpr std::array kClientSettings = {
    works("security.protocol|sasl.mechanism|sasl.mechanisms|sasl.username|sasl.password"),
    works("sasl.client.callback.handler.class",
          "*org.apache.kafka.common.security.*|*software.amazon.msk.auth.iam.IAM*CallbackHandler", kNoClasses),
    works("sasl.login.callback.handler.class",
          "*org.apache.kafka.common.security.*|io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler|"
          "*software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler",
          kNoClasses),
};

constexpr std::string_view kUnknownExtension =
    "Java classes cannot be loaded, and the REST API would be open if this one guards it; see rest.password.file";

constexpr std::array kRestSettings = {
    works("ssl.client.auth|ssl.client.authentication|rest.password.file"),
    works("authentication.method|authentication.realm|authentication.roles|authentication.skip.paths"),
    no_effect("ssl.keystore.reload|ssl.keystore.watch.location", "stores are always reloaded"),
    works("rest.extension.classes",
          "org.apache.kafka.connect.rest.basic.auth.extension.BasicAuthSecurityRestExtension|"
          "io.debezium.*ConnectRestExtension|io.confluent.connect.replicator.monitoring.*",
          kUnknownExtension),
    stops("resource.extension.class|schema.registry.resource.extension.class", kUnknownExtension,
          "io.confluent.*.RuleSetResourceExtension|io.confluent.dekregistry.DekRegistryResourceExtension"),
    stops("rest.servlet.initializor.classes|websocket.servlet.initializor.classes", kUnknownExtension),
    stops("confluent.schema.registry.auth*|confluent.schema.registry.anonymous.principal", kUnknownOption, "false"),
};

constexpr std::array kUnknownSettings = {
    no_effect("confluent.security.event.logger.exporter.kafka.topic.replicas", "it is only a replication factor"),
    stops("ssl.*|sasl.*|security.*|authentication.*|principal.*|authorizer.*", kUnknownOption),
    stops("confluent.authorizer.*|confluent.security.*", kUnknownOption, "false"),
};

constexpr std::array kSystemProperties = {
    works("java.security.auth.login.config|java.security.krb5.conf|java.security.properties"),
    works("org.apache.kafka.sasl.oauthbearer.allowed.urls|org.apache.kafka.sasl.oauthbearer.allowed.files"),
    works("org.apache.kafka.allowed.login.modules|org.apache.kafka.disallowed.login.modules"),
    works("org.apache.kafka.automatic.config.providers"),
    works("javax.net.ssl.trustStore|javax.net.ssl.trustStorePassword|javax.net.ssl.keyStore|"
          "javax.net.ssl.keyStorePassword"),
    works("javax.net.ssl.trustStoreType|javax.net.ssl.keyStoreType", "JKS|PKCS12", "supported are JKS and PKCS12"),
    works("http.proxyHost|http.proxyPort|https.proxyHost|https.proxyPort|proxyHost|proxyPort|http.nonProxyHosts"),
    no_effect("http.proxyUser|http.proxyPassword|https.proxyUser|https.proxyPassword|https.nonProxyHosts",
              "the JVM does not read it either"),
    stops("socksProxyHost", "SOCKS proxies are not supported; use https.proxyHost"),
    stops("java.net.useSystemProxies", "use https.proxyHost", "false"),

    works("com.sun.net.ssl.checkRevocation|com.sun.security.enableCRLDP", "true|false", "expected true or false"),
    works("com.sun.security.crl.timeout|com.sun.security.crl.readtimeout"),
    no_effect("com.sun.jndi.ldap.*", "LDAP is configured by the ldap.* settings"),
    stops("jdk.tls.client.enableStatusRequestExtension|jdk.tls.server.enableStatusRequestExtension",
          "OCSP stapling is not supported", "false"),
    no_effect("jdk.tls.client.protocols|jdk.tls.server.protocols|https.protocols",
              "ssl.enabled.protocols selects among TLS 1.2 and 1.3", "*TLSv1.2*"),
    no_effect("jdk.tls.ephemeralDHKeySize", "Diffie-Hellman groups match the certificate's key", "1024|2048|matched"),
    no_effect("jdk.tls.rejectClientInitiatedRenegotiation|sun.security.ssl.allowUnsafeRenegotiation|"
              "sun.security.ssl.allowLegacyHelloMessages|jdk.tls.allowUnsafeServerCertChange",
              "sessions are never renegotiated"),
    no_effect("javax.net.ssl.sessionCacheSize|jdk.tls.*.enableSessionTicketExtension", "sessions are never resumed"),
    no_effect("jdk.tls.acknowledgeCloseNotify|jdk.tls.maxHandshakeMessageSize|jsse.enableSNIExtension|"
              "java.security.egd",
              kUsesOpenSsl),
    stops("jdk.tls.*.cipherSuites|https.cipherSuites", "use ssl.cipher.suites"),
    stops("com.redhat.fips|org.bouncycastle.fips.*", "FIPS mode is a matter of the system's OpenSSL", "false"),

    no_effect("javax.net.debug|java.security.debug|sun.security.*.debug", kDebugOutput),
    no_effect("javax.security.auth.useSubjectCredsOnly|sun.security.jgss.native|sun.security.jgss.lib|"
              "sun.security.krb5.rcache|sun.security.krb5.disableReferrals",
              "Kerberos is provided by the system's library, with the credentials of the JAAS entry"),
    stops("java.security.krb5.realm|java.security.krb5.kdc", "put it into the file that java.security.krb5.conf names"),
    stops("java.security.manager", "there is no security manager", "allow|disallow"),
    no_effect("ssl.*|sasl.*", "Kafka does not read settings from system properties either"),

    stops("java.security.*|javax.security.*|javax.net.*|jdk.tls.*|jdk.security.*|jdk.certpath.*|jsse.*|ocsp.*|"
          "com.sun.net.ssl.*|com.sun.security.*|sun.security.*|org.apache.kafka.sasl.*|org.apache.kafka.ssl.*",
          kUnknownOption),
};

constexpr std::array kSecurityProperties = {
    no_effect("networkaddress.cache.*", "host names are resolved for each connection"),
    no_effect("securerandom.*|crypto.policy|keystore.type|keystore.type.compat", kUsesOpenSsl),
    stops("ocsp.enable", "OCSP is not supported; use CRLs (ssl.crl.location, ssl.crl.distribution.points)", "false"),
    works("com.sun.security.onlyCheckRevocationOfEECert", "true|false", "expected true or false"),
    stops("jdk.*.disabledAlgorithms", "use ssl.cipher.suites, ssl.enabled.protocols and the system's OpenSSL policy"),
    stops("*", kUnknownOption),
};

constexpr std::array kLoginModules = {
    works("*org.apache.kafka.common.security.plain.PlainLoginModule"),
    works("*org.apache.kafka.common.security.scram.ScramLoginModule"),
    works("*org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"),
    works("com.sun.security.auth.module.Krb5LoginModule"),
    works("*software.amazon.msk.auth.iam.IAMLoginModule"),
    stops("*", kNoClasses),
};

// Options that start with "ssl." are in kSettings, and those with "oauth." in kStrimziOptions.
constexpr std::array kJaasOptions = {
    works("username|password|user_*|tokenauth"),
    works("clientId|clientSecret|scope|extension_*"),
    works("unsecuredLoginStringClaim_*|unsecuredLoginNumberClaim_*|unsecuredLoginListClaim_*|"
          "unsecuredLoginExtension_*|unsecuredLoginLifetimeSeconds"),
    works("unsecuredValidatorPrincipalClaimName|unsecuredValidatorScopeClaimName|unsecuredValidatorRequiredScope|"
          "unsecuredValidatorAllowableClockSkewMs"),
    no_effect("unsecuredLoginPrincipalClaimName|unsecuredLoginScopeClaimName", "the server reads the token's claims"),
    works("principal|keyTab|useKeyTab|storeKey|useTicketCache|ticketCache|serviceName"),
    no_effect("doNotPrompt|isInitiator|refreshKrb5Config|renewTGT|renewTicket|client|useFirstPass|tryFirstPass|"
              "storePass|clearPass",
              "Kerberos credentials come from the keytab or the ticket cache"),
    works("awsProfileName|awsRoleArn|awsRoleSessionName|awsRoleExternalId|awsStsRegion|awsRoleAccessKeyId|"
          "awsRoleSecretAccessKey|awsRoleSessionToken"),
    no_effect("awsMaxRetries|awsMaxBackOffTimeMs", "the next connection attempt requests the credentials again"),
    no_effect("awsAddDefaultProviders", "a profile or role that fails never falls back to the default credentials"),
    no_effect("awsShouldUseFips",
              "AWS_USE_FIPS_ENDPOINT=true or the profile's use_fips_endpoint selects FIPS endpoints"),
    stops("awsMskRegionProvider", "Java classes cannot be loaded; remove it, and set AWS_REGION"),
    no_effect("debug|awsDebugCreds", kDebugOutput),
    stops("*", kUnknownOption),
};

constexpr std::array kStrimziOptions = {
    works("oauth.client.id|oauth.client.secret|oauth.client.credentials.grant.type|oauth.scope|oauth.audience|"
          "oauth.token.endpoint.uri"),
    works("oauth.access.token|oauth.access.token.location|oauth.refresh.token|oauth.refresh.token.location|"
          "oauth.client.assertion|oauth.client.assertion.location|oauth.client.assertion.type|"
          "oauth.password.grant.username|oauth.password.grant.password|oauth.max.token.expiry.seconds|"
          "oauth.sasl.extension.*"),
    works("oauth.jwks.endpoint.uri|oauth.jwks.refresh.seconds|oauth.jwks.expiry.seconds|"
          "oauth.jwks.refresh.min.pause.seconds|oauth.jwks.ignore.key.use|oauth.fail.fast"),
    works("oauth.introspection.endpoint.uri|oauth.introspection.token.param.name|oauth.userinfo.endpoint.uri|"
          "oauth.server.bearer.token|oauth.server.bearer.token.location|oauth.access.token.is.jwt|"
          "oauth.tokens.not.jwt"),
    works("oauth.valid.issuer.uri|oauth.check.issuer|oauth.check.audience|oauth.check.access.token.type|"
          "oauth.validation.skip.type.check|oauth.valid.token.type|oauth.custom.claim.check"),
    works("oauth.username.claim|oauth.username.prefix|oauth.fallback.username.claim|oauth.fallback.username.prefix|"
          "oauth.force.jsonpath.username.extraction"),
    works("oauth.ssl.truststore.location|oauth.ssl.truststore.certificates|oauth.ssl.truststore.password|"
          "oauth.ssl.truststore.type|oauth.ssl.endpoint.identification.algorithm"),
    works("oauth.connect.timeout.seconds|oauth.read.timeout.seconds|oauth.http.retries|oauth.http.retry.pause.millis|"
          "oauth.include.accept.header"),
    no_effect("oauth.ssl.secure.random.implementation|oauth.crypto.provider.bouncycastle*", kUsesOpenSsl),
    no_effect("oauth.groups.claim|oauth.groups.claim.delimiter", "only custom authorizers use groups"),
    no_effect("oauth.enable.metrics|oauth.config.id", "there are no metrics of Strimzi's"),
    stops("*", kUnknownOption),
};

bool matches_wildcards(std::string_view pattern, std::string_view text) {
  const auto first = consume_until(pattern, '*');
  if (!first) return pattern == text;
  if (!take_prefix(text, *first)) return false;
  while (const auto part = consume_until(pattern, '*')) {
    const std::size_t at = text.find(*part);
    if (at == std::string_view::npos) return false;
    text.remove_prefix(at + part->size());
  }
  return text.ends_with(pattern);
}

}  // namespace

const OptionRow* find_option_row(OptionTable table, std::string_view name) {
  // In the order of OptionTable.
  static constexpr std::array<std::span<const OptionRow>, 10> kTables = {
      kSettings,         kNodeSettings,       kClientSettings, kRestSettings, kUnknownSettings,
      kSystemProperties, kSecurityProperties, kLoginModules,   kJaasOptions,  kStrimziOptions};
  const auto rows = kTables.at(static_cast<std::size_t>(table));
  const auto found = std::ranges::find_if(rows, [name](const auto& row) { return matches_pattern(row.names, name); });
  return found == rows.end() ? nullptr : &*found;
}

std::vector<std::string_view> setting_names(OptionScope::Program program) {
  std::span<const OptionRow> own = kClientSettings;
  if (program == OptionScope::Program::kNode) own = kNodeSettings;
  if (program == OptionScope::Program::kRestServer) own = kRestSettings;
  std::vector<std::string_view> names;
  for (const auto rows : {own, std::span<const OptionRow>(kSettings)}) {
    for (const OptionRow& row : rows) {
      for (const std::string_view name : split_fields(row.names, '|')) {
        if (row.support != OptionSupport::kNoEffect && !name.contains('*')) names.push_back(name);
      }
    }
  }
  return names;
}

bool matches_pattern(std::string_view pattern, std::string_view text) {
  const auto matches = [text](std::string_view one) {
    return !one.empty() && (one.front() == '*' || text.starts_with(one.front())) && matches_wildcards(one, text);
  };
  while (const auto one = consume_until(pattern, '|')) {
    if (matches(*one)) return true;
  }
  return matches(pattern);
}

}  // namespace dohle::security
