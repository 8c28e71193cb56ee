// Searches a topic and a dead-letter queue in the console of a new broker, and checks that the results fit on the screen.
// It then runs the steps of streams.js.
//
//   node search.js http://localhost:7071 /tmp/pictures

import assert from 'node:assert/strict';
import { channel, send } from './clients.js';
import { STREAMS } from './streams.js';
import { act, base64, buttonIn, call, column, fill, go, inspect, onPage, row, settled, until, withBrowser } from './support.js';

const commandOf = (page) => page.locator('main .snippet pre').textContent();

async function search(page, fields) {
  await fill(page, fields);
  await buttonIn(page, 'Search').click();
  await settled(page);
}

async function createObjects() {
  await call('Queue.CreateQueue', { queue: 'flights', createTopic: true });
  const record = (hex, value) => ({ key: base64(Buffer.from(hex, 'hex')), value: base64(value) });
  const versions = Array.from({ length: 60 }, (_, version) => record('0020000000000001', `{"version":${version}}`));
  const others = [record('fffffffe', '{"destination":"SFO","log.level":"error"}'), record('0020000000000000', '\x01 is not the start of JSON')];
  await call('Produce.Publish', { topic: 'flights', records: [...versions, ...others] });

  await channel.assertQueue('failed');
  await channel.assertQueue('shipping', { deadLetterExchange: '', deadLetterRoutingKey: 'failed' });
  for (const parcel of [1, 2, 3]) {
    await send('', 'shipping', `{"parcel":${parcel}}`, { headers: { carrier: `rail-${parcel}` } });
    channel.reject(await until('a delivery', () => channel.get('shipping')), false);
  }
  await until('three dead letters', async () => (await channel.checkQueue('failed')).messageCount === 3);
}

async function binaryKeys(page) {
  await go(page, '#/topic/flights');
  await search(page, { Key: '9007199254740993' });
  await page.getByText('No record matches. The key was compared as text.').waitFor();
  await search(page, { 'Key format': { option: '32-bit integer' } });
  await page.getByRole('alert').getByText('fits into 32 bits').waitFor();
  await search(page, { 'Key format': { option: '64-bit integer' } });
  assert.equal((await column(page, 'Value'))[0], '{"version":59}');
  assert.equal(await commandOf(page), 'millrace search flights --key 9007199254740993 --key-format long --newest-first');
  await buttonIn(page, 'Search further').click();
  await page.getByText('The search is complete.').waitFor();
  assert.equal((await column(page, 'Offset')).join(''), '9876543210');
  await search(page, { Range: { option: 'All, oldest first' } });
  assert.equal((await column(page, 'Value'))[0], '{"version":0}');
  await search(page, { Key: '-2', 'Key format': { option: '32-bit integer' } });
  assert.deepEqual(await column(page, 'Key'), ['0xfffffffe']);
  await search(page, { Key: 'fff', 'Key format': { option: 'Hex' } });
  await page.getByRole('alert').getByText('two hex digits for each byte').waitFor();
  await search(page, { Key: '0x FF ff ff fe' });
  assert.deepEqual(await column(page, 'Offset'), ['60']);
}

async function jsonFields(page) {
  await go(page, '#/topic/flights?more=on');
  await search(page, { 'JSON field': 'destination = SFO', 'JSON columns': 'log.level' });
  assert.deepEqual(await column(page, 'log.level'), ['error']);
  assert.equal(await commandOf(page), 'millrace search flights --field destination=SFO --newest-first');
  await page.getByText('1 record could not be parsed or decoded').waitFor();
}

async function nothingIsCut(page) {
  await go(page, '#/topic/flights?range=offset&from=59&open=0:61');
  assert.deepEqual(await column(page, 'Key'), ['0x0020000000000001', '0xfffffffe', '0x0020000000000000']);
  await inspect(page, 'binary');
  const hiddenPixels = await page.locator('td.key, pre.hex').evaluateAll((all) => all.map((each) => each.scrollWidth - each.clientWidth));
  assert.deepEqual(hiddenPixels, [0, 0, 0, 0]);
}

async function overview(page) {
  await go(page, '#/');
  await page.getByText('Dead-letter queue failed has 3 ready messages.').waitFor();
  assert.equal(await row(page, 'dead letters').locator('[data-label="Dead"]').textContent(), '–');
  assert.deepEqual(await page.locator('dt', { hasText: 'CPU' }).allInnerTexts(), ['Broker CPU', 'Machine CPU']);
  await inspect(page, 'dead-letter-overview');
}

async function firstScreen(page) {
  for (const kind of ['topic', 'queue']) {
    await go(page, `#/${kind}/flights`);
    const { y, height } = await page.locator('main tbody tr').first().boundingBox();
    assert.ok(y + height < page.viewportSize().height, `the first row of a ${kind} ends at ${y + height}`);
  }
  assert.match(await page.locator('dt:text-is("Oldest") + dd').textContent(), /^[^ ]+s$/, 'a duration cannot wrap');
  await search(page, { Text: 'sfo' });
  await inspect(page, 'queue-search');
  await go(page, '#/access');
  await page.locator('header [aria-current]', { hasText: 'Access' }).waitFor();
  await until('the navigation shows the current page', async () => {
    const { x, width } = await page.locator('header [aria-current]').boundingBox();
    return x + width < page.viewportSize().width;
  });
}

async function deadLetters(page) {
  await go(page, '#/queue/failed');
  await buttonIn(page, 'Discard these').waitFor();
  await inspect(page, 'dead-letters');
  await act(buttonIn(row(page, '{"parcel":1}'), 'Discard'), { effect: 'Removes 1 message', command: /DEAD_DISCARD_LETTERS/, confirm: 'failed' });
  await search(page, { 'More options': true, 'JSON field': 'parcel = 1' });
  await page.getByText('No ready message matches.').waitFor();
  await search(page, { 'JSON field': '', Header: 'carrier = rail-2' });
  await page.getByText('Found 1 in 2 ready messages.').waitFor();
  assert.equal(await commandOf(page), 'millrace search --queue failed --state ready --header carrier=rail-2');
  await act(buttonIn(page, 'Return 1 found to source'), { effect: 'Moves 1 message', command: /^millrace queue return failed --range 0:\d$/ });

  await go(page, '#/queue/shipping');
  assert.deepEqual(await column(page, 'Value'), ['{"parcel":2}']);
  assert.doesNotMatch(await page.locator('main').innerText(), /Reason|Return/, 'a returned message is no dead letter');
  await go(page, '#/');
  await page.getByText('Queue shipping has 1 ready message and no consumers.').waitFor();
  await page.getByText('Dead-letter queue failed has 1 ready message.').waitFor();
}

await withBrowser(async (browser) => {
  await onPage(browser, 'phone', createObjects, nothingIsCut, overview, firstScreen);
  await onPage(browser, 'desktop', binaryKeys, jsonFields, nothingIsCut, overview, deadLetters, ...STREAMS);
});
process.exit(0); // the clients are still connected
