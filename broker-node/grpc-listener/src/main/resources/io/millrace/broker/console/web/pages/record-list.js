// Records as a table or a file, and the page of a single record.
import { publishRecord } from '../actions/publish.js';
import { jsonField, keyPreview, toText } from '../api/bytes.js';
import { poll } from '../api/poll.js';
import { isTruncated, placeOf, readRecord } from '../api/records.js';
import { download } from '../components/clipboard.js';
import { button } from '../components/dialog.js';
import { heading, loaded } from '../components/parts.js';
import { VALUE_COLUMN, recordViewer } from '../components/record.js';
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

/**
 * The JSON is copied as text, because parsing it would round long numbers.
 * @type {(name: string, decoded: Api.DecodedData | undefined) => string}
 */
const decodedMember = (name, decoded) => (decoded?.json ? `,"${name}":${decoded.json.replace(/[\r\n]/g, '')}` : '');

/** @param {StoredRecord} record */
function exportedLine({ partition, offset, timestampMillis, key, value, headers, decodedKey, decodedValue }) {
  const stored = JSON.stringify({
    partition,
    offset: Number(offset),
    timestamp: Number(timestampMillis),
    ...exported('key', key),
    ...exported('value', value),
    headers: headers.map((header) => ({ key: header.key, ...exported('value', header.value) })),
  });
  return `${stored.slice(0, -1)}${decodedMember('decodedKey', decodedKey)}${decodedMember('decodedValue', decodedValue)}}\n`;
}

/** @type {(topic: string, records: StoredRecord[]) => Promise<void>} */
async function downloadRecords(topic, records) {
  const lines = [];
  for (const listed of records) lines.push(exportedLine(isTruncated(listed) ? await readRecord(topic, listed) : listed));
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
      { name: 'Key', value: keyPreview, style: 'data key' },
      ...param('columns')
        .split(',')
        .map((name) => name.trim())
        .filter(Boolean)
        .map((name) => ({ name, value: (/** @type {StoredRecord} */ record) => jsonField(record, name), style: 'data' })),
      VALUE_COLUMN,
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
