// Publishes a record to a topic, or a message to an exchange.
import { byteLength, toBase64, toText } from '../api/bytes.js';
import { call, checked } from '../api/client.js';
import { command, curl, quote } from '../api/command.js';
import { parseFields } from '../api/fields.js';
import { bytes, some } from '../format.js';
import { link } from '../router.js';
import { html } from '../view.js';

/** @type {(text: string) => Api.RecordHeader[]} */
const parseHeaders = (text) =>
  text
    .split('\n')
    .filter((line) => line.trim())
    .map((line) => {
      const colon = line.indexOf(':');
      if (colon < 1) throw new Error(`Invalid header "${line}": expected name: value.`);
      return { key: line.slice(0, colon).trim(), value: toBase64(line.slice(colon + 1).trim()) };
    });

/** @param {Api.RecordHeader} header */
const headerLine = ({ key, value }) => `${key}: ${toText(value)}`;

/**
 * Whether a header survives being edited as a line of text.
 * @param {Api.RecordHeader} header
 */
const isEditable = (header) => /^[^:\s]+$/.test(header.key) && /^\S(.*\S)?$/.test(toText(header.value) ?? '');

/** @type {(topic: string, record: Api.PublishRecord) => string} */
function produceCommand(topic, record) {
  const [key, value] = [toText(record.key), toText(record.value)];
  const separator = [':', '|', '='].find((char) => !key?.includes(char));
  const isTombstone = record.value === undefined;
  if (!(isTombstone ? key : value) || key === undefined || !separator || /[\r\n]/.test(key + value) || !record.headers.every(isEditable)) {
    return curl('Produce.Publish', { topic, records: [record] });
  }
  const header = record.headers.map((each) => `${each.key}=${toText(each.value)}`);
  if (isTombstone) return command('produce', [topic], { tombstone: key, partition: record.partition, header });
  const flags = { format: 'lines', 'key-separator': key && separator, partition: record.partition, header };
  return `printf '%s\\n' ${quote(`${key && key + separator}${value}`)} | ${command('produce', [topic], flags)}`;
}

/**
 * Binary parts of `original` cannot be edited, and are published unchanged.
 * @type {(topic: string, original?: StoredRecord) => Action}
 */
export function publishRecord(topic, original) {
  const [key, value] = [toText(original?.key), toText(original?.value)];
  const kept = original?.headers.filter((header) => !isEditable(header)) ?? [];
  const hasBinary = key === undefined || value === undefined || kept.length > 0;
  return {
    label: original ? 'Edit and publish again' : 'Publish',
    title: `Publish to ${topic}`,
    submit: 'Publish',
    rights: [['write', 'topic', topic]],
    fields: [
      { name: 'key', label: 'Key', value: key, half: true, when: () => key !== undefined },
      { name: 'partition', label: 'Partition', type: 'number', placeholder: 'by key', half: true },
      { name: 'value', label: 'Value', type: 'textarea', rows: 5, value, when: ({ tombstone }) => !tombstone && value !== undefined },
      {
        name: 'tombstone',
        label: 'Tombstone',
        type: 'checkbox',
        value: original && original.value === undefined ? 'on' : '',
        hint: 'Deletes the key from a compacted topic.',
      },
      {
        name: 'headers',
        label: 'Headers',
        type: 'textarea',
        placeholder: 'name: value',
        value: original?.headers.filter(isEditable).map(headerLine).join('\n'),
      },
    ],
    plan(values) {
      if (!original && !values.key && !values.value && !values.headers) return undefined;
      const newValue = value === undefined ? original?.value : toBase64(values.value);
      const record = {
        key: values.key === (key ?? '') ? original?.key : toBase64(values.key) || undefined,
        value: values.tombstone ? undefined : newValue,
        partition: values.partition ? Number(values.partition) : undefined,
        headers: [...parseHeaders(values.headers), ...kept],
      };
      return {
        effect:
          `Appends ${values.tombstone ? '1 tombstone' : `1 record of ${bytes(byteLength(record.value))}`} to ${topic}.` +
          (hasBinary ? ' The binary parts of the original are copied unchanged.' : ''),
        command: produceCommand(topic, record),
        async run() {
          const [{ partition, offset, duplicate }] = checked((await call('Produce.Publish', { topic, records: [record] })).results);
          const place = link(['record', topic, partition, offset], `partition ${partition} at offset ${offset}`);
          return html`${duplicate ? 'Not stored: the same message id is' : 'Stored'} in ${place}.`;
        },
      };
    },
  };
}

/**
 * @param {string} exchange
 * @param {string} [queue] the target, through the default exchange
 * @returns {Action}
 */
export const publishMessage = (exchange, queue) => ({
  label: 'Publish',
  title: `Publish to ${queue ?? (exchange || 'the default exchange')}`,
  rights: queue || exchange ? [['write', queue ? 'queue' : 'topic', queue ?? exchange]] : [],
  fields: [
    { name: 'key', label: 'Routing key', when: () => !queue },
    { name: 'body', label: 'Body', type: 'textarea', rows: 5 },
    {
      name: 'properties',
      label: 'Properties',
      type: 'textarea',
      placeholder: '{"content_type": "application/json", "headers": {"region": "eu"}}',
    },
  ],
  async plan(values) {
    const message = { exchange, routingKey: queue ?? values.key, properties: parseFields(values.properties, 'Properties') };
    const body = toBase64(values.body);
    const { routed, queues } = await call('Exchange.TestRoute', { message });
    const line = command('exchange publish', [exchange], {
      key: message.routingKey,
      body: values.body,
      properties: values.properties.trim(),
    });
    return {
      effect: routed
        ? `Routes 1 message of ${bytes(byteLength(body))} to ${some(queues) || 'queues that you may not see'}.`
        : 'No queue would receive this message.',
      command: values.body ? line : `${line} < /dev/null`,
      run: async () =>
        (await call('Exchange.PublishMessage', { message: { ...message, body } })).routed ? 'Published.' : 'No queue received the message.',
    };
  },
});
