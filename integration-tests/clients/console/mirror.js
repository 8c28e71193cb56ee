// Creates a link, and promotes and fails over its topics. The brokers have the source file east.properties.
//
//   node mirror.js CONSOLE_URL /tmp/pictures SOURCE_CONSOLE_URL

import assert from 'node:assert/strict';
import { act, base64, buttonIn, call, go, inspect, inspectAll, onPage, row, withBrowser } from './support.js';

const callSource = (method, request) => call(method, request, {}, process.argv[4]);

async function createLink(page) {
  for (const name of ['orders', 'payments', 'refunds']) {
    await callSource('Admin.CreateTopic', { name, partitions: 2 });
    await callSource('Produce.Publish', { topic: name, records: [{ value: base64('copied') }] });
  }
  await call('Admin.CreateTopic', { name: 'refunds', partitions: 1 });
  await inspectAll(page, { 'mirrors-empty': '#/mirrors' });
  await act(buttonIn(page, 'Create link'), {
    fields: { Name: 'old', Source: 'east', Topics: '*', Groups: '*' },
    effect: 'Copies 2 topics: orders, payments.',
    command: "millrace mirror create old --source east --topics '*' --groups '*'",
    picture: 'create-link',
  });
  await row(page, 'payments').getByText('mirroring').waitFor();
  await row(page, 'payments').getByText('equal', { exact: true }).waitFor();
  await page.getByText('Link old has problems with 1 topic.').waitFor();
  await page.locator('.chart', { hasText: 'Time behind' }).getByText('max').waitFor();
  await go(page, '#/topics');
  await row(page, 'orders').getByText('mirror', { exact: true }).waitFor();
  await go(page, '#/topic/orders');
  await buttonIn(page, 'Delete').waitFor();
  assert.deepEqual(await page.locator('.heading button').allInnerTexts(), ['Delete'], 'only the link changes a mirror');
}

/** The groups are given, because a real backlog is reported only after a minute. */
async function ignoreCopiedGroups(page) {
  const idle = (name, topic) => ({ name, state: 'EMPTY', lag: { topics: [{ topic, records: '5', millis: '120000' }] } });
  const json = { groups: [idle('copied', 'orders'), idle('local', 'refunds')], problems: [] };
  await page.route('**/ListGroups', (route) => route.fulfill({ json }));
  await go(page, '#/');
  await page.getByText('Link old has problems with 1 topic.').waitFor();
  await page.getByText('Group local has a lag').waitFor();
  assert.equal(await page.getByText('Group copied has a lag').count(), 0);
  await page.unroute('**/ListGroups');
}

const show = (page) =>
  inspectAll(page, {
    mirrors: '#/mirrors',
    mirror: '#/mirror/old',
    'mirror-topics': '#/topics',
    'mirror-topic': '#/topic/orders',
    'mirror-overview': '#/',
  });

async function finish(page, button, action, outcome) {
  await act(button, { ...action, staysOpen: true });
  await page.getByRole('dialog').getByText(outcome).first().waitFor();
  await inspect(page, `mirror-${outcome.replace(/\W+/g, '-')}`);
  await page.keyboard.press('Escape');
}

async function switchOver(page) {
  await go(page, '#/mirror/old');
  const promote = buttonIn(row(page, 'orders'), 'Promote');
  const promotion = { effect: 'Ends the copy', command: 'millrace mirror promote old orders' };
  await finish(page, promote, promotion, 'orders is not promoted');
  await callSource('Admin.SetTopicReadOnly', { name: 'orders', readOnly: true });
  await finish(page, promote, promotion, 'orders is writable');
  await act(buttonIn(page, 'Pause'), { effect: 'Stops copying', command: 'millrace mirror pause old' });
  const failover = { effect: 'without contacting', command: 'millrace mirror failover old --all --yes', confirm: 'old' };
  await finish(page, buttonIn(page, 'Fail over'), failover, 'payments is writable');
  await act(buttonIn(page, 'Delete'), { effect: 'keeps its topics', command: 'millrace mirror delete old', confirm: 'old' });
  await page.getByText('No links yet').waitFor();
}

await withBrowser(async (browser) => {
  await onPage(browser, 'desktop', createLink, ignoreCopiedGroups, show);
  await onPage(browser, 'phone', show);
  await onPage(browser, 'desktop', switchOver);
});
