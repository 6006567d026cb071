// The pages and questions of the package for order to cash, between the simulated shop and ERP.
import assert from 'node:assert/strict';
import { inspect, play } from './office.mjs';

const TODAY = new Date().toISOString().slice(0, 10);

const click = (page, role, name) => page.getByRole(role, { name }).first().click();
const see = (page, text) => page.getByText(text).filter({ visible: true }).first().waitFor();
const visit = (office, page, id) => page.goto(`${office.home}/entities/${id}`);
const euros = (amount) => `${amount.toFixed(2)} EUR`;
const price = (lamps) => ({ tax_rate: 19, net: euros(100 * lamps), tax: euros(19 * lamps) });
const pay = (number, lamps) => ({ payments: [{ id: `card-${number}`, date: TODAY, amount: euros(119 * lamps) }] });

// Saves an order of lamps at 119.00 EUR in the shop, and returns its record once that is in `state`.
async function save(office, number, lamps, facts, state) {
  const customer = { name: 'Tessmer <b>Logistik</b>', email: 'orders@tessmer.example', address: { city: 'Hamburg', country: 'DE' } };
  const lines = [{ sku: 'LAMP', description: 'Lamp', quantity: lamps, unit_price: euros(100), ...price(lamps) }];
  const order = { number: String(number), date: TODAY, customer, lines, tax: euros(19 * lamps), total: euros(119 * lamps) };
  await office.act('PUT', `webshop/screen/orders/${number}`, { order, shipped: false, ...facts });
  return office.waitFor(`order/webshop-${number}`, state);
}

// Fills the form of a choice, by its labels, and sends it.
async function choose(page, name, values = {}) {
  const form = page.locator('.choice', { has: page.locator('summary', { hasText: name }) });
  if (!(await form.evaluate(({ open }) => open))) await form.locator('summary').click();
  for (const [label, value] of Object.entries(values)) await form.getByLabel(label).fill(value);
  await form.getByRole('button', { name }).click();
}

async function confirm(page, sentence) {
  await page.locator('.sentence').getByText(sentence).waitFor();
  await page.locator('.confirm').getByRole('button').first().click();
  await page.getByRole('status').first().waitFor();
}

await play({
  async 'a refund asks only whether its goods come back'({ office, page, money }) {
    const facts = { shipped: true, ...pay(1, 2) };
    await save(office, 1, 2, facts, 'paid');
    const goods = { sku: 'LAMP', quantity: 1 };
    facts.refunds = [{ id: 'refund-1', date: TODAY, amount: euros(119), parts: [price(1)], goods: [{ ...goods, net: euros(100) }] }];
    facts.withdrawn = [{ ...goods, fate: 'unknown', date: TODAY }];
    const { id } = await save(office, 1, 2, facts, 'asking');
    await visit(office, page, id);
    await see(page, 'Tessmer <b>Logistik</b>');
    await see(page, money(238));
    const choices = await page.locator('.choice > summary').allInnerTexts();
    assert.deepEqual(choices.map((text) => text.trim()), ['The goods are back', 'They do not come back']);
    await inspect(page, 'question');
    await choose(page, 'The goods are back');
    await office.waitFor(id, 'paid');
    await visit(office, page, id);
    await see(page, 'took goods back into stock');
    assert.doesNotMatch(await page.locator('main').innerText(), /Recorded:|Differs/);
  },

  async 'a large order is released, and its disputed invoice is credited in part'({ office, page, locale, money }) {
    const { id } = await save(office, 2, 100, { shipped: true }, 'held');
    await visit(office, page, id);
    await choose(page, 'Release it', { Reason: 'a known customer' });
    const number = (await office.waitFor(id, 'awaiting_payment')).fields.invoice;
    const invoice = `invoice/${number}`;
    await office.waitFor(invoice, 'open');
    await visit(office, page, invoice);
    await click(page, 'link', 'Record a dispute');
    await page.getByLabel('Reason').fill('ten were broken');
    await click(page, 'button', 'Record a dispute');
    await office.waitFor(invoice, 'disputed');
    await visit(office, page, invoice);
    await inspect(page, 'dispute');
    await choose(page, 'Write a credit note', { 'Amount in': (1190).toLocaleString(locale), Reason: 'as agreed' });
    await confirm(page, money(1190));
    await office.waitFor(invoice, ({ status, fields }) => status === 'open' && Number(fields.open.amount) === 10710);
    await visit(office, page, invoice);
    await see(page, `${money(10710)} is open`);
  },

  async 'an order says which system it waits for, and is cancelled on its page'({ office, page, money }) {
    await office.api('connectors/accounts/pause', { reason: 'upgrade', until: '2h' });
    const { id } = await save(office, 3, 1, {}, 'posting');
    await visit(office, page, id);
    await page.locator('.notice').getByText('Simulated ERP is paused until').first().waitFor();
    await inspect(page, 'order');
    await office.api('connectors/accounts/resume', { reason: 'done' });
    await office.waitFor(id, 'awaiting_shipment');
    await page.reload();
    await click(page, 'link', 'Cancel order');
    await page.getByLabel('Reason').fill('ordered twice');
    await click(page, 'button', 'Cancel order');
    await confirm(page, `over ${money(119)} will be cancelled in the ERP`);
    await office.waitFor(id, 'withdrawn');
    await page.reload();
    await see(page, 'anna chose “Cancel order”');
    await see(page, 'cancelled the sales order');
  },
}, { template: 'sandbox' });
