// Converts the parts of a record to the text of a form, and back. What the user has not edited keeps its bytes.
import { toBase64, toText } from './bytes.js';

/**
 * Splits NAME=VALUE. As on the command line, the value keeps its spaces unless there is also one before the equals sign.
 * @type {(text: string) => [name: string, value?: string]}
 */
export function nameAndValue(text) {
  const [name, value] = text.split(/=(.*)/s);
  return value === undefined ? [name.trim()] : [name.trim(), /\s$/.test(name) ? value.trim() : value];
}

/**
 * A header can also be typed as in HTTP.
 * @param {string} text
 */
export const headerParts = (text) => nameAndValue(text.replace(/^([^=]*?): /, '$1='));

/** @param {Api.RecordHeader} header */
export const headerLine = ({ key, value }) => `${key}=${toText(value)}`;

/**
 * Whether a header survives being edited as a line of text.
 * @param {Api.RecordHeader} header
 */
export function isEditable(header) {
  const [name, value] = headerParts(headerLine(header));
  return header.value !== undefined && !!name && name === header.key && value === toText(header.value) && !/[\r\n]/.test(name + value);
}

/**
 * Parses one header from each line. The original headers that cannot be edited are added at their places.
 * @type {(text: string, originals: Api.RecordHeader[]) => Api.RecordHeader[]}
 */
export function parseHeaders(text, originals) {
  /** @type {Api.RecordHeader[]} */
  const headers = text
    .split('\n')
    .filter((line) => line.trim())
    .map((line) => {
      const [key, value] = headerParts(line);
      if (!key || value === undefined) throw new Error(`Invalid header "${line}". Enter name=value.`);
      return { key, value: toBase64(value) };
    });
  originals.forEach((header, index) => isEditable(header) || headers.splice(index, 0, header));
  return headers;
}

/**
 * Restores the carriage returns that a text area removes: all of them if the text was not edited, and otherwise those of a
 * text in which every line ends with one.
 * @type {(typed: string, original: string) => string}
 */
export function withLineEnds(typed, original) {
  const plain = (/** @type {string} */ text) => text.replace(/\r\n?/g, '\n');
  if (plain(typed) === plain(original)) return original;
  return original.includes('\r\n') && !/(?<!\r)\n/.test(original) ? plain(typed).replaceAll('\n', '\r\n') : typed;
}
