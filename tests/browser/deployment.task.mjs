// An admin proposes a deployment, and a second person reads its effect and approves it, without scripts.
import assert from 'node:assert/strict';
import { inspect, play, until } from './office.mjs';

const REASON = 'Hold <b>small</b> orders too';

function apply(office, reason) {
  const { status, stdout, stderr } = office.cli('config', 'apply', '--yes', '--reason', reason, '--token', 'env:TOKEN_OF_admin', '--json');
  assert.equal(status, 0, stdout + stderr);
  return JSON.parse(stdout);
}

let review;
await play({
  async 'a deployment waits among the approvals'({ office, page }) {
    office.write('people/admin.yaml', 'people: {admin: []}');
    office.write('rights/policy.yaml', `deployments: [{name: two people, second_person: {who: "who.name == 'anna'"}}]`);
    apply(office, 'a policy');
    // The deployment has closed idle connections.
    await until('the node answers', () => office.api('integration').catch(() => false));
    await office.invoice();
    await office.api('connectors/accounts/pause', { reason: 'upgrade' });
    await office.waitFor(await office.order(), ({ pending }) => JSON.stringify(pending).includes('find_documents'));
    office.edit('company.yaml', 'amount > 10000', 'amount > 100');
    office.edit('packages/accounts/connectors/accounts.yaml', /^  find_documents: .*\n/m, '');
    review = apply(office, REASON);
    await page.goto(`${office.home}/approvals`);
    await page.locator(`a[href="/deployments/${review.id}"]`).click();
  },

  async 'its page has the effect and the difference'({ office, page, openAs }) {
    const text = await page.locator('main').innerText();
    const effects = ['2 of 2 records would have ended differently', '2 × accounts.find_documents is removed'];
    for (const part of [REASON, ...effects, '+    hooks: {hold_order: "order.total.amount > 100 ?']) assert.ok(text.includes(part), part);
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
