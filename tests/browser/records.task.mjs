// Tasks on the pages of orders, invoices and payments.
import assert from 'node:assert/strict';
import { choose, click, confirm, see } from './driver.mjs';
import { inspect, play } from './office.mjs';

const RULE = { name: 'viewers see no payments', processes: ['payment'], actions: ['see'], only: "who.role != 'viewer'" };

const findRow = (page, ...texts) => texts.reduce((rows, hasText) => rows.filter({ hasText }), page.locator('.lines tr'));

// Asserts what is open of each invoice, both on its record and in the ERP itself.
async function assertOpen(office, amounts) {
  for (const [id, amount] of Object.entries(amounts)) {
    await office.waitFor(`invoice/${id}`, ({ fields }) => fields.open.amount === amount);
    assert.equal((await office.act('POST', 'accounts/v1/read_invoice', { id })).result.open, `${amount.toFixed(2)} EUR`);
  }
}

async function act(page, name, reason, sentence) {
  await page.getByLabel('Reason').fill(reason);
  await click(page, 'button', name);
  await confirm(page, sentence);
}

function adapt(office) {
  office.write('rights/payments.yaml', JSON.stringify({ rights: [RULE] }));
  // A poll that reports an invoice replaces its hold, so a choice on a page that was opened before is refused.
  office.edit('company.yaml', /$/, 'sources: {erp: {poll: {every: 1d}}}\n');
}

await play({
  async 'an invoice says why it is unpaid'({ office, page, money, openAs }) {
    const { number } = await office.invoice({ lamps: 25, customer: '<b>Dollar</b> GmbH' });
    const foreign = office.transfer('<b>Dollar</b> Inc', number, '2975.00', 'USD');
    const doubted = office.transfer('Parent Holding', number, '2975.00');
    for (const payment of [foreign, doubted]) await office.waitFor(payment, 'unapplied');
    await office.visit(page, `invoice/${number}`);
    await see(page, `${money(2975)} is open, and is due on`);
    await see(page, `The bank reported ${money(2975, 'USD')} from <b>Dollar</b> Inc`);
    await see(page, `was declined: invoice ${number} is in EUR`);
    await see(page, `needs a decision: ${money(2975)} of a payment by Parent Holding`);
    assert.doesNotMatch(await page.locator('main').innerText(), /decimals|asked for by entity|Recorded:/i);
    await inspect(page, 'unpaid');
    await office.visit(page, (await office.waitFor(office.transfer('DOLLAR U. CO', 'rest', '7.00'), 'unapplied')).id);
    await click(page, 'link', 'Apply to invoices');
    await page.getByLabel(`Amount for ${number}`).waitFor();
    const viewer = await openAs('viewer');
    await office.visit(viewer, `invoice/${number}`);
    await see(viewer, 'issued invoice');
    assert.doesNotMatch(await viewer.content(), /Dollar\S* Inc|Parent Holding|href="\/actions/);
  },

  async 'one payment pays two invoices, and stays applied while the ERP has it, without scripts'({ office, page: scripted, locale, money, openAs }) {
    const numbers = [];
    for (const customer of ['Tessmer Logistik', 'Tessmer Logistik', 'Quillon Labs']) numbers.push((await office.invoice({ lamps: 20, customer })).number);
    const [first, second, strange] = numbers;
    const payment = office.transfer('TESSMER LOGISTIK', `SEPA ${first.slice(4)} and a part`, '3580.50');
    const { exceptions } = await office.waitFor(payment, 'unapplied');

    await office.visit(scripted, `invoice/${second}`);
    await see(scripted, `needs a decision: ${money(3580.5)}`);
    await scripted.goto(`${office.home}/exceptions?open=${encodeURIComponent(exceptions[0].id)}`);
    await scripted.locator('details[open]').getByLabel('Number of the invoice').fill(strange);
    await click(scripted, 'button', 'Apply by number');
    await see(scripted, `will be booked on ${strange}`);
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
    await office.visit(page, payment);
    await click(page, 'link', 'Apply to invoices');
    await page.locator('pre mark').getByText(first.slice(4)).waitFor();
    await page.getByLabel(`All that fits for ${first}`).check();
    await page.getByLabel(`Amount for ${second}`).fill((1200.5).toLocaleString(locale));
    await click(page, 'button', 'Apply to invoices');
    await confirm(page, `Simulated ERP will apply ${money(3580.5)}`);
    await office.waitFor(payment, 'applied');
    await assertOpen(office, { [first]: 0, [second]: 1179.5, [strange]: 2380 });

    // The simulated ERP cannot reverse a payment, so a person is asked to, and their word is checked.
    await page.reload();
    await click(page, 'link', 'Undo');
    await page.getByRole('combobox').selectOption(first);
    await act(page, 'Unapply', 'meant for next month', `You will be asked to reverse in Simulated ERP ${money(2380)}`);
    const decide = async (choice, waits) => {
      await office.waitFor(`invoice/${first}`, ({ exceptions }) => exceptions[0]?.summary.includes(waits));
      await office.visit(page, `invoice/${first}`);
      await choose(page, choice, { Reason: 'asked the accountant' });
    };
    await decide('It is reversed in the ERP', 'its connector cannot do that');
    await decide('Leave it applied', 'has only 0.00 EUR open there');
    await office.waitFor(payment, ({ status }) => status !== 'releasing');
    await assertOpen(office, { [first]: 0, [second]: 1179.5 });
    await office.visit(scripted, payment);
    await see(scripted, 'meant for next month');
    await inspect(scripted, 'payment');
  },

  async 'an order differs from the ERP until its edit is booked'({ office, page, money }) {
    const id = await office.order({ number: 7, lamps: 3, shipped: false });
    await office.waitFor(id, 'awaiting_shipment');
    await office.api('connectors/accounts/pause', { reason: 'upgrade' });
    await office.waitFor(await office.order({ number: 7, lamps: 4, shipped: false }), 'posting');
    await office.visit(page, id);
    await findRow(page, 'Simulated ERP', money(357), 'Differs').waitFor();
    await inspect(page, 'differs');
    await office.api('connectors/accounts/resume', { reason: 'done' });
    await office.waitFor(id, 'awaiting_shipment');
    await page.reload();
    await findRow(page, 'Simulated ERP', money(476), 'Agrees').waitFor();
  },

  async 'half an order is refunded'({ office, page, locale, money }) {
    const { order, number } = await office.invoice({ lamps: 20, customer: 'Halden Bau' });
    await office.waitFor(office.transfer('Halden Bau', number, '2380.00'), 'applied');
    await office.visit(page, order);
    await see(page, 'took the goods out of stock');
    await click(page, 'link', `Invoice ${number}`);
    await click(page, 'link', 'Credit or refund');
    await page.getByLabel('Amount in').fill((1190).toLocaleString(locale));
    await act(page, 'Credit or refund', 'half was broken', money(1190));
    await office.waitFor(`invoice/${number}`, 'refund_due');
    await page.reload();
    await page.getByRole('status').getByText(/Simulated ERP booked credit note CN-\d+/).waitFor();
    await inspect(page, 'invoice');
    await choose(page, 'It is transferred');
    await confirm(page, `you have transferred ${money(1190)} to Halden Bau`);
    await office.waitFor(`invoice/${number}`, ({ status, pending }) => status === 'settled' && pending.length === 0);
    await office.visit(page, order);
    await see(page, `Simulated ERP booked that ${money(1190)} went back`);
    await page.getByText(/^\d+ more$/).click();
    await findRow(page, 'Credit note', money(1190), 'Agrees').waitFor();
    await findRow(page, 'Refund', money(1190)).waitFor();
    assert.doesNotMatch(await page.locator('main').innerText(), /Recorded:|Differs/);
  },

  async 'a booking is confirmed first, and one by hand is undone'({ office, page, money }) {
    const { number } = await office.invoice({ customer: 'A. Buyer' });
    const payment = office.transfer('A. Buyer', number, '5019.00');
    const decide = async (...choice) => {
      await office.waitFor(payment, 'unapplied');
      await office.visit(page, payment);
      await choose(page, ...choice);
    };
    await decide("Leave it on the customer's account");
    await see(page, `Simulated ERP will book ${money(4900)} from A. Buyer`);
    await decide('It is booked by hand', { Reason: 'a deposit' });
    await office.waitFor(payment, 'applied');
    await office.visit(page, payment);
    await click(page, 'link', 'Undo');
    await page.getByLabel('Reason').fill('it was not');
    await click(page, 'button', 'Reopen');
    const { fields } = await office.waitFor(payment, 'unapplied');
    assert.deepEqual([fields.rest, fields.on_account, fields.by_hand].map(({ amount }) => amount), [4900, 0, 0]);
  },
}, { adapt });
