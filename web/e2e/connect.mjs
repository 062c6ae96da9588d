import assert from 'node:assert/strict';
import {
  api,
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
  submit,
  tab,
  test,
} from './harness.mjs';
import { writeFileSync } from 'node:fs';

const { WORK } = process.env;
const PACKAGE = 'org.apache.kafka.connect.file';
const seeState = (state) => page.locator('.page-header').getByText(state).waitFor();

await test('connect: create by form, pause, edit, offsets, delete', async () => {
  writeFileSync(`${WORK}/lines.txt`, 'one\ntwo\n');
  await open('/connect');
  await click('Create connector');
  await fill({ Name: 'lines' });
  await choose('Plug-in', `${PACKAGE}.FileStreamSourceConnector`);
  await fill({ 'value.converter': 'io.confluent.connect.avro.AvroConverter' });
  await field('value.converter.schema.registry.url *').waitFor();
  await fill({ 'value.converter': '' });
  await page.getByLabel(/^file/).fill(`${WORK}/lines.txt`);
  await page.getByLabel(/^topic( \*)?$/).fill('inventory.changes');
  await page.locator('summary').click();
  await page.getByLabel(/^tasks.max( \*)?$/).fill('many');
  await click('Save');
  await see(/tasks.max: /);
  await screenshot('create-connector');
  await page.getByLabel(/^tasks.max( \*)?$/).fill('1');
  await submit('Save');
  await row('RUNNING').waitFor();
  await screenshot('connector');
  // The buttons are disabled from a moment after a click until its response.
  await Promise.all([page.waitForResponse(/\/tasks\/0\/restart$/), click('Restart task')]);
  await click('Pause');
  await seeState('PAUSED');
  await click('Resume');
  await seeState('RUNNING');

  await click('Edit');
  await field('Edit as JSON').check();
  await fill({ Settings: (await field('Settings').inputValue()).replace('{', '{"batch.size": 77,') });
  await submit('Save');
  await tab('Settings');
  await see('"batch.size": "77"');

  await tab('Offsets');
  await see('"position": 8');
  await click('Stop');
  await click('Edit offsets');
  await fill({
    Offsets: (await field('Offsets').inputValue()).replace('"position": 8', '"position": 9007199254740993'),
  });
  await click('Save');
  await confirm('lines', 'Save');
  await see('"position": 9007199254740993');
  await click('Reset offsets');
  await confirm('lines', 'Reset');
  await see('"offsets": []');
  await click('Delete connector');
  await confirm('lines');
  await see('No connectors yet');
});

await test('connect: a form shows what a first use needs', async () => {
  const needs = {
    'io.confluent.connect.jdbc.JdbcSourceConnector': [
      'connection.user',
      'connection.password',
      'table.whitelist',
      'topic.prefix',
    ],
    'io.debezium.connector.postgresql.PostgresConnector': ['database.password', 'table.include.list', 'topic.prefix'],
    'io.confluent.connect.jdbc.JdbcSinkConnector': ['topics', 'errors.tolerance', 'errors.deadletterqueue.topic.name'],
  };
  await open('/connect');
  await click('Create connector');
  for (const [plugin, names] of Object.entries(needs)) {
    await choose('Plug-in', plugin);
    for (const name of names) await field(name).waitFor();
  }
});

await test('connect: pasted from the REST API; an emptied password field keeps the password', async () => {
  const config = {
    'connector.class': `${PACKAGE}.FileStreamSinkConnector`,
    topics: 'customers',
    file: `${WORK}/pasted.txt`,
    'my.passwd': 's3cret',
  };
  await open('/connect');
  await click('Create connector');
  await field('Edit as JSON').check();
  await fill({ Settings: JSON.stringify({ name: 'pasted', config, tasks: [], type: null }) });
  await submit('Save');
  await click('Edit');
  assert.equal(await field('my.passwd').inputValue(), '');
  for (const text of ['typed', '']) await fill({ 'my.passwd': text });
  await screenshot('edit-connector');
  await submit('Save');
  assert.equal((await api('GET', '/connect/connectors/pasted')).config['my.passwd'], '[hidden]');
  await api('DELETE', '/connect/connectors/pasted');
});

await test('connect: a failure leads from the overview to its cause, then to dead letters', async () => {
  await api('POST', '/topics', { name: 'letters', partitions: 1 });
  await api('POST', '/topics/letters/records', { value: { text: 'not JSON' } });
  const config = {
    'connector.class': `${PACKAGE}.FileStreamSinkConnector`,
    topics: 'letters',
    file: `${WORK}/out.txt`,
  };
  await api('POST', '/connect/connectors', { name: 'archive', config });
  await open('/');
  await follow('archive');
  await see('Task 0');
  await screenshot('connector-failed');
  const tolerant = { 'errors.tolerance': 'all', 'errors.deadletterqueue.topic.name': 'dead' };
  await api('POST', '/topics', { name: 'dead', partitions: 1 });
  await api('PUT', '/connect/connectors/archive/config', { ...config, ...tolerant });
  await click('Restart');
  // A restart between the write of the dead letter and the commit of its offset writes it again.
  await eventually(async () => assert.match((await api('GET', '/topics/dead')).topic.records, /^[12]$/));
  await tab('Dead letters');
  await row('not JSON').waitFor();
  await open('/connect');
  await row(/archive.*RUNNING/).waitFor();
  await screenshot('connect');
  await open('/');
  await see('Connectors that have recently skipped records: 1');
  await api('DELETE', '/connect/connectors/archive');
});
