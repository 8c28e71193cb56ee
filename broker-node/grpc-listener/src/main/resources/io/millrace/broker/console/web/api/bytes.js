// Converts the Base64 of the API to text, JSON and hex, and back.

const CONTROL = /[^\P{Cc}\t\r\n]/u;
const MAX_HEX_BYTES = 16384;
const MAX_INDENT = 20;
const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g;

/** @param {string} text */
export const toBase64 = (text) => btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(''));

/** @param {string} base64 */
function fromBase64(base64) {
  const binary = atob(base64);
  return new Uint8Array(binary.length).map((_, index) => binary.charCodeAt(index));
}

export const byteLength = (base64 = '') => (base64.length / 4) * 3 - (base64.slice(-2).split('=').length - 1);

/** Returns undefined for binary data. A truncated value may end within a character. */
export function toText(base64 = '', isTruncated = false) {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(fromBase64(base64), { stream: isTruncated });
    return CONTROL.test(text) ? undefined : text;
  } catch {
    return undefined;
  }
}

/** @param {Uint8Array} raw */
const hex = (raw) => Array.from(raw, (byte) => byte.toString(16).padStart(2, '0')).join(' ');

/** @param {string} base64 */
export function hexDump(base64) {
  const raw = fromBase64(base64);
  const lines = [];
  for (let at = 0; at < Math.min(raw.length, MAX_HEX_BYTES); at += 16) {
    const line = raw.subarray(at, at + 16);
    const letters = Array.from(line, (byte) => (byte > 31 && byte < 127 ? String.fromCharCode(byte) : '·')).join('');
    lines.push(`${at.toString(16).padStart(6, '0')}  ${hex(line).padEnd(47)}  ${letters}`);
  }
  if (raw.length > MAX_HEX_BYTES) lines.push(`… ${raw.length - MAX_HEX_BYTES} more bytes`);
  return lines.join('\n');
}

/**
 * Returns the beginning, on one line.
 * @param {string | undefined} base64
 */
export function preview(base64) {
  if (!base64) return base64 === undefined ? '–' : '(empty)';
  const raw = fromBase64(base64.slice(0, 320));
  const text = new TextDecoder().decode(raw, { stream: base64.length > 320 });
  if (CONTROL.test(text) || text.includes('\ufffd')) return `0x ${hex(raw.subarray(0, 24))}${raw.length > 24 ? ' …' : ''}`;
  return text.replace(/\s+/g, ' ') + (base64.length > 320 ? '…' : '');
}

/** Returns the tokens of a JSON object or array, or undefined. Numbers keep all their digits. */
export function jsonTokens(text = '') {
  try {
    return /^\s*[[{]/.test(text) && JSON.parse(text) ? [...(text.match(JSON_TOKEN) ?? [])] : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Adds line breaks and indentation to the punctuation.
 * @param {string[]} tokens
 */
export function indented(tokens) {
  let depth = 0;
  const newline = (change = 0) => `\n${'  '.repeat(Math.min(MAX_INDENT, (depth += change)))}`;
  return tokens.map((token) => {
    if (token === '{' || token === '[') return token + newline(1);
    if (token === '}' || token === ']') return newline(-1) + token;
    if (token === ',') return token + newline();
    return token === ':' ? ': ' : token;
  });
}

/** @param {string} field a JSON pointer, or names with dots between them */
export const toPointer = (field) => (field.startsWith('/') ? field : `/${field.replaceAll('.', '/')}`);

/** @type {(base64: string | undefined, pointer: string) => string | undefined} */
export function jsonField(base64, pointer) {
  // Long numbers are parsed as strings, which keeps their digits.
  const exact = jsonTokens(toText(base64))
    ?.map((token) => (/^-?[\d.]{16}/.test(token) ? `"${token}"` : token))
    .join('');
  const found = pointer
    .split('/')
    .slice(1)
    .map((name) => name.replaceAll('~1', '/').replaceAll('~0', '~'))
    .reduce((value, name) => (value instanceof Object && Object.hasOwn(value, name) ? value[name] : undefined), exact && JSON.parse(exact));
  return typeof found === 'string' ? found : JSON.stringify(found);
}
