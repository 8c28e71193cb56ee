// What the scripts share. Their first arguments are the address of the console, and a directory for pictures.
// With the environment variable BOTH_THEMES, each device is checked in light and in dark.

import assert from 'node:assert/strict';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { chromium } from 'playwright-core';

export const [base, pictures] = process.argv.slice(2);
mkdirSync(pictures, { recursive: true });

const TIMEOUT_MILLIS = 60000;
const axe = readFileSync(new URL(import.meta.resolve('axe-core/axe.min.js')), 'utf8');
const token = process.env.ADMIN_TOKEN_FILE && readFileSync(process.env.ADMIN_TOKEN_FILE, 'utf8').match(/^token=(.*)/m)[1];

export const DEVICES = {
  desktop: { colorScheme: 'light', viewport: { width: 1280, height: 860 } },
  phone: { colorScheme: 'dark', viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true },
};

export const base64 = (text) => Buffer.from(text).toString('base64');

/** Returns the first truthy result. */
export async function until(what, attempt) {
  for (const deadline = Date.now() + TIMEOUT_MILLIS; ; await setTimeout(100)) {
    const result = await attempt();
    if (result) return result;
    assert.ok(Date.now() < deadline, `timed out: ${what}`);
  }
}

export const call = (method, request = {}, headers = {}, url = base) =>
  until(method, async () => {
    const response = await fetch(`${url}/api/millrace.v1.${method.replace('.', 'Service/')}`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', Connection: 'close', ...(token && { Authorization: `Bearer ${token}` }), ...headers },
      body: JSON.stringify(request),
    });
    const answer = await response.json();
    // A response can have an error for each record or partition.
    const errors = answer.error && !response.ok ? [answer.error] : (answer.results ?? []).flatMap(({ error }) => error ?? []);
    // Shards of a young cluster change their leaders.
    const canRetry = errors.every((error) => error?.retryable);
    assert.ok(canRetry, `${method}: ${JSON.stringify(answer)}`);
    return errors.length === 0 && answer;
  });

export async function withBrowser(use, args = []) {
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox', ...args] });
  try {
    await use(browser);
  } finally {
    await browser.close();
  }
}

/** Runs steps on one page. Uncaught errors and violations of the content security policy fail them. */
export async function onPage(browser, device, ...steps) {
  // The certificate of a secured test broker has its own authority.
  const context = await browser.newContext({ ...DEVICES[device], ignoreHTTPSErrors: true });
  context.setDefaultTimeout(TIMEOUT_MILLIS);
  const page = await context.newPage();
  const errors = [];
  page.on('pageerror', (error) => errors.push(error.stack));
  page.on(
    'console',
    (message) => message.type() === 'error' && !message.text().startsWith('Failed to load resource') && errors.push(message.text()),
  );
  try {
    for (const step of steps) {
      const start = Date.now();
      await step(page, device);
      assert.deepEqual(errors, [], 'errors in the browser');
      console.log(`${device} ${step.name}: ${Date.now() - start} ms`);
    }
  } catch (error) {
    await page.screenshot({ path: join(pictures, 'failure.png') });
    console.log(
      `${page.url()} shows: ${(await page.locator('body').innerText()).replace(/\s+/g, ' ').slice(-1500)}\n${errors.slice(0, 3).join('\n')}`,
    );
    throw error;
  } finally {
    await context.close();
  }
}

export async function settled(page) {
  await page.locator('body:has(h1):not(:has([aria-busy="true"]))').waitFor();
}

export async function go(page, hash) {
  if (page.url().startsWith(`${base}/#`)) {
    // This listener runs after those of the console, so the previous page is gone then.
    await page.evaluate(
      (target) =>
        location.hash === target ||
        new Promise((resolve) => {
          addEventListener('hashchange', () => resolve(), { once: true });
          location.hash = target;
        }),
      hash,
    );
  } else {
    await page.goto(`${base}/${hash}`);
  }
  await settled(page);
}

export const buttonIn = (scope, name) => scope.getByRole('button', { name, exact: true });
export const linkIn = (scope, name) => scope.getByRole('link', { name, exact: true });
export const row = (page, text) => page.locator('main tbody tr', { hasText: text });

export const column = (page, name) => page.locator(`main td[data-label="${name}"]`).allInnerTexts();

export async function fill(scope, fields) {
  for (const [label, value] of Object.entries(fields)) {
    const field = scope.getByLabel(label, { exact: true });
    if (typeof value === 'boolean') await field.setChecked(value);
    else if (value.option) await field.selectOption({ label: value.option });
    else if (value.buffer) await field.setInputFiles(value);
    else await field.fill(value);
  }
}

/**
 * Opens an action, checks the effect and the command that it shows, and runs it with a second click. `meanwhile` changes the effect
 * to `newEffect` before that click, so that the action needs another one.
 */
export async function act(button, { fields = {}, effect, command, confirm, picture, staysOpen, meanwhile, newEffect }) {
  const dialog = button.page().getByRole('dialog');
  const submit = dialog.locator('.primary');
  await button.click();
  await fill(dialog, fields);
  await dialog.locator('[aria-busy="false"] .effect', { hasText: effect }).waitFor();
  assert[command instanceof RegExp ? 'match' : 'equal'](await dialog.locator('pre').textContent(), command);
  if (confirm) {
    assert.ok(await submit.isDisabled(), 'a deletion needs the typed name');
    await dialog.getByLabel('to confirm').fill(confirm);
  }
  if (picture) await inspect(button.page(), picture);
  if (meanwhile) {
    await meanwhile();
    await submit.click();
    await dialog.getByText('Nothing was changed').waitFor();
    await dialog.locator('.effect', { hasText: newEffect }).waitFor();
  }
  await submit.click();
  await (staysOpen ? submit : dialog).waitFor({ state: 'hidden' });
}

/** Checks the layout and accessibility of what is shown, and takes a picture: light on a desktop, dark on a phone. */
export async function inspect(page, name) {
  await settled(page); // content that is loading is faded
  const device = page.viewportSize().width === DEVICES.phone.viewport.width ? 'phone' : 'desktop';
  const fullPage = (await page.getByRole('dialog').count()) === 0;
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(axe);
  for (const colorScheme of process.env.BOTH_THEMES ? ['dark', 'light'] : [DEVICES[device].colorScheme]) {
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path: join(pictures, `${name}-${device}-${colorScheme}.png`), fullPage, caret: 'initial' });
    const violations = await page.evaluate(
      async (options) =>
        (await window.axe.run(document, options)).violations.map(({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`),
      { preload: false, resultTypes: ['violations'] },
    );
    assert.deepEqual(violations, [], `${name} is accessible (${device}, ${colorScheme}): ${violations}`);
  }
  assert.ok(
    await page.evaluate(() => document.documentElement.scrollWidth <= document.documentElement.clientWidth),
    `${name} fits into the window (${device})`,
  );
  assert.equal(await page.locator('main img[onerror], main script').count(), 0, 'the text of users stays text');
}

export async function inspectAll(page, hashes, prefix = '') {
  for (const [name, hash] of Object.entries(hashes)) {
    await go(page, hash);
    await page.locator('body:not(:has(.problem))').waitFor();
    await inspect(page, prefix + name);
  }
}

export async function logIn(page, user, password) {
  await fill(page.locator('.login'), { User: user, Password: password });
  await page.keyboard.press('Enter');
}
