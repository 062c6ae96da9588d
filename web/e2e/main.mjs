import { browser } from './harness.mjs';
import { seed } from './seed.mjs';

// In this order: `failures` leaves a broker dead, and `flow` a problem that lasts for minutes.
const ALL_SUITES = [
  'topics',
  'records',
  'groups',
  'brokers',
  'schemas',
  'connect',
  'security',
  'changes',
  'acls',
  'shell',
  'accessibility',
  'layout',
  'oidc',
  'flow',
  'reassignment',
  'failures',
];

const stopClients = await seed();
try {
  for (const suite of process.env.SUITES?.split(' ') ?? ALL_SUITES) await import(`./${suite}.mjs`);
} finally {
  stopClients();
  await browser.close();
}
