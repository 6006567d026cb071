// The pages and questions of the package for order to cash, between the simulated shop and ERP.
import assert from 'node:assert/strict';
import { choose, click, confirm, see, signIn } from './driver.mjs';
import { inspect, play, TODAY, until } from './office.mjs';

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
    assert.deepEqual(choices.map((text) => text.trim()), ['The goods are back', 'They came back earlier', 'They do not come back']);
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
    const readOpen = async () => (await office.api(`entities/${invoice}`)).fields.open.amount;
    await office.visit(page, id);
    await page.locator('.chain').getByRole('link', { name: /^Invoice/ }).click();
    await page.getByRole('heading', { name: /^Invoice/ }).waitFor();
    await page.locator('.head').getByText(money(11900)).first().waitFor();
    await click(page, 'link', 'Record a dispute');
    await page.getByLabel('Reason').fill('ten were broken');
    await click(page, 'button', 'Record a dispute');
    await page.getByRole('status').getByRole('link', { name: 'Decide' }).click();

    // Enter belongs to the choice whose input it is pressed in, although "The invoice stands" is the first.
    const enter = async (amount) => {
      await page.getByLabel('Amount in').fill(amount.toLocaleString(locale));
      await page.keyboard.press('Enter');
    };
    await page.locator('summary', { hasText: 'Write a credit note' }).click();
    await page.locator('details[open]').getByLabel('Reason').fill('as agreed');
    await enter(locale === 'de-DE' ? '1,200' : '1.200');
    await page.getByRole('alert').getByText('EUR has 2 decimals').waitFor();
    await inspect(page, 'dispute');
    await enter(12000);
    await page.getByRole('alert').getByText(`Enter at most ${money(11900)}`).waitFor();
    await enter(1190.5);
    await see(page, `Simulated ERP will write a credit note of ${money(1190.5)} to`);
    await inspect(page, 'confirm');
    await page.keyboard.press('Enter');
    assert.equal(await readOpen(), 11900, 'nothing is booked before the confirmation');

    // The session ends while the question is open.
    await page.context().clearCookies();
    await click(page, 'button', money(1190.5));
    await page.getByRole('alert').getByText('Nothing was saved').waitFor();
    const beside = await page.context().newPage();
    await signIn(beside, office.home, office.tokens.anna);
    await beside.close();
    await click(page, 'button', 'Send again');
    await click(page, 'button', money(1190.5));
    await page.getByRole('status').waitFor();
    await until('the credit note is booked', async () => (await readOpen()) === 10709.5);
    await page.reload();
    await page.getByRole('status').filter({ hasText: /Simulated ERP has booked credit note CN-\d+/ }).getByText(money(1190.5)).waitFor();
    await office.visit(page, invoice);
    await see(page, `${money(10709.5)} is open`);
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
