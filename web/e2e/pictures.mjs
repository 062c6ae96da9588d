// Writes docs/data-flow.png from the sample shop. With SCREENSHOTS, it also saves the shop's pages in both languages.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { chromium } from 'playwright-core';

const inRepository = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const { DOHLE = inRepository('bin/dohle.sh'), CHROMIUM = '/usr/bin/chromium', SCREENSHOTS } = process.env;
const SECTIONS = [
  '',
  'flow',
  'brokers',
  'topics',
  'groups',
  'clients',
  'reassignment',
  'connect',
  'schemas',
  'security',
];
const TOPIC_TABS = ['', 'records', 'partitions', 'groups', 'clients', 'flow', 'acls', 'validation', 'settings'];
const DETAILS = [
  'groups/sample-shipping',
  'brokers/1',
  'connect/dohle-sample-sink',
  'connect/dohle-sample-sink/settings',
  'schemas/sample-orders-value',
];

const DIALOGS = {
  'Delete topic|토픽 삭제': 'topics/sample-orders',
  'Produce|전송': 'topics/sample-orders/records',
  'Change validation|검증 변경': 'topics/sample-orders/validation',
};

const options = ['dev', '--all', '--sample', '--host', '127.0.0.1', '--port', '0', '--json', '--exit-on-eof'];
const shop = spawn(DOHLE, options, { stdio: ['pipe', 'pipe', 'inherit'] });
const [addresses] = await once(createInterface({ input: shop.stdout }), 'line');
const url = JSON.parse(addresses).console_url;
const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--disable-gpu'] });
try {
  await sleep(50_000); // so that the rates have settled, and the shipping group has read once and lags again
  const map = await browser.newPage({
    viewport: { width: 1280, height: 560 },
    deviceScaleFactor: 1.5,
    locale: 'en-US',
  });
  await map.goto(`${url}/flow?scope=all`);
  for (const kind of ['source', 'sink', 'group']) await map.locator(`.flow-box[data-kind=${kind}]`).first().waitFor();
  await map.locator('.flow-map text.warning').first().waitFor();
  await map.screenshot({ path: inRepository('docs/data-flow.png'), clip: { x: 0, y: 0, width: 1280, height: 478 } });

  for (const locale of SCREENSHOTS ? ['en-US', 'ko-KR'] : []) {
    const page = await browser.newPage({ locale });
    for (const path of [...SECTIONS, ...DETAILS, ...TOPIC_TABS.map((tab) => `topics/sample-orders/${tab}`)]) {
      await page.goto(`${url}/${path}`, { waitUntil: 'networkidle' });
      await page.screenshot({ path: `${SCREENSHOTS}/${locale}-${path.replaceAll('/', '-')}.png`, fullPage: true });
    }
    for (const [index, [labels, path]] of Object.entries(DIALOGS).entries()) {
      await page.goto(`${url}/${path}`);
      await page
        .getByRole('button', { name: new RegExp(labels) })
        .first()
        .click();
      await sleep(1500);
      await page.screenshot({ path: `${SCREENSHOTS}/${locale}-dialog-${index}.png` });
    }
  }
} finally {
  await browser.close();
  shop.stdin.end();
}
