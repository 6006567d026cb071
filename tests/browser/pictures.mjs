// Takes the pictures of the README and the manual. Run it as office.mjs describes, with LOCALES=en-US and PICTURES=REPOSITORY/docs/pictures.
// The picture of the tie-out is of `scripts/real-tie-out --keep`.
import { join } from 'node:path';
import { play, until } from './sample.mjs';

await play({
  async 'the pictures are taken'({ office, openAs }) {
    await office.act('PUT', 'faults/erp', { kinds: [{ status: { code: 400 } }], operations: ['create_invoice'], count: 1 });
    await office.waitFor(await office.order({ net: '40000.00' }), ({ exceptions }) => exceptions.length);
    const [paid, overpaid] = await Promise.all(['2500.00', '1000.00', '7340.00', '860.00'].map((net) => office.invoice({ net })));
    await office.payByCard(paid.number, '2975.00');
    await office.waitFor(paid.order, 'completed');
    await office.waitFor(await office.transfer('Company ACC-0003', overpaid.number, '1202.00'), 'unapplied');
    await office.waitFor(await office.transfer('Company ACC-0040', 'December', '387.85'), 'unapplied');
    let held;
    for (const net of ['1280.00', '415.50', '9600.00']) held = await office.waitFor(await office.order({ net, sku: 'SKU-120', taxClass: null }), 'tax_class_missing');
    await until('the orders are counted', async () => (await office.api('map/order')).open === 6);

    const page = await openAs('anna', { viewport: { width: 1440, height: 900 } });
    await page.evaluate(() => localStorage.removeItem('syncline.live'));
    const take = async (name, path) => {
      await page.goto(`${office.home}/${path}`);
      await page.screenshot({ path: join(process.env.PICTURES, `${name}.png`) });
    };
    await take('inbox', `exceptions?open=${encodeURIComponent(held.exceptions[0].id)}`);
    await take('record', `entities/${paid.order}`);
    await take('processes', 'processes/order');
    await office.api('connectors/warehouse/pause', { reason: 'stocktaking', until: '2h' });
    await office.waitFor(await office.order(), 'availability');
    await take('systems', 'systems');
  },
});
