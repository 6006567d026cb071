// The old and the new account of a supplier, before an approval and in the audit trail. This runs the frozen template `supplier`: the
// package stores an account before it is approved, so its approval changes only a digest, and neither page has the two accounts.
import assert from 'node:assert/strict';
import { IBANS, inspect, play } from './office.mjs';

const SUPPLIER = 'supplier/SUP-00011';
const [OLD, NEW, STRANGER] = IBANS;

const editSupplier = (office, fields) => office.act('PUT', 'sourcing/screen/suppliers/SUP-00011', { ...fields, 'updated-by': { login: 'anna' } });

await play({
  async 'the second person sees both accounts and the check'({ office, openAs }) {
    await editSupplier(office, {
      name: 'Lumen Parts', status: 'active', 'tax-id': 'DE000000011', country: 'DE', currency: 'EUR', 'remit-to': { iban: OLD },
      'primary-contact': { email: 'billing@supplier.example' }, 'insured-until': '2099-12-31', 'purchasing-org': 'EU01',
    });
    await office.waitFor(SUPPLIER, ({ status, pending }) => status === 'active' && pending.length === 0);
    await editSupplier(office, { 'remit-to': { iban: NEW } });
    await office.waitFor(SUPPLIER, 'approval');
    const boris = await openAs('boris');
    await boris.getByRole('link', { name: 'SUP-00011', exact: true }).click();
    assert.match(await boris.getByRole('complementary').innerText(), /iban[^]+1000[^]+1001\s+Asked by\s+anna\s+Bank verdict\s+match/i);
    await inspect(boris, 'bank-details');
    await boris.locator('details[open]').getByLabel('Reason').fill(`called them about ${NEW}`);
    await boris.getByRole('button', { name: 'Approve', exact: true }).click();
    await office.waitFor(SUPPLIER, 'active');
  },

  async 'one filter has the changes of bank details, with who asked and who decided'({ office, page }) {
    await editSupplier(office, { 'remit-to': { iban: STRANGER } });
    await office.waitFor(SUPPLIER, 'change_hold');
    assert.equal(office.cli('command', SUPPLIER, 'supplier.reject_bank_change', '--data', '{"reason": "not their account"}').status, 0);
    await page.goto(`${office.home}/activity`);
    await page.getByRole('link', { name: 'Changes of bank details this month' }).click();
    await page.waitForURL(/field=bank/);
    const rows = await page.locator('tbody tr').allInnerTexts();
    assert.equal(rows.length, 2);
    assert.match(rows[0], /asked by anna, rejected by anna[^]+1001 → .*1409[^]+not their account/);
    assert.match(rows[1], /asked by anna, approved by boris[^]+1000 → .*1001[^]+called them/);
    for (const account of IBANS) assert.ok(!rows.join().includes(account), 'accounts are masked');
  },
}, { template: 'supplier' });
