// An approver's and an auditor's tasks: new bank details, a large credit, the audit trail, and signed evidence. See office.mjs.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { navigate } from './driver.mjs';
import { inspect, play, until } from './sample.mjs';

const SUPPLIER = 'supplier/SUP-00011';
const toIban = (account) => `DE${String(98n - (BigInt(`${account}131400`) % 97n)).padStart(2, '0')}${account}`;
const [OLD, NEW, STRANGER] = ['370400440000011000', '470400440000011001', '570400440000011409'].map(toIban);

const editSupplier = (office, fields) => office.act('PUT', 'sourcing/screen/suppliers/SUP-00011', { ...fields, 'updated-by': { login: 'anna' } });
const readRow = (page, hasText) => page.getByRole('row').filter({ hasText }).innerText();
const button = (page, name) => page.getByRole('button', { name, exact: true });

function assertHas(text, ...parts) {
  for (const part of parts) assert.ok(text.includes(part), `no “${part}” in: ${text.slice(0, 3000)}`);
  for (const account of [OLD, NEW, STRANGER]) assert.ok(!text.includes(account), 'accounts are masked');
}

async function download(control, path) {
  const [file] = await Promise.all([control.page().waitForEvent('download'), control.click()]);
  await file.saveAs(path);
  return path;
}

function command(office, id, name, data) {
  const { stdout, stderr } = office.cli('command', id, name, '--data', JSON.stringify(data), '-o', 'json');
  assert.match(stdout, /applied|proposed/, stderr);
}

async function verify(page, file) {
  await page.getByLabel('Signed file').setInputFiles(file);
  await button(page, 'Verify').click();
}

let sale;

await play({
  async "a supplier's name reaches the chat as text"({ office }) {
    await editSupplier(office, {
      name: '<!channel> <b>x</b>', status: 'active', 'tax-id': '', country: 'DE', currency: 'EUR', 'remit-to': { iban: OLD },
      'primary-contact': { email: 'billing@supplier.example' }, 'insured-until': '2099-12-31', 'purchasing-org': 'EU01',
    });
    await office.waitFor(SUPPLIER, 'compliance_hold');
    await editSupplier(office, { 'tax-id': 'DE000000011' });
    await office.waitFor(SUPPLIER, ({ status, pending }) => status === 'active' && pending.length === 0);
    const said = JSON.stringify(await office.act('GET', 'chat/api/conversations.history?channel=%23procurement'));
    assertHas(said, ...['waits for', 'is active'].map((words) => `(&lt;!channel&gt; &lt;b&gt;x&lt;/b&gt;) ${words}`));
    assert.doesNotMatch(said, /<!channel>/);
  },

  async 'the second person sees both accounts and the check, and nobody approves in bulk or their own'({ office, page, openAs }) {
    await editSupplier(office, { 'remit-to': { iban: NEW } });
    await office.waitFor(SUPPLIER, 'approval');
    const boris = await openAs('boris');
    await boris.goto(`${office.home}/exceptions/many?owner=treasury`);
    await boris.getByText('approved one by one').waitFor();
    assert.equal(await button(boris, 'Approve').count(), 0);
    for (const person of [page, boris]) {
      await person.goto(`${office.home}/exceptions?owner=treasury`);
      await person.getByRole('link', { name: 'SUP-00011', exact: true }).click();
      assert.match(await person.getByRole('complementary').innerText(), /iban[^]+1000[^]+1001\s+Asked by\s+anna\s+Bank verdict\s+match/i);
    }
    await page.getByText('You asked for this').waitFor();
    assert.equal(await button(page, 'Approve').count(), 0);
    await inspect(boris, 'bank-approval');
    await boris.locator('details[open]').getByLabel('Reason').fill(`called them about ${NEW}`);
    await button(boris, 'Approve').click();
    await office.waitFor(SUPPLIER, 'active');
  },

  async 'one filter has the changes of bank details, with who asked and who decided'({ office, page }) {
    await editSupplier(office, { 'remit-to': { iban: STRANGER } });
    await office.waitFor(SUPPLIER, 'change_hold');
    command(office, SUPPLIER, 'supplier.reject_bank_change', { reason: 'not their account' });
    await page.goto(`${office.home}/activity`);
    await page.getByRole('link', { name: 'Changes of bank details this month' }).click();
    await page.waitForURL(/field=bank/);
    assertHas(await readRow(page, 'called them'), '1000 → ', '1001', 'asked by anna, approved by boris');
    assertHas(await readRow(page, 'not their account'), '1001 → ', '1409', 'asked by anna, rejected by anna');
    assert.equal(await page.locator('tbody tr').count(), 2);
    await page.goto(`${office.home}/activity?verb=approve`);
    assertHas(await page.locator('tbody tr').innerText(), SUPPLIER);
  },

  async 'a proposed credit is headed by its own amount'({ office, money, openAs }) {
    sale = await office.invoice({ net: '9000.00' });
    command(office, `invoice/${sale.number}`, 'invoice.credit', { amount: 5355, reason: 'half was broken' });
    const boris = await openAs('boris');
    await boris.goto(`${office.home}/approvals`);
    assert.equal(await boris.locator('.facts strong').first().innerText(), money(5355));
    assertHas(await boris.getByRole('article').innerText(), 'half was broken');
    await inspect(boris, 'approvals');
    await button(boris, 'Approve').click();
    await office.waitFor(`invoice/${sale.number}`, ({ status, fields }) => status === 'open' && Number(fields.credited) === 5355);
  },

  async 'the trail has amounts, reasons, old and new values, and sign-ins'({ office, page, locale, money }) {
    const decide = async (id, state, decision) => {
      const { seq, exceptions } = await office.waitFor(id, ({ status, pending }) => status === state && pending.length === 0);
      await office.api('exceptions/decide', { id: exceptions[0].id, seen: seq, ...decision });
    };
    const order = await office.order({ sku: 'SKU-120', taxClass: null });
    await decide(order, 'tax_class_missing', { choice: 'Save and continue', reason: 'plain goods', set: { 'lines[0].tax_class': 'P0000000' } });
    const invoice = `invoice/${(await office.waitFor(order, 'invoiced')).fields.invoice_number}`;
    await office.waitFor(invoice, 'open');
    command(office, invoice, 'invoice.dispute', { reason: 'a box was empty' });
    await decide(invoice, 'in_dispute', { choice: 'Write a credit note', reason: 'for the box', data: { amount: 12.5 } });

    await page.goto(`${office.home}/activity`);
    assertHas(await readRow(page, 'plain goods'), 'tax class: none → P0000000');
    assertHas(await readRow(page, 'for the box'), money(12.5));
    assertHas(await readRow(page, 'approved:'), money(5355), 'asked by anna, approved by boris');
    assertHas(await readRow(page, 'proposed:'), 'half was broken');
    assertHas(await page.getByRole('main').innerText(), 'a box was empty', 'signed in with a token');
    await inspect(page, 'activity');
    const sheet = await download(page.getByRole('link', { name: 'Download CSV' }), join(office.folder, 'activity.csv'));
    assertHas(readFileSync(sheet, 'utf8'), locale === 'de-DE' ? ';12,50;EUR;' : ',12.50,EUR,', 'tax_class: none -> P0000000');
  },

  async "an order's evidence is handed over and verified, and one changed byte is found"({ office, page, openAs }) {
    const payment = await office.payByCard(sale.number, '5355.00');
    await office.waitFor(`invoice/${sale.number}`, ({ fields }) => Number(fields.open) === 0);
    await page.goto(`${office.home}/entities/${sale.order}`);
    const file = await download(page.getByRole('link', { name: 'Export evidence' }), join(office.folder, 'order.zip'));
    const [folder, forged] = ['order', 'forged.zip'].map((name) => join(office.folder, name));
    execFileSync('unzip', [file, '-d', folder]);
    await page.goto(`file://${folder}/report.html`);
    assertHas((await page.getByRole('heading').allInnerTexts()).join(), sale.order, `invoice/${sale.number}`, payment, 'approval/');
    assert.match(await page.getByRole('main').innerText(), /credit note CM\d+/i);
    await inspect(page, 'report');

    const auditor = await openAs('viewer', { javaScriptEnabled: false });
    await navigate(auditor, 'Evidence');
    const key = await download(auditor.getByRole('link', { name: 'Download public key' }), join(office.folder, 'key.pem'));
    await verify(auditor, file);
    await auditor.getByRole('status').getByText('genuine and unchanged').waitFor();
    assert.equal(office.cli('audit', 'verify', file, '--key', key).status, 0);

    const entries = join(folder, 'entries.jsonl');
    writeFileSync(entries, readFileSync(entries, 'utf8').replace('9000.00', '1000.00'));
    execFileSync('python3', ['-m', 'zipfile', '-c', forged, folder]);
    const finding = `Entry ${sale.order}#1 was altered`;
    await page.goto(`${office.home}/evidence`);
    await verify(page, forged);
    await page.getByRole('alert').getByText(finding).waitFor();
    await inspect(page, 'evidence');
    const { status, stdout } = office.cli('audit', 'verify', forged, '--key', key);
    assert.ok(status === 1 && stdout.includes(finding), stdout);
  },

  async 'a period is exported masked'({ office, page, locale }) {
    await page.getByLabel('From').fill(locale === 'de-DE' ? '31.01.2020' : '01/31/2020');
    const file = await download(button(page, 'Export period'), join(office.folder, 'period.zip'));
    const text = execFileSync('unzip', ['-p', file], { encoding: 'utf8', maxBuffer: 1 << 26 });
    assertHas(text, 'from 2020-01-31 ', SUPPLIER, 'signed in with a token', `exported “Evidence for ${sale.order}”`);
  },

  async 'the store is checked against its regular heads, and a removed file is missed'({ office, page }) {
    const folder = join(office.folder, 'data/heads/node-1');
    await until('there are heads', () => readdirSync(folder).length > 2);
    await page.goto(`${office.home}/evidence`);
    await button(page, 'Check the store').click();
    await page.getByRole('status').getByText('The store agrees').waitFor();
    const [first] = readdirSync(folder).sort();
    rmSync(join(folder, first));
    const { status, stdout } = office.cli('audit', 'check');
    assert.ok(status === 1 && stdout.includes(`${first}, is missing`), stdout);
  },

  async 'a deployment is in the trail'({ office, page }) {
    const folder = join(office.folder, 'next');
    cpSync(join(process.env.ROOT, 'config'), folder, { recursive: true, dereference: true });
    appendFileSync(join(folder, 'people/people.yaml'), '  carla: []\n');
    const { status, stdout, stderr } = office.cli('config', 'apply', folder, '--reason', 'a new buyer', '--yes', '--token', 'env:TOKEN_OF_admin');
    assert.equal(status, 0, stdout + stderr);
    await until('the node has restarted', () => office.api('activity?verb=deploy').then(({ items }) => items.length === 2, () => false));
    const { hash } = await office.api('integration');
    await page.goto(`${office.home}/activity?verb=deploy`);
    assertHas(await readRow(page, 'a new buyer'), 'admin', `→ ${hash}`);
    assertHas(await readRow(page, 'node-1'), `started with integration ${hash}`);
  },
}, { settings: ['audit.heads_every=2s'] });
