// Takes a restore point and restores a deleted topic, on a broker with an object store.
//
//   node backup.js http://localhost:7071 /tmp/pictures

import assert from 'node:assert/strict';
import { act, base64, buttonIn, call, go, inspect, inspectAll, onPage, withBrowser } from './support.js';

async function restoreDeletedTopic(page) {
  await call('Admin.CreateTopic', { name: 'orders', partitions: 1 });
  await call('Produce.Publish', { topic: 'orders', records: [{ value: base64('survives') }] });
  await go(page, '#/backup');
  await act(buttonIn(page, 'Back up now'), { effect: /takes (a new one|the first restore point)/, command: 'millrace backup create' });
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

/** A small restore ends at once, so the test changes the status that the broker reports. */
async function previewsFollowTheStatus(page) {
  const status = await call('Backup.DescribeBackup');
  const running = (topic) => ({ ...status, restore: { ...status.restore, state: 'RUNNING', topic } });
  let reported = running('first');
  let cancels = 0;
  await page.route('**/DescribeBackup', (route) => route.fulfill({ json: reported }));
  page.on('request', (request) => (cancels += request.url().endsWith('/CancelRestore') ? 1 : 0));
  await go(page, '#/backup');
  const dialog = page.getByRole('dialog');

  await buttonIn(page, 'Cancel restore').click();
  await dialog.getByText('Ends the restore of topic first').waitFor();
  reported = running('second');
  await buttonIn(dialog, 'End the restore').click();
  await dialog.getByText('Nothing was changed').waitFor();
  await dialog.getByText('Ends the restore of topic second').waitFor();
  reported = status;
  await buttonIn(dialog, 'End the restore').click();
  await dialog.getByText('No restore is running any more').waitFor();
  assert.equal(cancels, 0, 'only the restore that was shown is cancelled');
  await buttonIn(dialog, 'Cancel').click();

  reported = { ...status, error: 'The store is full.' };
  await buttonIn(page, 'Back up now').click();
  await dialog.getByText('This may fail').waitFor();
  reported = { ...reported, state: 'FENCED' };
  await buttonIn(dialog, 'Back up now').click();
  await dialog.getByText('cannot take a restore point now. The store is full.').waitFor();
  await page.unrouteAll();
}

const showBackup = (page) => inspectAll(page, { backup: '#/backup', 'backup-overview': '#/' });

await withBrowser(async (browser) => {
  await onPage(browser, 'desktop', restoreDeletedTopic, previewsFollowTheStatus);
  await onPage(browser, 'phone', showBackup);
});
