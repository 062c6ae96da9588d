// Each kind of change meets a stale form, a second editor and a double click. SEED chooses the order and the values.
import assert from 'node:assert/strict';
import { checkAccessibility } from './axe.mjs';
import {
  api,
  awaitMetadata,
  button,
  choose,
  click,
  confirm,
  eventually,
  field,
  fill,
  follow,
  open,
  page,
  row,
  screenshot,
  see,
  seeRows,
  submit,
  tab,
  test,
} from './harness.mjs';
import { produceOrders } from './seed.mjs';

const SEED = Number(process.env.SEED ?? 1);
let randomState = (SEED % 2147483646) + 1;
const random = () => (randomState = (randomState * 48271) % 2147483647);
const shuffled = (items) =>
  items
    .map((item) => [random(), item])
    .sort(([a], [b]) => a - b)
    .map(([, item]) => item);

const HOUR_MS = 3_600_000;
const SINK = { 'connector.class': 'FileStreamSink', topics: 'customers', file: '/dev/null', 'my.passwd': 's3cret' };
const LEVELS = ['FORWARD', 'FULL', 'NONE', 'FULL_TRANSITIVE'];

const dialog = () => page.locator('dialog[open]');
const preview = () => dialog().getByRole('region', { name: 'Preview' });
const absent = (error) => (/: 404 /.test(error.message) ? null : Promise.reject(error));
const createTopic = (name, rest) => api('POST', '/topics', { name, partitions: 1, replicationFactor: 1, ...rest });
const topicOf = (name) => api('GET', `/topics/${name}`).catch(absent);
const commit = (name, offset) =>
  api('PUT', `/groups/${name}/offsets`, { offsets: [{ topic: 'payments', partition: 0, offset: String(offset) }] });
const committed = async (name) => (await api('GET', `/groups/${name}`).catch(absent))?.offsets[0]?.committed ?? null;
const schemaWith = (n) =>
  JSON.stringify({ type: 'record', name: 'R', fields: [{ name: `f${n}`, type: 'int', default: 0 }] });
const register = (name, n) => api('POST', `/registry/subjects/${name}/versions`, { schema: schemaWith(n) });
const aclOf = (name, resourceName) => ({
  resourceType: 'TOPIC',
  resourceName,
  patternType: 'LITERAL',
  principal: `User:${name}`,
  host: '*',
  operation: 'WRITE',
  permission: 'ALLOW',
});
const aclsOf = async (name) => (await api('GET', '/acls')).acls.filter(({ principal }) => principal === `User:${name}`);

function setting(pagePath, apiPath, key, unit, size) {
  return {
    path: pagePath,
    start: async () => {
      await fill({ 'Search settings': key });
      await row(new RegExp(`^${key}`))
        .getByText('Edit')
        .click();
    },
    enter: (n) => fill({ Value: `${n} ${unit}` }),
    put: (name, n) => api('PATCH', apiPath(name), { configs: { [key]: String(n * size) } }),
    read: async (name) => (await api('GET', apiPath(name))).configs.find((one) => one.name === key).value,
    expected: (n) => String(n * size),
    showsOldValue: true,
  };
}

// `put` is another editor, with a number from 2 to 5, and `enter` fills in the form with a larger one. `read` returns
// what `expected` describes. The preview has both in its table, unless it `says` something else.
const KINDS = {
  'topic setting': {
    create: (name) => createTopic(name),
    ...setting(
      (name) => `/topics/${name}/settings`,
      (name) => `/topics/${name}/configs`,
      'retention.ms',
      'h',
      HOUR_MS,
    ),
  },
  'broker setting': {
    ...setting(
      () => '/brokers/1/settings',
      () => '/brokers/1/configs',
      'log.segment.bytes',
      'MiB',
      2 ** 20,
    ),
    remove: () => api('PATCH', '/brokers/1/configs', { configs: { 'log.segment.bytes': null } }),
  },
  partitions: {
    create: (name) => createTopic(name),
    path: (name) => `/topics/${name}`,
    start: () => click('Add partitions'),
    enter: (n) => fill({ 'New total of partitions': String(10 + n) }),
    put: async (name) =>
      api('POST', `/topics/${name}/partitions`, { count: (await topicOf(name)).partitions.length + 1 }),
    read: async (name) => String((await topicOf(name)).partitions.length),
    expected: (n) => String(10 + n),
  },
  'record deletion': {
    create: (name) => createTopic(name),
    path: (name) => `/topics/${name}`,
    start: () => click('Delete records'),
    enter: (n) => fill({ Partitions: '0', 'Before offset': String(n) }),
    async put(name) {
      await api('DELETE', `/topics/${name}`);
      await createTopic(name);
      produceOrders(name, 10);
    },
    read: async (name) => (await topicOf(name)).partitions[0].startOffset,
    expected: String,
    label: 'Delete',
    says: (n) => `Deletes ${n} of 10 records`,
  },
  'topic deletion': {
    create: (name) => createTopic(name),
    path: (name) => `/topics/${name}`,
    start: () => click('Delete topic'),
    async put(name) {
      await api('DELETE', `/topics/${name}`).catch(absent);
      await createTopic(name);
    },
    read: async (name) => (await topicOf(name))?.id ?? null,
    label: 'Delete',
    says: () => 'Deletes 0 records in 1 partition',
  },
  'offset reset': {
    create: (name) => commit(name, 0),
    path: (name) => `/groups/${name}`,
    async start() {
      await click('Reset offsets');
      await choose('Reset to', 'Offset');
      await fill({ Partitions: '0' });
    },
    enter: (n) => fill({ Offset: String(n) }),
    put: commit,
    read: committed,
    expected: String,
    label: 'Reset',
  },
  'group deletion': {
    create: (name) => commit(name, 0),
    path: (name) => `/groups/${name}`,
    start: () => click('Delete group'),
    put: commit,
    read: committed,
    label: 'Delete',
  },
  quota: {
    create: (name) => KINDS.quota.put(name, 1),
    path: () => '/security/quotas',
    start: (name) => row(name).getByText('Edit').click(),
    enter: (n) => fill({ producer_byte_rate: `${n}MB` }),
    put: (user, n) => api('PUT', '/quotas', { entity: { user }, values: { producer_byte_rate: n && `${n}000000` } }),
    read: async (name) =>
      (await api('GET', '/quotas')).quotas.find(({ entity }) => entity.user === name)?.values.producer_byte_rate,
    expected: (n) => `${n}000000`,
    showsOldValue: true,
    remove: (name) => KINDS.quota.put(name, null),
  },
  ACLs: {
    path: () => '/security',
    async start(name) {
      await click('Create ACLs');
      await choose('Role', 'producer');
      await fill({ Principal: `user:${name} ` });
    },
    enter: (n) => fill({ Topic: `t2, t3,t4 t5, own${n}* ` }),
    put: (name, n) => api('POST', '/acls', { acls: [aclOf(name, `t${n}`)] }),
    read: async (name) => (await aclsOf(name)).map((acl) => `${acl.resourceName}:${acl.patternType[0]}`).sort(),
    expected: (n) => [`own${n}:P`, 't2:L', 't3:L', 't4:L', 't5:L'],
    label: 'Create',
    says: (n) => `WRITE on TOPIC prefix own${n}`,
    remove: async (name) => api('POST', '/acls/delete', { acls: await aclsOf(name) }),
  },
  connector: {
    create: (name) => KINDS.connector.put(name, 1),
    path: (name) => `/connect/${name}`,
    async start() {
      await click('Edit');
      await field('Edit as JSON').check();
    },
    enter: async (n) =>
      fill({ Settings: JSON.stringify({ ...JSON.parse(await field('Settings').inputValue()), label: `v${n}` }) }),
    put: (name, n) => eventually(() => api('PUT', `/connect/connectors/${name}/config`, { ...SINK, label: `v${n}` })),
    read: async (name) => (await api('GET', `/connect/connectors/${name}`)).config.label,
    expected: (n) => `v${n}`,
    showsOldValue: true,
    remove: (name) => api('DELETE', `/connect/connectors/${name}`),
  },
  schema: {
    create: (name) => register(name, 1),
    path: (name) => `/schemas/${name}`,
    start: () => click('New version'),
    enter: (n) => fill({ Schema: schemaWith(n) }),
    put: register,
    read: async (name) => (await api('GET', `/registry/subjects/${name}/versions/latest`)).schema,
    expected: schemaWith,
    showsOldValue: true,
    label: 'Register',
    remove: (name) => api('DELETE', `/registry/subjects/${name}`),
  },
  compatibility: {
    create: (name) => register(name, 1),
    path: (name) => `/schemas/${name}`,
    start: () => click('Change compatibility'),
    enter: () => choose('Compatibility level', 'FORWARD_TRANSITIVE'),
    put: (name, n) => api('PUT', `/registry/config/${name}`, { compatibility: LEVELS[n - 2] }),
    read: async (name) => (await api('GET', `/registry/config/${name}`)).compatibilityLevel,
    expected: () => 'FORWARD_TRANSITIVE',
    showsOldValue: true,
    remove: (name) => api('DELETE', `/registry/subjects/${name}`),
  },
};

/** Both clicks arrive before the page can disable the button. */
async function doubleClick(label) {
  await eventually(async () => assert(await button(label).isEnabled()));
  await button(label).evaluate((element) => [element.click(), element.click()]);
}

/** Runs `interfere` while the first confirmation is on its way. Returns the confirmations with their statuses. */
async function watchConfirmations(interfere) {
  const sent = [];
  await page.route('**/api/**', async (route) => {
    const request = route.request();
    if (!request.headers()['x-confirm']) return route.fallback();
    const entry = { request };
    if (sent.push(entry) === 1) await interfere();
    const response = await route.fetch();
    await route.fulfill({ response });
    entry.status = response.status();
  });
  return sent;
}

const repeat = (request) =>
  page.request.fetch(request.url(), {
    method: request.method(),
    headers: request.headers(),
    data: request.postData() ?? undefined,
  });

async function reply() {
  if (await field('Make this change anyway').count()) await field('Make this change anyway').check();
  const label = dialog().getByText(/^Type .* to confirm$/);
  if (await label.count())
    await dialog()
      .getByLabel('to confirm')
      .fill((await label.innerText()).slice(5, -11));
}

async function tryKind(kind, name) {
  const { label = 'Save', expected = () => null } = kind;
  const [whileOpen, whileConfirming, afterwards] = shuffled([2, 3, 4, 5]);
  const [first, wanted] = shuffled([6, 7, 8, 9]);
  let others;
  const put = async (n) => {
    await kind.put(name, n);
    await awaitMetadata();
    others = await kind.read(name);
  };
  await kind.create?.(name);
  await open(kind.path(name));
  await kind.start(name);
  await kind.enter?.(first);
  await put(whileOpen);
  const sent = await watchConfirmations(() => put(whileConfirming));

  if (kind.showsOldValue) {
    await doubleClick(label);
    await see('This has changed since you last saw it');
    await reply();
    // The reply was for another value, so it must not count for this one.
    await kind.enter(wanted);
    if (expected(first) !== expected(wanted)) await preview().waitFor({ state: 'detached' });
    assert.deepEqual([sent.length, await kind.read(name)], [0, others]);
  } else {
    await kind.enter?.(wanted);
  }
  // The first click may only fetch the preview.
  await eventually(async () => {
    if (sent.length > 0) return;
    await reply();
    await dialog()
      .locator('footer .primary')
      .evaluate((element) => element.click());
    assert.fail('Nothing has been confirmed yet');
  });
  await eventually(() => assert(sent[0].status));
  assert.deepEqual([sent[0].status, await kind.read(name)], [409, others]);

  await see('the preview was out of date');
  assert(await button(label).isDisabled());
  const cells = (await preview().locator('td code').allInnerTexts()).slice(0, 2);
  if (kind.says) await see(kind.says(wanted));
  else assert.deepEqual(cells, [others, expected(wanted)].filter(Boolean));
  assert.doesNotMatch(await dialog().innerText(), /s3cret|NaN|undefined/);
  await screenshot(name);
  await reply();
  await doubleClick(label);
  await dialog().waitFor({ state: 'detached' });
  await eventually(async () => assert.deepEqual(await kind.read(name), expected(wanted)));
  assert.deepEqual(
    sent.map(({ status }) => status),
    [409, 200],
  );

  // A repetition, as by a proxy, does not undo a later change.
  await put(afterwards);
  assert((await repeat(sent[1].request)).ok());
  assert.deepEqual(await kind.read(name), others);
}

for (const [title, kind] of shuffled(Object.entries(KINDS))) {
  const name = `change-${title.toLowerCase().replace(' ', '-')}`;
  await test(`changes: ${title} with a stale form, a second editor and a double click (SEED=${SEED})`, async () => {
    await tryKind(kind, name);
    await (kind.remove?.(name) ?? api('DELETE', kind.path(name).replace('/settings', '')));
  });
}

await test('changes: a duration needs a unit, and a lower retention names what it deletes', async () => {
  await createTopic('expiring');
  produceOrders('expiring', 1200);
  await open('/topics/expiring/settings');
  await row(/^retention.ms/)
    .getByText('Edit')
    .click();
  assert.equal(await field('Value').inputValue(), '7 d');
  await fill({ Value: '7' });
  await click('Save');
  await see('retention.ms needs a number with a unit');
  await fill({ Value: '7 ms' });
  await click('Save');
  await see('Deletes 1,200 of 1,200 records now');
  await screenshot('retention');
  await checkAccessibility();
  await fill({ Value: '1.5d' });
  await click('Save');
  await see('Deletes 0 of 1,200 records now');
  await confirm('expiring', 'Save');
  await row(/^retention.ms129600000/).waitFor();
  await api('DELETE', '/topics/expiring');
});

await test('changes: a record is sent once, with its header, and the list follows', async () => {
  await createTopic('once');
  await api('POST', '/topics/once/records', { value: { text: 'a' }, headers: [{ key: 'h', value: { text: '1\n2' } }] });
  await open('/topics/once/records');
  await page.locator('tbody tr').click();
  await click('Edit and send');
  await field('Header value').pressSequentially('0');
  const sent = await watchConfirmations(async () => {
    await page.keyboard.press('Escape');
    assert(await button('Cancel').isDisabled());
  });
  await doubleClick('Send');
  await see('Partition 0, offset 0');
  await eventually(() => assert.equal(sent[0].status, 201));
  await Promise.all([repeat(sent[0].request), repeat(sent[0].request)]);
  await click('Close');
  await seeRows(2);
  const { records } = await api('POST', '/topics/once/records/search', {});
  assert.deepEqual(records.map(({ headers }) => headers[0].value.text.replace('0', '')).join(), '1\n2,1\n2');
  await click('Delete records');
  await fill({ Partitions: '0', 'Before offset': '1' });
  await click('Delete');
  await confirm('once');
  await seeRows(1);
  await api('DELETE', '/topics/once');
});

await test('changes: an old schema is not registered again, and an unknown compatibility is not guessed', async () => {
  for (const n of [1, 2]) await register('again', n);
  await page.route('**/registry/config/again*', (route) => route.fulfill({ status: 502, json: { message: 'Broken' } }));
  await open('/schemas/again');
  await see('Broken');
  assert(await button('Change compatibility').isDisabled());
  await click('New version');
  await fill({ Schema: schemaWith(1), References: 'common' });
  await register('again', 3);
  await page.getByLabel('Version', { exact: true }).locator('option[value="3"]').waitFor({ state: 'attached' });
  await click('Register');
  await see('References must be a JSON array');
  await fill({ References: '' });
  await click('Register');
  await see('the schema is version 1');
  await api('DELETE', '/registry/subjects/again');
});

await test('changes: a connector that was deleted meanwhile is not created again', async () => {
  await KINDS.connector.put('gone', 1);
  await open('/connect/gone');
  await click('Edit');
  await api('DELETE', '/connect/connectors/gone');
  await click('Save');
  await see('Someone may have deleted it');
});

await test('changes: a plan belongs to its form, and fewer replicas need a confirmation', async () => {
  await createTopic('shrinking', { replicationFactor: 3 });
  await open('/topics/shrinking');
  await follow('Reassign');
  await choose('Goal', 'manual');
  await click('Propose a plan');
  await row('shrinking').waitFor();
  await choose('Goal', 'drain');
  await see('No plan yet');
  await choose('Goal', 'manual');
  await click('Propose a plan');
  await fill({ 'New replicas of shrinking-0': '2' });
  await click('Run the plan');
  await see('Each record has fewer copies');
  await reply();
  await api('POST', '/reassignments', { partitions: [{ topic: 'shrinking', partition: 0, replicas: [1, 2] }] });
  await eventually(async () => assert.deepEqual((await topicOf('shrinking')).partitions[0].replicas, [1, 2]));
  await doubleClick('Run');
  await see('the preview was out of date');
  await screenshot('fewer-replicas');
  await reply();
  await submit('Run');
  await eventually(async () => assert.deepEqual((await topicOf('shrinking')).partitions[0].replicas, [2]));
  await tab('In progress');
  await api('DELETE', '/topics/shrinking');
});
