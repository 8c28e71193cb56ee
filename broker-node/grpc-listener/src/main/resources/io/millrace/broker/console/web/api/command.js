// Writes the command line that is equivalent to an action.
import { legible } from '../view.js';
import { NAMESPACE, urlOf } from './client.js';
import { session } from './session.js';

/** @typedef {Record<string, string | number | boolean | undefined | (string | number)[]>} Flags */

/**
 * Quotes a word for a POSIX shell. Names come from other users, and must not become commands when pasted.
 * @param {string | number} word
 */
export function quote(word) {
  const text = String(word);
  if (/^[\w%+=:,./@-]+$/.test(text)) return text;
  // A terminal acts on pasted control characters even inside quotes.
  const unquoted = (/** @type {string} */ escape) => `'$'${escape}''`;
  const escaped = legible(text.replaceAll("'", "'\\''"), unquoted);
  return `'${escaped.replace(/[\t\r]/g, (char) => unquoted(char === '\t' ? '\\t' : '\\r'))}'`;
}

/**
 * The command line reads a word that begins with @ from a file, unless that character is doubled.
 * @param {string | number} word
 */
const argument = (word) => quote(String(word).replace(/^@/, '@@'));

/**
 * @param {string} name such as "topic create"
 * @param {(string | number)[]} parameters
 * @param {Flags} flags empty and false ones are omitted, and an array repeats its option
 */
export function command(name, parameters = [], flags = {}) {
  /** @type {Flags} */
  const all = { namespace: NAMESPACE ?? '', ...flags };
  const options = Object.entries(all).flatMap(([option, values]) => {
    if (values === undefined || values === false || values === '') return [];
    return values === true
      ? `--${option}`
      : [values].flat().map((value) => `--${option}${String(value).startsWith('-') ? '=' : ' '}${argument(value)}`);
  });
  const words = parameters.map(argument);
  const looksLikeOption = parameters.some((word) => String(word).startsWith('-'));
  return ['millrace', name, ...(looksLikeOption ? [...options, '--', ...words] : [...words, ...options])].join(' ');
}

/**
 * For requests that the command line cannot express, such as a record with a binary key.
 * @type {<M extends keyof Api.Methods>(method: M, request: Api.Request<M>) => string}
 */
export const curl = (method, request) =>
  [
    'curl',
    quote(urlOf(method)),
    session.secured && '-H "Authorization: Bearer $TOKEN"',
    NAMESPACE && `-H ${quote(`Millrace-Namespace: ${NAMESPACE}`)}`,
    '--json',
    quote(JSON.stringify(request)),
  ]
    .filter(Boolean)
    .join(' ');
