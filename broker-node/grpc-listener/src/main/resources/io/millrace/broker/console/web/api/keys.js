// Converts a key that the user has typed to the bytes that a producer writes.
import { bytesToBase64, toBase64 } from './bytes.js';

/** The names are those of the option --key-format. */
export const KEY_FORMATS = [
  ['', 'Text'],
  ['hex', 'Hex'],
  ['int', '32-bit integer'],
  ['long', '64-bit integer'],
];

/** @param {string} text */
function hexKey(text) {
  const digits = text.replace(/\s/g, '').replace(/^0x/i, '');
  if (!/^([\da-f]{2})+$/i.test(digits)) throw new Error(`Invalid key "${text}". Enter two hex digits for each byte, such as 00ff.`);
  return bytesToBase64(Uint8Array.from(digits.match(/../g) ?? [], (pair) => parseInt(pair, 16)));
}

/**
 * Writes a signed integer with its highest byte first, as Kafka's serializers do.
 * @type {(text: string, bits: number) => string}
 */
function integerKey(text, bits) {
  if (!/^\s*[+-]?\d+\s*$/.test(text) || BigInt.asIntN(bits, BigInt(text)) !== BigInt(text)) {
    throw new Error(`Invalid key "${text}". Enter a signed integer that fits into ${bits} bits.`);
  }
  const digits = BigInt.asUintN(bits, BigInt(text)).toString(16);
  return hexKey(digits.padStart(bits / 4, '0'));
}

/**
 * Returns Base64, and throws if the text does not have the format.
 * @type {(text: string, format: string) => string}
 */
export function encodeKey(text, format) {
  if (format === 'hex') return hexKey(text);
  return format === 'int' || format === 'long' ? integerKey(text, format === 'int' ? 32 : 64) : toBase64(text);
}
