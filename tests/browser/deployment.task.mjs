// An admin proposes a deployment, and a second person reads its effect and approves it, without scripts.
import assert from 'node:assert/strict';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect, play, until } from './sample.mjs';

const REASON = 'Tell the warehouse <b>how urgent</b> an order is';

function edit(office, file, from, to) {
  const path = join(office.folder, 'config', file);
  const text = readFileSync(path, 'utf8');
  assert.notEqual(text.replace(from, to), text, `${file} has no ${from}`);
  writeFileSync(path, text.replace(from, to));
}

function apply(office, reason) {
  const { status, stdout, stderr } = office.cli('config', 'apply', '--yes', '--reason', reason, '--token', 'env:TOKEN_OF_admin', '--json');
  assert.equal(status, 0, stdout + stderr);
  return JSON.parse(stdout);
}

let review;
await play({
  async 'a deployment waits among the approvals'({ office, page }) {
    const config = join(office.folder, 'config');
    cpSync(join(process.env.ROOT, 'config'), config, { recursive: true, filter: (path) => !path.endsWith('.test.yaml') });
    writeFileSync(join(config, 'people/admin.yaml'), 'people: {admin: []}');
    writeFileSync(join(config, 'rights/policy.yaml'), `deployments: [{name: two people, second_person: {who: "who.name == 'anna'"}}]`);
    apply(office, 'a policy');
    // The deployment has closed idle connections.
    await until('the node answers', () => office.api('integration').catch(() => false));
    await office.invoice();
    await office.api('connectors/warehouse/pause', { reason: 'stocktaking' });
    await office.waitFor(await office.order(), ({ pending }) => JSON.stringify(pending).includes('warehouse'));
    edit(office, 'connectors/warehouse.yaml', 'input.ship_to', '$&, urgent: input.urgent');
    edit(office, 'processes/order.yaml', /^version: \d+/m, 'version: 999');
    edit(office, 'processes/order.yaml', '      order_number: "entity.key"\n      lines', '      urgent: "true"\n$&');
    review = apply(office, REASON);
    await page.goto(`${office.home}/approvals`);
    await page.locator(`a[href="/deployments/${review.id}"]`).click();
  },

  async 'its page has the effect and the difference'({ office, page, openAs }) {
    const text = await page.locator('main').innerText();
    for (const part of [REASON, '2 of 2 records would have ended differently', 'needs the input urgent', '+version: 999']) {
      assert.ok(text.includes(part), part);
    }
    await inspect(page, 'deployment');
    const viewer = await openAs('viewer');
    await viewer.goto(page.url());
    assert.equal(await viewer.locator('main :is(.diff, button)').count(), 0);
    await page.goto(`${office.home}/deployments`);
    await inspect(page, 'deployments');
  },

  async 'the approval deploys it'({ office, openAs }) {
    const page = await openAs('anna', { javaScriptEnabled: false });
    await page.goto(`${office.home}/deployments/${review.id}`);
    await page.getByRole('button', { name: 'Reject' }).click();
    assert.match(await page.getByRole('alert').innerText(), /say why/);
    await page.getByRole('button', { name: 'Approve' }).click();
    assert.match(await page.getByRole('status').innerText(), /Deployed/);
    await until('the node runs it', () => office.api('integration').then(({ hash }) => hash === review.hash, () => false));
  },
});
