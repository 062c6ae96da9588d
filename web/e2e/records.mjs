import assert from 'node:assert/strict';
import { checkAccessibility } from './axe.mjs';
import {
  api,
  choose,
  click,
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
import { ORDER_COUNT, produceOrders } from './seed.mjs';

const MARKUP = '<img src=x onerror=alert(1)><script>alert(2)</script>';
const LATIN_1 = Buffer.from('caf\xe9 au lait, twice', 'latin1').toString('hex');
const produce = (topic, text, rest = {}) => api('POST', `/topics/${topic}/records`, { value: { text }, ...rest });

await test('records: newest first, more, seek, search and export', async () => {
  await open('/topics/orders/records');
  await seeRows(50);
  await screenshot('records');
  const times = await rows().locator('td:first-child').allInnerTexts();
  assert.deepEqual(times, [...times].sort().reverse());
  await click('Load more');
  await seeRows(100);

  await choose('Start from', 'Offset');
  await fill({ Offset: '17', Partitions: '2' });
  await click('Search');
  await eventually(async () => assert.match(await rows().first().innerText(), /\t2\t\s*17\s/));

  await open(`/topics/orders/records?from=time&time=${Date.now()}`);
  await see('The search starts after the last record');
  await fill({ 'Time (UTC)': '2020-01-01T00:00' });
  await fill({ Contains: '^order-12.$' });
  await field('Regular expression').check();
  await click('Search');
  await seeRows(10);
  assert.match(page.url(), /time=1577836800000/);
  await fill({ Contains: '(' });
  await click('Search');
  await see('not a valid regular expression');

  await open('/topics/orders/records');
  await click('Export');
  const keys = (await downloadBy('Download'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line).key);
  assert.deepEqual([keys.length, new Set(keys).size], [ORDER_COUNT, ORDER_COUNT]);
});

await test('records: produce, exact numbers, resend', async () => {
  await open('/topics/customers/records');
  await click('Produce');
  await click('Add header');
  await fill({
    Key: 'ada',
    Value: '{"id":9223372036854775807,"tags":[],"name":"Ada"}',
    'Header key': 'trace',
    'Header value': 'a1',
  });
  await screenshot('produce');
  await submit('Send');
  await row('ada').click();
  assert.equal(
    await page.locator('dialog pre').last().innerText(),
    '{\n  "id": 9223372036854775807,\n  "tags": [],\n  "name": "Ada"\n}',
  );
  await screenshot('record');
  await checkAccessibility();
  await click('Resend');
  await submit('Send');
  await click('Edit and send');
  await checkAccessibility();
  await submit('Send');
  const { records } = await api('POST', '/topics/customers/records/search', {});
  assert.equal(records.length, 3);
  assert.equal(new Set(records.map(({ key, value, headers }) => JSON.stringify([key, value, headers]))).size, 1);
});

await test('records: produced integers are read as chosen, and sent again unchanged', async () => {
  await api('POST', '/topics', { name: 'counts', partitions: 1 });
  await produce('counts', '', { value: { format: 'hex', text: 'fffffffffffffffb' } });
  await open('/topics/counts/records');
  await choose('Read values as', 'Integer');
  await rows().getByText('-5', { exact: true }).click();
  await click('Edit and send');
  await submit('Send');
  await click('Close');
  await click('Export');
  await choose('Format', 'CSV');
  assert.equal((await downloadBy('Download')).match(/,-5\r$/gm).length, 2);
});

await test('records: filter, columns and end time', async () => {
  await open('/topics/orders/records');
  await fill({ Filter: 'value.id < 30 and value.status = "paid"', Columns: 'value.customer, value.items.sku' });
  await click('Search');
  await seeRows(10);
  assert.match(await row('order-1').innerText(), /\tcustomer-\d+\tSKU-\d+\t/);
  await screenshot('filter');
  await checkAccessibility();
  await fill({ 'Before (UTC)': '2020-01-01T00:00' });
  await click('Search');
  await see('No records');
  await fill({ Filter: 'value.Status = "paid"', 'Before (UTC)': '' });
  await click('Search');
  await see('No scanned record has the field Status');
  await fill({ Filter: 'value.id <' });
  await click('Search');
  await see('The filter is not valid at character 11');
});

await test('records: an export has the visible filter and columns, and says whether it is complete', async () => {
  await api('POST', '/topics', { name: 'many', partitions: 3 });
  produceOrders('many', 33_000);
  await produce('many', '{"id":-1,"status":"paid","note":"007"}');
  const exportCsv = async (max = '') => {
    await click('Export');
    await choose('Format', 'CSV');
    await fill({ 'Maximum number of records': max });
    return (await downloadBy('Download')).trim().split('\r\n');
  };
  await open('/topics/many/records');
  await fill({ Filter: 'value.status = "paid"' });
  const [header, ...lines] = await exportCsv();
  await see('All matching records were exported: 11,001');
  assert.equal(header, 'timestamp,partition,offset,key,id,customer,status,total,items,note');
  assert.equal(new Set(lines).size, 11_001);
  assert.equal(lines.filter((line) => line.endsWith(']",')).length, 11_000);
  assert(lines.some((line) => line.endsWith(",-1,,paid,,,'007")));

  await fill({ Filter: 'value.id = 7 or value.id = 8', Columns: 'value.customer' });
  assert.match(
    (await exportCsv('2')).join('\n'),
    /^timestamp,partition,offset,key,customer(\n\d{4}-.*,customer-\d+){2}$/,
  );
  await see('All matching records were exported: 2');
  assert.equal((await exportCsv('1')).length, 2);
  await see(/The file is incomplete.*More than 1 records match/);
  await click('Cancel');

  await page.route('**/records/search', async (route) => {
    const json = await (await route.fetch()).json();
    await route.fulfill({ json: { ...json, openTransactions: [{ partition: 1, offset: '3', offsets: '5' }] } });
  });
  await exportCsv();
  await see(/The file is incomplete.*An open transaction holds back partition 1 from offset 3/);
  await api('DELETE', '/topics/many');
});

await test('records: an edit changes nothing else, and shown text is found', async () => {
  await api('POST', '/topics', { name: 'people', partitions: 3 });
  const headers = [{ key: 'lines', value: { text: 'a\r\nb' } }];
  const value = '{"name":"\\uae40",\r\n"tags":[1]}';
  for (const partition of [0, 1])
    await eventually(() => produce('people', value, { partition, key: { text: 'k' }, headers }));
  for (const partition of [0, 1]) {
    await open(`/topics/people/records?partitions=${partition}`);
    await row('김').click();
    const shown = await page.locator('dialog pre').last().innerText();
    await click('Edit and send');
    await click('Add header');
    await submit('Send');
    await click('Close');
    await fill({ Contains: shown });
    await click('Search');
    await seeRows(2);
    const search = { partitions: [partition], valueFormat: 'text' };
    const [copy, first] = (await api('POST', '/topics/people/records/search', search)).records;
    assert.deepEqual([copy.value.text, copy.headers[0], copy.headerCount], [value, first.headers[0], 2]);
  }
});

await test('records: a tail shows new records, and ends when the user leaves', async () => {
  await open('/topics/inventory.changes/records?from=tail');
  await page.waitForResponse(/records\/search/);
  await produce('inventory.changes', 'first');
  await row('first').waitFor();
  await click('Stop');
  await produce('inventory.changes', 'second');
  await click('Resume');
  await row('second').waitFor();
  await seeRows(2);
  await tab('Partitions');
  await field('Start from').waitFor({ state: 'detached' }); // a request from before the click may be reported after it
  await assert.rejects(page.waitForRequest(/records\/search/, { timeout: 1500 }));
});

await test('records: hostile, binary and huge contents stay text', async () => {
  await api('POST', '/topics', { name: 'hostile', partitions: 1 });
  await produce('hostile', MARKUP, { key: { text: '=cmd|"/c calc"!A1' }, headers: [{ key: MARKUP, value: null }] });
  await produce('hostile', '', { value: { format: 'hex', text: '00ff10' } });
  await produce('hostile', '', { value: { format: 'hex', text: LATIN_1 } });
  await produce('hostile', `huge${'x'.repeat(500_000)}`);
  await produce('hostile', `${'['.repeat(60)}${']'.repeat(60)}`);
  await open('/topics/hostile/records');
  await row('00ff10').waitFor();
  await row(MARKUP).click();
  await see(MARKUP);
  assert.equal(await page.locator('main img, dialog img').count(), 0);
  await page.keyboard.press('Escape');
  await row('au lait').click();
  await see('not valid UTF-8');
  await checkAccessibility();
  assert.equal(JSON.parse(await downloadBy('Download')).value, Buffer.from(LATIN_1, 'hex').toString('base64'));
  await click('Close');
  await row('huge').click();
  await see('Cut off');
  assert.equal(JSON.parse(await downloadBy('Download')).value.length, 500_004);
  await click('Close');
  await click('Export');
  await choose('Format', 'CSV');
  assert((await downloadBy('Download')).includes(`"'=cmd|""/c calc""!A1"`));
});
