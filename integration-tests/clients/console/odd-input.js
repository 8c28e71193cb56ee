// Names and values that are large, binary or misleading, as Kafka and AMQP clients can send them.

import assert from 'node:assert/strict';
import { admin, channel, connectAmqp, producer, send } from './clients.js';
import { act, buttonIn, go, inspect, linkIn, row } from './support.js';

const NAME = '<b>/ #?%\u202eשלום';
const SHOWN = '<b>/ #?%\\u202eשלום';

async function oddNames(page) {
  await channel.assertQueue(NAME);
  await send('', NAME, Buffer.from([0, 255, 254]), { headers: { [NAME]: NAME.repeat(50) } });
  const { connection } = await connectAmqp(NAME);
  await go(page, '#/clients');
  await row(page, SHOWN).waitFor();
  await go(page, '#/queues');
  await linkIn(page, SHOWN).click();
  await row(page, '0x 00 ff fe').getByRole('button').click();
  await page.locator('pre.hex').waitFor();
  assert.doesNotMatch(await page.locator('main').innerText(), /\u202e/, 'a name cannot reverse the text around it');
  await inspect(page, 'odd-queue');
  await act(buttonIn(page, 'Delete'), {
    effect: '1 ready',
    command: "millrace queue delete '<b>/ #?%'$'\\u202e''שלום' --delete-topic",
    confirm: SHOWN,
  });
  await connection.close();
}

async function largeRecords(page) {
  await admin.createTopics({ topics: [{ topic: 'large', numPartitions: 1 }] });
  const key = 'k'.repeat(100000);
  await producer.send({ topic: 'large', messages: [{ key, value: '€'.repeat(1000000), headers: { trace: key } }] });
  await go(page, '#/topic/large?open=0:0');
  await page.locator('pre.text', { hasText: '€€€' }).waitFor(); // the list cuts the value within a character
  assert.ok((await page.locator('main').innerText()).length < 10000);
  await inspect(page, 'large-record');
  await linkIn(page, 'Open the whole record').click();
  await page.getByText('Value, 3 MB').waitFor();
}

async function lagBeyondTheFirstPage(page) {
  const [topic, groupId] = ['wide', 'wide-reader'];
  await admin.createTopics({ topics: [{ topic, numPartitions: 60 }] });
  await admin.setOffsets({ groupId, topic, partitions: Array.from({ length: 60 }, (_, partition) => ({ partition, offset: '0' })) });
  await producer.send({ topic, messages: [{ partition: 59, value: 'waiting' }] });
  await go(page, `#/group/${groupId}`);
  assert.equal(await page.locator('td.title a').first().innerText(), 'wide/59');
}

export const ODD_INPUT = [oddNames, largeRecords, lagBeyondTheFirstPage];
