// Takes the pictures of the README and the manual. Run it as office.mjs describes, with LOCALES=en-US and PICTURES=REPOSITORY/docs/pictures.
// The picture of the tie-out is of `scripts/real tie-out --keep`, and that of the home page of `syncline demo`.
import { join } from 'node:path';
import { play, until } from './office.mjs';

await play({
  async 'the pictures are taken'({ office, openAs }) {
    await office.waitFor(await office.order({ lamps: 400 }), 'held');
    const [paid, overpaid] = await Promise.all([25, 10, 73, 9].map((lamps) => office.invoice({ lamps })));
    office.transfer('Company 1002', paid.number, '2975.00');
    await office.waitFor(paid.order, 'paid');
    await office.waitFor(office.transfer('Company 1003', overpaid.number, '1202.00'), 'unapplied');
    await office.waitFor(office.transfer('Company 1040', 'December', '387.85'), 'unapplied');
    let held;
    for (const lamps of [13, 4, 80]) held = await office.waitFor(await office.order({ lamps, country: 'AT' }), 'refused');
    await until('the orders are counted', async () => (await office.api('map/order')).open === 8);

    const page = await openAs('anna', { viewport: { width: 1440, height: 900 } });
    await page.evaluate(() => localStorage.removeItem('syncline.live'));
    const take = async (name, path) => {
      await page.goto(`${office.home}/${path}`);
      await page.screenshot({ path: join(process.env.PICTURES, `${name}.png`) });
    };
    await take('inbox', `exceptions?open=${encodeURIComponent(held.exceptions[0].id)}`);
    await take('record', `entities/${paid.order}`);
    await take('processes', 'processes/order');
    await office.api('connectors/accounts/pause', { reason: 'upgrade', until: '2h' });
    await office.waitFor(await office.order(), 'posting');
    await take('systems', 'systems/accounts');
  },
});
