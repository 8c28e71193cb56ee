// The user, and what the user may do. The broker checks every call itself: these answers only disable buttons.
import { update } from '../view.js';
import { NAMESPACE, call, leaveNamespace } from './client.js';
import { retryRefused } from './poll.js';

const DECISION_MILLIS = 30000;
const MAX_DECISIONS = 1000;

export const session = { user: '', secured: false, administrator: false, namespace: 'default' };

/** @type {Map<string, {allowed: boolean, expires: number}>} */
const decisions = new Map();
let knownRights = '';

/** @param {{signal: AbortSignal}} options */
export async function loadSession(options) {
  const { user, secured, administrator, namespace, rulesHash } = await call('Access.WhoAmI', {}, options);
  if (NAMESPACE && session.user && user !== session.user) leaveNamespace();
  const rights = JSON.stringify([user, administrator, rulesHash]);
  if (rights !== knownRights) {
    knownRights = rights;
    decisions.clear();
    queueMicrotask(retryRefused);
  }
  return Object.assign(session, { user, secured, administrator, namespace: NAMESPACE || namespace });
}

/** @type {(operation: string, kind: string) => {operation: Api.AccessOperation, kind: Api.AccessResourceKind}} */
export const accessOf = (operation, kind) => ({
  operation: /** @type {Api.AccessOperation} */ (`ACCESS_${operation === 'manage' ? 'ALL' : operation.toUpperCase()}`),
  kind: /** @type {Api.AccessResourceKind} */ (`ACCESS_${kind.toUpperCase()}`),
});

const hasAllRights = () => !session.secured || session.administrator;

/** @param {Right} right */
export const hasRight = async (right) =>
  hasAllRights() ||
  (right !== 'administrator' && (await call('Access.ExplainAccess', { ...accessOf(right[0], right[1]), name: right[2] })).allowed);

/** @param {Right} right */
function requirement(right) {
  if (right === 'administrator') return 'Requires an administrator.';
  const [operation, kind, name] = right;
  return `Requires the ${operation} permission on ${kind === 'cluster' ? 'the cluster' : `${kind} ${name}`}.`;
}

/**
 * Returns the last known decision, and renders again when a new one arrives. Until then the right is assumed.
 * @param {Right} right
 */
export function may(right) {
  if (hasAllRights()) return true;
  if (right === 'administrator') return false;
  const decision = decisions.get(right.join(' ')) ?? { allowed: true, expires: 0 };
  if (decision.expires < Date.now()) {
    if (decisions.size >= MAX_DECISIONS) decisions.clear();
    decisions.set(right.join(' '), decision);
    decision.expires = Date.now() + DECISION_MILLIS;
    hasRight(right).then(
      (allowed) => {
        decision.allowed = allowed;
        update();
      },
      () => {},
    ); // the action itself reports the error
  }
  return decision.allowed;
}

/**
 * Names the first right that the user lacks, or returns an empty string.
 * @param {Right[]} rights
 */
export function missingRight(rights) {
  const [missing] = rights.filter((right) => !may(right));
  return missing ? requirement(missing) : '';
}

/**
 * Checks a right that depends on the values of a form. Unlike a refused dry run, this leaves no entry in the audit log.
 * @param {Right} right
 */
export async function requireRight(right) {
  if (!(await hasRight(right))) throw new Error(requirement(right));
}
