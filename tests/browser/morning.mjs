// The office as a finance team finds it in the morning.
import { IBANS } from './office.mjs';

// Returns a paid `order`, the orders that the ERP has `refused`, and one that is `held`. An open invoice, a payment without a reference, a
// supplier's new account and an unreadable message wait too.
export async function prepareMorning(office) {
  const { order, number } = await office.invoice({ customer: 'Halden Bau' });
  office.transfer('Halden Bau', number, '119.00');
  await office.waitFor(order, 'paid');
  await office.invoice();
  await office.waitFor(office.transfer('Quillon Labs', 'thank you', '387.85'), 'unapplied');
  await office.waitFor(await office.supplier(), 'payable');
  await office.waitFor(await office.supplier({ iban: IBANS[1] }), 'new_account');
  await office.send('webshop', { type: 'order.changed', data: { order: 7 } });
  const { id: held } = await office.waitFor(await office.order({ lamps: 100 }), 'held');
  const refused = [];
  await office.act('PUT', 'faults/accounts', { kinds: [{ status: { code: 422 } }], operations: ['issue_invoice'], count: 24 });
  while (refused.length < 24) refused.push(await office.order());
  for (const id of refused) await office.waitFor(id, 'refused');
  return { order, refused, held };
}
