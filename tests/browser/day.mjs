// A day in finance, played in the browser. The node has a completed order, several orders that lack one tax class, an order that the
// warehouse cannot fill, and new bank details of a supplier, for which anna has asked.
//
// node day.mjs URL '{"anna": TOKEN, "boris": TOKEN, "order": KEY, "lacking": [KEY, …], "backorder": KEY, "supplier": KEY}'
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { navigate, openBrowser, signIn } from './driver.mjs';

const home = process.argv[2];
const { anna, boris, order, lacking, backorder, supplier } = JSON.parse(process.argv[3]);
const browser = await openBrowser();

async function open(token) {
  const page = await (await browser.newContext()).newPage();
  page.setDefaultTimeout(20_000);
  await signIn(page, home, token);
  return page;
}

const ask = async (path, options = {}) => {
  const headers = { authorization: `Bearer ${anna}`, 'content-type': 'application/json' };
  const answer = await fetch(`${home}/v1/${path}`, { ...options, headers });
  assert.equal(answer.status, 200, path);
  return answer.json();
};

// Waits for what the other systems do after a decision.
async function waitFor(id, status) {
  for (const end = Date.now() + 30_000; ; await new Promise((resolve) => setTimeout(resolve, 100))) {
    const entity = await ask(`entities/${id}`);
    if (entity.status === status) return entity;
    assert.ok(Date.now() < end, `${id} is ${entity.status}, not ${status}`);
  }
}

const heading = (page, name) => page.getByRole('heading', { level: 1, name });
const row = (page, key) => page.getByRole('row').filter({ has: page.getByRole('link', { name: key, exact: true }) });
const focused = (page) => page.evaluate(() => document.activeElement.textContent || document.activeElement.name);

const steps = {
  async 'an order is found by its number in the ERP'(page) {
    const { fields } = await ask(`entities/order/${order}`);
    await page.keyboard.press('/');
    await page.keyboard.type(fields.sales_order_number);
    await page.keyboard.press('Enter');
    await page.getByRole('link', { name: `order/${order}` }).click();
    await heading(page, order).waitFor();
    await page.getByRole('cell', { name: fields.invoice_number }).waitFor();
  },

  async 'orders that lack the same are decided with one form'(page) {
    await navigate(page, 'Inbox');
    await page.getByRole('link', { name: `Decide all ${lacking.length}` }).click();
    await page.getByLabel('Tax class').selectOption({ label: 'Goods' });
    await page.getByRole('button', { name: 'Save and continue' }).click();
    const result = await page.getByRole('status').textContent();
    assert.match(result, new RegExp(`^${lacking.length} decided`));
    for (const key of lacking) await waitFor(`order/${key}`, 'invoiced');
  },

  async 'new bank details are approved by a second person, not by the first'(page) {
    const approve = async (page) => {
      await page.goto(`${home}/exceptions?owner=treasury`);
      await page.getByRole('link', { name: supplier, exact: true }).click();
      await page.getByRole('button', { name: 'Approve' }).click();
    };
    await page.goto(`${home}/approvals`);
    await page.getByText('You asked for this').waitFor();
    assert.equal((await ask(`entities/supplier/${supplier}`)).status, 'approval');
    const other = await open(boris);
    await approve(other);
    await other.getByRole('status').getByText(`supplier/${supplier} is decided`).waitFor();
    const { fields } = await waitFor(`supplier/${supplier}`, 'active');
    assert.equal(fields.approved_by, 'boris');
    await other.context().close();
  },

  async 'the inbox is worked with the keyboard'(page) {
    await page.goto(`${home}/exceptions`);
    const keys = await page.locator('.key').allTextContents();
    await page.keyboard.press('j');
    assert.equal(await focused(page), keys[0]);
    await page.keyboard.press('k');
    assert.equal(await focused(page), keys[0], 'there is none before the first');
    await page.keyboard.press('x');
    assert.equal(await page.getByRole('checkbox', { name: `Select ${keys[0]}` }).isChecked(), true);
    await page.keyboard.press('x');
    assert.equal(await page.locator('tbody :checked').count(), 0);
  },

  async 'an exception is assigned, snoozed and commented'(page) {
    await page.goto(`${home}/exceptions`);
    while ((await focused(page)) !== backorder) await page.keyboard.press('j');
    await page.keyboard.press('a');
    await page.keyboard.type('boris');
    await page.keyboard.press('Enter');
    await row(page, backorder).getByText('boris').first().waitFor();

    await page.getByRole('link', { name: backorder, exact: true }).click();
    const panel = page.getByRole('complementary');
    await panel.getByText('Assign, snooze or comment').click();
    await panel.getByLabel('Comment').fill('The supplier delivers on Monday.');
    await page.keyboard.press('Enter');
    await panel.getByText('The supplier delivers on Monday.').waitFor();

    await page.keyboard.press('Escape');
    await page.waitForURL((url) => !url.searchParams.has('open'));
    assert.equal(await focused(page), backorder, 'the keyboard goes on from the row that was open');
    await page.keyboard.press('h');
    await page.keyboard.press('ArrowDown');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByRole('status').waitFor();
    assert.equal(await row(page, backorder).count(), 0);
    await page.getByRole('link', { name: /^Snoozed/ }).click();
    await row(page, backorder).waitFor();
  },

  async 'the list is exported as it is filtered'(page) {
    const [file] = await Promise.all([page.waitForEvent('download'), page.getByRole('link', { name: 'Export CSV' }).click()]);
    const lines = (await readFile(await file.path(), 'utf8')).trim().split(/\r?\n/);
    assert.match(lines[0], /^exception,process,key,/);
    assert.deepEqual(lines.slice(1).map((line) => line.split(',')[2]), [backorder]);
  },

  async 'an open page shows what others do, but not while somebody types'(page) {
    const [{ id }] = (await ask('exceptions?snoozed=yes')).items;
    const tag = (name) => ask('exceptions/triage', { method: 'POST', body: JSON.stringify({ id, tag: [name] }) });
    await tag('urgent');
    await page.getByRole('button', { name: 'Resume updates' }).click();
    await row(page, backorder).getByText('urgent').waitFor();
    await page.keyboard.press('j');
    assert.equal(await focused(page), backorder, 'the keys work on the new rows');

    await page.getByLabel('Comment').fill('half a sente');
    await tag('export');
    const offer = page.getByRole('button', { name: 'This page has changed' });
    await offer.waitFor();
    assert.equal(await page.getByLabel('Comment').inputValue(), 'half a sente');
    await offer.click();
    await row(page, backorder).getByText('export').waitFor();
    await page.getByRole('button', { name: 'Pause updates' }).click();
  },

  async 'a system is paused for an hour, and everybody sees it'(page) {
    await navigate(page, 'Systems');
    const pause = page.locator('details.act', { has: page.locator('input[value=warehouse]') });
    await pause.locator('summary').click();
    await pause.getByLabel('Reason').fill('stocktaking');
    await pause.getByRole('button', { name: 'Pause' }).click();
    await page.getByRole('main').getByText('stocktaking').first().waitFor();
    const { items } = await ask('connectors');
    assert.equal(items.find(({ name }) => name === 'warehouse').paused, true);
  },
};

const page = await open(anna);
for (const [name, play] of Object.entries(steps)) {
  try {
    await play(page);
    console.log(`ok: ${name}`);
  } catch (error) {
    await page.screenshot({ path: 'failed.png', fullPage: true });
    console.log(`FAILED: ${name}: ${error.message}\nat ${page.url()}\n${await page.locator('body').innerText()}`);
    process.exitCode = 1;
    break;
  }
}
await browser.close();
