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
  await page.locator('.flow-box', { hasText: 'shipments' }).click();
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
