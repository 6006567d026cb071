// A node with the packages of the template `sandbox`, and the simulated systems, for the scripts named `*.task.mjs`. tests/browser.rs runs
// each of them; by hand:
//
// SYNCLINE=PROGRAM CHROMIUM=BROWSER [PORT=FIRST_OF_TWO] [LOCALES=de-DE] [PICTURES=FOLDER] node close.task.mjs
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { createHmac, randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join, parse } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { draw, measureOverflow, openBrowser, prepareAxe, signIn } from './driver.mjs';

const { SYNCLINE, PORT, PICTURES, LOCALES = 'en-US,de-DE' } = process.env;
const ROLES = { anna: 'operator', boris: 'operator', admin: 'admin', viewer: 'viewer' };
const SENDERS = ['chat', 'office', 'webshop'];
const PATIENCE_MS = 90_000;

export const TODAY = new Date().toISOString().slice(0, 10);
// The simulated bank knows another holder for the last of these.
export const IBANS = ['370400440000011000', '470400440000011001', '570400440000011409'].map(
  (account) => `DE${String(98n - (BigInt(`${account}131400`) % 97n)).padStart(2, '0')}${account}`,
);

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
  #transfers = 0;
  #env = {};

  // Starts the simulated systems and the node. `adapt` may change the integration first, and `settings` are further arguments of `--set`.
  async open({ template = 'sandbox', adapt, settings = [] } = {}) {
    const [listen, systems] = (await findPorts()).map((port) => `127.0.0.1:${port}`);
    [this.home, this.sandbox] = [`http://${listen}`, `http://${systems}`];
    assert.equal(this.cli('init', '--template', template).status, 0);
    adapt?.(this);
    const connectors = ['accounts', 'office', 'webshop', ...readdirSync(join(this.folder, 'config/connectors')).map((file) => parse(file).name)];
    this.#env = Object.fromEntries([
      ...connectors.map((name) => [`SYNCLINE_${name.toUpperCase()}_URL`, `${this.sandbox}/${name}`]),
      ...SENDERS.map((name) => [`SYNCLINE_${name.toUpperCase()}_SECRET`, `whsec_${this.#key.toString('base64')}`]),
      ...Object.entries(this.tokens).map(([name, token]) => [`TOKEN_OF_${name}`, token]),
      ...Object.entries({ SYNCLINE_NODE: this.home, SYNCLINE_TOKEN_REF: 'env:TOKEN_OF_anna' }),
    ]);
    const tokens = Object.entries(ROLES).map(([name, role]) => `{name="${name}", role="${role}", groups=["finance", "payables"], token="env:TOKEN_OF_${name}"}`);
    const all = [`http.listen=${listen}`, 'node.data_dir=data', 'node.config_dir=config', `auth.tokens=[${tokens}]`, ...settings];
    await this.#start(`${this.sandbox}/faults`, ['sandbox', '--listen', systems, '--target', this.home]);
    await this.#start(`${this.home}/readyz`, ['run', ...all.flatMap((setting) => ['--set', setting])]);
  }

  async #start(probe, words) {
    const log = join(this.folder, `${words[0]}.log`);
    const child = spawn(SYNCLINE, words, { cwd: this.folder, env: this.#env, stdio: ['ignore', 'ignore', openSync(log, 'a')] });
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

  // Adds a file to the integration's folder.
  write(file, text) {
    const path = join(this.folder, 'config', file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }

  edit(file, from, to) {
    const text = readFileSync(join(this.folder, 'config', file), 'utf8');
    assert.notEqual(text.replace(from, to), text, `${file} has no ${from}`);
    this.write(file, text.replace(from, to));
  }

  // Reads a path below `/v1`, or posts `body` to it.
  api(path, body, person = 'anna') {
    return request(body ? 'POST' : 'GET', `${this.home}/v1/${path}`, body, { authorization: `Bearer ${this.tokens[person]}` });
  }

  // Runs the command line as anna, and returns its `status`, `stdout` and `stderr`.
  cli(...words) {
    return spawnSync(SYNCLINE, words, { cwd: this.folder, env: this.#env, encoding: 'utf8' });
  }

  // Calls the simulated systems as a person: `act('POST', 'accounts/v1/read_invoice', …)`, `act('PUT', 'faults/accounts', …)`.
  act(method, path, body) {
    return request(method, `${this.sandbox}/${path}`, body, { authorization: 'Bearer sandbox-secret' });
  }

  visit(page, id) {
    return page.goto(`${this.home}/entities/${id}`);
  }

  // Returns a record once it is in a state, or passes a test.
  waitFor(id, wanted) {
    const passes = typeof wanted === 'string' ? ({ status }) => status === wanted : wanted;
    return until(`${id} is ${wanted}`, () => this.api(`entities/${id}`).then((entity) => passes(entity) && entity, () => false));
  }

  // Saves an order of lamps in the shop, and returns its id. It is shipped unless `facts` of its report say otherwise. The table of
  // taxes has 19 % only for DE, and an order above 10,000 is held.
  async order({ number = 1001 + this.#orders++, lamps = 1, currency = 'EUR', customer = `Company ${number}`, country = 'DE', ...facts } = {}) {
    const [unit_price, net, tax, total] = [100, 100 * lamps, 19 * lamps, 119 * lamps].map((amount) => `${amount.toFixed(2)} ${currency}`);
    const order = {
      number: String(number),
      date: TODAY,
      customer: { name: customer, company: true, email: `buyer-${number}@customer.example`, address: { city: 'Hamburg', country } },
      lines: [{ sku: 'LAMP', description: 'Lamp', quantity: lamps, unit_price, net, tax, tax_rate: 19 }],
      tax,
      total,
    };
    await this.act('PUT', `webshop/screen/orders/${number}`, { order, shipped: true, ...facts });
    return `order/webshop-${number}`;
  }

  // Saves an order, and returns its id and the number of its open invoice.
  async invoice(options) {
    const order = await this.order(options);
    const number = (await this.waitFor(order, 'awaiting_payment')).fields.invoice;
    await this.waitFor(`invoice/${number}`, 'open');
    return { order, number };
  }

  // Imports a bank statement with one line, and returns the id of its payment.
  transfer(name, text, amount, currency = 'EUR') {
    const key = `BANK-${++this.#transfers}`;
    writeFileSync(join(this.folder, 'statement.csv'), `id,date,amount,currency,name,text\n${[key, TODAY, amount, currency, name, text]}\n`);
    const { status, stdout, stderr } = this.cli('statement', 'import', 'statement.csv');
    assert.equal(status, 0, stdout + stderr);
    return `payment/${key}`;
  }

  // Sends a signed webhook to a source.
  send(source, body) {
    const [id, at] = [randomUUID(), String(Math.floor(Date.now() / 1000))];
    const signature = createHmac('sha256', this.#key).update(`${id}.${at}.${JSON.stringify(body)}`).digest('base64');
    return request('POST', `${this.home}/hooks/${source}`, body, { 'webhook-id': id, 'webhook-timestamp': at, 'webhook-signature': `v1,${signature}` });
  }

  // Reports a supplier as anna has saved it in the sourcing system, and returns its id.
  async supplier(fields) {
    const supplier = { name: 'Lumen Parts', status: 'approved', country: 'DE', tax_id: 'DE000000011', iban: IBANS[0], ...fields };
    await this.send('office', { type: 'supplier.changed', id: 'SUP-11', data: { supplier, read_at: new Date().toISOString(), changed_by: 'anna' } });
    return 'supplier/SUP-11';
  }
}

// Checks the open page with axe and for overflow: narrow and wide, dark and light. With PICTURES, it saves each under `name`.
export async function inspect(page, name) {
  const axe = await prepareAxe(page);
  for (const width of [390, 1440]) {
    await page.setViewportSize({ width, height: 900 });
    for (const [colorScheme, find] of [['dark', axe.findColours], ['light', axe.findAll]]) {
      await page.emulateMedia({ colorScheme });
      await draw(page);
      if (PICTURES) await page.screenshot({ path: join(PICTURES, `${name}-${width}-${colorScheme}.png`), fullPage: true });
      assert.deepEqual([await find(), await measureOverflow(page)], [[], 0]);
    }
  }
}

// Plays the steps in order, once in each locale and each time in a new office. A step gets `office`, anna's `page`, `locale`,
// `money(value, currency)` as ICU formats it, and `openAs(person, contextOptions)` for another page.
export async function play(steps, { locales = LOCALES.split(','), ...options } = {}) {
  const browser = await openBrowser();
  for (const locale of locales) {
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
