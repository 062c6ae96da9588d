import { click, confirm, fill, follow, open, row, screenshot, tab, test } from './harness.mjs';

await test('brokers: list, quorum, disks, topics and settings', async () => {
  await open('/brokers');
  await row(/Broker 3.*zone-3/).waitFor();
  await row('Voter').waitFor();
  await screenshot('brokers');
  await follow('Broker 2');
  await row('data2').waitFor();
  await row('Bytes in').waitFor();
  await screenshot('broker');
  await tab('Topics');
  await row('orders').waitFor();
  await tab('Settings');
  await fill({ 'Search settings': 'log.retention.bytes' });
  await row(/^log.retention.bytes/)
    .getByText('Edit')
    .click();
  await fill({ Value: '1 GiB' });
  await click('Save');
  await confirm('2', 'Save');
  await row(/1.0 GiB.*Broker/).waitFor();

  await open('/brokers/defaults');
  await click('Change settings');
  await fill({ Settings: 'log.retention.bytes=2GiB' });
  await click('Save');
  await confirm('cluster', 'Save');
  await row(/2.0 GiB.*Cluster default/).waitFor();
});
