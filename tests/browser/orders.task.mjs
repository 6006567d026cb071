// The pages and questions of the package for order to cash, between the simulated shop and ERP.
import assert from 'node:assert/strict';
import { choose, click, confirm, see } from './driver.mjs';
import { inspect, play, TODAY } from './office.mjs';

await play({
  async 'a refund asks only whether its goods come back'({ office, page, money }) {
    const facts = { number: 1, lamps: 2, customer: 'Tessmer <b>Logistik</b>', payments: [{ id: 'card-1', date: TODAY, amount: '238.00 EUR' }] };
    await office.waitFor(await office.order(facts), 'paid');
    const [goods, part] = [{ sku: 'LAMP', quantity: 1 }, { tax_rate: 19, net: '100.00 EUR', tax: '19.00 EUR' }];
    facts.refunds = [{ id: 'refund-1', date: TODAY, amount: '119.00 EUR', parts: [part], goods: [{ ...goods, net: part.net }] }];
    facts.withdrawn = [{ ...goods, fate: 'unknown', date: TODAY }];
    const { id } = await office.waitFor(await office.order(facts), 'asking');
    await office.visit(page, id);
    await see(page, 'Tessmer <b>Logistik</b>');
    await see(page, money(238));
    const choices = await page.locator('.choice > summary').allInnerTexts();
    assert.deepEqual(choices.map((text) => text.trim()), ['The goods are back', 'They do not come back']);
    await inspect(page, 'question');
    await choose(page, 'The goods are back');
    await office.waitFor(id, 'paid');
    await office.visit(page, id);
    await see(page, 'took goods back into stock');
    assert.doesNotMatch(await page.locator('main').innerText(), /Recorded:|Differs/);
  },

  async 'a large order is released, and its disputed invoice is credited in part'({ office, page, locale, money }) {
    const { id } = await office.waitFor(await office.order({ lamps: 100 }), 'held');
    await office.visit(page, id);
    await choose(page, 'Release it', { Reason: 'a known customer' });
    const number = (await office.waitFor(id, 'awaiting_payment')).fields.invoice;
    const invoice = `invoice/${number}`;
    await office.waitFor(invoice, 'open');
    await office.visit(page, invoice);
    await click(page, 'link', 'Record a dispute');
    await page.getByLabel('Reason').fill('ten were broken');
    await click(page, 'button', 'Record a dispute');
    await office.waitFor(invoice, 'disputed');
    await office.visit(page, invoice);
    await inspect(page, 'dispute');
    await choose(page, 'Write a credit note', { 'Amount in': (1190).toLocaleString(locale), Reason: 'as agreed' });
    await confirm(page, money(1190));
    await office.waitFor(invoice, ({ status, fields }) => status === 'open' && Number(fields.open.amount) === 10710);
    await office.visit(page, invoice);
    await see(page, `${money(10710)} is open`);
  },

  async 'an order says which system it waits for, and is cancelled on its page'({ office, page, money }) {
    await office.api('connectors/accounts/pause', { reason: 'upgrade', until: '2h' });
    const { id } = await office.waitFor(await office.order({ shipped: false }), 'posting');
    await office.visit(page, id);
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
});
