// Takes a restore point and restores a deleted topic, on a broker with an object store.
//
//   node backup.js http://localhost:7071 /tmp/pictures

import { act, base64, buttonIn, call, go, inspect, inspectAll, onPage, withBrowser } from './support.js';

async function restoreDeletedTopic(page) {
  await call('Admin.CreateTopic', { name: 'orders', partitions: 1 });
  await call('Produce.Publish', { topic: 'orders', records: [{ value: base64('survives') }] });
  await go(page, '#/backup');
  await act(buttonIn(page, 'Back up now'), { effect: 'takes a new one', command: 'millrace backup create' });
  await call('Admin.DeleteTopic', { name: 'orders' });
  await act(buttonIn(page, 'Restore topic'), {
    fields: { Topic: 'orders', 'New name': 'recovered' },
    effect: 'Creates topic recovered as orders was',
    command: /^millrace backup restore --topic orders --as recovered --at \d.*Z$/,
    picture: 'restore-topic',
  });
  await page.getByText('Restored topic recovered').waitFor();
  await page.getByText('this cluster', { exact: true }).waitFor();
  await inspect(page, 'backup');
  await go(page, '#/topic/recovered');
  await page.getByText('survives').first().waitFor();
}

const showBackup = (page) => inspectAll(page, { backup: '#/backup', 'backup-overview': '#/' });

await withBrowser(async (browser) => {
  await onPage(browser, 'desktop', restoreDeletedTopic);
  await onPage(browser, 'phone', showBackup);
});
