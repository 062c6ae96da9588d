import assert from 'node:assert/strict';
import {
  api,
  awaitMetadata,
  choose,
  click,
  confirm,
  downloadBy,
  eventually,
  field,
  fill,
  open,
  page,
  row,
  rows,
  screenshot,
  see,
  seeRows,
  submit,
  tab,
  test,
} from './harness.mjs';
import { produceOrders } from './seed.mjs';

await test('topics: search, sort, balance and CSV', async () => {
  await open('/topics');
  await row(/orders.*3,000.*delete7 days/).waitFor();
  await screenshot('topics');
  await click('Partitions');
  assert.match(await rows().first().innerText(), /orders/);
  assert.match(await downloadBy('Download CSV'), /^orders,6,[13],3000,/m);
  await fill({ 'Search topics': 'pay' });
  await field('Show balance').check();
  await page.reload();
  await seeRows(1);
  await row(/payments.*100%/).waitFor();
});

await test('topics: summary, partitions and groups', async () => {
  await open('/topics/orders');
  await see('sum of end offsets 3,000');
  await screenshot('topic');
  await tab('Partitions');
  await seeRows(6);
  await screenshot('partitions');
  await tab('Groups');
  await row(/billing.*3,000/).waitFor();
  await open('/topics/absent');
  await see('There is no such topic');
});

await test('topics: create, edit, add partitions, delete records, delete', async () => {
  await open('/topics');
  await click('Create topic');
  await fill({ Name: 'orders', Partitions: '2', 'Other settings': 'max.message.bytes = 2 MiB' });
  await choose('Retention', '30 days');
  await click('Create');
  await see('already exists');
  await screenshot('create-topic');
  await fill({ Name: 'scratch' });
  await submit('Create');
  await tab('Settings');
  await row(/max.message.bytes2097152 2.0 MiB/).waitFor();
  assert.match(
    await row(/^retention.ms/)
      .locator('.description')
      .innerText(),
    /segment/,
  );
  await screenshot('settings');
  await row(/^retention.ms.*30 days/)
    .getByText('Edit')
    .click();
  await fill({ Value: '9007199254740993 ms' });
  await submit('Save');
  await awaitMetadata();
  await row(/^retention.ms9007199254740993/)
    .getByText('Reset')
    .click();
  await confirm('scratch', 'Reset');
  await row(/^retention.ms.*7 days/).waitFor();

  await click('Add partitions');
  await fill({ 'New total of partitions': '3' });
  await click('Save');
  await confirm('scratch', 'Save');
  produceOrders('scratch', 30);
  await click('Delete records');
  await field('All partitions').check();
  await field('All records').check();
  await click('Delete');
  await see('Deletes 30 of 30 records');
  await screenshot('delete-records');
  await confirm('scratch');
  await tab('Partitions');
  await seeRows(3);
  const { topic, sumOfEndOffsets } = await api('GET', '/topics/scratch');
  assert.deepEqual([topic.records, sumOfEndOffsets], ['0', '30']);
  await click('Delete topic');
  await confirm('scratch');
  await row('orders').waitFor();
  await row('scratch').waitFor({ state: 'detached' });
});

await test('topics: bulk actions report each failure', async () => {
  await api('POST', '/topics', { name: 'bulk-a', partitions: 1 });
  await api('POST', '/topics', { name: 'bulk-b', partitions: 3 });
  await open('/topics?q=bulk');
  await seeRows(2);
  await field('Select all').check();
  await click('Add partitions');
  await fill({ 'New total of partitions': '2' });
  await click('Save');
  await see(/1 of 2 failed:\s+bulk-b/);
  await fill({ 'New total of partitions': '4' });
  await click('Save');
  await confirm('bulk-a +1', 'Save');
  await row(/bulk-a4/).waitFor();
  await click('Change settings');
  await fill({ Settings: 'retention.ms=1234567ms' });
  await click('Save');
  await confirm('bulk-a +1', 'Save');
  await eventually(async () => assert.match(JSON.stringify(await api('GET', '/topics/bulk-b/configs')), /1234567/));
  await click('Delete topic');
  await confirm('bulk-a +1');
  await see('Nothing matches');
});

await test('topics: a list of 10,000 renders one page and sorts exactly', async () => {
  const [template] = (await api('GET', '/topics')).topics;
  const topics = Array.from({ length: 10_000 }, (_, index) => ({
    ...template,
    internal: false,
    name: `topic-${index}`,
    records: String(2n ** 62n + BigInt(index)),
  }));
  const body = JSON.stringify({ topics, gaps: [] });
  await page.route('**/local/topics', (route) => route.fulfill({ body, contentType: 'application/json' }));
  await open('/topics');
  await see('1–50 of 10,000');
  await click('Records');
  assert.match(await rows().first().innerText(), /topic-9999.*4,611,686,018,427,397,903/s);
  await click('Next');
  await row('topic-9949').waitFor();
});
