// Changes of users, tokens and namespaces.
import { call } from '../api/client.js';
import { command } from '../api/command.js';
import { session } from '../api/session.js';
import { snippet } from '../components/clipboard.js';
import { parsePeriod, period, periodInput, plural, words } from '../format.js';
import { html } from '../view.js';
import { dryRun } from './plan.js';

/** @type {Action} */
export const createUser = {
  label: 'Create user',
  rights: ['administrator'],
  fields: [
    { name: 'name', label: 'Name', required: true, half: true },
    {
      name: 'method',
      label: 'Login',
      half: true,
      options: [
        ['PASSWORD', 'Password or token'],
        ['CERTIFICATE', 'Certificate'],
        ['OIDC', 'Identity provider'],
      ],
    },
    {
      name: 'password',
      label: 'Password',
      type: 'password',
      hint: 'At least 12 characters. Without one, the user needs a token.',
      when: ({ method }) => method === 'PASSWORD',
    },
    { name: 'roles', label: 'Roles', placeholder: 'billing, support' },
    { name: 'admin', label: 'Administrator', type: 'checkbox' },
  ],
  plan({ name, password, admin, ...values }) {
    const roles = values.roles.split(/[\s,]+/).filter(Boolean);
    const method = /** @type {Api.LoginMethod} */ (values.method);
    const login = method === 'PASSWORD' ? { 'no-password': !password } : { method: words(method) };
    const request = { name, method, password, roles, administrator: !!admin };
    return dryRun({ createUser: request }, {
      note: () => `The user belongs to namespace ${session.namespace}, and has ${admin ? 'every permission' : `${plural(roles.length, 'role')}. Rules decide what the user may do`}.`,
      command: command('user create', [name], { ...login, role: roles, admin: !!admin }),
      run: () => call('Access.CreateUser', request).then(() => `Created user ${name}.`),
    });
  },
};

/** @type {(user: Api.UserDescription) => Action} */
export const deleteUser = ({ name }) => ({
  label: 'Delete',
  title: `Delete user ${name}`,
  rights: ['administrator'],
  danger: true,
  confirm: name,
  plan: () => dryRun({ deleteUser: { name } }, {
    note: () => 'Its connections are closed.',
    command: command('user delete', [name]),
    run: () => call('Access.DeleteUser', { name }).then(() => `Deleted user ${name}.`),
  }),
});

/** @type {Action} */
export const createToken = {
  label: 'Create token',
  rights: [],
  fields: [
    { name: 'name', label: 'Label', half: true },
    { name: 'lifetime', label: 'Lifetime', value: '90d', required: true, half: true },
    { name: 'user', label: 'User', placeholder: 'yourself', when: () => session.administrator },
    { name: 'currentPassword', label: 'Your password', type: 'password', required: true, when: () => !session.administrator },
  ],
  plan({ name, lifetime, user, currentPassword }) {
    const lifetimeMillis = parsePeriod(lifetime);
    if (!lifetimeMillis) throw new Error('The lifetime must be greater than 0.');
    return dryRun({ createToken: { name, user, lifetimeMillis } }, {
      note: () => `It has the permissions of that user, and is valid for ${period(lifetimeMillis)}.`,
      command: command('token create', [], { user, name, lifetime: periodInput(lifetimeMillis) }),
      keepOpen: true,
      async run() {
        const { text } = await call('Access.CreateToken', { name, user, lifetimeMillis, currentPassword });
        return html`<p>Copy the token now. It is not shown again.</p>${snippet('token', text)}`;
      },
    });
  },
};

/** @type {(token: Api.TokenDescription) => Action} */
export const revokeToken = ({ id, name, user }) => ({
  label: 'Revoke',
  title: 'Revoke token',
  rights: user === session.user ? [] : ['administrator'],
  danger: true,
  confirm: name || id,
  plan: () => dryRun({ revokeToken: { id } }, {
    note: () => 'The connections that use a deleted token are closed.',
    command: command('token revoke', [id]),
    run: () => call('Access.RevokeToken', { id }).then(() => 'Revoked the token.'),
  }),
});

/** @type {Action} */
export const createNamespace = {
  label: 'Create namespace',
  rights: ['administrator'],
  fields: [{ name: 'name', label: 'Name', required: true }],
  plan: ({ name }) => dryRun({ createNamespace: { name } }, {
    note: () => 'AMQP clients use it as a virtual host.',
    command: command('namespace create', [name], { namespace: false }),
    run: () => call('Namespace.CreateNamespace', { name }).then(() => `Created namespace ${name}.`),
  }),
};

/** @type {(namespace: Api.NamespaceSummary) => Action} */
export const deleteNamespace = ({ name }) => ({
  label: 'Delete',
  title: `Delete namespace ${name}`,
  rights: ['administrator'],
  danger: true,
  confirm: name,
  plan: () => dryRun({ deleteNamespace: { name } }, {
    command: command('namespace delete', [name], { namespace: false }),
    run: () => call('Namespace.DeleteNamespace', { name }).then(() => `Deleted namespace ${name}.`),
  }),
});
