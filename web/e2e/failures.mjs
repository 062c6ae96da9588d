import assert from 'node:assert/strict';
import { checkAccessibility, checkWidth } from './axe.mjs';
import {
  api,
  awaitMetadata,
  click,
  eventually,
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

await test('failures: the console stops responding, and comes back', async () => {
  await open('/topics');
  await row('orders').waitFor();
  await page.route('**/api/**', (route) => route.abort());
  await see('The data below may be out of date.');
  await row('orders').waitFor();
  await removeMocks();
  await page.getByRole('alert').waitFor({ state: 'detached' });
});
