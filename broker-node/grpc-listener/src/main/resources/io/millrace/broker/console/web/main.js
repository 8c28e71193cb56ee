// Finds the page for an address, and gives it a signal that ends when another one comes.
import { h } from './dom.js';
import { LOGIN_NEEDED, NAMESPACE, call } from './api.js';
import { login } from './login.js';
import { overview } from './overview.js';
import { topics, topic } from './topics.js';
import { groups, group } from './groups.js';
import { queues, queue } from './queues.js';
import { transactions } from './transactions.js';
import { brokers } from './brokers.js';

const PAGES = { '': overview, topics, topic, groups, group, queues, queue, transactions, brokers };
const HOME = { topic: 'topics', group: 'groups', queue: 'queues' };

const main = document.getElementById('main');
let ending = new AbortController();
let isFirst = true;
let isLoginNeeded = false;

function show() {
  ending.abort();
  ending = new AbortController();
  if (isLoginNeeded) {
    document.title = 'Log in · Millrace';
    main.replaceChildren(login(() => {
      isLoginNeeded = false;
      showAccount();
      showNamespaces();
      show(); // the address still names the page that was open
      watch();
    }));
    main.querySelector('input').focus();
    return;
  }
  const [kind = '', ...rest] = location.hash.replace(/^#\/?/, '').split('/').map(decodeURIComponent);
  const page = PAGES[kind];
  document.title = [rest[0], kind ? kind[0].toUpperCase() + kind.slice(1) : 'Overview', 'Millrace'].filter(Boolean).join(' · ');
  for (const one of document.querySelectorAll('nav a')) {
    const isHere = one.hash === `#/${HOME[kind] ?? kind}`;
    if (isHere) one.setAttribute('aria-current', 'page');
    else one.removeAttribute('aria-current');
  }
  main.replaceChildren(page
    ? page(rest, ending.signal)
    : h('p', {}, 'Page not found. ', h('a', { href: '#/' }, 'Go to the overview.')));
  // A reader of the screen hears of the new page; at the start it reads from the top.
  if (!isFirst) {
    main.focus({ preventScroll: true });
    scrollTo(0, 0);
  }
  isFirst = false;
}

// "/" goes to the filter of a list.
addEventListener('keydown', (event) => {
  const isTyping = /^(INPUT|TEXTAREA|SELECT)$/.test(event.target.tagName);
  const search = document.querySelector('input[type=search]');
  if (event.key === '/' && !isTyping && search) {
    event.preventDefault();
    search.focus();
  }
});

/** The name of the user, and the way out. */
const account = document.getElementById('account');
async function showAccount() {
  try {
    const { user } = await call('access.WhoAmI');
    account.replaceChildren(h('span', { class: 'user' }, user), ' ', h('button', { type: 'button', class: 'open', onclick: logOut }, 'Log out'));
    account.hidden = !user;
  } catch {
    account.hidden = true;
  }
}

/** The choice of the namespace, where there is more than one. Another one opens the list of the same kind. */
const chooser = document.getElementById('namespace');
chooser.addEventListener('change', () => {
  const list = document.querySelector('nav a[aria-current]')?.hash ?? '';
  location.href = `?namespace=${encodeURIComponent(chooser.value)}${list}`;
});
async function showNamespaces() {
  try {
    const { namespaces, current } = await call('namespace.ListNamespaces');
    const names = new Set([...namespaces.map((one) => one.name), NAMESPACE || current]);
    chooser.replaceChildren(...[...names].map((name) => h('option', { value: name }, name)));
    chooser.value = NAMESPACE || current;
    chooser.hidden = names.size < 2;
  } catch {
    chooser.hidden = true;
  }
}

async function logOut() {
  try {
    await call('access.Logout');
  } finally {
    askLogin(); // also where the login had ended before
  }
}

function askLogin() {
  if (isLoginNeeded) return; // several calls of a page notice it
  isLoginNeeded = true;
  account.hidden = true;
  chooser.hidden = true;
  show();
}

addEventListener(LOGIN_NEEDED, askLogin);
addEventListener('hashchange', () => isLoginNeeded || show());
showAccount();
showNamespaces();
show();

const connection = document.getElementById('connection');
let next;
async function watch() {
  clearTimeout(next);
  if (isLoginNeeded) return;
  try {
    const cluster = await call('admin.DescribeCluster');
    connection.textContent = `version ${cluster.version}`;
    connection.className = '';
  } catch (error) {
    connection.textContent = isLoginNeeded ? '' : 'disconnected';
    connection.className = 'bad';
  }
  next = setTimeout(watch, 10000);
}
watch();
