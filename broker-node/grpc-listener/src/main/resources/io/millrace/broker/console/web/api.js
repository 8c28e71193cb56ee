// The broker's public API: the methods that every client uses, in JSON.

/** What a broker answered in place of what was asked for; `detail` is its typed error. */
export class ApiError extends Error {
  constructor(detail) {
    super(detail.message || 'The broker returned an error without a message.');
    this.detail = detail;
  }
}

const SERVICES = {
  access: 'millrace.v1.AccessService',
  admin: 'millrace.v1.AdminService',
  balance: 'millrace.v1.BalanceService',
  namespace: 'millrace.v1.NamespaceService',
  produce: 'millrace.v1.ProduceService',
  fetch: 'millrace.v1.FetchService',
  group: 'millrace.v1.GroupService',
  queue: 'millrace.v1.QueueService',
  transaction: 'millrace.v1.TransactionService',
};

/** The namespace that the page's address names. Without one the broker takes that of the user. */
export const NAMESPACE = new URLSearchParams(location.search).get('namespace');

/** Methods that change nothing: they can be asked twice. */
const READS = /\.(Browse|Describe|Explain|List|Read|Subscribe)/;

async function send(method, request, broker, signal) {
  const [service, name] = method.split('.');
  // The cookie with the login counts only together with the second header, which other sites cannot send.
  const headers = { 'Content-Type': 'application/json', 'Millrace-Console': '1' };
  if (broker !== undefined && broker >= 0) headers['Millrace-Broker'] = String(broker);
  // These two services also work with a namespace that is gone, so that the user can choose another one.
  if (NAMESPACE && service !== 'namespace' && service !== 'access') headers['Millrace-Namespace'] = encodeURIComponent(NAMESPACE);
  for (let isLast = !READS.test(method); ; isLast = true) {
    try {
      return await fetch(`api/${SERVICES[service]}/${name}`, {
        method: 'POST', headers, body: JSON.stringify(request), signal,
      });
    } catch (e) {
      if (e.name === 'AbortError') throw e;
      if (isLast) throw new ApiError({ code: 'NO_ANSWER', message: 'The broker is not responding. Check that it is running. This page reconnects automatically.' });
      // A browser drops its requests when the machine's network changes, too: then the second one comes through.
      await new Promise((resolve) => setTimeout(resolve, 300));
    }
  }
}

/** Is dispatched at the window when a call needs a login, and there is none that is valid. */
export const LOGIN_NEEDED = 'login-needed';

async function failure(response, method) {
  if (response.status === 401 && method !== 'access.Login') dispatchEvent(new Event(LOGIN_NEEDED));
  const text = await response.text();
  try {
    return new ApiError(JSON.parse(text).error);
  } catch {
    return new ApiError({ code: `HTTP ${response.status}`, message: text });
  }
}

/** One request, one answer. `broker`: who is to answer, where that matters. */
export async function call(method, request = {}, { broker, signal } = {}) {
  const response = await send(method, request, broker, signal);
  if (!response.ok) throw await failure(response, method);
  return response.json();
}

/** One request, all answers of a stream that ends by itself. */
export async function collect(method, request, { signal } = {}) {
  const response = await send(method, request, undefined, signal);
  if (!response.ok) throw await failure(response, method);
  const answers = (await response.text()).split('\n').filter(Boolean).map((line) => JSON.parse(line));
  const last = answers[answers.length - 1];
  if (last && last.error && !last.records) throw new ApiError(last.error);
  return answers;
}

/** The same call to each broker; those that do not answer are left out. */
export async function ofAll(brokers, method, request, options = {}) {
  const answers = await Promise.allSettled(brokers.map((broker) => call(method, request, { ...options, broker })));
  const known = answers.filter((one) => one.status === 'fulfilled').map((one) => one.value);
  if (!known.length && answers.length) throw answers[0].reason;
  return known;
}

/** Ids of the brokers that are members now. */
export async function brokerIds(signal) {
  const cluster = await call('admin.DescribeCluster', {}, { signal });
  return cluster.brokers.filter((one) => one.state !== 'removed' && one.reachable).map((one) => one.id);
}

/**
 * The last hour of some figures, added up over the brokers (or the largest of them): figure → of → values, oldest first.
 * A broker that was started later has fewer of them.
 */
export async function history(request, { signal, brokers } = {}) {
  const answers = await ofAll(brokers ?? await brokerIds(signal), 'admin.ReadHistory', request, { signal });
  const figures = new Map();
  const length = Math.max(0, ...answers.flatMap((one) => one.series.map((series) => series.values.length)));
  for (const answer of answers) {
    for (const series of answer.series) {
      if (!figures.has(series.figure)) figures.set(series.figure, new Map());
      const byOf = figures.get(series.figure);
      if (!byOf.has(series.of)) byOf.set(series.of, new Array(length).fill(NaN));
      const sum = byOf.get(series.of);
      const shift = length - series.values.length;
      series.values.forEach((raw, i) => {
        const value = Number(raw);
        if (Number.isNaN(value)) return;
        const before = sum[i + shift];
        if (Number.isNaN(before)) sum[i + shift] = value;
        else if (/seconds$|part$/.test(series.figure)) sum[i + shift] = Math.max(before, value);
        else sum[i + shift] = before + value;
      });
    }
  }
  return {
    stepMillis: answers[0]?.stepMillis ?? 15000,
    all: (figure) => figures.get(figure) ?? new Map(),
    values: (figure, of = '') => figures.get(figure)?.get(of) ?? [],
    last: (figure, of = '') => {
      const values = figures.get(figure)?.get(of) ?? [];
      for (let i = values.length - 1; i >= 0; i--) if (!Number.isNaN(values[i])) return values[i];
      return NaN;
    },
  };
}

// ---- bytes

export function toBase64(text) {
  let binary = '';
  for (const byte of new TextEncoder().encode(text)) binary += String.fromCharCode(byte);
  return btoa(binary);
}

export function fromBase64(text) {
  return Uint8Array.from(atob(text), (char) => char.charCodeAt(0));
}
