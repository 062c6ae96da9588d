import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { api, choose, click, eventually, field, follow, open, page, row, rows } from './harness.mjs';
import { screenshot, see, submit, tab, test } from './harness.mjs';

const { DOHLE, BOOTSTRAP, SASL_BOOTSTRAP, WORK } = process.env;

/** Runs a tool until `check` ends. */
async function withClient(command, settings, check) {
  const file = `${WORK}/${command[0]}.properties`;
  writeFileSync(file, settings.join('\n'));
  const client = spawn(DOHLE, [...command, '--command-config', file], { stdio: 'ignore' });
  try {
    await check();
  } finally {
    client.kill('SIGKILL');
  }
}

await test('flow: the map and its table show the writer and the reader of a topic', async () => {
  await open('/flow');
  await choose('Selected', 'shipments');
  await follow('Open shipments');
  await page.locator('.flow-box[aria-current=true]', { hasText: 'shipments' }).waitFor();
  await page.locator('.flow-box[data-kind=group]', { hasText: 'shop' }).waitFor();
  await screenshot('flow');
  await field('Show as a table').press('Space');
  await row(/ProducerWritesshipments[1-9]/).waitFor();
  await row(/shopGroupReadsshipments[1-9]/).waitFor();
  await click('Delete topic');
  await see(/Last written .* by console-producer/);
  await see('Groups and connectors: shop');
  await see('The brokers have been watching since');
});

/** Service N reads one or two earlier topics, and writes topic N. */
function generatedEdges(topics) {
  const edge = (service, topic, use) => {
    const application = { kind: 'group', name: `service-${service}`, principal: '', address: '' };
    const guess = use === 'write' && service % 5 === 0;
    const counts = { bytes: 1, bytesPerSecond: 700 * topic, lag: use === 'read' ? String(service % 3) : null };
    const error = use === 'write' && service === 7 ? 'INVALID_RECORD' : null;
    const kind = use === 'read' ? 'group' : 'producer';
    return {
      ...application,
      ...counts,
      kind,
      application,
      guess,
      topic: `topic-${topic}`,
      internal: false,
      use,
      error,
    };
  };
  return Array.from({ length: topics }, (_, n) => [
    edge(n, n, 'write'),
    ...(n >= 4 ? [edge(n, Math.floor(n / 3) - 1, 'read')] : []),
    ...(n >= 4 && n % 4 === 1 ? [edge(n, (n * 7) % 5, 'read')] : []),
  ]).flat();
}

/** Counts the boxes and labels that an arrow runs over, apart from its own label. */
function countCrossings(svg) {
  const areas = (selector) => [...svg.querySelectorAll(selector)].map((element) => element.getBBox());
  const [boxes, labels] = [areas('foreignObject'), areas(':scope > g > rect')];
  return [...svg.querySelectorAll('.flow-arrow')].flatMap((path, index) => {
    const points = Array.from({ length: 100 }, (_, step) =>
      path.getPointAtLength((path.getTotalLength() * step) / 100),
    );
    return [...boxes, ...labels.toSpliced(index, 1)].filter(({ x, y, width, height }) =>
      points.some((point) => point.x > x + 1 && point.x < x + width - 1 && point.y > y && point.y < y + height),
    );
  }).length;
}

function boxesOutOfView(frame) {
  const { left, right, top, bottom } = frame.getBoundingClientRect();
  const isInside = (box) => box.left >= left && box.right <= right && box.top >= top && box.bottom <= bottom;
  return [...frame.querySelectorAll('.flow-box')]
    .filter((box) => !isInside(box.getBoundingClientRect()))
    .map((box) => box.querySelector('strong').textContent);
}

for (const topics of [12, 50]) {
  await test(`flow: a map of ${topics} topics opens on one, has clear labels, and keeps its selection`, async () => {
    const json = { edges: generatedEdges(topics), coverage: { watchingSince: null, omitted: 0, gaps: [] } };
    await page.route('**/clusters/local/flow', (route) => route.fulfill({ json }));
    await open('/flow');
    const map = page.locator('.flow-map > svg');
    const related = (relation) => page.locator(`.flow-box[data-relation=${relation}] strong`).allInnerTexts();
    const selected = page.locator('.flow-box[aria-pressed=true]');
    await selected.getByText('topic-7').waitFor(); // the one with an error
    assert.deepEqual(await related('unrelated'), []);
    assert.equal(await page.locator('.flow-box[data-kind=topic]').count(), 1);
    assert.deepEqual(await page.locator('.flow-map').evaluate(boxesOutOfView), []);
    await screenshot(`flow-${topics}-opened`);

    await choose('Show', 'Everything');
    await eventually(async () => assert.equal(await page.locator('.flow-box[data-kind=topic]').count(), topics));
    assert.equal(await map.evaluate(countCrossings), 0);
    assert.equal(await page.locator('.flow-box[data-guess=true]').count(), Math.ceil(topics / 5));
    await page.locator('.flow-box').getByText('service-6', { exact: true }).click();
    await page.reload();
    await selected.getByText('service-6').waitFor();
    assert.deepEqual(await related('upstream'), ['service-1', 'topic-1']);
    assert.equal((await related('downstream')).length, topics === 12 ? 1 : 7);
    await screenshot(`flow-${topics}`);
    const { width } = await map.boundingBox();
    await click('Zoom in');
    assert((await map.boundingBox()).width > width);
    await click('Reset zoom');
    assert((await selected.boundingBox()).height > 40);

    await choose('Show', 'Upstream and downstream');
    await eventually(async () => assert.deepEqual(await related('unrelated'), []));
    assert(!(await page.locator('.flow-map').evaluate(boxesOutOfView)).includes('service-6'));
    await screenshot(`flow-${topics}-focused`);
  });
}

await test('flow: a flooding producer is one click from the overview', async () => {
  await api('POST', '/topics', { name: 'flooded', partitions: 1, replicationFactor: 1 });
  const load = ['--topic', 'flooded', '--num-records', '1000', '--record-size', '50000', '--throughput', '10'];
  await withClient(['producer-perf-test', '--bootstrap-server', BOOTSTRAP, ...load], ['client.id=<b>x'], async () => {
    await open('/');
    await follow('Clients');
    const busiest = rows().filter({ hasNotText: 'Keeps failing' }).first();
    await eventually(async () => assert.match(await busiest.innerText(), /<b>x.*Writes.*flooded/s));
    await screenshot('clients');
  });
  await api('DELETE', '/topics/flooded');
});

await test('flow: a denied consumer is one click from the overview', async () => {
  const settings = [
    'client.id=forgotten',
    'security.protocol=SASL_PLAINTEXT',
    'sasl.mechanism=PLAIN',
    'sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="ada" password="secret";',
  ];
  const consumer = [
    'console-consumer',
    '--bootstrap-server',
    SASL_BOOTSTRAP,
    '--topic',
    'payments',
    '--partition',
    '0',
  ];
  await withClient(consumer, settings, async () => {
    await open('/');
    await page.locator('.notice', { hasText: 'forgotten (User:ada)' }).getByText('Show all').click();
    await row(/forgotten.*User:ada.*AUTHORIZATION_FAILED.*Keeps failing/).waitFor();
    await screenshot('denied-client');
  });
});

await test('flow: the overview names a missing topic that librdkafka looks up', async () => {
  spawnSync('kcat', ['-L', '-b', BOOTSTRAP, '-t', 'ordres', '-X', 'allow.auto.create.topics=false']);
  await open('/');
  await page.locator('.notice', { hasText: 'topics that do not exist' }).getByText('ordres').click();
  await row(/ordres.*The topic does not exist/).waitFor();
});

await test('flow: a topic shows changes without their envelope, its ACLs and its validation', async () => {
  await api('POST', '/topics', { name: 'cdc.users', partitions: 1 });
  const change = '{"before":{"id":1,"n":2},"after":{"id":1,"n":9007199254740993},"source":{},"op":"u"}';
  const text = `{"schema":{"type":"struct"},"payload":${change}}`;
  await api('POST', '/topics/cdc.users/records', { value: { format: 'json', text } });
  const rule = { principal: 'User:cdc', host: '*', operation: 'READ', permission: 'ALLOW', resourceType: 'TOPIC' };
  const acls = ['PREFIXED', 'LITERAL'].map((patternType) => ({ ...rule, resourceName: 'cdc.', patternType }));
  await api('POST', '/acls', { acls });

  await open('/topics/cdc.users/records');
  await row('Updated n: 2 → 9007199254740993, id: 1').click();
  assert.equal(await page.locator('dialog ins').innerText(), '9007199254740993');
  await screenshot('change');
  await click('Close');
  await tab('ACLs');
  await row(/User:cdc.*PREFIXED/).waitFor();
  assert.equal(await rows().filter({ hasText: 'User:cdc' }).count(), 1);
  await api('POST', '/acls/delete', { acls });
  await tab('Validation');
  await click('Change validation');
  await choose('Invalid records', 'count');
  await submit('Save');
  await see('Store and count');
  await api('DELETE', '/topics/cdc.users');
});
