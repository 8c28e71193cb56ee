// Reads the schema registry, and lays out the text of a schema.
import { indented, jsonTokens } from './bytes.js';
import { call, required } from './client.js';

/** @import { Options } from './client.js' */
/** @typedef {Awaited<ReturnType<typeof describeSchema>>} Schema */

const MAX_JOINED_LENGTH = 100;

/** @type {Values} */
const TYPE_NAMES = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };

/** @param {string} type */
export const typeName = (type) => TYPE_NAMES[type] ?? type;

/**
 * Indents JSON, with each short field definition on one line.
 * @param {string[]} tokens
 */
function jsonLines(tokens) {
  /** @type {string[]} */
  const lines = [];
  /** @type {number[]} */
  const starts = [];
  for (const line of indented(tokens).join('').split('\n')) {
    if (/[[{]$/.test(line)) starts.push(lines.length);
    lines.push(line);
    if (!/^ *[\]}]/.test(line)) continue;
    const start = required(starts.pop());
    const joined = lines.slice(start).join('\n').replace(/,\n */g, ', ').replace(/\n */g, '');
    if (starts.length > 1 && joined.length <= MAX_JOINED_LENGTH) lines.splice(start, Infinity, joined);
  }
  return lines;
}

/**
 * @param {Api.Request<'Schema.DescribeSchema'>} request
 * @param {Options} options
 */
export async function describeSchema(request, options) {
  const { schema, ...place } = await call('Schema.DescribeSchema', request, options);
  const { type, text, references } = required(schema);
  const tokens = jsonTokens(text);
  return { ...place, type, references, lines: tokens ? jsonLines(tokens) : text.trimEnd().split(/\r?\n/) };
}
