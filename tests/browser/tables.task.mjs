// Finance keeps the ERP's tables on its page and from exceptions, by clicks. After each edit an ordinary order must still pass.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { click, navigate, see } from './driver.mjs';
import { inspect, play, until } from './office.mjs';

const press = (page, name) => page.getByRole('button', { name, exact: true }).click();
const findRow = (page, name) => page.getByRole('row').filter({ has: page.getByRole('rowheader', { name, exact: true }) });
const readTaxes = async (office) => (await office.api('edits')).items.map(({ key, cells }) => `${key.country} ${cells.code ?? 'removed'}`);

async function openErp(page) {
  // Under a policy, saving runs all test cases of the integration.
  page.setDefaultTimeout(90_000);
  await navigate(page, 'Systems');
  await click(page, 'link', 'Simulated ERP');
}

// Waits until the node has restarted with the edit that `save` makes, and then sees an ordinary order through.
async function deploy(office, save, { isOrdinaryBooked = true } = {}) {
  const count = () => readFileSync(join(office.folder, 'run.log'), 'utf8').split('integration applied').length;
  const before = count();
  await save();
  await until('the node follows the edit', () => count() > before);
  await until('the node answers', () => office.api('integration').catch(() => false));
  if (isOrdinaryBooked) await office.invoice();
}

const saveDraft = (office, page, button, options) => deploy(office, () => press(page, button).then(() => see(page, 'It holds within')), options);

let waiting;
await play({
  async 'a tax that the ERP no longer has is marked, and replaced by the suggested one'({ office, page }) {
    await office.invoice();
    await office.invoice({ lamps: 2 });
    waiting = [await office.order({ country: 'CY' }), await office.order({ country: 'CY', lamps: 3 })];
    for (const order of waiting) await office.waitFor(order, 'refused');
    await navigate(page, 'Systems');
    await inspect(page, 'systems');
    await openErp(page);
    assert.match(await findRow(page, 'Austria, 20 %').innerText(), /does not have it[^]*Gone/);
    assert.match(await findRow(page, 'Cyprus, 19 %').innerText(), /2 records wait for it[^]*Missing/);
    assert.doesNotMatch(await page.getByRole('main').innerText(), /\.csv|accounts_taxes|[{}`]/);
    await inspect(page, 'system');
    await press(page, 'Use it for Austria, 20 %');
    await see(page, 'Tried on 4 recent orders');
    assert.deepEqual(await page.locator('.legend li').allInnerTexts(), ['2 the same', '2 still stop', '0 go on', '0 stop']);
    assert.deepEqual(await readTaxes(office), [], 'a trial saves nothing');
    await saveDraft(office, page, 'Save');
    assert.deepEqual(await readTaxes(office), ['AT AT 20 %']);
  },

  async 'an exception offers its choice wherever it is shown'({ office, page }) {
    const choice = page.getByLabel('Choose a tax for Cyprus, 19 %');
    await office.visit(page, waiting[0]);
    await choice.waitFor();
    await navigate(page, 'Inbox');
    await click(page, 'link', /^Decide all/);
    await choice.waitFor();
    await navigate(page, 'Inbox');
    await page.locator('a[href*="open="]').first().click();
    assert.deepEqual(await choice.locator('option').allInnerTexts(), ['From the list in Simulated ERP', 'CY 19 %', 'DE 19 %']);
    await inspect(page, 'offer');
  },

  async 'the trial says which orders go on, and saving books them'({ office, page, money }) {
    await openErp(page);
    await page.getByLabel('Cyprus, 19 %').selectOption('CY 19 %');
    await press(page, 'Try the changes');
    await see(page, '2 orders go on, none stops');
    await see(page, `worth ${money(476)}`);
    await inspect(page, 'trial');
    assert.equal((await office.api(`entities/${waiting[0]}`)).status, 'refused');
    await saveDraft(office, page, 'Save and go on');
    for (const order of waiting) await office.waitFor(order, 'awaiting_payment');
  },

  async 'a row that is changed after its trial is tried before it is saved'({ office, page }) {
    await openErp(page);
    await press(page, 'Remove France, 20 %');
    await page.getByLabel('Germany, 19 %').selectOption('CY 19 %');
    await press(page, 'Save');
    await see(page, 'Nothing was saved yet');
    assert.ok((await page.locator('.legend li').allInnerTexts()).includes('4 book differently'));
    await click(page, 'link', 'Discard');
    assert.equal((await readTaxes(office)).length, 2);
  },

  async 'a removal warns of the orders that would stop, and its undo lets them go on, without scripts'({ office, openAs }) {
    const page = await openAs('anna', { javaScriptEnabled: false });
    await openErp(page);
    await press(page, 'Remove Germany, 19 %');
    await see(page, '4 would stop');
    await saveDraft(office, page, 'Save anyway', { isOrdinaryBooked: false });
    const { id } = await office.waitFor(await office.order(), 'refused');
    await openErp(page);
    await press(page, 'Undo Tax for Germany, 19 %');
    await see(page, 'none stops');
    await saveDraft(office, page, 'Save and go on');
    await office.waitFor(id, 'awaiting_payment');
  },

  async 'rows are added, and a wrong one costs no other change'({ office, page }) {
    await openErp(page);
    await press(page, 'Add a product');
    await page.getByLabel('Code in the shop').fill('<b>CABLE</b>');
    await press(page, 'Add');
    await page.getByLabel('<b>CABLE</b>').fill('CBL-200');
    await press(page, 'Add a tax');
    await page.getByLabel('Country').selectOption({ label: 'Romania' });
    await page.getByLabel('Rate in %').fill('high');
    await inspect(page, 'adding');
    await press(page, 'Add');
    await page.getByRole('alert').getByText('“high” is not a rate').waitFor();
    await see(page, 'Added: CBL-200');
    await saveDraft(office, page, 'Save');
  },

  async 'a row is chosen in the inbox'({ office, page }) {
    await openErp(page);
    await press(page, 'Undo Tax for Cyprus, 19 %');
    await saveDraft(office, page, 'Save anyway');
    const { id } = await office.waitFor(await office.order({ country: 'CY' }), 'refused');
    await navigate(page, 'Inbox');
    await page.locator('a[href*="open="]').first().click();
    await page.getByLabel('Choose a tax for Cyprus, 19 %').selectOption('CY 19 %');
    await deploy(office, () => press(page, 'Save and go on'));
    await office.waitFor(id, 'awaiting_payment');
  },

  async 'the edits are audited and exported, and only finance makes them'({ office, openAs }) {
    assert.match(office.cli('activity', '--token', 'env:TOKEN_OF_admin').stdout, /anna.*Tax for Austria/);
    assert.equal(office.cli('config', 'edits', '--write', 'config').status, 0);
    const rows = readFileSync(join(office.folder, 'config/tables/accounts_taxes.csv'), 'utf8').replaceAll('"', '').trim().split('\n');
    assert.deepEqual(rows.slice(1), ['DE,19,home,DE 19 %', 'DE,7,home,DE 7 %', 'FR,20,,FR 20 %', 'AT,20,,AT 20 %', 'CY,19,,CY 19 %']);
    const viewer = await openAs('viewer');
    await openErp(viewer);
    await see(viewer, 'AT 20 %');
    assert.equal(await viewer.locator('main :is(select, button)').count(), 0);

    office.write('rights/orders.yaml', `rights: [{name: not for boris, processes: [order], actions: [correct], only: "who.name != 'boris'"}]`);
    office.write('people/admin.yaml', 'people: {admin: []}');
    office.write('rights/policy.yaml', `deployments: [{name: two people, second_person: {who: "who.name == 'admin'"}}]`);
    await deploy(office, () => assert.equal(office.cli('config', 'apply', '--yes', '--reason', 'rules', '--token', 'env:TOKEN_OF_admin').status, 0));
    const boris = await openAs('boris');
    await openErp(boris);
    await press(boris, 'Remove France, 20 %');
    await boris.getByRole('alert').getByText('not for boris').waitFor();
    assert.equal(await boris.getByRole('button', { name: /^Save/ }).count(), 0);
  },

  async 'under a policy, an edit waits for the second person'({ office, page }) {
    const before = await readTaxes(office);
    await openErp(page);
    await press(page, 'Remove France, 20 %');
    await press(page, 'Save');
    await see(page, 'policy lets the change wait');
    assert.deepEqual(await readTaxes(office), before);
    const [{ id }] = (await office.api('deployments')).items;
    await deploy(office, () => assert.equal(office.cli('config', 'approve', id, '--token', 'env:TOKEN_OF_admin').status, 0));
    assert.deepEqual(await readTaxes(office), [...before, 'FR removed']);
  },
}, { locales: ['en-US'] });
