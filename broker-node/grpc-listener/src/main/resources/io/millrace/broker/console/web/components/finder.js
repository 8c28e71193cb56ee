// Ctrl+K: finds any object or page by name.
import { call, ifAllowed } from '../api/client.js';
import { clientHref, clientName, listClients } from '../api/clients.js';
import { members } from '../api/cluster.js';
import { session } from '../api/session.js';
import { href } from '../router.js';
import { html, inputOf, nothing, update, when } from '../view.js';

/** @typedef {{kind: string, name: string, href: string}} Entry */
/** @typedef {{text: string, selected: number, entries: Entry[], topics: Entry[], loading: number, hasFailed: boolean}} State */

const MAX_SHOWN = 10;

/** @type {State | undefined} */
let state;

const element = () => /** @type {HTMLDialogElement | null} */ (document.getElementById('finder'));

/** @type {(kind: string, name: string, target?: string) => Entry} */
const entry = (kind, name, target = href([kind, name])) => ({ kind, name, href: target });

/** @type {(() => Promise<Entry[]>)[]} */
const SOURCES = [
  async () => (await call('Group.ListGroups', {})).groups.map(({ name }) => entry('group', name)),
  async () => (await call('Queue.ListQueues', {})).queues.map(({ queue }) => entry('queue', queue)),
  async () => (await call('Exchange.ListExchanges', {})).exchanges.filter(({ name }) => name).map(({ name }) => entry('exchange', name)),
  async () => (await call('Schema.ListSubjects', {})).subjects.map(({ subject }) => entry('schema', subject)),
  async () => (await listClients({})).connections.map((client) => entry('client', clientName(client), clientHref(client.id))),
  async () => members(await call('Admin.DescribeCluster', {})).map(({ id }) => entry('broker', `Broker ${id}`, href(['broker', id]))),
  async () =>
    (await call('Transaction.ListTransactions', {})).transactions.map(({ transactionalId: id }) =>
      entry('transaction', id, href(['transactions'], { filter: id })),
    ),
  async () =>
    (await call('Namespace.ListNamespaces', {})).namespaces.map(({ name }) =>
      entry('namespace', name, `?namespace=${encodeURIComponent(name)}`),
    ),
  async () =>
    (session.secured && session.administrator ? (await call('Access.ListUsers', {})).users : []).map(({ name }) =>
      entry('user', name, href(['access', 'users'], { filter: name })),
    ),
];

/**
 * A source that fails must not hide the others.
 * @type {(own: State, found: Promise<Entry[]>, use: (found: Entry[]) => void) => Promise<void>}
 */
async function load(own, found, use) {
  own.loading++;
  try {
    use((await ifAllowed(found)) ?? []);
  } catch {
    own.hasFailed = true;
  }
  own.loading--;
  update();
}

/** @param {Entry[]} pages */
export async function openFinder(pages) {
  if (document.querySelector('dialog[open]')) return;
  const own = { text: '', selected: 0, entries: pages, topics: [], loading: 0, hasFailed: false };
  state = own;
  await update();
  element()?.showModal();
  for (const source of SOURCES) load(own, source(), (found) => (own.entries = own.entries.concat(found)));
}

/** @param {string} text */
const topicsWith = async (text) =>
  (await call('Admin.ListTopics', { contains: text, withoutPartitions: true, limit: 100 })).topics.map(({ name }) => entry('topic', name));

/**
 * There can be too many topics to list, so the broker filters them.
 * @param {string} text
 */
function search(text) {
  if (!state) return;
  const own = Object.assign(state, { text, selected: 0 });
  load(own, topicsWith(text), (found) => own.text === text && (own.topics = found));
  update();
}

function matches() {
  if (!state?.text) return state?.entries.slice(0, MAX_SHOWN) ?? [];
  const text = state.text.toLowerCase();
  const position = (/** @type {Entry} */ { name }) => name.toLowerCase().indexOf(text);
  return [...state.topics, ...state.entries]
    .filter((each) => position(each) >= 0)
    .sort((a, b) => position(a) - position(b) || a.name.length - b.name.length)
    .slice(0, MAX_SHOWN);
}

/** @param {Entry} [chosen] */
function close(chosen) {
  element()?.close();
  state = undefined;
  if (chosen) location.href = chosen.href;
  update();
}

/** @param {KeyboardEvent} event */
function onKey(event) {
  const found = matches();
  if (!state || !found.length || !['ArrowDown', 'ArrowUp', 'Enter'].includes(event.key)) return;
  event.preventDefault();
  if (event.key === 'Enter') close(found[state.selected]);
  else state.selected = (state.selected + (event.key === 'ArrowDown' ? 1 : found.length - 1)) % found.length;
  update();
}

export const finderView = () =>
  when(state, ({ selected, loading, hasFailed }) => {
    const found = matches();
    const noMatch = hasFailed ? 'No match, but the broker did not return all names.' : 'Nothing has this name.';
    return html`
    <dialog id="finder" aria-label="Find" @close=${() => close()} @click=${(/** @type {Event} */ event) => event.target === element() && close()}>
      <input role="combobox" aria-label="Find by name" placeholder="Find a topic, group, queue, exchange or client" aria-controls="found"
        aria-expanded=${found.length > 0} aria-activedescendant=${found.length ? `found-${selected}` : nothing} autocomplete="off" autocapitalize="none"
        spellcheck="false" @keydown=${onKey} @input=${(/** @type {Event} */ event) => search(inputOf(event).value.trim())}>
      <ul id="found" role="listbox" aria-label="Results" ?hidden=${!found.length}>
        ${found.map(
          (each, index) => html`
          <li id="found-${index}" role="option" aria-selected=${index === selected} @click=${() => close(each)}>${each.name} <small>${each.kind}</small></li>`,
        )}
      </ul>
      ${when(!found.length, () => html`<p class="quiet" role="status">${loading ? 'Searching…' : noMatch}</p>`)}
    </dialog>`;
  });
