// One browser page for all cases, and the steps that they share. tests/console/browser/run starts the servers.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { chromium } from 'playwright-core';

const { CHROMIUM, PAGE_URL, SCREENSHOTS, CASES } = process.env;
const TIMEOUT_MS = 90_000;

export const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--disable-gpu', '--disable-quic'] });
export const page = await browser.newPage({
  viewport: { width: 1280, height: 800 },
  locale: 'en-US',
  timezoneId: 'UTC',
});
page.context().setDefaultTimeout(TIMEOUT_MS); // also for page.request

// Any of these fails the case in which it happens. Violations of the CSP arrive as console errors.
const faults = [];
page.on('pageerror', (error) => faults.push(error.message));
page.on('console', (message) => {
  if (message.type() === 'error' && !message.text().startsWith('Failed to load resource')) faults.push(message.text());
});
page.on('request', (request) => {
  if (!/^(blob:)?http:\/\/127\.0\.0\.[12]:/.test(request.url())) faults.push(`Foreign request: ${request.url()}`);
});

/** A mock that is responding at that moment must not end the process with an unhandled rejection. */
export const removeMocks = () => page.unrouteAll({ behavior: 'ignoreErrors' });

export async function test(name, run) {
  if (CASES && !new RegExp(CASES).test(name)) return;
  try {
    await run();
    assert.deepEqual(faults, []);
    console.log(`ok      ${name}`);
  } catch (error) {
    const shown = await page.locator('main, dialog').allInnerTexts();
    const details = [
      error.stack,
      ...faults,
      page.url(),
      ...shown.map((text) => text.replace(/\s+/g, ' ').slice(0, 700)),
    ];
    console.log(`FAILED  ${name}\n${details.join('\n').replace(/^/gm, '        ')}`);
    await page.goto('about:blank');
  }
  await removeMocks();
  faults.length = 0;
}

/** Repeats `check` until it does not throw. */
export async function eventually(check) {
  for (const deadline = Date.now() + TIMEOUT_MS; ; await sleep(300)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}

/** Confirms a loss. */
export async function api(method, path, body, previewId) {
  const headers = { ...(body && { 'Content-Type': 'application/json' }), ...(previewId && { 'X-Confirm': previewId }) };
  const response = await fetch(`${PAGE_URL}/api/v1/clusters/local${path}`, {
    method,
    headers,
    body: JSON.stringify(body),
  });
  if (response.status === 428) return api(method, path, body, (await response.json()).preview.id);
  assert(response.ok, `${method} ${path}: ${response.status} ${await response.clone().text()}`);
  return response.json();
}

/**
 * Waits until every broker has applied all changes so far. They do so in order, and the console waits for each after
 * it creates a topic.
 */
export async function awaitMetadata() {
  await api('POST', '/topics', { name: 'barrier', partitions: 1, replicationFactor: 1 });
  await api('DELETE', '/topics/barrier');
}

export const open = (path) => page.goto(PAGE_URL + path);

/** The topmost dialog, or else the page. */
const front = () => page.locator('body, dialog[open]').last();
const exact = { exact: true };

export const button = (name) => front().getByRole('button', { name, ...exact });
export const click = (name) => button(name).last().click();
export const follow = (name) =>
  front()
    .getByRole('link', { name, ...exact })
    .last()
    .click();
export const tab = (name) =>
  page
    .locator('.tabs')
    .getByRole('link', { name, ...exact })
    .click();
export const field = (label) => front().getByLabel(label, exact);
export const choose = (label, option) => field(label).selectOption(option);
export const see = (text) => front().getByText(text).filter({ visible: true }).first().waitFor();
export const rows = () => front().locator('tbody tr');
export const row = (text) => rows().filter({ hasText: text }).first();
export const seeRows = (count) => eventually(async () => assert.equal(await rows().count(), count));

export async function fill(values) {
  for (const [label, value] of Object.entries(values)) await field(label).fill(value);
}

/** Submits the dialog and waits until it has closed. */
export async function submit(label) {
  const dialog = await page.locator('dialog[open]').last().elementHandle();
  await click(label);
  await dialog.waitForElementState('hidden');
}

/** A destructive action stays disabled until its name has been typed. */
export async function confirm(name, label = 'Delete') {
  await front().getByLabel('to confirm').waitFor();
  assert(await button(label).isDisabled());
  await front().getByLabel('to confirm').fill(name);
  await submit(label);
}

export async function downloadBy(label) {
  const [download] = await Promise.all([page.waitForEvent('download'), click(label)]);
  return readFile(await download.path(), 'utf8');
}

export async function screenshot(name) {
  if (SCREENSHOTS) await page.screenshot({ path: `${SCREENSHOTS}/${name}.png`, caret: 'initial' });
}
