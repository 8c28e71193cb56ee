// Asks for a user's name and password, where the broker requires a login.
import { call } from './api.js';
import { h, problem } from './dom.js';

/** `proceed` is called once the login is valid. */
export function login(proceed) {
  const user = h('input', { type: 'text', id: 'user', name: 'username', autocomplete: 'username', autocapitalize: 'none', spellcheck: 'false', required: true });
  const password = h('input', { type: 'password', id: 'password', name: 'password', autocomplete: 'current-password', required: true });
  const button = h('button', { type: 'submit', class: 'main' }, 'Log in');
  const said = h('div', { role: 'status' });

  async function submit(event) {
    event.preventDefault();
    button.disabled = true;
    // A check can wait some seconds after several wrong passwords.
    const slow = setTimeout(() => said.replaceChildren(h('p', { class: 'quiet' }, 'Checking…')), 400);
    try {
      await call('access.Login', { user: user.value, password: password.value });
      proceed();
    } catch (error) {
      said.replaceChildren(error.detail?.code === 'UNAUTHENTICATED'
        ? h('p', { class: 'problem', role: 'alert' }, 'Incorrect user name or password.')
        : problem(error));
      password.select();
      password.focus();
    } finally {
      clearTimeout(slow);
      button.disabled = false;
    }
  }

  return h('form', { class: 'login', onsubmit: submit },
    h('h1', {}, 'Log in'),
    h('label', { for: 'user' }, 'User'), user,
    h('label', { for: 'password' }, 'Password'), password,
    h('p', {}, button),
    said,
    h('p', { class: 'quiet' }, 'An administrator can create users and reset passwords: ', h('code', {}, 'millrace user create'), ', ', h('code', {}, 'millrace user password'), '.'));
}
