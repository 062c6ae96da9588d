// Every screen with 200 topics and long names, at the width of a laptop and of a phone. The languages take turns.
/* global document, innerWidth, requestAnimationFrame -- in functions that run in the browser */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { api, click, eventually, follow, open, page, screenshot, test } from './harness.mjs';
import { commitZero } from './seed.mjs';

const { DOHLE, BOOTSTRAP, WORK } = process.env;
const LAPTOP = { width: 1280, height: 800 };
const PHONE = { width: 390, height: 844 };
const TOPIC = `a.production.eu_central.${'customer_order_fulfillment_events.'.repeat(6)}v12`;
const TOPICS = [TOPIC, ...Array.from({ length: 199 }, (_, n) => `team${n % 9}.${'inventory.'.repeat(n % 7)}t${n}`)];
const GROUP = `가맹점-정산-${'주문배송상태변경알림서비스'.repeat(6)}`;
const NAME = `결제_${'settlement_archive_'.repeat(6)}보관`;
const PRINCIPAL = `User:CN=${'orderfulfillmentservice.'.repeat(4)}example.com,OU=플랫폼개발팀,O=Example,L=Seoul,C=KR`;
const RULE = { host: '*', operation: 'DESCRIBE_CONFIGS', permission: 'ALLOW', resourceType: 'TOPIC' };
const ACLS = [{ ...RULE, principal: PRINCIPAL, resourceName: TOPIC, patternType: 'PREFIXED' }];
const [group, name] = [GROUP, NAME].map(encodeURIComponent);

const TOPIC_TABS = ['', 'partitions', 'groups', 'clients', 'flow', 'acls', 'validation', 'settings'];
const SCREENS = [
  ...['', 'flow', 'clients', 'brokers', 'brokers/defaults', 'brokers/1', 'brokers/1/topics', 'brokers/1/settings'],
  ...['topics', 'topics?balance=1', ...TOPIC_TABS.map((tab) => `topics/${TOPIC}/${tab}`)],
  `topics/${TOPIC}/records?from=time&time=0&columns=value.주소`,
  ...['groups', `groups/${group}`, 'groups/shop/members'],
  ...['reassignment', 'reassignment/balancer', 'reassignment/plan', 'reassignment/leaders'],
  ...['connect', `connect/${name}`, `connect/${name}/settings`, `connect/${name}/offsets`],
  ...['schemas', `schemas/${name}`, 'security', 'security/users', 'security/quotas'],
];

function configure(...options) {
  const { status, stderr } = spawnSync(DOHLE, ['configs', '--bootstrap-server', BOOTSTRAP, '--alter', ...options]);
  assert.equal(status, 0, String(stderr));
}
const USER = ['--entity-type', 'users', '--entity-name', NAME];

async function forEachTopic(change) {
  for (let start = 0; start < TOPICS.length; start += 25)
    await Promise.all(TOPICS.slice(start, start + 25).map(change));
}

/** Runs in the browser. The map and texts such as a schema scroll by design. */
function findLayoutFaults() {
  const root = [...document.querySelectorAll('body, dialog[open]')].at(-1);
  const faults = [];
  for (const element of [document.documentElement, root, ...root.querySelectorAll('.table, .card')]) {
    const excess = element.scrollWidth - element.clientWidth;
    if (excess > 0) faults.push(`${element.tagName}.${element.className} overflows by ${excess} pixels`);
  }
  for (const control of root.querySelectorAll('button, select, input, .tabs a')) {
    const { left, right } = control.getBoundingClientRect();
    const frame = (control.closest('.card, dialog') ?? document.documentElement).getBoundingClientRect();
    if (control.checkVisibility() && !control.closest('.flow-map') && (left < frame.left || right > frame.right + 1))
      faults.push(`out of view: ${control.outerHTML.slice(0, 120)}`);
  }
  if (innerWidth < 700 && document.querySelector('main').clientWidth < 0.95 * innerWidth) faults.push('narrow content');
  return [...faults, ...(root.innerText.match(/.{0,30}(\bNaN\b|\bundefined\b|\[object |Invalid Date)/g) ?? [])];
}

async function checkLayout(label) {
  const faults = [];
  for (const viewport of [PHONE, LAPTOP]) {
    await page.setViewportSize(viewport);
    // Charts and the map follow a new size within a few frames.
    await page.evaluate(async () => {
      for (let frame = 0; frame < 4; frame++) await new Promise(requestAnimationFrame);
    });
    await screenshot(`layout-${viewport.width}-${label}`);
    faults.push(...(await page.evaluate(findLayoutFaults)).map((fault) => `${viewport.width}: ${fault}`));
  }
  assert.deepEqual(faults, []);
}

async function openLoaded(path) {
  await open(`/${path}`);
  await page.locator('main .card').first().waitFor();
  await page.locator('.loading').first().waitFor({ state: 'detached' });
  if (path.includes('/records')) await page.locator('tbody tr').first().waitFor();
}

const setLanguage = (language) => page.locator('.preferences select').first().selectOption(language);

await test('layout: a large cluster with long names', async () => {
  await forEachTopic((name) => api('POST', '/topics', { name, partitions: 1, replicationFactor: 1 }));
  const text = JSON.stringify({ 주소: '서울특별시 중구 세종대로 110 '.repeat(9), id: NAME });
  const record = { key: { text: NAME }, value: { text }, headers: [{ key: NAME, value: { text: GROUP } }] };
  await eventually(() => api('POST', `/topics/${TOPIC}/records`, record));
  await commitZero(GROUP, TOPIC, 1);
  const config = { 'connector.class': 'FileStreamSink', topics: TOPIC, file: `${WORK}/layout.txt` };
  await api('POST', '/connect/connectors', { name: NAME, config });
  await api('POST', `/registry/subjects/${name}/versions`, { schema: '{"type":"fixed","name":"L","size":1}' });
  await api('POST', '/acls', { acls: ACLS });
  configure(...USER, '--add-config', 'SCRAM-SHA-256=[password=secret]');
  configure(...USER, '--add-config', 'producer_byte_rate=1048576');
  await openLoaded('');
});

for (const [index, path] of SCREENS.entries()) {
  const label = path.replace(TOPIC, 'T').replace(group, 'G').replace(name, 'N').replace(/\W+/g, '-');
  await test(`layout: /${label}`, async () => {
    await openLoaded(path);
    await setLanguage(index % 2 ? 'ko' : 'en');
    await checkLayout(label);
  });
}

for (const [path, label] of [
  ['topics', 'Create topic'],
  [`topics/${TOPIC}`, 'Delete topic'],
  [`topics/${TOPIC}/records`, 'Produce'],
  [`topics/${TOPIC}/records`, 'Export'],
  [`topics/${TOPIC}/records`, '0'],
  [`groups/${group}`, 'Reset offsets'],
  [`connect/${name}`, 'Edit'],
  ['security', 'Create ACLs'],
]) {
  await test(`layout: the dialog ${label}`, async () => {
    await openLoaded(path);
    await setLanguage('en');
    await click(label);
    await page.locator('dialog[open]').waitFor();
    await page.locator('.loading').first().waitFor({ state: 'detached' });
    await checkLayout(`dialog-${label}`);
  });
}

await test('layout: the menu of a phone leads to each section', async () => {
  await page.setViewportSize(PHONE);
  await openLoaded('');
  await click('Menu');
  await follow('Groups');
  await page.getByRole('heading', { name: 'Groups' }).waitFor();
  await page.locator('.sidebar nav').waitFor({ state: 'hidden' });
});
await page.setViewportSize(LAPTOP);

await test('layout: they are deleted again', async () => {
  configure(...USER, '--delete-config', 'SCRAM-SHA-256');
  configure(...USER, '--delete-config', 'producer_byte_rate');
  await api('POST', '/acls/delete', { acls: ACLS });
  await api('DELETE', `/connect/connectors/${name}`);
  await api('DELETE', `/registry/subjects/${name}`);
  await api('DELETE', `/groups/${group}`);
  await forEachTopic((name) => api('DELETE', `/topics/${name}`));
});
