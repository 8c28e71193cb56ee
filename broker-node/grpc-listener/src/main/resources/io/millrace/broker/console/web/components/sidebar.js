// The navigation, with the namespace, the user and the theme. On a phone it is a bar at the top.
import { LOGIN_NEEDED, NAMESPACE, call, leaveNamespace } from '../api/client.js';
import { poll } from '../api/poll.js';
import { session } from '../api/session.js';
import { TIME_ZONE } from '../format.js';
import { href, path } from '../router.js';
import { focus, html, inputOf, when } from '../view.js';
import { openFinder } from './finder.js';
import { icon } from './icons.js';
import { navigationLink } from './parts.js';
import { toast } from './toast.js';

/** @type {[string, import('./icons.js').Icon][]} */
const LISTS = [
  ['Overview', 'overview'],
  ['Topics', 'topics'],
  ['Groups', 'groups'],
  ['Queues', 'queues'],
  ['Exchanges', 'exchanges'],
  ['Schemas', 'schemas'],
  ['Policies', 'policies'],
  ['Clients', 'clients'],
  ['Transactions', 'transactions'],
  ['Brokers', 'brokers'],
  ['Backup', 'backup'],
  ['Mirrors', 'mirrors'],
  ['Quotas', 'quotas'],
  ['Access', 'access'],
];

/** @param {string} list */
const hrefOf = (list) => href([list === 'overview' ? '' : list]);

const currentList = () =>
  LISTS.find(([, list]) => list === (path()[0] || 'overview') || list === `${path()[0].replace('record', 'topic')}s`)?.[1] ?? '';

export const find = () => openFinder(LISTS.map(([name, list]) => ({ kind: 'page', name, href: hrefOf(list) })));

/** Switches between the theme of the system and the other one. */
function switchTheme() {
  const { dataset } = document.documentElement;
  const other = matchMedia('(prefers-color-scheme: dark)').matches ? 'light' : 'dark';
  dataset.theme = dataset.theme === other ? '' : other;
  localStorage.setItem('theme', dataset.theme);
}

const logOut = () =>
  call('Access.Logout', {}).then(
    () => (NAMESPACE ? leaveNamespace() : dispatchEvent(new Event(LOGIN_NEEDED))),
    (error) => toast(`Failed to log out. ${error.message}`),
  );

/** @param {Api.ListNamespacesResponse} response */
function namespaceMenu({ namespaces, current }) {
  const selected = NAMESPACE || current;
  const names = [...new Set([...namespaces.map(({ name }) => name), selected])];
  const onChange = (/** @type {Event} */ event) =>
    location.assign(`?namespace=${encodeURIComponent(inputOf(event).value)}${hrefOf(currentList())}`);
  return when(
    names.length > 1,
    () => html`
    <select aria-label="Namespace" title="Namespace" @change=${onChange}>
      ${names.map((name) => html`<option .selected=${name === selected}>${name}</option>`)}
    </select>`,
  );
}

/** @type {(signal: AbortSignal) => View} */
export function sidebar(signal) {
  const namespaces = poll(signal, 30, (options) => call('Namespace.ListNamespaces', {}, options));
  return () => html`
    <header>
      <button type="button" class="skip" @click=${() => focus('main')}>Skip to content</button>
      <a class="brand" href="#/"><img src="icon.svg" alt="" width="24" height="24">Millrace</a>
      ${when(namespaces.value, namespaceMenu)}
      <button type="button" class="find" aria-label="Find" aria-keyshortcuts="Control+K" @click=${find}>${icon('search')}<span>Find</span></button>
      <nav aria-label="Pages">
        ${LISTS.map(([name, list]) => navigationLink(hrefOf(list), list === currentList(), [icon(list), name]))}
      </nav>
    </header>`;
}

export const footer = () => html`
  <footer>
    ${when(session.user, (user) => html`<div><strong>${user}</strong><button type="button" class="plain" @click=${logOut}>Log out</button></div>`)}
    <div>
      <small>Times in ${TIME_ZONE}</small>
      <button type="button" class="plain" aria-label="Switch theme" title="Switch between light and dark" @click=${switchTheme}>${icon('theme')}</button>
    </div>
  </footer>`;
