// Policies, the message that blocks a queue, and the steps of dead-letters.js.

import { DEAD_LETTERS } from './dead-letters.js';
import { act, base64, buttonIn, call, fill, go, inspect, inspectAll, onPage, row, withBrowser } from './support.js';

const PAGES = { policies: '#/policies', 'effective-values': '#/queue/jobs/settings' };

async function blockedQueue(page) {
  await call('Exchange.DeclareAmqpQueue', { queue: { name: 'jobs', durable: true, arguments: [{ name: 'x-expires', integer: 3600000 }] } });
  for (const body of 'abcde') await call('Exchange.PublishMessage', { message: { routingKey: 'jobs', body: base64(body) } });
  for (let i = 0; i < 21; i++) await call('Exchange.GetMessages', { queue: 'jobs', count: 1 });
  await go(page, '#/queue/jobs');
  await page.getByText('The message at offset 0 was delivered').waitFor();
  await inspect(page, 'blocked-queue');
}

async function setPolicy(page) {
  await go(page, PAGES.policies);
  await act(buttonIn(page, 'Set policy'), {
    fields: { Name: 'short', Pattern: '^jobs', Definition: '{"max-length": 2, "dead-letter-exchange": "amq.fanout"}' },
    effect: /3 messages would be dead-lettered.*would be dropped, because exchange amq.fanout then has no binding/s,
    command: `millrace policy set short '^jobs' '{"max-length": 2, "dead-letter-exchange": "amq.fanout"}' --apply-to queues`,
    picture: 'set-policy',
  });
  await inspectAll(page, PAGES);
  await row(page, 'max-length').getByText('Policy short').waitFor();
}

/** More messages in a queue that the preview has named are no new effect, but those of another queue are. */
async function changedPolicyEffect(page) {
  const fillQueue = async (name) => {
    await call('Exchange.DeclareAmqpQueue', { queue: { name, durable: true } });
    for (const body of 'ab') await call('Exchange.PublishMessage', { message: { routingKey: name, body: base64(body) } });
  };
  await fillQueue('logs-1');
  await go(page, PAGES.policies);
  await buttonIn(page, 'Set policy').click();
  const dialog = page.getByRole('dialog');
  await fill(dialog, { Name: 'logs', Pattern: '^logs', Definition: '{"max-length": 1}' });
  await dialog.locator('[aria-busy="false"] .effect', { hasText: '1 message would be dropped' }).waitFor();
  await fillQueue('logs-2');
  await buttonIn(dialog, 'Save').click();
  await dialog.getByText('Nothing was changed').waitFor();
  await fillQueue('logs-2');
  await buttonIn(dialog, 'Save').click();
  await page.getByText('Saved policy logs.').waitFor();
  await call('Policy.DeletePolicy', { name: 'logs' });
}

async function deletePolicy(page) {
  await inspectAll(page, PAGES);
  await go(page, PAGES.policies);
  await act(buttonIn(row(page, 'short'), 'Delete'), {
    effect: 'would have no dead-letter exchange',
    command: 'millrace policy delete short',
    confirm: 'short',
  });
  await page.getByText('There are no policies').waitFor();
}

await withBrowser(async (browser) => {
  await onPage(browser, 'desktop', ...DEAD_LETTERS, blockedQueue, changedPolicyEffect, setPolicy);
  await onPage(browser, 'phone', deletePolicy);
});
