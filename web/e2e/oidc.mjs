// A console with an OpenID Connect login. It reaches `team` with its own connections, and `own` with each user's token.
// `piped` is `team` with a Connect URL.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { checkAccessibility } from './axe.mjs';
import { button, eventually, follow, page, row, screenshot, see, test } from './harness.mjs';
import { startProvider, TOKEN_SECONDS } from './provider.mjs';

const { DOHLE, WORK, OIDC_PORTS, NODE_SETTINGS, TIMEOUTS_FILE } = process.env;
const [consolePort, plain, oauth, controller, secondPlain, absentWorker] = OIDC_PORTS.split(' ');
const URL = `http://127.0.0.1:${consolePort}`;
const SECRET = 'a secret: with +%';
const provider = await startProvider(`${URL}/api/v1/oidc/callback`, SECRET);
Object.assign(provider.accounts, { vera: ['staff'], otto: ['staff', 'ops'], adam: ['admins'], nora: ['guests'] });

function properties(name, lines) {
  writeFileSync(`${WORK}/${name}.properties`, lines.join('\n'));
  return `${WORK}/${name}.properties`;
}
function start(name, ...args) {
  const env = {
    ...process.env,
    KAFKA_OPTS: `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${provider.issuer}/jwks`,
  };
  return spawn(DOHLE, args, { env, stdio: ['ignore', 'ignore', openSync(`${WORK}/${name}.log`, 'a')] });
}
const node = properties('oauth-node', [
  ...NODE_SETTINGS.split(' '),
  'process.roles=broker,controller',
  'node.id=1',
  `log.dirs=${WORK}/oauth-node`,
  `listeners=PLAINTEXT://127.0.0.1:${plain},OAUTH://127.0.0.1:${oauth},CONTROLLER://127.0.0.1:${controller}`,
  'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,OAUTH:SASL_PLAINTEXT',
  'controller.listener.names=CONTROLLER',
  `controller.quorum.voters=1@127.0.0.1:${controller}`,
  'sasl.enabled.mechanisms=OAUTHBEARER',
  `sasl.oauthbearer.jwks.endpoint.url=${provider.issuer}/jwks`,
  `sasl.oauthbearer.expected.issuer=${provider.issuer}`,
  'sasl.oauthbearer.expected.audience=kafka',
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS',
]);
const secondNode = properties('second-node', [
  ...NODE_SETTINGS.split(' '),
  'process.roles=broker',
  'node.id=2',
  `log.dirs=${WORK}/second-node`,
  `listeners=PLAINTEXT://127.0.0.1:${secondPlain}`,
  'controller.listener.names=CONTROLLER',
  `controller.quorum.voters=1@127.0.0.1:${controller}`,
]);
const settings = properties('oidc', [
  readFileSync(TIMEOUTS_FILE, 'utf8'),
  `listeners=127.0.0.1:${consolePort}`,
  'refresh.interval.ms=1000',
  `oidc.issuer.url=${provider.issuer}`,
  'oidc.client.id=console',
  `oidc.client.secret=${SECRET}`,
  `oidc.redirect.uri=${URL}/api/v1/oidc/callback`,
  'oidc.parameter.resource=urn:kafka',
  'oidc.refresh.interval.ms=1000',
  'clusters=team,own,piped',
  `team.bootstrap.servers=127.0.0.1:${plain}`,
  'team.oidc.role.viewer=staff',
  'team.oidc.role.operator=ops',
  'team.oidc.role.administrator=admins',
  `own.bootstrap.servers=127.0.0.1:${oauth}`,
  'own.security.protocol=SASL_PLAINTEXT',
  'own.sasl.mechanism=OAUTHBEARER',
  'own.oidc.role.administrator=ops',
  `piped.bootstrap.servers=127.0.0.1:${plain}`,
  `piped.connect.url=127.0.0.1:${absentWorker}`,
  'piped.oidc.role.operator=ops',
]);
for (const file of [node, secondNode])
  execFileSync(DOHLE, ['storage', 'format', '-t', 'Y29uc29sZS1vaWRjLTAwMQ', '-c', file], { stdio: 'ignore' });
const servers = [start('oauth-node', 'server', node, '--override', 'shards=1'), start('oidc', 'console', settings)];

const call = (method, path, data, headers) =>
  page.request.fetch(`${URL}/api/v1/clusters${path}`, { method, data, headers });
const statusOf = async (...request) => (await call(...request)).status();
const becomes = (status, ...request) => eventually(async () => assert.equal(await statusOf(...request), status));

async function confirmLoss(...request) {
  const { preview } = await (await call(...request)).json();
  assert.equal(await statusOf(...request, { 'X-Confirm': preview.id }), 200);
}

async function logIn(user, path = '/topics?cluster=team') {
  provider.next = user;
  await page.context().clearCookies();
  await page.goto(URL + path);
  await follow('Log in');
}
async function enter(user, path) {
  await logIn(user, path);
  await button('Log out').waitFor();
}

/** Every operation of the API, other than the login itself. */
async function routes() {
  const text = await (await page.request.get(`${URL}/api/v1/openapi.yaml`)).text();
  let path;
  return text.split('\n').flatMap((line) => {
    path = /^ {2}(\/.*):$/.exec(line)?.[1].replace(/{\w+}/g, '0') ?? path;
    const method = /^ {4}(get|put|post|patch|delete):$/.exec(line)?.[1].toUpperCase();
    return method && !/^\/(clusters|login|logout)$/.test(path) ? [[method, path]] : [];
  });
}

/** The routes that pass the check of the role. The body is invalid, so that nothing is changed. */
async function admitted(cluster) {
  const passed = [];
  for (const [method, path] of await routes()) {
    const status = await statusOf(method, `/${cluster}${path}`, []);
    if (status !== 401 && status !== 403) passed.push(`${method} ${path}`);
  }
  return passed;
}

try {
  await test('oidc: no route admits a user without a login or a role', async () => {
    await eventually(() => page.request.get(`${URL}/api/v1/clusters`));
    await logIn('nobody');
    await see('The login was rejected.');
    await logIn('nora');
    await see('Your account has no role');
    await screenshot('oidc-login');
    await checkAccessibility();
    assert.equal(await statusOf('POST', '/team/login', { user: 'adam', password: 'adam' }), 401);
    assert.deepEqual(await admitted('team'), []);
    await enter('vera', '/?cluster=own');
    await see('You have no role in this cluster');
    assert.deepEqual(await admitted('own'), []);
  });

  await test('oidc: a code is valid only for the browser that asked for it', async () => {
    provider.next = 'adam';
    await page.context().clearCookies();
    const step = async (url) => (await page.request.get(url, { maxRedirects: 0 })).headers().location;
    let url = `${URL}/api/v1/oidc/login`;
    while (!url.startsWith(`${URL}/api/v1/oidc/callback`)) url = new globalThis.URL(await step(url), url).href;
    const ownState = /state=[^&]*/.exec(await step(`${URL}/api/v1/oidc/login`))[0];
    assert.equal(await step(url), '/?loginError=expired');
    assert.equal(await step(url.replace(/state=[^&]*/, ownState)), '/?loginError=rejected');
    assert.equal(await statusOf('GET', '/team/topics'), 401);
  });

  await test('oidc: roles decide on routes and buttons', async () => {
    await enter('adam');
    assert.equal((await admitted('team')).length, (await routes()).length);
    for (const name of ['open', 'secret'])
      await becomes(201, 'POST', '/team/topics', { name, partitions: 1, replicationFactor: 1 });
    const acl = {
      resourceType: 'TOPIC',
      resourceName: 'open',
      patternType: 'LITERAL',
      principal: 'User:otto',
      host: '*',
    };
    await becomes(200, 'POST', '/team/acls', { acls: [{ ...acl, operation: 'WRITE', permission: 'ALLOW' }] });

    await enter('vera', '/topics/open?cluster=team');
    await see('sum of end offsets');
    await screenshot('oidc-viewer');
    const changes = (await admitted('team')).filter((route) => !route.startsWith('GET'));
    assert.deepEqual(
      changes.filter((route) => !/^POST .*(search|template|preview|plan|csv|\/compatibility\/.*)$/.test(route)),
      [],
    );
    assert.deepEqual(await (await call('GET', '/team/rights?topic=open')).json(), { rights: [] });

    await enter('otto', '/topics/open?cluster=team');
    await button('Add partitions').waitFor();
    assert.equal(await button('Delete topic').count(), 0);
    assert.deepEqual(
      (await admitted('team')).filter((route) =>
        /^(?!GET).*(acls|users|quotas|broker|delete-records|topics\/0$)/.test(route),
      ),
      [],
    );
    await confirmLoss('POST', '/team/topics/open/partitions', { count: 2 });
  });

  await test('oidc: an operator cannot edit connectors through their topic', async () => {
    const key = { text: 'connector-c' };
    const record = { key, value: { text: '{"properties":{"connector.class":"X"}}' } };
    await enter('adam');
    await becomes(201, 'POST', '/team/topics', { name: 'etl', partitions: 1, replicationFactor: 1 });
    await becomes(201, 'POST', '/team/topics/etl/records', record);
    await enter('otto');
    await becomes(201, 'POST', '/team/topics/open/records', { partition: 0, key, value: null });
    for (const request of [
      ['POST', '/team/topics/open/records', record],
      ['POST', '/team/topics/etl/records', { key, value: null }],
      ['POST', '/team/topics/etl/records/0/0/resend', { value: null }],
      ['POST', '/team/topics/open/records/0/0/resend', { topic: 'etl' }],
      ['POST', '/team/topics/etl/partitions', { count: 2 }],
      ['PATCH', '/team/topics/etl/configs', { configs: { 'retention.ms': '1' } }],
      ['POST', '/team/topics', { name: '_schemas' }],
    ]) {
      assert.equal(await statusOf(...request), 403, request[1]);
    }
    assert(!(await (await call('GET', '/team/rights?topic=etl')).json()).rights.includes('produce'));
  });

  await test('oidc: an operator cannot change a compacted topic that shows no record', async () => {
    const change = (cluster, topic) => [
      'PATCH',
      `/${cluster}/topics/${topic}/configs`,
      { configs: { 'segment.ms': '3600000' } },
    ];
    const configs = { 'cleanup.policy': 'compact' };
    const record = { key: { text: 'k' }, value: { text: 'v' } };
    await enter('adam');
    await becomes(201, 'POST', '/team/topics', { name: 'positions', partitions: 2, replicationFactor: 1, configs });
    await enter('otto');
    await becomes(200, ...change('team', 'positions'));
    assert.equal(await statusOf(...change('piped', 'positions')), 403);
    assert.equal(await statusOf('POST', '/piped/topics/positions/partitions', { count: 3 }), 403);
    assert.equal(await statusOf('POST', '/piped/topics/positions/records', record), 403);
    assert.equal(await statusOf(...change('piped', 'secret')), 200);
    assert.equal(await statusOf(...change('piped', 'absent')), 404);
    await becomes(201, 'POST', '/team/topics/positions/records', record);
    await becomes(200, ...change('piped', 'positions'));

    const second = start('second-node', 'server', secondNode, '--override', 'shards=1');
    servers.push(second);
    const partitions = [{ topic: 'etl', partition: 0, replicas: [2] }];
    const placement = async () => (await (await call('GET', '/team/topics/etl')).json()).partitions[0];
    await enter('adam');
    await confirmLoss('PATCH', '/team/topics/etl/configs', { configs });
    await becomes(200, 'POST', '/team/reassignments', { partitions });
    await eventually(async () => assert.deepEqual((await placement()).replicas, [2]));
    second.kill();
    await eventually(async () => assert.equal((await placement()).leader, null));
    await enter('otto');
    assert.equal(await statusOf(...change('team', 'etl')), 403);
  });

  await test("oidc: the user's token goes to the cluster, and is renewed", async () => {
    await enter('otto', '/topics?cluster=own');
    const expiry = sleep((TOKEN_SECONDS + 1) * 1000);
    await row('open').waitFor();
    assert.equal(await row('secret').count(), 0);
    assert.equal(await statusOf('DELETE', '/own/topics/open'), 403);
    await expiry;
    await becomes(201, 'POST', '/own/topics/open/records', { value: { text: 'by otto' } });
  });

  await test('oidc: a role is withdrawn, and the session ends with its user', async () => {
    await enter('otto');
    provider.accounts.otto = ['staff'];
    await becomes(403, 'GET', '/own/topics');
    assert.equal(await statusOf('POST', '/team/topics/open/partitions', { count: 3 }), 403);
    delete provider.accounts.otto;
    await becomes(401, 'GET', '/team/topics');
    await see('Log in with your company account.');
    assert.doesNotMatch(readFileSync(`${WORK}/oidc.log`, 'utf8'), /eyJ|a secret/);
  });
} finally {
  await page.goto('about:blank');
  for (const server of servers) server.kill('SIGKILL');
  provider.stop();
}
