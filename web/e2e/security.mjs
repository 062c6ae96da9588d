import assert from 'node:assert/strict';
import {
  api,
  awaitMetadata,
  choose,
  click,
  confirm,
  eventually,
  fill,
  open,
  page,
  row,
  see,
  submit,
  test,
} from './harness.mjs';

await test('security: SCRAM users', async () => {
  await open('/security/users');
  await click('Create user');
  await fill({ User: 'billing/app', Password: 'first secret' });
  await submit('Save');
  await awaitMetadata();
  await row('billing/app').waitFor();
  await click('Create user');
  await fill({ User: 'billing/app', Password: 'would replace it' });
  await click('Save');
  await see('exists already');
  await click('Cancel');
  await click('Change password');
  await fill({ Password: 'second secret' });
  await click('Save');
  await confirm('billing/app', 'Save');
  await row(/billing\/app.*SCRAM-SHA-512/).waitFor();
  await click('Delete');
  await confirm('billing/app');
  await see('No SCRAM users yet');
});

await test('security: quotas', async () => {
  await open('/security/quotas');
  await click('Set quota');
  await choose('Applies to', 'user + client-id');
  await fill({ user: 'ada', producer_byte_rate: '1 MiB' });
  await submit('Save');
  await awaitMetadata();
  await row(/user=ada.*1.0 MiB\/s/).waitFor();
  await click('Edit');
  await fill({ producer_byte_rate: '', consumer_byte_rate: '2MiB/s' });
  await submit('Save');
  await awaitMetadata();
  await row('2.0 MiB/s').waitFor();
  await eventually(async () =>
    assert.deepEqual((await api('GET', '/quotas')).quotas[0].values, { consumer_byte_rate: '2097152' }),
  );
  await click('Delete');
  await submit('Delete');
  await see('No quotas yet');
});

await test('security: a cluster without an authorizer, from a mocked response', async () => {
  await page.route('**/local/acls', (route) => route.fulfill({ json: { acls: [], enabled: false } }));
  await open('/security');
  await see('This cluster has no authorizer');
});
