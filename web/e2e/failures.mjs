import assert from 'node:assert/strict';
import { checkAccessibility, checkWidth } from './axe.mjs';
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
  removeMocks,
  row,
  screenshot,
  see,
  seeRows,
  test,
} from './harness.mjs';

await test('failures: a broker is killed while the page is open', async () => {
  const { quorum } = await api('GET', '/brokers');
  const victim = (quorum.leader % 3) + 1;
  await api('POST', '/topics', { name: 'strict', partitions: 1, configs: { 'min.insync.replicas': '3' } });
  await page.setViewportSize({ width: 1024, height: 768 });
  await open('/');
  await see('3 / 3');
  process.kill(Number(process.env.NODE_PIDS.split(' ')[victim - 1]), 'SIGKILL');
  await see('Brokers down: 1');
  await see('Under-replicated partitions');
  await row(new RegExp(`Broker ${victim}Down`)).waitFor();
  await see('Partitions that reject writes');
  const otherNotices = page
    .locator('.notice')
    .filter({ hasNotText: /Brokers down|Disks over 90% full|User:ada|ordres/ });
  await eventually(async () => assert.deepEqual(await otherNotices.allInnerTexts(), []));
  await screenshot('overview-problems');
  await checkWidth();
  await checkAccessibility();
  await awaitMetadata();
  await open('/reassignment/leaders');
  await click('Preview');
  await row('Out of sync').waitFor();
  await screenshot('election-problems');
  await open('/topics/strict/partitions');
  await row('Rejects writes').waitFor();
  await screenshot('partitions-problems');
  for (const path of ['/brokers', '/groups', '/groups/billing']) {
    await open(path);
    await see(`Broker ${victim} is down`);
    await screenshot(`problems${path.replaceAll('/', '-')}`);
    await checkWidth();
  }
  await open('/topics?unhealthy=1');
  await row(/orders6 under-replicated/).waitFor();
  await see(`Broker ${victim} is down`);
  await screenshot('topics-problems');
  await checkWidth();
  await checkAccessibility();
  await open('/topics/orders/records');
  await seeRows(50);
});

await test('failures: a dead broker is not given replicas silently, and is unregistered once it has none', async () => {
  const { brokers } = await api('GET', '/brokers');
  const victim = brokers.find(({ alive }) => !alive).id;
  const alive = brokers.map(({ id }) => id).filter((id) => id !== victim);
  await api('POST', '/topics', { name: 'late', partitions: 1, replicationFactor: 1 });
  await open('/reassignment/plan#late');
  await choose('Goal', 'manual');
  await click('Propose a plan');
  await fill({ 'New replicas of late-0': String(victim) });
  await click('Run the plan');
  await see(`Broker ${victim} is down, so the move does not finish`);

  await open(`/brokers/${victim}`);
  await click('Unregister');
  await see(/still has [\d,]+ replicas/);
  const partitions = [];
  for (const { name: topic } of (await api('GET', '/topics')).topics) {
    const all = (await api('GET', `/topics/${topic}`)).partitions;
    if (all.some(({ leader }) => leader === null)) await api('DELETE', `/topics/${topic}`);
    else if (topic === 'strict') await api('DELETE', '/topics/strict');
    else partitions.push(...all.map(({ partition }) => ({ topic, partition, replicas: alive })));
  }
  await api('POST', '/reassignments', { partitions, drainedBroker: victim });
  await eventually(async () => assert.equal((await api('GET', `/brokers/${victim}`)).broker.replicas, 0));
  await page.reload();
  await see('This broker is marked as drained');
  await click('Unregister');
  await confirm(String(victim), 'Unregister');
  await open('/');
  await see('2 / 2');
  assert.doesNotMatch(await page.locator('main').innerText(), /Brokers down/);
});

await test('failures: the console stops responding, and comes back', async () => {
  await open('/topics');
  await row('orders').waitFor();
  await page.route('**/api/**', (route) => route.abort());
  await see('The data below may be out of date.');
  await row('orders').waitFor();
  await removeMocks();
  await page.getByRole('alert').waitFor({ state: 'detached' });
});
