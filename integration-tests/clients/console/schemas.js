// Reads schemas and decoded records in the console of a new broker whose registry port is open.
//
//   node schemas.js http://localhost:7071 /tmp/pictures

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { base64, buttonIn, call, column, fill, go, inspect, inspectAll, linkIn, onPage, row, withBrowser } from './support.js';

const SUBJECT = 'orders-value';
const ODD_SUBJECT = 'shop/<b>money.proto';
const LONG = '9007199254740993';
const ORDER = `{"id":${LONG},"buyer":{"name":"Müller"},"items":2}`;

const avro = (name, fields) => JSON.stringify({ type: 'record', name, fields });
const register = async (subject, type, text, references) =>
  (await call('Schema.RegisterSchema', { subject, schema: { type, text, references } })).id;
const encode = async (id, json) => (await call('Schema.EncodeValues', { id, values: [base64(json)] })).values[0].encoded;
const changes = (page) => page.locator('ins, del').evaluateAll((all) => all.map((each) => `${each.localName} ${each.textContent.trim()}`));

async function withoutSchemas(page) {
  await go(page, '#/schemas');
  await page.getByText('millrace schema register orders-value order.avsc').waitFor();
  await inspect(page, 'empty-schemas');
  await linkIn(page, 'overview').click();
  await page.getByText(/^schema\.registry\.url=http:\/\/\S+:\d+$/).waitFor();
}

async function createObjects() {
  await register('buyer', 'AVRO', avro('Buyer', [{ name: 'name', type: 'string' }]));
  const order = (...more) =>
    register(SUBJECT, 'AVRO', avro('Order', [{ name: 'id', type: 'long' }, { name: 'buyer', type: 'Buyer' }, ...more]), [
      { name: 'Buyer', subject: 'buyer', version: 1 },
    ]);
  const first = await order({ name: 'items', type: 'int' });
  await order({ name: 'items', type: 'long' });
  await order({ name: 'items', type: 'long' }, { name: 'note', type: ['null', 'string'], default: null });
  for (const added of ['', 'string currency = 2;']) {
    await register(ODD_SUBJECT, 'PROTOBUF', `syntax = "proto3"; message Money { int64 cents = 1; ${added} }`);
  }
  const key = await encode(await register('orders-key', 'AVRO', '"string"'), '"order-17"');
  await call('Queue.CreateQueue', { queue: 'orders', createTopic: true });
  const unknown = base64('\0\0\0\0\x63 has an unknown schema ID');
  await call('Produce.Publish', { topic: 'orders', records: [{ key, value: await encode(first, ORDER) }, { value: unknown }] });
}

async function versions(page) {
  const note = 'ins {"name": "note", "type": ["null", "string"], "default": null}';
  await go(page, '#/schemas');
  assert.deepEqual(await column(page, 'Latest version'), ['1', '1', '3', '2']);
  await inspect(page, 'schemas');
  await linkIn(page, SUBJECT).click();
  await page.locator('ins').waitFor();
  assert.deepEqual(await changes(page), [note]);
  await fill(page, { 'Since version': { option: 'Since version 1' } });
  await page.locator('del').waitFor();
  assert.deepEqual(await changes(page), ['del {"name": "items", "type": "int"}', 'ins {"name": "items", "type": "long"},', note]);
  await inspect(page, 'schema');
  await fill(page, { Version: { option: 'Version 1' } });
  await page.locator('.diff').waitFor({ state: 'detached' });
  await linkIn(page, 'buyer').click();
  await page.getByRole('table', { name: 'Referenced by' }).waitFor();
  assert.deepEqual(await column(page, 'Version'), ['1', '2', '3']);

  await go(page, '#/schemas?filter=MONEY');
  assert.deepEqual(await column(page, 'Type'), ['Protobuf']);
  await linkIn(page, ODD_SUBJECT).click();
  await page.locator('ins').waitFor();
  assert.deepEqual(await changes(page), ['ins string currency = 2;']);
}

async function decodedRecords(page) {
  for (const hash of ['#/queue/orders/ready', '#/topic/orders/records']) {
    await go(page, `${hash}?open=0:1`);
    await row(page, ORDER).waitFor();
    await page.getByText(/Not decoded\..*99/).waitFor();
    await page.locator('pre.hex', { hasText: '00 00 00 00 63' }).waitFor();
    await go(page, `${hash}?more=on&field=id=${LONG}&columns=id&open=0:0`);
    await page.getByText(/1 (record|message) could not be parsed or decoded/).waitFor();
    assert.deepEqual(await column(page, 'Key'), ['"order-17"']);
    await page.locator('pre.json', { hasText: `"id": ${LONG}` }).waitFor();
  }
  assert.deepEqual(await column(page, 'id'), [LONG]);
  await inspect(page, 'decoded');
  const [file] = await Promise.all([page.waitForEvent('download'), buttonIn(page, 'Download all matches').click()]);
  const line = await readFile(await file.path(), 'utf8');
  assert.ok(JSON.parse(line).valueBase64 && line.includes(`"decodedValue":${ORDER}`), line);

  await call('Schema.DeleteSchema', { subject: SUBJECT, version: 1 });
  await page.locator('.payload').getByRole('link').click();
  await page.getByRole('heading', { name: SUBJECT }).waitFor();
  await page.getByText('This version is deleted.').waitFor();
}

const onPhone = (page) => inspectAll(page, { schemas: '#/schemas', schema: `#/schema/${SUBJECT}`, undecoded: '#/topic/orders?open=0:1' });

await withBrowser(async (browser) => {
  await onPage(browser, 'desktop', withoutSchemas, createObjects, versions, decodedRecords);
  await onPage(browser, 'phone', onPhone);
});
