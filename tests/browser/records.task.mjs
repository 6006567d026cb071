// Tasks on the pages of orders, invoices and payments.
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect, play } from './sample.mjs';

const click = (page, role, name) => page.getByRole(role, { name }).first().click();
const see = (page, text) => page.getByText(text).filter({ visible: true }).first().waitFor();
const visit = (office, page, id) => page.goto(`${office.home}/entities/${id}`);
const readOpen = async (office, number) => (await office.api(`entities/invoice/${number}`)).fields.open;
const findRow = (page, ...texts) => texts.reduce((rows, hasText) => rows.filter({ hasText }), page.locator('.lines tr'));

// Returns the invoices of which the ERP itself has this amount open: it suggests them for a payment that names none.
async function findOpenInErp(office, amount) {
  return (await office.waitFor(await office.transfer('Somebody Else', 'thank you', amount), 'unapplied')).fields.suggested;
}

async function confirm(page, sentence) {
  await page.locator('.sentence').getByText(sentence).waitFor();
  await page.locator('.confirm').getByRole('button').first().click();
  await page.getByRole('status').first().waitFor();
}

async function act(page, name, reason, sentence) {
  await page.getByLabel('Reason').fill(reason);
  await click(page, 'button', name);
  await confirm(page, sentence);
}

const config = mkdtempSync(join(tmpdir(), 'records-'));
cpSync(join(process.env.ROOT, 'config'), config, { recursive: true });
const rule = { name: 'viewers see no payments', processes: ['payment'], actions: ['see'], only: "who.role != 'viewer'" };
writeFileSync(join(config, 'rights/payments.yaml'), JSON.stringify({ rights: [rule] }));

await play({
  async 'an invoice says why it is unpaid'({ office, page, money, openAs }) {
    const { number } = await office.invoice({ net: '2500.00' });
    const foreign = await office.transfer('<b>Dollar</b> Inc', number, '2975.00', 'USD');
    const nameless = await office.transfer('Parent Holding', 'thank you', '2975.00');
    for (const payment of [foreign, nameless]) await office.waitFor(payment, 'unapplied');
    await visit(office, page, `invoice/${number}`);
    await see(page, `${money(2975)} is open, and is due on`);
    await see(page, `<b>Dollar</b> Inc paid ${money(2975, 'USD')}`);
    await see(page, `was declined: invoice ${number} is in EUR`);
    await see(page, `needs a decision: ${money(2975)} of a payment by Parent Holding`);
    assert.doesNotMatch(await page.locator('main').innerText(), /decimals|asked for by entity|Recorded:/i);
    await inspect(page, 'unpaid');
    await visit(office, page, (await office.waitFor(await office.transfer('COMPANY U. CO', 'rest', '7.00'), 'unapplied')).id);
    await click(page, 'link', 'Apply to invoices');
    await page.getByLabel(`Amount for ${number}`).waitFor();
    const viewer = await openAs('viewer');
    await visit(office, viewer, `invoice/${number}`);
    await see(viewer, 'issued invoice');
    assert.doesNotMatch(await viewer.content(), /Dollar|Parent Holding|href="\/actions/);
  },

  async 'one payment pays two invoices, and is unapplied, without scripts'({ office, page: scripted, locale, money, openAs }) {
    const numbers = [];
    for (const account of ['ACC-7001', 'ACC-7001', 'ACC-7002']) numbers.push((await office.invoice({ net: '2000.00', account })).number);
    const [first, second, strange] = numbers;
    const { customer } = (await office.api(`entities/invoice/${first}`)).fields;
    const payment = await office.transfer(customer.toUpperCase(), `SEPA ${first.slice(3)} and a part`, '3580.50');
    const { exceptions } = await office.waitFor(payment, 'unapplied');

    await visit(office, scripted, `invoice/${second}`);
    await see(scripted, `needs a decision: ${money(3580.5)}`);
    await scripted.goto(`${office.home}/exceptions?open=${encodeURIComponent(exceptions[0].id)}`);
    await scripted.locator('details[open]').getByLabel('Number of the invoice').fill(strange.toLowerCase());
    await click(scripted, 'button', 'Apply by number');
    await see(scripted, `${strange} belongs to`);
    await click(scripted, 'button', 'Go back');
    await click(scripted, 'link', 'Apply to invoices');
    await scripted.getByLabel(`All that fits for ${first}`).check();
    await scripted.getByLabel('Find another').fill(strange);
    await scripted.keyboard.press('Enter');
    await scripted.getByLabel(`Amount for ${strange}`).fill('10');
    await click(scripted, 'button', 'Apply to invoices');
    await see(scripted, 'This belongs to somebody else');
    await inspect(scripted, 'apply');

    const page = await openAs('anna', { javaScriptEnabled: false });
    await visit(office, page, payment);
    await click(page, 'link', 'Apply to invoices');
    await page.locator('pre mark').getByText(first.slice(3)).waitFor();
    await page.getByLabel(`All that fits for ${first}`).check();
    await page.getByLabel(`Amount for ${second}`).fill((1200.5).toLocaleString(locale));
    await click(page, 'button', 'Apply to invoices');
    await confirm(page, `NetSuite will apply ${money(3580.5)}`);
    await office.waitFor(payment, 'applied');
    assert.deepEqual([await readOpen(office, first), await readOpen(office, second)], [0, 1179.5]);
    assert.deepEqual([await findOpenInErp(office, '2380.00'), await findOpenInErp(office, '1179.50')], [[strange], [second]]);

    await office.api('connectors/erp/pause', { reason: 'upgrade' });
    await page.reload();
    await click(page, 'link', 'Undo');
    await page.getByRole('combobox').selectOption('all');
    await act(page, 'Unapply', 'meant for next month', `NetSuite will take ${money(3580.5)}`);
    await office.waitFor(payment, 'booking');
    await visit(office, scripted, payment);
    await findRow(scripted, 'NetSuite', money(3580.5), 'Differs').waitFor();
    await inspect(scripted, 'payment');
    await office.api('connectors/erp/resume', { reason: 'done' });
    assert.equal((await office.waitFor(payment, 'unapplied')).fields.rest, 3580.5);
    assert.deepEqual([await readOpen(office, first), await readOpen(office, second)], [2380, 2380]);
    assert.deepEqual(await findOpenInErp(office, '2380.00'), numbers);
    await visit(office, page, `invoice/${first}`);
    await see(page, `was unapplied, leaving ${money(2380)} open`);
    await see(page, 'meant for next month');
  },

  async 'half an order is refunded'({ office, page, locale, money }) {
    const { order, number } = await office.invoice({ net: '2000.00' });
    const payment = await office.payByCard(number, '2380.00');
    await office.waitFor(payment, 'applied');
    await visit(office, page, order);
    await findRow(page, 'Goods', 'Shipped').waitFor();
    assert.doesNotMatch(await page.locator('main').innerText(), /(reserved|requested)$/im);
    await click(page, 'link', `Invoice ${number}`);
    await click(page, 'link', 'Credit or refund');
    await page.getByLabel('Amount in').fill((1190).toLocaleString(locale));
    await act(page, 'Credit or refund', 'half was broken', `${money(1190)} will be paid back`);
    await office.waitFor(`invoice/${number}`, ({ fields, pending }) => fields.paid === 1190 && pending.length === 0);
    await page.reload();
    await page.getByRole('status').getByText(`Stripe refunded ${money(1190)}`).waitFor();
    await inspect(page, 'invoice');
    await visit(office, page, order);
    await see(page, `Stripe refunded ${money(1190)}`);
    await page.getByText(/^\d+ more$/).click();
    await findRow(page, 'Stripe', 'Refund', money(1190), 'Agrees').waitFor();
    assert.doesNotMatch(await page.locator('main').innerText(), /Recorded:|Differs/);
  },

  async 'a refund is confirmed first, and money is taken off the account again'({ office, page, money }) {
    const payment = await office.payByCard('INV99999', '4900.00');
    await office.waitFor(payment, 'unapplied');
    const choose = async (name) => {
      await visit(office, page, payment);
      await page.locator('.choice > summary', { hasText: name }).click();
      await click(page, 'button', name);
    };
    await choose('Refund');
    await see(page, `Stripe will refund ${money(4900)} to A. Buyer`);
    await choose("Leave it on the customer's account");
    await office.waitFor(payment, 'applied');
    await visit(office, page, payment);
    await click(page, 'link', 'Undo');
    await click(page, 'button', 'Take it off the account');
    const { fields } = await office.waitFor(payment, 'unapplied');
    assert.deepEqual([fields.rest, fields.paid_back], [4900, 0]);
  },
}, { settings: [`node.config_dir=${config}`] });
rmSync(config, { recursive: true });
