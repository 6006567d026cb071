// A browser for the scripts beside this one: signing in, the API, and a look at a page.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { readFileSync } from 'node:fs';
import { chromium } from 'playwright-core';

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const TAGS = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'];
const ALL = { runOnly: TAGS, rules: { 'target-size': { enabled: true } }, resultTypes: ['violations'] };
// What another colour scheme can change.
const COLOURS = { runOnly: { type: 'rule', values: ['color-contrast'] }, resultTypes: ['violations'] };

export const openBrowser = () => chromium.launch({ executablePath: process.env.CHROMIUM });

// Signs in as a person does, and opens the inbox; on a node that needs no token there is no form.
export async function signIn(page, home, token) {
  await page.goto(home);
  // Pages hold still unless a step resumes their updates.
  await page.evaluate(() => localStorage.setItem('syncline.live', 'off'));
  if (token) {
    await page.getByLabel('Your access token').fill(token);
    await page.getByRole('button', { name: 'Sign in' }).click();
  }
  await page.getByRole('link', { name: 'Open the inbox' }).click();
  await page.getByRole('heading', { name: 'Inbox', level: 1 }).waitFor();
}

// Prepares a page for axe. It runs in a world of its own, so that the page keeps its content security policy. The function that is returned
// gives what axe finds at the moment, one line for each rule.
export async function prepareAxe(page) {
  const session = await page.context().newCDPSession(page);
  const { frameTree } = await session.send('Page.getFrameTree');
  const world = await session.send('Page.createIsolatedWorld', { frameId: frameTree.frame.id });
  const evaluate = async (expression) => {
    const options = { contextId: world.executionContextId, awaitPromise: true, returnByValue: true };
    const { result, exceptionDetails } = await session.send('Runtime.evaluate', { expression, ...options });
    if (exceptionDetails) throw new Error(exceptionDetails.exception?.description ?? exceptionDetails.text);
    return result.value;
  };
  await evaluate(`${AXE}; undefined`);
  const run = async (rules) => {
    const found = await evaluate(`axe.run(document, ${JSON.stringify(rules)}).then(({ violations }) =>
      violations.map(({ id, help, nodes }) => ({ id, help, node: nodes[0].html.slice(0, 160), count: nodes.length })))`);
    return found.map(({ id, help, node, count }) => `${id}: ${help}: ${count} times, e.g. ${node}`);
  };
  return { findAll: () => run(ALL), findColours: () => run(COLOURS) };
}

// With its script, a page fits its tables in while it is drawn.
export const draw = (page) =>
  page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));

// How many pixels the page is wider than its window.
export const measureOverflow = (page) =>
  page.evaluate(() => document.scrollingElement.scrollWidth - document.documentElement.clientWidth);

// The page must fit a phone, and axe must find nothing. With PICTURES, it is saved in that folder.
export async function inspectPage(page, name) {
  const axe = await prepareAxe(page);
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 900 });
    await draw(page);
    if (process.env.PICTURES) await page.screenshot({ path: `${process.env.PICTURES}/${name}-${width}.png`, fullPage: true });
    assert.deepEqual([await measureOverflow(page), await axe.findAll()], [0, []], `${name} at ${width} px`);
  }
}

/** Follows an entry of the navigation, also one that is folded under "For engineers". */
export async function navigate(page, name) {
  const menu = page.getByRole('navigation', { name: 'Pages' });
  await menu.getByRole('link', { name: 'Inbox' }).waitFor();
  if (!(await menu.getByRole('link', { name }).count())) await menu.getByText('For engineers', { exact: true }).click();
  await menu.getByRole('link', { name }).click();
}

export const click = (page, role, name) => page.getByRole(role, { name }).first().click();
export const see = (page, text) => page.getByText(text).filter({ visible: true }).first().waitFor();

// Fills the form of a choice, by its labels, and sends it.
export async function choose(page, name, values = {}) {
  const form = page.locator('.choice', { has: page.locator('summary', { hasText: name }) });
  if (!(await form.evaluate(({ open }) => open))) await form.locator('> summary').click();
  for (const [label, value] of Object.entries(values)) await form.getByLabel(label).fill(value);
  await form.getByRole('button', { name }).click();
}

// Says yes to the question before money moves, which must have this sentence.
export async function confirm(page, sentence) {
  await page.locator('.sentence').getByText(sentence).waitFor();
  await page.locator('.confirm').getByRole('button').first().click();
  await page.getByRole('status').first().waitFor();
}
