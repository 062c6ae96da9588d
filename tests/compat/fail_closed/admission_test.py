"""Who is admitted, and as which user. The same expectations hold for `dohle`, and for `kafka CLASSPATH`."""

import base64
import sys
import time

from rig import (
    AUTHORITY,
    HTTP,
    HTTPS,
    KAFKA_VALIDATOR,
    KEY_STORE,
    SECURITY,
    STRIMZI_PLAIN,
    STRIMZI_VALIDATOR,
    Client,
    Issuer,
    Node,
    case,
    certificate,
    eventually,
    oauth_listener,
    sh,
)

PRODUCT = sys.argv[1]
certificate('next-ca', 'kafka-ca', None, AUTHORITY)
certificate('foreign-ca', 'kafka-ca', None, AUTHORITY)
for name, issuer_name, extensions in [
    ('old', 'ca', ''),
    ('new', 'next-ca', ''),
    ('foreign', 'foreign-ca', ''),
    ('signs', 'ca', 'keyUsage=digitalSignature'),
    ('agrees', 'ca', 'keyUsage=keyAgreement'),
    ('server', 'ca', 'extendedKeyUsage=serverAuth'),
    ('pinned', None, 'keyUsage=keyAgreement'),
]:
    certificate(name, name, issuer_name, extensions)
sh(
    'cat ca.crt next-ca.crt pinned.crt >trusted.crt; rm -f jvm.p12; keytool -importcert -noprompt -file ca.crt -keystore jvm.p12 -storepass changeit'
)

issuer = Issuer()
SECURE, PROXIED = f'https://127.0.0.1:{HTTPS}', f'http://127.0.0.1:{HTTP}'
OPAQUE = {
    'good': {},
    'inactive': {'active': False},
    'textual': {'active': 'true'},
    'expired': {'exp': 1},
    'endless': {'exp': None},
    'foreign': {'iss': 'x'},
    'payroll': {'aud': 'payroll'},
    'guest': {'org': 'guest'},
    'refresh': {'token_type': 'refresh'},
    'nameless': {'name': None},
    'a|b:c': {},
}


def basic(text):
    return 'Basic ' + base64.b64encode(text.encode()).decode()


def introspect(form, authorization):
    if authorization != basic('kafka:secret'):
        return 401
    return issuer.claims(
        **{'active': True, 'token_type': 'access', 'name': 'anna', **OPAQUE.get(form['token'], {'active': False})}
    )


def issue(form, authorization):
    is_valid = authorization == basic('app:secret') and form == {'grant_type': 'client_credentials', 'scope': 'a b'}
    return {'access_token': issuer.token(sub='account'), 'expires_in': 600} if is_valid else 401


# The node reaches the HTTP issuer through a proxy, which is the same server: only then is the target a whole URL.
issuer.pages.update(
    {
        '/moved': lambda *_: '/keys',
        '/keys': lambda *_: {'keys': issuer.keys},
        f'{PROXIED}/keys': lambda *_: {'keys': issuer.keys},
        '/introspect': introspect,
        '/token': issue,
        '/user': lambda _, authorization: {'name': 'of-' + authorization.split()[1]},
    }
)
COMMON = f'oauth.client.id="kafka" oauth.valid.issuer.uri="{issuer.NAME}" oauth.check.audience="false" oauth.custom.claim.check="@.org == \'guest\'" '
BY_KEYS = COMMON + f'oauth.jwks.endpoint.uri="{PROXIED}/keys" oauth.jwks.refresh.seconds="1" '
OVER_PLAIN = BY_KEYS + f'oauth.token.endpoint.uri="{SECURE}/token" oauth.scope="a b"'
node = Node(
    {'MUTUAL': 'SSL', **dict.fromkeys(['KAFKA', 'STRIMZI', 'OPAQUE', 'LOOKUP', 'BUILT', 'NAMED'], 'SASL_PLAINTEXT')},
    [
        *KEY_STORE,
        'ssl.truststore.type=PEM',
        'ssl.truststore.location=trusted.crt',
        'ssl.client.auth=required',
        *oauth_listener('kafka', 'oauthbearer', KAFKA_VALIDATOR),
        f'sasl.oauthbearer.jwks.endpoint.url={SECURE}/moved',
        'sasl.oauthbearer.jwks.endpoint.refresh.ms=2000',
        f'sasl.oauthbearer.expected.issuer={issuer.NAME}',
        'sasl.oauthbearer.expected.audience=kafka',
        *oauth_listener(
            'strimzi',
            'oauthbearer',
            STRIMZI_VALIDATOR,
            BY_KEYS
            + 'oauth.username.claim="[\'user.info\'].name" oauth.username.prefix="user-" oauth.fallback.username.claim="sub" '
            'oauth.fallback.username.prefix="client-"',
        ),
        *oauth_listener(
            'opaque',
            'oauthbearer',
            STRIMZI_VALIDATOR,
            COMMON
            + f'oauth.client.secret="secret" oauth.introspection.endpoint.uri="{SECURE}/introspect" oauth.userinfo.endpoint.uri="{SECURE}/user" '
            'oauth.access.token.is.jwt="false" oauth.valid.token.type="access" oauth.username.claim="name"',
        ),
        *oauth_listener(
            'lookup',
            'plain',
            STRIMZI_PLAIN,
            COMMON + f'oauth.client.secret="secret" oauth.introspection.endpoint.uri="{SECURE}/introspect" '
            'oauth.access.token.is.jwt="false"',
        ),
        *oauth_listener('built', 'plain', STRIMZI_PLAIN, OVER_PLAIN),
        *oauth_listener('named', 'plain', STRIMZI_PLAIN, OVER_PLAIN),
        'principal.builder.class=io.strimzi.kafka.oauth.server.OAuthKafkaPrincipalBuilder',
        *[
            f'listener.name.{name}.principal.builder.class={SECURITY}.authenticator.DefaultKafkaPrincipalBuilder'
            for name in ('kafka', 'named')
        ],
    ],
    classpath=sys.argv[2] if PRODUCT == 'kafka' else None,
)
# A system property overrides a variable, which overrides the JAAS entry.
assert node.start(
    OAUTH_CHECK_AUDIENCE='false',
    OAUTH_CUSTOM_CLAIM_CHECK="@.org == 'staff' || 'kafka' in @.roles",
    KAFKA_OPTS=(
        f'-Doauth.check.audience=yes -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={SECURE}/moved,{SECURE}/keys -Djavax.net.ssl.trustStore=jvm.p12 '
        f'-Djavax.net.ssl.trustStorePassword=changeit -Dhttp.proxyHost=127.0.0.1 -Dhttp.proxyPort={HTTP} -Dhttp.nonProxyHosts='
    ),
), node.log[-2000:]


def expect(what, log_in, user):
    def check():
        actual = log_in().user()
        assert actual == user, actual

    case(f'{PRODUCT}: {what} is {user or "rejected"}'.replace('x' * 300_000, 'x...'), check)


def connect(listener):
    return Client(node.ports[listener])


for name, user in [
    ('old', 'CN=old'),
    ('new', 'CN=new'),
    ('foreign', None),
    ('signs', 'CN=signs'),
    ('agrees', None),
    ('server', None),
    ('pinned', 'CN=pinned'),
]:
    expect(f'the certificate {name}', lambda: Client(node.ports['MUTUAL'], name), user)

NOW = int(time.time())
for changes, of_kafka, of_strimzi in [
    ({}, 'app', 'client-app'),
    ({'padding': 'x' * 300_000}, 'app', 'client-app'),
    ({'kid': 'no-use'}, 'app', None),
    ({'kid': 'other'}, None, None),
    ({'scope': 'a a'}, 'app', None if PRODUCT == 'kafka' else 'client-app'),  # a documented difference
    ({'scope': []}, 'app', 'client-app'),
    ({'scope': ''}, None, 'client-app'),
    ({'scope': ['a', ' a']}, None, 'client-app'),
    ({'scope': ['a', ' ']}, None, 'client-app'),
    ({'iat': NOW + 7200}, None, 'client-app'),
    ({'iat': None}, None, 'client-app'),
    ({'jti': 1}, None, 'client-app'),
    ({'exp': NOW - 100, 'iat': NOW - 200}, None, None),
    ({'exp': None}, None, None),
    ({'iss': 'x'}, None, None),
    ({'aud': 'payroll'}, None, None),
    ({'aud': None}, None, None),
    ({'aud': ['x', 'kafka']}, 'app', 'client-app'),
    ({'aud': 'x kafka'}, None, 'client-app'),
    ({'org': 'guest'}, 'app', None),
    ({'org': 'guest', 'roles': ['kafka']}, 'app', 'client-app'),
    ({'typ': 'ID'}, 'app', None),
    ({'typ': None}, 'app', None),
    ({'typ': None, 'token_type': 'Bearer'}, 'app', 'client-app'),
    ({'user.info': {'name': ' anna '}}, 'app', 'user-anna'),
    ({'user.info': {'name': ''}}, 'app', 'client-app'),
    ({'user.info': {'name': None}}, 'app', 'client-app' if PRODUCT == 'kafka' else None),  # a documented difference
    ({'sub': 7}, None, 'client-7'),
    ({'sub': None}, None, None),
]:
    for listener, user in ('KAFKA', of_kafka), ('STRIMZI', of_strimzi):
        expect(
            f'on {listener}, a token with {changes}', lambda: connect(listener).bearer(issuer.token(**changes)), user
        )

for token in OPAQUE:
    expect(
        f'the introspected token {token}',
        lambda: connect('OPAQUE').bearer(token),
        {'good': 'anna', 'nameless': 'of-nameless'}.get(token),
    )

expect('over PLAIN, an opaque token with punctuation', lambda: connect('LOOKUP').plain('app', 'a|b:c'), 'app')
if PRODUCT != 'kafka':  # documented differences
    expect('without a valid type, a refresh token', lambda: connect('LOOKUP').plain('app', 'refresh'), None)

    def session_ends_with_its_token():
        client = connect('BUILT').plain('app', '$accessToken:' + issuer.token(exp=int(time.time()) + 5))
        eventually(lambda: not client.is_served())

    case('over PLAIN, a session ends with its token', session_ends_with_its_token)
# NAMED comes last: Strimzi keeps the principals that its builder did not take, and would give them to later logins on BUILT.
for listener in 'BUILT', 'NAMED':
    for what, name, password, user in [
        ('a secret', 'app', 'secret', 'account' if listener == 'BUILT' else 'app'),
        ('a wrong secret', 'app', 'wrong', None),
        ('a token', 'app', '$accessToken:' + issuer.token(), 'app'),
        ("another user's token", 'admin', '$accessToken:' + issuer.token(), None),
        ("a guest's token", 'app', '$accessToken:' + issuer.token(org='guest'), None),
        ('a token without the prefix', 'app', issuer.token(), None),
    ]:
        expect(f'over PLAIN on {listener}, {what}', lambda: connect(listener).plain(name, password), user)

issuer.keys = []
for listener in 'KAFKA', 'STRIMZI':
    case(
        f'{PRODUCT}: an empty key set withdraws the keys of {listener}',
        lambda: eventually(lambda: not connect(listener).bearer(issuer.token()).is_served(), 15),
    )
