// The search form of a topic, and the request and command that it stands for.
import { toBase64 } from '../api/bytes.js';
import { command } from '../api/command.js';
import { LISTED_VALUE_BYTES, PAGE_RECORDS } from '../api/records.js';
import { describeTopic } from '../api/topics.js';
import { TIME_ZONE } from '../format.js';

/** @type {Field[]} */
export const SEARCH_FIELDS = [
  { name: 'key', label: 'Key', placeholder: 'equals' },
  { name: 'text', label: 'Text', placeholder: 'contains' },
  { name: 'header', label: 'Header', placeholder: 'name=value', when: ({ more }) => more },
  { name: 'field', label: 'JSON field', placeholder: 'customer.id=17', when: ({ more }) => more },
  { name: 'columns', label: 'JSON columns', placeholder: 'total, customer.id', when: ({ more }) => more },
  { name: 'partition', label: 'Partition', type: 'number', placeholder: 'all', when: ({ more }) => more },
  {
    name: 'range',
    label: 'Range',
    options: [
      ['', 'All records'],
      ['start', 'From the start'],
      ['time', 'By time'],
      ['offset', 'By offset'],
    ],
  },
  { name: 'since', label: `Since (${TIME_ZONE})`, type: 'datetime-local', when: ({ range }) => range === 'time' },
  { name: 'until', label: 'Until', type: 'datetime-local', when: ({ range }) => range === 'time' },
  { name: 'from', label: 'From offset', type: 'number', when: ({ range }) => range === 'offset' },
  { name: 'to', label: 'Before offset', type: 'number', when: ({ range }) => range === 'offset' },
  { name: 'placed', label: 'Only the partition of the key', type: 'checkbox', when: ({ more, key }) => more && key },
  { name: 'more', label: 'More options', type: 'checkbox' },
];

/** @param {Values} values */
export const isSearch = ({ key, text, header, field, range }) => !!(key || text || header || field || range);

/** @type {(condition: string) => [name: string, value?: string][]} */
function conditions(condition) {
  const [name, value] = condition.split(/=(.*)/s);
  return condition ? [[name.trim(), value]] : [];
}

/** @type {(topic: string, values: Values) => Api.Request<'Fetch.Search'>} */
export const filterRequest = (topic, { key, placed, text, header, field }) => ({
  topic,
  key: toBase64(key) || undefined,
  keyPartitionOnly: !!placed,
  text,
  ignoreCase: !!text,
  headers: conditions(header).map(([name, value]) => ({ key: name, values: value === undefined ? [] : [toBase64(value)] })),
  fields: conditions(field).map(([name, value]) => ({ path: name, value })),
  maxValueBytes: LISTED_VALUE_BYTES,
  limit: PAGE_RECORDS,
});

/**
 * @param {string} topic
 * @param {Values} values
 * @param {import('../api/client.js').Options} options
 */
export async function searchOf(topic, values, options) {
  const { key, text, header, field, partition, from, to } = values;
  const partitionCount =
    !partition && (from || to) ? (await describeTopic({ name: topic, withoutBounds: true, maxPartitions: 1 }, options)).partitionCount : 0;
  const ranges = (partition ? [Number(partition)] : [...Array(partitionCount).keys()]).map((each) => ({
    partition: each,
    from: from || '0',
    to: to || undefined,
  }));
  const [since, until] = [values.since, values.until].map((local) => (local ? new Date(local) : undefined));
  return {
    request: { ...filterRequest(topic, values), ranges, fromMillis: since?.getTime(), toMillis: until?.getTime() },
    line: command('search', [topic], {
      key,
      text,
      header,
      field,
      'ignore-case': !!text,
      'key-partition-only': !!values.placed,
      since: since?.toISOString(),
      until: until?.toISOString(),
      range: ranges.map((range) => `${range.partition}:${range.from}-${to && Number(to) - 1}`),
    }),
  };
}
