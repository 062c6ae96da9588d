import assert from 'node:assert/strict';
import {
  api,
  choose,
  click,
  confirm,
  field,
  fill,
  follow,
  open,
  page,
  row,
  screenshot,
  see,
  seeRows,
  tab,
  test,
} from './harness.mjs';
import { commitZero, startStreamsApplication } from './seed.mjs';

await test('groups: lag, members and owners', async () => {
  await open('/groups');
  await row(/billing.*3,000/).waitFor();
  await row(/shop.*Stable/).waitFor();
  await screenshot('groups');
  await field('Hide idle').check();
  await row('billing').waitFor({ state: 'detached' });
  await follow('shop');
  await row('console-consumer').waitFor();
  await screenshot('group');
  await tab('Members');
  await see('shipments: 0, 1, 2');
  await tab('Settings');
  await see('consumer.session.timeout.ms');
  await click('Reset offsets');
  await see('it has members');
});

await test('groups: reset with a preview, and delete, under a hostile name', async () => {
  const name = '<b>a/b</b> %2F?#& 그룹';
  await commitZero(name, 'payments', 3);
  await open('/groups');
  await follow(name);
  await page.reload();
  assert.equal(await page.locator('h1').innerText(), name);
  await click('Reset offsets');
  await choose('Reset to', 'Offset');
  await fill({ Offset: '7', Partitions: '0, 2' });
  await seeRows(2);
  await screenshot('reset');
  await confirm(name, 'Reset');
  await see('786');
  const { offsets } = await api('GET', `/groups/${encodeURIComponent(name)}`);
  assert.deepEqual(
    offsets.map(({ committed }) => committed),
    ['7', '0', '7'],
  );
  await click('Delete group');
  await confirm(name);
  await row('billing').waitFor();
  await row(name).waitFor({ state: 'detached' });
});

await test('groups: a batch mark is shown and removed', async () => {
  await open('/groups/billing');
  await click('Mark group');
  await choose('Kind of group', 'Batch');
  await fill({ 'Maximum lag': '3' });
  await click('Save');
  await see('Maximum lag needs a number with a unit');
  await fill({ 'Maximum lag': '3h' });
  await page.getByText('needs a number with a unit').waitFor({ state: 'detached' });
  await screenshot('mark-group');
  await click('Save');
  await see(/Batch, up to 3/);
  await click('Mark group');
  await choose('Kind of group', 'Continuous');
  await click('Save');
  await page.getByText(/Batch, up to/).waitFor({ state: 'detached' });
});

await test('groups: tasks and topology of a Streams group', async () => {
  const application = await startStreamsApplication();
  try {
    await open('/groups');
    await row(/words.*streams.*Stable/i).waitFor();
    await open('/groups/words/members');
    await see('0_0, 1_0');
    await tab('Topology');
    for (const name of ['streams-plaintext-input', 'Sub-topology 1', /-repartition$/, /-changelog$/]) await see(name);
    await screenshot('streams-topology');
    await open('/topics/streams-plaintext-input/flow');
    await page.locator('.flow-box[data-kind=streams]', { hasText: 'words' }).waitFor();
  } finally {
    application.kill('SIGKILL');
  }
});

await test('groups: an offset outside the log is marked, and deleted', async () => {
  const offsets = [{ topic: 'payments', partition: 0, offset: '99999' }];
  await api('PUT', '/groups/ahead/offsets', { offsets });
  await open('/groups/ahead');
  await row('Beyond the end').waitFor();
  await commitZero('ahead', 'customers', 1);
  await row('customers').waitFor();
  await click('Delete offsets');
  await choose('Topic', 'payments');
  await screenshot('delete-offsets');
  await confirm('ahead');
  await row('payments').waitFor({ state: 'detached' });
  await row('customers').waitFor();
  await api('DELETE', '/groups/ahead');
});

// A broker has the processors only with a topology description plug-in.
await test('groups: the processors of a topology, from a mocked response', async () => {
  const shop = await api('GET', '/groups/shop');
  const members = shop.members.map((member) => ({ ...member, activeTasks: ['0_0', '1_0'] }));
  const part = {
    sourceTopics: [],
    repartitionSourceTopics: [],
    repartitionSinkTopics: [],
    changelogTopics: [],
    nodes: [],
  };
  const node = { sourceTopics: [], sinkTopic: null, stores: [], successors: [] };
  const nodes = [
    { ...node, name: 'SOURCE-1', sourceTopics: ['by-customer'], successors: ['AGGREGATE-2'] },
    { ...node, name: 'AGGREGATE-2', stores: ['totals'], successors: ['SINK-3'] },
    { ...node, name: 'SINK-3', sinkTopic: 'customers' },
  ];
  const subtopologies = [
    { ...part, id: '0', sourceTopics: ['orders', 'payments'], repartitionSinkTopics: ['by-customer'] },
    { ...part, id: '1', nodes },
  ];
  const group = { ...shop.group, type: 'streams' };
  await page.route('**/local/groups/app', (route) => route.fulfill({ json: { ...shop, group, members } }));
  await page.route('**/local/groups/app/topology', (route) => route.fulfill({ json: { subtopologies } }));
  await open('/groups/app/members');
  await see('0_0, 1_0');
  await tab('Topology');
  await see('AGGREGATE-2');
  assert.equal(await page.locator('.topology polyline').count(), 8);
  await screenshot('topology');
  await page.locator('.topology').getByText('orders').click();
  await see('sum of end offsets');
});
