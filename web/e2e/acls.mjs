// An administrator works in the console without a login, and the user `ada` in the one with a Kafka login.
import assert from 'node:assert/strict';
import {
  api,
  awaitMetadata,
  button,
  choose,
  click,
  eventually,
  fill,
  open,
  page,
  row,
  screenshot,
  see,
  seeRows,
  submit,
  test,
} from './harness.mjs';

const { SECURED_URL } = process.env;
const asAda = (path) => page.request.get(`${SECURED_URL}/api/v1/clusters/local${path}`);

await test('acls: a user without rights sees nothing, and is told why', async () => {
  await page.goto(`${SECURED_URL}/topics`);
  await fill({ User: 'ada', Password: 'secret' });
  await click('Log in');
  await see('No topics yet');
  await page.goto(`${SECURED_URL}/security`);
  await see('Ask an administrator for the missing ACL.');
  for (const path of ['/acls', '/users', '/quotas', '/reassignments', '/connect/connectors']) {
    const response = await asAda(path);
    assert.equal(response.status(), 403, path);
    assert.doesNotMatch(await response.text(), /Request\(/);
  }
  const { groups, topics, gaps, brokers } = await (await asAda('/overview')).json();
  assert.deepEqual([groups, topics, brokers[0].replicas, gaps.filter(({ denied }) => !denied)], [null, null, null, []]);
  await page.goto(SECURED_URL);
  await see('Your role or ACLs do not let you see');
  assert.equal(await page.locator('.notice:not(.neutral)').count(), 0);
  await screenshot('overview-without-rights');
});

await test('acls: a Streams application may write its output topics', async () => {
  await open('/security');
  await click('Create ACLs');
  await choose('Role', 'streams');
  await fill({ Principal: 'User:app', 'Input topics': 'in', 'Output topics': 'out, more', 'application.id': 'app' });
  await see(/READ TOPIC LITERAL in .*WRITE TOPIC LITERAL out .*WRITE TOPIC LITERAL more /s);
  await screenshot('streams-acls');
});

await test('acls: they are created and deleted, and decide what the user sees', async () => {
  await open('/security');
  await click('Create ACLs');
  await fill({ Principal: 'User:ada', Topic: 'orders', Group: 'billing' });
  await screenshot('create-acls');
  await submit('Create');
  await awaitMetadata();
  await row(/User:adaALLOWREADTOPICorders/).waitFor();
  await row(/User:adaALLOWREADGROUPbilling/).waitFor();
  await screenshot('acls');

  await eventually(async () => {
    const { topics } = await (await asAda('/topics')).json();
    const shown = topics.map(({ name, records, bytes, cleanupPolicy }) => [name, records, bytes, cleanupPolicy]);
    assert.deepEqual(shown, [['orders', '3000', null, null]]);
  });
  await page.goto(`${SECURED_URL}/topics/orders/records`);
  await seeRows(50);
  const { rights } = await (await asAda('/rights?topic=orders')).json();
  assert.deepEqual(rights, ['operate', 'resetOffsets', 'deleteGroups', 'configureGroups', 'configureCluster']);
  // Until a sample lists the group, its rights count as allowed.
  await eventually(async () =>
    assert.equal((await (await asAda('/rights?group=billing')).json()).rights.includes('deleteGroups'), false),
  );
  assert.equal((await button('Delete topic').count()) + (await button('Produce').count()), 0);
  assert.equal((await page.request.delete(`${SECURED_URL}/api/v1/clusters/local/topics/orders`)).status(), 403);

  await open('/security');
  await row('TOPICorders').getByText('Delete').click();
  await submit('Delete');
  await seeRows(1);
  await eventually(async () =>
    assert.deepEqual(
      (await api('GET', '/acls')).acls.map(({ resourceName }) => resourceName),
      ['billing'],
    ),
  );
  await eventually(async () => assert.equal((await asAda('/topics/orders')).status(), 404));
  await page.goto(`${SECURED_URL}/topics`);
  await click('Log out');
  await button('Log in').waitFor();
});
