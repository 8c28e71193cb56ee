// What the console refuses: pages of another site, a second name for 127.0.0.1, and a proxy on the broker's machine.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';

const SECOND_NAME = 'second-name.test';
const CREATE = '/api/millrace.v1.AdminService/CreateTopic';
const LIST = '/api/millrace.v1.AdminService/ListTopics';
const TOPIC = 'from-another-site';
const REQUEST = JSON.stringify({ name: TOPIC, partitions: 1 });
const HEADERS = { 'Content-Type': 'application/json', 'Millrace-Console': '1' };

/** The options with which Chromium finds the second name on this machine. */
export const SECOND_NAME_OPTIONS = ['--no-proxy-server', `--host-resolver-rules=MAP ${SECOND_NAME} 127.0.0.1`];

function certificate() {
  const pem = execFileSync('openssl', [
    'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=localhost', '-keyout', '-',
  ], { stdio: ['ignore', 'pipe', 'ignore'] });
  return { key: pem, cert: pem };
}

/** Starts a server that has an empty page at /other, and is a reverse proxy for all other paths. */
async function secondServer(broker) {
  const isSecured = broker.protocol === 'https:';
  const protocol = isSecured ? https : http;
  const server = protocol.createServer(isSecured ? certificate() : {}, (request, response) => {
    if (request.url === '/other') {
      response.writeHead(200, { 'Content-Type': 'text/html' }).end('<!doctype html><title>Another site</title><body>');
      return;
    }
    const headers = { ...request.headers, host: broker.host, 'x-forwarded-for': '192.0.2.1' };
    const options = { host: '127.0.0.1', port: broker.port, path: request.url, method: request.method, headers, rejectUnauthorized: false };
    const forwarded = protocol.request(options, (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers)));
    request.pipe(forwarded.on('error', () => response.destroy()));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}

/** Makes a call from a page, as the console does. */
function call(page, url, body) {
  return page.evaluate(async ([target, request]) => {
    const response = await fetch(target, request);
    return { status: response.status, text: await response.text() };
  }, [url, { method: 'POST', headers: HEADERS, body, credentials: 'include' }]);
}

async function pagesOf(site, base, page) {
  const answer = () => page.waitForResponse(base + CREATE).then((response) => response.status());

  await page.goto(`${site}/other`);
  await assert.rejects(call(page, base + CREATE, REQUEST), /Failed to fetch/, `a fetch of ${site}`);
  const [fetched] = await Promise.all([answer(), page.evaluate(async ([url, body]) => {
    await fetch(url, { method: 'POST', mode: 'no-cors', credentials: 'include', body });
  }, [base + CREATE, REQUEST])]);
  assert.equal(fetched, 403, `a fetch of ${site} that needs no preflight`);

  await page.setContent(`<iframe src="${base}/"></iframe>`);
  assert.match(page.frames()[1].url(), /^chrome-error:/, `a frame of ${site}`);

  // The body of this form is valid JSON.
  await page.setContent(`<form method="post" enctype="text/plain" action="${base + CREATE}">
    <input name='{"name":"${TOPIC}","partitions":1,"config":{"a":"' value='"}}'><button>Send</button></form>`);
  const [sent] = await Promise.all([answer(), page.getByRole('button').click()]);
  assert.equal(sent, 403, `a form of ${site}`);
}

/** Checks the console of a secured or an open broker. The page `own` shows it, with the rights to create a topic. */
export async function refusesOthers(own, base) {
  const broker = new URL(base);
  const isSecured = broker.protocol === 'https:';
  const server = await secondServer(broker);
  const second = (host) => `${broker.protocol}//${host}:${server.address().port}`;
  const page = await own.context().newPage();
  try {
    // Browsers send the console's cookie with requests of the first one: only the port differs.
    for (const host of ['localhost', SECOND_NAME]) await pagesOf(second(host), base, page);

    // The pages of a secured broker are public. Its calls are not, and the second name has no cookie.
    const renamed = await page.goto(`${broker.protocol}//${SECOND_NAME}:${broker.port}/`);
    assert.equal(renamed.status(), isSecured ? 200 : 403, 'the page under a second name');
    if (isSecured) assert.equal((await call(page, CREATE, REQUEST)).status, 401, 'a call under a second name');

    assert.equal((await page.goto(`${second('localhost')}/`)).status(), isSecured ? 200 : 403, 'the page through a proxy');
    await page.goto(`${second('localhost')}/other`);
    assert.equal((await call(page, CREATE, REQUEST)).status, 403, 'a call through a proxy');

    const topics = await call(own, LIST, '{}');
    assert.equal(topics.status, 200, 'the console itself is served');
    assert.ok(!topics.text.includes(TOPIC), 'no call had an effect');
    console.log(`${isSecured ? 'secured' : 'open'} broker: another site's form, fetch and frame, a second name and a proxy are refused`);
  } finally {
    await page.close();
    server.close();
    server.closeAllConnections();
  }
}
