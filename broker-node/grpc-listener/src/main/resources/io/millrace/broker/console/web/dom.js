// Builds pages. Text always becomes text, never markup: what a record holds cannot do anything here.

/** An element; attributes that are false, null or undefined are left out, those that begin with "on" are listeners. */
export function h(tag, attributes, ...children) {
  const node = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (value === false || value === null || value === undefined) continue;
    if (name.startsWith('on')) node.addEventListener(name.slice(2), value);
    else if (name === 'value') node.value = value;
    else node.setAttribute(name, value === true ? '' : value);
  }
  node.append(...children.flat(Infinity).filter((child) => child !== null && child !== undefined && child !== false));
  return node;
}

/** A link to a page of the console: its parts may hold any character. */
export const link = (parts, ...children) => h('a', { href: `#/${parts.map(encodeURIComponent).join('/')}` }, ...children);

/**
 * A table. Columns are names; one that begins with ">" holds figures, one that begins with "~" is left out on a phone.
 * `caption` is for those who do not see it.
 */
export function table(caption, columns, rows, whenEmpty) {
  if (!rows.length) return h('p', { class: 'quiet' }, whenEmpty ?? 'None.');
  const marks = columns.map((column) => column.match(/^[>~]*/)[0]);
  const classes = marks.map((mark) => [mark.includes('>') && 'figure', mark.includes('~') && 'wide'].filter(Boolean).join(' ') || null);
  const box = h('div', { class: 'scroll' },
    h('table', { 'aria-label': caption },
      h('thead', {}, h('tr', {}, columns.map((column, i) => h('th', { scope: 'col', class: classes[i] }, column.slice(marks[i].length))))),
      h('tbody', {}, rows.map((row) => (row instanceof Node ? row : h('tr', {}, row.map((cell, i) => h('td', { class: classes[i] }, cell ?? '–'))))))));
  widths.observe(box);
  return box;
}

/** Who has no mouse moves a table that is too wide by the arrow keys: then it takes the focus. */
const widths = new ResizeObserver((changed) => {
  for (const { target } of changed) {
    if (target.scrollWidth > target.clientWidth) {
      target.tabIndex = 0;
      target.setAttribute('role', 'region');
      target.setAttribute('aria-label', target.firstChild.getAttribute('aria-label'));
    } else {
      for (const name of ['tabindex', 'role', 'aria-label']) target.removeAttribute(name);
    }
  }
});

/** Figures in a row, each with its name: [name, value, what is drawn below]. */
export const figures = (...some) => h('dl', { class: 'figures' },
  some.filter(Boolean).map(([name, value, below]) => h('div', {}, h('dt', {}, name), h('dd', {}, value), below && h('dd', {}, below))));

/** What a typed error says, and what it is about. */
export function problem(error) {
  const detail = error.detail ?? { code: error.name, message: error.message };
  const about = [detail.code, detail.resource, detail.requestId && `request ${detail.requestId}`].filter(Boolean).join(' · ');
  return h('div', { class: 'problem', role: 'alert' }, h('p', {}, detail.message),
    detail.effect === 'UNKNOWN' && h('p', {}, 'The request may have taken effect. Check before you retry.'),
    h('p', { class: 'quiet' }, about));
}

/** How to find an element again after its surroundings were drawn anew. */
function place(node) {
  return node.dataset.key ? `[data-key="${CSS.escape(node.dataset.key)}"]`
    : node.hasAttribute('href') ? `[href="${CSS.escape(node.getAttribute('href'))}"]`
      : node.hasAttribute('aria-label') ? `[aria-label="${CSS.escape(node.getAttribute('aria-label'))}"]` : null;
}

/** Puts new content in the place of the old; the focus, and how far tables were moved, stay. */
function replace(box, content) {
  const active = document.activeElement;
  const focused = box.contains(active) ? place(active) : null;
  const scrolled = [...box.querySelectorAll('.scroll')].map((one) => one.scrollLeft);
  box.replaceChildren(content);
  [...box.querySelectorAll('.scroll')].forEach((one, i) => { one.scrollLeft = scrolled[i] ?? 0; });
  if (focused) box.querySelector(focused)?.focus({ preventScroll: true });
}

/**
 * A part of a page that is drawn again every few seconds, as long as somebody sees it. `refresh` draws it at once. `isThere` is a promise that
 * ends with its first turn: what is less urgent waits for that.
 */
export function live(seconds, signal, load) {
  const box = h('div', {}, h('p', { class: 'loading' }, 'Loading…'));
  let timer;
  let turns = 0;
  let begin;
  box.isThere = new Promise((resolve) => { begin = resolve; });
  // Nothing is drawn anew under somebody who has opened something, or was asked a question.
  const isInUse = () => box.querySelector('[aria-expanded="true"], [data-key$="?"]') !== null;
  const turn = async (isAsked = true) => {
    clearTimeout(timer);
    const own = ++turns;
    try {
      const isWanted = () => isAsked || !(document.hidden || isInUse());
      if (isWanted()) {
        const content = await load();
        // Something may have been opened while this was on its way.
        if (own === turns && !signal.aborted && isWanted()) replace(box, content);
      }
    } catch (error) {
      if (signal.aborted || own !== turns) return;
      // What was there stays, below the reason why it is not new.
      box.querySelector(':scope > .problem')?.remove();
      box.querySelector(':scope > .loading')?.remove();
      box.prepend(problem(error));
    } finally {
      begin();
    }
    if (own === turns && !signal.aborted) timer = setTimeout(turn, seconds * 1000, false);
  };
  signal.addEventListener('abort', () => clearTimeout(timer));
  box.refresh = () => turn();
  turn();
  return box;
}

/** A button for what cannot be taken back, or hits many: it asks once more, in its place. */
export function careful(label, question, action, key = label) {
  const box = h('span', { class: 'careful' });
  const ask = () => {
    const yes = h('button', { type: 'button', 'data-key': `${key}?`, onclick: run }, 'Yes');
    box.replaceChildren(question, ' ', yes, ' ', h('button', { type: 'button', onclick: rest }, 'No'));
    yes.focus();
  };
  const rest = () => box.replaceChildren(h('button', { type: 'button', 'data-key': key, onclick: ask }, label));
  const run = async () => {
    box.replaceChildren(h('span', { class: 'quiet' }, 'Working…'));
    try {
      const done = await action();
      rest();
      if (done) box.append(' ', h('span', { class: 'done', role: 'status' }, done));
    } catch (error) {
      rest();
      box.append(problem(error));
    }
  };
  rest();
  return box;
}
