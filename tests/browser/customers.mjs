// The plan of a first sync and a customer's page, with a real Odoo and a real Tryton. tests/systems/real/master_data_test.py names the step.
import assert from 'node:assert/strict';
import { inspectPage, openBrowser, signIn } from './driver.mjs';

const [step, given] = [process.argv[2], JSON.parse(process.argv[3])];
const browser = await openBrowser();
const page = await (await browser.newContext({ locale: 'en-GB' })).newPage();
const readRow = (table, text) => page.getByRole('group', { name: table }).getByRole('row').filter({ hasText: text }).first().innerText();

const steps = {
  async plan() {
    await page.goto(`${given.home}/sync/customer`);
    assert.match(await readRow('Differing values', 'Moved GmbH'), /Rostock.*Dresden.*Altweg 1/s);
    await inspectPage(page, 'plan');
  },

  async conflict() {
    await page.goto(`${given.home}/entities/${given.record}`);
    assert.match(await readRow('Values by system', 'Billing city'), /Rostock\s+Wismar/);
    assert.match(await readRow('Values by system', 'Syncline'), /Conflict/);
    for (const name of ['Merge…', 'Unlink…']) assert.ok(await page.getByRole('link', { name }).isVisible());
    await inspectPage(page, 'customer');
  },

  async undo() {
    await page.goto(`${given.home}/entities/${given.record}`);
    await page.getByText('Odoo changed email from “hub@example.test” to “typo@example.test”.').waitFor();
    await page.getByRole('link', { name: 'Undo changes…' }).click();
    await page.getByLabel('Reason').fill('A typing error');
    await inspectPage(page, 'undo');
    await page.getByRole('button', { name: 'Undo', exact: true }).click();
    await page.getByText('email from “typo@example.test” to “hub@example.test”').waitFor();
  },
};

try {
  await signIn(page, given.home, given.token);
  await steps[step]();
} catch (error) {
  console.error(await page.locator('body').innerText());
  throw error;
} finally {
  await browser.close();
}
