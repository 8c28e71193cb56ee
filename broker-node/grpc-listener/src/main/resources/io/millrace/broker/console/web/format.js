// Figures and bytes as a person reads them; the same as on the command line.
import { fromBase64 } from './api.js';

const UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'];

export const count = (value) => (Number.isFinite(Number(value)) ? Math.round(Number(value)).toLocaleString('en') : '–');

export const plural = (value, one) => `${count(value)} ${one}${Number(value) === 1 ? '' : 's'}`;

function threeDigits(value) {
  return value < 9.995 ? value.toFixed(2) : value < 99.95 ? value.toFixed(1) : value.toFixed(0);
}

export function bytes(value) {
  let shown = Number(value);
  if (!Number.isFinite(shown)) return '–';
  let unit = 0;
  while (shown >= 999.5 && unit < UNITS.length - 1) {
    shown /= 1000;
    unit++;
  }
  return `${unit === 0 ? shown.toFixed(0) : threeDigits(shown)} ${UNITS[unit]}`;
}

export const byteRate = (value) => (Number.isFinite(value) ? `${bytes(value)}/s` : '–');

export function rate(value) {
  if (!Number.isFinite(value)) return '–';
  return value > 0 && value < 10 ? `${threeDigits(value)}/s` : `${count(Number(value.toPrecision(3)))}/s`;
}

export const percent = (part) => (Number.isFinite(part) ? `${Math.round(part * 100)} %` : '–');

/** Seconds, from microseconds to days. */
export function duration(seconds) {
  if (!Number.isFinite(seconds)) return '–';
  if (seconds === 0) return '0 s';
  if (seconds < 0.00995) return `${threeDigits(seconds * 1e3)} ms`;
  if (seconds < 0.995) return `${Math.round(seconds * 1e3)} ms`;
  if (seconds < 59.95) return `${seconds.toFixed(1)} s`;
  const whole = Math.round(seconds);
  const two = (value) => String(value).padStart(2, '0');
  if (whole < 3600) return `${Math.floor(whole / 60)} min ${two(whole % 60)} s`;
  if (whole < 86400) return `${Math.floor(whole / 3600)} h ${two(Math.floor((whole % 3600) / 60))} min`;
  return `${Math.floor(whole / 86400)} d ${Math.floor((whole % 86400) / 3600)} h`;
}

const two = (value) => String(value).padStart(2, '0');

/** Local time, with the date where it is not today. */
export function time(millis, withMillis = false) {
  const value = Number(millis);
  if (!value || value < 0) return '–';
  const at = new Date(value);
  const clock = `${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}`
    + (withMillis ? `.${String(at.getMilliseconds()).padStart(3, '0')}` : '');
  const isToday = at.toDateString() === new Date().toDateString();
  return isToday ? clock : `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())} ${clock}`;
}

export const micros = (value) => time(Number(value) / 1000);

const DECODER = new TextDecoder('utf-8', { fatal: true });

/** What bytes are: { kind: 'none' | 'empty' | 'json' | 'text' | 'binary', text, bytes }. */
export function content(base64) {
  if (base64 === undefined || base64 === null) return { kind: 'none', text: '', bytes: 0 };
  const raw = fromBase64(base64);
  if (!raw.length) return { kind: 'empty', text: '', bytes: 0 };
  let text;
  try {
    text = DECODER.decode(raw);
  } catch {
    text = null;
  }
  // Text has no control characters but for tabs and line ends.
  if (text === null || /[\u0000-\u0008\u000b\u000c\u000e-\u001f]/.test(text)) {
    return { kind: 'binary', text: hex(raw), bytes: raw.length };
  }
  if (/^\s*[[{]/.test(text)) {
    try {
      return { kind: 'json', text, json: pretty(text), bytes: raw.length };
    } catch {
      // Text that only begins like JSON.
    }
  }
  return { kind: 'text', text, bytes: raw.length };
}

/** Indented without a detour over numbers, which would lose digits. */
function pretty(text) {
  JSON.parse(text);
  let out = '';
  let depth = 0;
  let isQuoted = false;
  const line = () => `\n${'  '.repeat(depth)}`;
  for (let i = 0; i < text.length; i++) {
    const char = text[i];
    if (isQuoted) {
      out += char;
      if (char === '\\') out += text[++i];
      else if (char === '"') isQuoted = false;
    } else if (char === '"') {
      isQuoted = true;
      out += char;
    } else if (char === '{' || char === '[') {
      const close = text.slice(i + 1).match(/^\s*([}\]])/);
      if (close) {
        out += char + close[1];
        i += close[0].length;
      } else {
        depth++;
        out += char + line();
      }
    } else if (char === '}' || char === ']') {
      depth--;
      out += line() + char;
    } else if (char === ',') {
      out += char + line();
    } else if (char === ':') {
      out += ': ';
    } else if (!/\s/.test(char)) {
      out += char;
    }
  }
  return out;
}

function hex(raw) {
  const lines = [];
  for (let at = 0; at < Math.min(raw.length, 4096); at += 16) {
    const some = [...raw.slice(at, at + 16)];
    lines.push(`${at.toString(16).padStart(6, '0')}  ${some.map((byte) => byte.toString(16).padStart(2, '0')).join(' ').padEnd(47)}  `
      + some.map((byte) => (byte > 31 && byte < 127 ? String.fromCharCode(byte) : '·')).join(''));
  }
  return lines.join('\n') + (raw.length > 4096 ? `\n… ${raw.length - 4096} more bytes` : '');
}

/** On one line. */
export function preview(base64, length = 160) {
  const found = content(base64);
  if (found.kind === 'none') return '–';
  if (found.kind === 'empty') return '(empty)';
  if (found.kind === 'binary') return `(${found.bytes} bytes) ${found.text.slice(8, 55)}`;
  const line = found.text.slice(0, length * 2).replace(/\s+/g, ' ').trim();
  return line.length > length ? `${line.slice(0, length)}…` : line;
}

/** Sentences for enum values, such as "handing over". */
export const words = (value) => String(value).toLowerCase().replace(/_/g, ' ');
