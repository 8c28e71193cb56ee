// Logs in to the console of a secured broker as a person would, and takes pictures: desktop and phone, light and dark.
//
//   node login.js https://localhost:7071 /tmp/pictures ann PASSWORD-FILE bob http://localhost:8071
//
// ann is an administrator; bob has the same password, and may read the topic orders. The last argument is the console
// of an open broker. Both consoles must refuse other sites.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { refusesOthers, SECOND_NAME_OPTIONS } from './other-sites.js';
import { DEVICES, base, buttonIn, go, inspect, inspectAll, linkIn, logIn, onPage, withBrowser } from './support.js';

const [ann, passwordFile, bob, openBase] = process.argv.slice(4);
const password = (await readFile(passwordFile, 'utf8')).trim();

async function loginAndLogout(page) {
  await go(page, '#/topic/orders/partitions');
  await logIn(page, ann, 'a wrong password');
  await page.getByText('Incorrect user name or password.').waitFor();
  await inspect(page, 'login-wrong');

  // The login leads to the page that was open.
  await logIn(page, ann, password);
  await page.getByText(ann, { exact: true }).waitFor();
  await linkIn(page, 'Partition 0').waitFor();
  await inspect(page, 'logged-in');

  // The login ends while a page is open.
  await page.context().clearCookies();
  await logIn(page, bob, password);
  await linkIn(page, 'Partition 0').waitFor();
  await inspectAll(
    page,
    { overview: '#/', topics: '#/topics', groups: '#/groups', queues: '#/queues', brokers: '#/brokers' },
    'few-rights-',
  );

  await buttonIn(page, 'Log out').click();
  await buttonIn(page, 'Log in').waitFor();
  assert.deepEqual(
    (await page.context().cookies()).filter((one) => one.value),
    [],
    'no cookie remains',
  );
}

async function otherSites(browser) {
  const context = await browser.newContext({ ignoreHTTPSErrors: true });
  const page = await context.newPage();
  await page.goto(base);
  await logIn(page, ann, password);
  await page.getByRole('button', { name: 'Log out' }).waitFor();
  await refusesOthers(page, base);
  await page.goto(openBase);
  await refusesOthers(page, openBase);
  await context.close();
}

await withBrowser(async (browser) => {
  await otherSites(browser);
  for (const device of Object.keys(DEVICES)) await onPage(browser, device, loginAndLogout);
}, SECOND_NAME_OPTIONS);
console.log('the login works');
