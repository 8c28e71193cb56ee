// Shows the lines in which two texts differ.
import { plural } from '../format.js';
import { html } from '../view.js';
import { empty } from './parts.js';

/** @typedef {{change: 'none' | 'added' | 'removed', text: string}} Line */

const CONTEXT_LINES = 3;
/** A changed part with more pairs of lines than this is shown as removed and added as a whole. */
const MAX_COMPARISONS = 4000000;

/** @type {(change: Line['change'], texts: string[]) => Line[]} */
const marked = (change, texts) => texts.map((text) => ({ change, text }));

/**
 * The last item of a JSON list gains a comma when another is added. That does not count as a change.
 * @type {(a: string, b: string) => boolean}
 */
const isSame = (a, b) => a === b || (Math.abs(a.length - b.length) === 1 && (a === `${b},` || b === `${a},`));

/**
 * Keeps the longest common subsequence, and marks the other lines.
 * @type {(before: string[], after: string[]) => Line[]}
 */
function aligned(before, after) {
  if (before.length * after.length > MAX_COMPARISONS) return [...marked('removed', before), ...marked('added', after)];
  const common = Array.from({ length: before.length + 1 }, () => new Uint16Array(after.length + 1));
  for (let i = before.length - 1; i >= 0; i--) {
    for (let j = after.length - 1; j >= 0; j--) {
      common[i][j] = isSame(before[i], after[j]) ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1]);
    }
  }
  /** @type {Line[]} */
  const lines = [];
  let [i, j] = [0, 0];
  while (i < before.length && j < after.length) {
    if (isSame(before[i], after[j])) {
      lines.push({ change: 'none', text: after[j++] });
      i++;
    } else {
      lines.push(common[i + 1][j] >= common[i][j + 1] ? { change: 'removed', text: before[i++] } : { change: 'added', text: after[j++] });
    }
  }
  return [...lines, ...marked('removed', before.slice(i)), ...marked('added', after.slice(j))];
}

/** @type {(a: string[], b: string[]) => number} */
function commonStart(a, b) {
  const different = a.findIndex((line, index) => line !== b[index]);
  return different < 0 ? a.length : different;
}

/** @type {(before: string[], after: string[]) => Line[]} */
function compared(before, after) {
  const head = commonStart(before, after);
  const tail = commonStart(before.slice(head).reverse(), after.slice(head).reverse());
  return [
    ...marked('none', after.slice(0, head)),
    ...aligned(before.slice(head, before.length - tail), after.slice(head, after.length - tail)),
    ...marked('none', after.slice(after.length - tail)),
  ];
}

/** @param {Line} line */
const isChanged = ({ change }) => change !== 'none';

/** @param {Line} line */
function lineView({ change, text }) {
  if (change === 'none') return html`<span>${text}</span>`;
  return change === 'added' ? html`<ins class="good">${text}</ins>` : html`<del class="bad">${text}</del>`;
}

/** @type {(before: string[], after: string[]) => Content} */
export function differences(before, after) {
  const lines = compared(before, after);
  if (!lines.some(isChanged)) return empty('No differences.');
  const isShown = lines.map((_, index) => lines.slice(Math.max(0, index - CONTEXT_LINES), index + CONTEXT_LINES + 1).some(isChanged));
  const rows = lines.flatMap((line, index) => {
    if (isShown[index]) return [lineView(line)];
    const endsGap = isShown[index + 1] !== false;
    return endsGap ? [html`<small>${plural(index - isShown.lastIndexOf(true, index), 'unchanged line')}</small>`] : [];
  });
  return html`<pre class="source diff" tabindex="0">${rows}</pre>`;
}
