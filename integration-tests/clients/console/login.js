// Logs in to the console of a secured broker as a person would, and takes pictures: light, dark, and as on a phone.
//
//   node login.js https://localhost:7071 /tmp/pictures ann PASSWORD-FILE bob http://localhost:8071
//
// ann is an administrator; bob has the same password, and may read the topic orders. The last argument is the console
// of an open broker. Both consoles must refuse other sites.

import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { chromium } from 'playwright-core';
import { refusesOthers, SECOND_NAME_OPTIONS } from './other-sites.js';

const [base, pictures, ann, passwordFile, bob, openBase] = process.argv.slice(2);
const password = (await readFile(passwordFile, 'utf8')).trim();
const axe = await readFile(fileURLToPath(import.meta.resolve('axe-core/axe.min.js')), 'utf8');
mkdirSync(pictures, { recursive: true });

const LOOKS = {
  light: { colorScheme: 'light', viewport: { width: 1280, height: 860 } },
  dark: { colorScheme: 'dark', viewport: { width: 1280, height: 860 } },
  phone: { colorScheme: 'light', viewport: { width: 390, height: 844 }, deviceScaleFactor: 2, isMobile: true, hasTouch: true },
};

async function picture(page, name) {
  await page.screenshot({ path: join(pictures, `${name}.png`), fullPage: true });
  const isWide = await page.evaluate(() => document.documentElement.scrollWidth > document.documentElement.clientWidth);
  assert.equal(isWide, false, `${name} fits into the window`);
  await page.evaluate(axe);
  const found = await page.evaluate(() => window.axe.run(document));
  const serious = found.violations.filter((one) => ['serious', 'critical'].includes(one.impact));
  assert.deepEqual(serious.map((one) => `${one.id}: ${one.nodes.map((node) => node.html).slice(0, 3).join(' ')}`), [], `${name} is accessible`);
}

async function logIn(page, user, text) {
  await page.getByLabel('User').fill(user);
  await page.getByLabel('Password').fill(text);
  await page.keyboard.press('Enter');
}

async function everyStep(browser, look) {
  // The certificate of the test has its own authority. The rules of the page would keep the checker out.
  const context = await browser.newContext({ ...LOOKS[look], ignoreHTTPSErrors: true, bypassCSP: true });
  const page = await context.newPage();
  const problems = [];
  page.on('pageerror', (error) => problems.push(String(error)));

  await page.goto(`${base}/#/topic/orders/partitions`);
  await page.getByRole('heading', { name: 'Log in' }).waitFor();
  await picture(page, `login-${look}`);
  await logIn(page, ann, 'a wrong password');
  await page.getByText('Incorrect user name or password.').waitFor();
  await picture(page, `login-wrong-${look}`);

  await logIn(page, ann, password);
  await page.getByRole('heading', { name: 'orders' }).waitFor();
  assert.match(page.url(), /#\/topic\/orders\/partitions$/, 'the login leads to the page that was open');
  await page.getByText(ann, { exact: true }).waitFor();
  await page.getByRole('columnheader', { name: 'Partition', exact: true }).waitFor();
  await picture(page, `logged-in-${look}`);

  // The login ends while a page is open.
  await context.clearCookies();
  await page.getByRole('heading', { name: 'Log in' }).waitFor();
  await logIn(page, bob, password);
  await page.getByRole('heading', { name: 'orders' }).waitFor();
  assert.match(page.url(), /#\/topic\/orders\/partitions$/);

  for (const [name, hash] of Object.entries({ overview: '#/', topics: '#/topics', groups: '#/groups', queues: '#/queues', brokers: '#/brokers' })) {
    await page.goto(`${base}/${hash}`);
    await page.waitForFunction(() => document.querySelector('main h1') && !document.querySelector('.loading'), null, { polling: 100 });
    assert.equal(await page.locator('.problem').count(), 0, `${name} has no error for a user with few rights: ${await page.locator('.problem').allTextContents()}`);
    await picture(page, `few-rights-${name}-${look}`);
  }

  await page.getByRole('button', { name: 'Log out' }).click();
  await page.getByRole('heading', { name: 'Log in' }).waitFor();
  assert.deepEqual((await context.cookies()).filter((one) => one.value), [], 'no cookie remains');
  assert.deepEqual(problems, [], `no errors in the browser (${look})`);
  await context.close();
  console.log(`${look}: login, wrong password, end of the login and logout work`);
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

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox', ...SECOND_NAME_OPTIONS] });
try {
  await otherSites(browser);
  for (const look of Object.keys(LOOKS)) await everyStep(browser, look);
  console.log('the login works');
} finally {
  await browser.close();
}
