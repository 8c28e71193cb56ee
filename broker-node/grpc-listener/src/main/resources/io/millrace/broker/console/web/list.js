// A list with a filter: draws itself again a moment after the last key.
import { h, live } from './dom.js';

export function filtered(title, signal, seconds, load) {
  const input = h('input', {
    type: 'search', placeholder: 'Filter by name', 'aria-label': 'Filter by name', 'aria-keyshortcuts': '/', autocomplete: 'off', spellcheck: 'false',
  });
  const list = live(seconds, signal, () => load(input.value.trim()));
  let soon;
  input.addEventListener('input', () => {
    clearTimeout(soon);
    soon = setTimeout(list.refresh, 150);
  });
  return h('div', {}, h('div', { class: 'title' }, h('h1', {}, title), input), list);
}

/** Pages of a list that is known as a whole. */
export function pages(total, from, size, go) {
  if (total <= size) return null;
  const to = Math.min(total, from + size);
  return h('p', { class: 'pages' },
    h('button', { type: 'button', 'data-key': 'back', disabled: from === 0, onclick: () => go(Math.max(0, from - size)) }, 'Back'),
    h('button', { type: 'button', 'data-key': 'on', disabled: to >= total, onclick: () => go(to) }, 'Next'),
    h('span', { class: 'quiet' }, `${(from + 1).toLocaleString('en')} to ${to.toLocaleString('en')} of ${total.toLocaleString('en')}`));
}
