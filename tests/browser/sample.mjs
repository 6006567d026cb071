// A node with the sample integration or a template, and the simulated systems, for the scripts named `*.task.mjs`. tests/browser.rs runs each of them; by hand:
//
// SYNCLINE=PROGRAM ROOT=REPOSITORY CHROMIUM=BROWSER [PORT=FIRST_OF_TWO] [LOCALES=de-DE] [PICTURES=FOLDER] node close.task.mjs
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { createHmac, randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, openSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, parse } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { measureOverflow, openBrowser, prepareAxe, signIn } from './driver.mjs';

const { SYNCLINE, ROOT, PORT, PICTURES, LOCALES = 'en-US,de-DE' } = process.env;
const ROLES = { anna: 'operator', boris: 'operator', admin: 'admin', viewer: 'viewer' };
const SENDERS = ['crm', 'warehouse', 'sourcing', 'payments', 'bank', 'chat', 'webshop', 'office'];
const PATIENCE_MS = 90_000;

// Returns the first truthy result of `find`.
export async function until(what, find) {
  for (const end = Date.now() + PATIENCE_MS; Date.now() < end; await sleep(100)) {
    const found = await find();
    if (found) return found;
  }
  assert.fail(`waited in vain until ${what}`);
}

async function findPorts() {
  if (PORT) return [Number(PORT), Number(PORT) + 1];
  const servers = [0, 1].map(() => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => server.address().port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}

async function request(method, url, body, headers) {
  const answer = await fetch(url, { method, body: body && JSON.stringify(body), headers: { 'content-type': 'application/json', ...headers } });
  const text = await answer.text();
  assert.ok(answer.ok, `${method} ${url}: ${answer.status} ${text}`);
  return text && JSON.parse(text);
}

export class Office {
  tokens = Object.fromEntries(Object.keys(ROLES).map((name) => [name, randomUUID()]));
  folder = mkdtempSync(join(tmpdir(), 'office-'));
  #key = randomBytes(24);
  #children = [];
  #orders = 0;
  #env;

  // Starts the simulated systems and the node. `settings` are further arguments of `--set`.
  async open({ template, settings = [], env = {} } = {}) {
    const [listen, systems] = (await findPorts()).map((port) => `127.0.0.1:${port}`);
    [this.home, this.sandbox] = [`http://${listen}`, `http://${systems}`];
    const connectors = ['accounts', 'office', 'webshop', ...readdirSync(join(ROOT, 'config/connectors')).map((file) => parse(file).name)];
    this.#env = Object.fromEntries([
      ...connectors.map((name) => [`SYNCLINE_${name.toUpperCase()}_URL`, `${this.sandbox}/${name}`]),
      ...SENDERS.map((name) => [`SYNCLINE_${name.toUpperCase()}_SECRET`, `whsec_${this.#key.toString('base64')}`]),
      ...Object.entries(this.tokens).map(([name, token]) => [`TOKEN_OF_${name}`, token]),
      ...Object.entries({ SYNCLINE_NODE: this.home, SYNCLINE_TOKEN_REF: 'env:TOKEN_OF_anna', ...env }),
    ]);
    const tokens = Object.entries(ROLES).map(([name, role]) => `{name="${name}", role="${role}", groups=["finance"], token="env:TOKEN_OF_${name}"}`);
    const all = [`http.listen=${listen}`, `node.data_dir=${this.folder}/data`, `auth.tokens=[${tokens}]`, ...settings];
    if (template) {
      assert.equal(this.cli('init', '--template', template).status, 0);
      all.push(`node.config_dir=${this.folder}/config`);
    }
    await this.#start(`${this.sandbox}/faults`, ['sandbox', '--listen', systems, '--target', this.home, '--shipping-delay', '50ms']);
    await this.#start(`${this.home}/readyz`, ['run', ...all.flatMap((setting) => ['--set', setting])]);
  }

  async #start(probe, words) {
    const log = join(this.folder, `${words[0]}.log`);
    const child = spawn(SYNCLINE, words, { cwd: ROOT, env: this.#env, stdio: ['ignore', 'ignore', openSync(log, 'a')] });
    this.#children.push({ child, ended: once(child, 'exit') });
    await until(`${probe} answers`, () => {
      assert.equal(child.exitCode, null, readFileSync(log, 'utf8'));
      return fetch(probe).then(({ ok }) => ok, () => false);
    });
  }

  async close() {
    for (const { child } of this.#children) child.kill('SIGKILL');
    await Promise.all(this.#children.map(({ ended }) => ended));
    rmSync(this.folder, { recursive: true });
  }

  // Reads a path below `/v1`, or posts `body` to it.
  api(path, body, person = 'anna') {
    return request(body ? 'POST' : 'GET', `${this.home}/v1/${path}`, body, { authorization: `Bearer ${this.tokens[person]}` });
  }

  // Runs the command line as anna, and returns its `status`, `stdout` and `stderr`.
  cli(...words) {
    return spawnSync(SYNCLINE, words, { cwd: this.folder, env: this.#env, encoding: 'utf8' });
  }

  // Calls the simulated systems as a person: `act('POST', 'bank/screen/lines', …)`, `act('PUT', 'faults/erp', …)`.
  act(method, path, body) {
    return request(method, `${this.sandbox}/${path}`, body, { authorization: 'Bearer sandbox-secret' });
  }

  // Returns a record once it is in a state, or passes a test.
  waitFor(id, wanted) {
    const passes = typeof wanted === 'string' ? ({ status }) => status === wanted : wanted;
    return until(`${id} is ${wanted}`, () => this.api(`entities/${id}`).then((entity) => passes(entity) && entity, () => false));
  }

  // Confirms an order with one line in the CRM, and returns its id. The tax is 19 %.
  async order({ net = '100.00', currency = 'EUR', account, sku = 'SKU-7', taxClass = 'P0000000' } = {}) {
    const number = String(++this.#orders).padStart(4, '0');
    const address = { street: 'Dock 1', city: 'Hamburg', postalCode: '20457', countryCode: 'DE' };
    const data = {
      Id: `006SO00000${number}`,
      OrderNumber__c: `SO-00${number}`,
      AccountId: account ?? `ACC-${number}`,
      CurrencyIsoCode: currency,
      Amount: net,
      ContactEmail__c: `buyer-${number}@customer.example`,
      RequestedDate__c: '2027-01-15',
      BillingAddress: address,
      ShippingAddress: address,
      OpportunityLineItems: [{ ProductCode: sku, Quantity: 1, UnitPrice: net, TaxClass__c: taxClass }],
    };
    const body = { type: 'opportunity.confirmed', timestamp: new Date().toISOString(), schema_version: 1, data };
    const [id, at] = [`msg_${number}`, String(Math.floor(Date.now() / 1000))];
    const signature = createHmac('sha256', this.#key).update(`${id}.${at}.${JSON.stringify(body)}`).digest('base64');
    await request('POST', `${this.home}/hooks/crm`, body, { 'webhook-id': id, 'webhook-timestamp': at, 'webhook-signature': `v1,${signature}` });
    return `order/${data.OrderNumber__c}`;
  }

  // Confirms an order, and returns its id and the number of its open invoice.
  async invoice(options) {
    const order = await this.order(options);
    const number = (await this.waitFor(order, 'invoiced')).fields.invoice_number;
    await this.waitFor(`invoice/${number}`, 'open');
    return { order, number };
  }

  // Both return the id of the payment.
  async payByCard(invoice, amount, currency = 'EUR') {
    return `payment/${(await this.act('POST', 'payments/screen/charges', { invoice, amount, currency, name: 'A. Buyer' })).id}`;
  }

  async transfer(name, text, amount, currency = 'EUR') {
    return `payment/${(await this.act('POST', 'bank/screen/lines', { name, text, amount, currency })).id}`;
  }
}

// Checks the open page with axe and for overflow: narrow and wide, dark and light. With PICTURES, it saves each under `name`.
export async function inspect(page, name) {
  const axe = await prepareAxe(page);
  for (const width of [390, 1440]) {
    await page.setViewportSize({ width, height: 900 });
    for (const [colorScheme, find] of [['dark', axe.findColours], ['light', axe.findAll]]) {
      await page.emulateMedia({ colorScheme });
      await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
      if (PICTURES) await page.screenshot({ path: join(PICTURES, `${name}-${width}-${colorScheme}.png`), fullPage: true });
      assert.deepEqual([await find(), await measureOverflow(page)], [[], 0]);
    }
  }
}

// Plays the steps in order, once in each locale and each time in a new office. A step gets `office`, anna's `page`, `locale`,
// `money(value, currency)` as ICU formats it, and `openAs(person, contextOptions)` for another page.
export async function play(steps, options) {
  const browser = await openBrowser();
  for (const locale of LOCALES.split(',')) {
    const office = new Office();
    const money = (value, currency = 'EUR') => Number(value).toLocaleString(locale, { style: 'currency', currency });
    const openAs = async (person, more) => {
      const page = await (await browser.newContext({ locale, viewport: { width: 1440, height: 900 }, ...more })).newPage();
      page.setDefaultTimeout(20_000);
      await signIn(page, office.home, office.tokens[person]);
      return page;
    };
    let page;
    try {
      await office.open(options);
      page = await openAs('anna');
      for (const [name, step] of Object.entries(steps)) {
        await step({ office, page, locale, money, openAs });
        console.log(`ok in ${locale}: ${name}`);
      }
    } catch (error) {
      console.log(`FAILED in ${locale}: ${error.stack}\nat ${page?.url()}\n${await page?.locator('body').innerText()}`);
      process.exitCode = 1;
      break;
    } finally {
      await office.close();
    }
  }
  await browser.close();
}
