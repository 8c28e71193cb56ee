// Actions whose effect a Kafka or AMQP client observes.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { admin, channel, connection, consume, kafka, producer, send } from './clients.js';
import { act, buttonIn, fill, go, linkIn, row, until } from './support.js';

const TOPIC_RESOURCE = 2;

async function kafkaTopic(page) {
  const topic = 'carts';
  // kafkajs keeps asking for a topic that it has used, so this client fails after the deletion.
  const observer = kafka.admin();
  await observer.connect();
  await go(page, '#/topics');
  await act(buttonIn(page, 'Create topic'), {
    fields: { Name: topic, Partitions: '1', Retention: '1d' },
    effect: '1 partition. Retention: 1 day',
    picture: 'create-topic',
    command: 'millrace topic create carts --partitions 1 --config retention.millis=1d',
  });
  await act(buttonIn(page, 'Publish'), {
    fields: { Key: 'ann', Value: "it's $HOME", Headers: 'source: web' },
    effect: '1 record of 10 B',
    command: String.raw`printf '%s\n' 'ann:it'\''s $HOME' | millrace produce carts --format lines --key-separator : --header source=web`,
  });
  await buttonIn(page, 'Details of 0:0').click();
  await act(buttonIn(page, 'Edit and publish again'), {
    fields: { Tombstone: true },
    effect: '1 tombstone',
    command: 'millrace produce carts --tombstone ann --partition 0 --header source=web',
  });
  const seen = [];
  const consumer = await consume('cleaner', topic, ({ key, value, headers }) => seen.push(`${key} ${value} ${headers.source}`));
  const committed = async () => (await observer.fetchOffsets({ groupId: 'cleaner', topics: [topic] }))[0].partitions[0].offset;
  await until('both records are committed', async () => (await committed()) === '2');
  await consumer.disconnect();
  assert.deepEqual(seen, ["ann it's $HOME web", 'ann null web']);

  await linkIn(page, 'Consumers').click();
  await linkIn(page, 'cleaner').click();
  await act(buttonIn(page, 'Reset offsets'), {
    effect: 'reads up to 2 records again',
    command: 'millrace group reset cleaner --topic carts --to start',
    picture: 'reset',
  });
  assert.equal(await committed(), '0');
  await act(buttonIn(page, 'Delete'), { effect: '1 partition', command: 'millrace group delete cleaner', confirm: 'cleaner' });
  await until('the group is gone', async () => !(await observer.listGroups()).groups.some(({ groupId }) => groupId === 'cleaner'));

  await go(page, '#/topic/carts/settings');
  await act(buttonIn(row(page, 'Maximum age of a record'), 'Edit'), {
    fields: { Value: '2h' },
    effect: 'from 1 day to 2 hours',
    command: 'millrace topic alter carts --set retention.millis=2h',
  });
  const { resources } = await observer.describeConfigs({ resources: [{ type: TOPIC_RESOURCE, name: topic, configNames: ['retention.ms'] }] });
  assert.equal(resources[0].configEntries[0].configValue, '7200000');
  await act(buttonIn(page, 'Trim'), {
    fields: { 'Delete records before': { option: 'Offset' }, Offset: '1' },
    effect: '1 record from',
    command: 'millrace topic trim carts --before offset:1',
    confirm: topic,
  });
  assert.equal((await observer.fetchTopicOffsets(topic))[0].low, '1');
  await act(buttonIn(page, 'Add partitions'), {
    fields: { 'New total': '3' },
    effect: 'Adds 2 partitions',
    command: 'millrace topic alter carts --partitions 3',
  });
  assert.equal((await observer.fetchTopicMetadata({ topics: [topic] })).topics[0].partitions.length, 3);
  await act(buttonIn(page, 'Delete'), { effect: 'in 3 partitions', command: 'millrace topic delete carts', confirm: topic });
  await until('the topic is gone', async () => !(await admin.listTopics()).includes(topic));
}

async function liveTail(page) {
  const write = (...values) => producer.send({ topic: 'orders', messages: values.map((value) => ({ key: 'tail', value })) });
  await go(page, '#/topic/orders');
  await fill(page, { Text: 'urgent' });
  await buttonIn(page, 'Live tail').click();
  await page.getByText('live', { exact: true }).waitFor();
  await write('ordinary', 'urgent 1');
  await row(page, 'urgent 1').waitFor();
  await buttonIn(page, 'Pause').click();
  await write('urgent 2');
  assert.equal(await row(page, 'urgent').count(), 1);
  await buttonIn(page, 'Resume').click();
  await row(page, 'urgent 2').waitFor();
  assert.deepEqual(await page.locator('td[data-label="Value"]').allTextContents(), ['urgent 2', 'urgent 1']);
}

/** A failed check closes its channel. */
async function assertMissing(check) {
  await assert.rejects(check((await connection.createChannel()).on('error', () => {})), { code: 404 });
}

async function amqpQueue(page) {
  const take = () => channel.get('scans', { noAck: true });
  await go(page, '#/queues');
  await act(buttonIn(page, 'Create queue'), { fields: { Name: 'scans' }, effect: 'scans', command: 'millrace queue declare scans' });
  await act(buttonIn(page, 'Pause'), { effect: '0 consumers', command: 'millrace queue pause scans' });
  await page.locator('.findings', { hasText: 'paused' }).waitFor();
  assert.equal(await buttonIn(page, 'Park key').count(), 0, 'an AMQP queue has no keys');
  await act(buttonIn(page, 'Publish'), {
    fields: { Body: 'first', Properties: '{"type": "pdf"}' },
    effect: 'to scans',
    command: `millrace exchange publish '' --key scans --body first --properties '{"type": "pdf"}'`,
  });
  await row(page, 'first').waitFor();
  assert.equal(await take(), false);
  await act(buttonIn(page, 'Resume'), { effect: 'Resumes', command: 'millrace queue resume scans' });
  const { fields, properties } = await until('a delivery', take);
  assert.deepEqual([properties.type, fields.redelivered], ['pdf', false], 'browsing does not deliver');
  await send('', 'scans', 'second');
  await until('one message is ready', async () => (await channel.checkQueue('scans')).messageCount === 1);
  await act(buttonIn(page, 'Purge'), { effect: 'Discards 1 waiting message', command: 'millrace queue purge scans', confirm: 'scans' });
  await until('the queue is empty', async () => (await channel.checkQueue('scans')).messageCount === 0);
  await act(buttonIn(page, 'Delete'), { effect: 'It has no messages', command: 'millrace queue delete scans --delete-topic', confirm: 'scans' });
  await assertMissing((other) => other.checkQueue('scans'));
}

async function rewind(page) {
  await admin.createTopics({ topics: [{ topic: 'reports', numPartitions: 1 }] });
  await producer.send({ topic: 'reports', messages: [{ value: 'again' }] });
  await go(page, '#/queues');
  await act(buttonIn(page, 'Create queue'), {
    fields: { Name: 'reports', Type: { option: 'Work queue on a topic' }, Topic: 'reports', 'Include existing records': true },
    effect: 'the existing and the new records of topic reports',
    command: 'millrace queue create reports --topic reports --from-start',
  });
  await act(buttonIn(page, 'Purge'), { effect: 'Discards 1 waiting message', command: 'millrace queue purge reports', confirm: 'reports' });
  await act(buttonIn(page, 'Rewind'), { effect: '1 completed message', command: 'millrace queue rewind reports --to start' });
  let delivered;
  await channel.consume('reports', (message) => (delivered = String(message.content)), { noAck: true });
  assert.equal(await until('a redelivery', () => delivered), 'again');
}

async function amqpDefinitions(page) {
  await go(page, '#/exchanges');
  await act(buttonIn(page, 'Create exchange'), {
    fields: { Name: 'logs', Type: { option: 'fanout' } },
    effect: 'fanout',
    command: 'millrace exchange declare logs --type fanout',
  });
  await page.getByText('No bindings yet.').waitFor();
  await go(page, '#/exchanges');
  const buffer = Buffer.from(
    JSON.stringify({
      users: [{ name: 'guest' }],
      queues: [{ name: 'archive', vhost: '/', durable: true }],
      bindings: [{ source: 'logs', vhost: '/', destination: 'archive', destination_type: 'queue', routing_key: '' }],
    }),
  );
  await act(buttonIn(page, 'Import'), {
    fields: { 'Definitions file': { name: 'rabbit.json', mimeType: 'application/json', buffer } },
    effect: /1 queue and 1 binding.*user guest/s,
    command: 'millrace definitions import definitions.json --all-namespaces',
    picture: 'import',
    staysOpen: true,
  });
  await buttonIn(page, 'Close').click();
  await send('logs', '', 'kept');
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    act(buttonIn(page, 'Export'), { effect: 'Downloads', command: /^millrace definitions export/ }),
  ]);
  assert.ok(JSON.parse(await readFile(await file.path())).queues.some(({ name }) => name === 'archive'));
  await linkIn(page, 'logs').click();
  await act(buttonIn(page, 'Unbind'), {
    effect: 'from logs to queue archive',
    command: 'millrace exchange unbind logs --queue archive',
    confirm: 'archive',
  });
  await send('logs', '', 'dropped');
  assert.equal((await channel.checkQueue('archive')).messageCount, 1);
  await act(buttonIn(page, 'Delete'), { effect: 'Deletes the fanout exchange logs', command: 'millrace exchange delete logs', confirm: 'logs' });
  await assertMissing((other) => other.checkExchange('logs'));
}

async function quota(page) {
  const create = () => admin.createTopics({ topics: [{ topic: 'one-more', numPartitions: 1 }] });
  await go(page, '#/quotas');
  await act(buttonIn(page, 'Set quota'), {
    fields: { Quota: { option: 'Partitions' }, Limit: '5' },
    effect: 'new partitions are refused',
    command: 'millrace quota set namespace default --partitions 5',
  });
  await assert.rejects(create(), (error) => error.errors[0].type === 'POLICY_VIOLATION');
  await go(page, '#/');
  await page.getByRole('link', { name: 'of its quota of partitions' }).click();
  await act(buttonIn(row(page, 'Partitions'), 'Remove'), {
    effect: 'limit of 5',
    command: 'millrace quota unset namespace default partitions',
    confirm: 'default',
  });
  assert.ok(await create());
}

export const CLIENT_ACTIONS = [liveTail, amqpQueue, rewind, amqpDefinitions, quota, kafkaTopic];
