// Records as a table or a file, and the page of a single record.
import { publishRecord } from '../actions/publish.js';
import { jsonField, preview, toPointer, toText } from '../api/bytes.js';
import { poll } from '../api/poll.js';
import { placeOf, readRecord } from '../api/records.js';
import { download } from '../components/clipboard.js';
import { button } from '../components/dialog.js';
import { heading, loaded } from '../components/parts.js';
import { recordViewer } from '../components/record.js';
import { numeric, table } from '../components/table.js';
import { toast } from '../components/toast.js';
import { count, preciseTime } from '../format.js';
import { link, param, path } from '../router.js';
import { html, when } from '../view.js';

/** @type {(name: string, base64: string | undefined) => Record<string, string | null>} */
function exported(name, base64) {
  if (base64 === undefined) return { [name]: null };
  const text = toText(base64);
  return text === undefined ? { [`${name}Base64`]: base64 } : { [name]: text };
}

/** @type {(topic: string, records: StoredRecord[]) => Promise<void>} */
async function downloadRecords(topic, records) {
  const lines = [];
  for (const listed of records) {
    const { partition, offset, timestampMillis, key, value, headers } = listed.valueBytes ? await readRecord(topic, listed) : listed;
    lines.push(
      `${JSON.stringify({
        partition,
        offset: Number(offset),
        timestamp: Number(timestampMillis),
        ...exported('key', key),
        ...exported('value', value),
        headers: headers.map((header) => ({ key: header.key, ...exported('value', header.value) })),
      })}\n`,
    );
  }
  download(`${topic}.ndjson`, lines.join(''));
}

/** @type {(topic: string, records: StoredRecord[]) => Content} */
export const downloadButton = (topic, records) =>
  when(
    records.length,
    () => html`
  <button type="button" @click=${() => downloadRecords(topic, records).catch((error) => toast(`Failed to download. ${error.message}`))}>Download NDJSON</button>`,
  );

/** @type {(topic: string, record: StoredRecord) => Content} */
const viewer = (topic, record) =>
  recordViewer(
    topic,
    record,
    when(!record.valueBytes, () => button(publishRecord(topic, record))),
  );

/** @type {(topic: string, records: StoredRecord[], ifEmpty: string) => Content} */
export const recordTable = (topic, records, ifEmpty) =>
  table(records, {
    label: 'Records',
    key: placeOf,
    empty: ifEmpty,
    detail: (record) => viewer(topic, record),
    columns: [
      numeric('Time', (record) => record.timestampMillis, preciseTime, 'left'),
      numeric('Partition', (record) => record.partition, count, 'minor'),
      numeric('Offset', (record) => record.offset),
      { name: 'Key', value: (record) => preview(record.key), style: 'data' },
      ...param('columns')
        .split(',')
        .map((name) => name.trim())
        .filter(Boolean)
        .map((name) => ({ name, value: (/** @type {StoredRecord} */ record) => jsonField(record.value, toPointer(name)), style: 'data' })),
      { name: 'Value', value: (record) => (record.value === undefined ? '(tombstone)' : preview(record.value)), style: 'data rest' },
    ],
  });

/**
 * The target of a permanent link: #/record/TOPIC/PARTITION/OFFSET
 * @type {Page}
 */
export function recordPage(topic, signal) {
  const place = () => ({ partition: Number(path()[2]), offset: path()[3] });
  const record = poll(signal, 0, (options) => readRecord(topic, place(), options), place);
  return () => {
    const { partition, offset } = place();
    const following = link(['topic', topic, 'records'], 'records from here', { more: 'on', partition, range: 'offset', from: offset });
    return html`
      ${heading(`Record ${count(offset)}`, {
        parent: 'Topics',
        about: html`Partition ${partition} of ${link(['topic', topic])} · ${following}`,
        actions: when(record.value, (found) => downloadButton(topic, [found])),
      })}
      ${loaded(record, (found) => viewer(topic, found))}`;
  };
}
