// Visits every page that the console links to: at each width, light and dark, with its script and without.
import assert from 'node:assert/strict';
import { draw, measureOverflow, prepareAxe } from './driver.mjs';
import { prepareMorning } from './morning.mjs';
import { play } from './office.mjs';

const WIDTHS = [390, 1024, 1440];
const TABS = 3;

// Pages that no link leads to.
const UNLINKED = ['/nowhere', `/search?q=no+such+number${'0'.repeat(60)}`, '/exceptions?class=poison', '/login?with=token'];

let home;
const problems = new Map();
const report = (what, where) => problems.set(what, [...(problems.get(what) ?? []), where]);

// Pages of one kind differ only in their data: `/entities/order/*`. Filters can be combined freely, so links with one of them are enough.
function findKind(url) {
  const [, page, ...rest] = url.pathname.split('/');
  const kind = page === 'entities' || page === 'exceptions' ? rest.slice(0, 1) : [];
  return [page, ...kind, rest.length, ...url.searchParams.keys()].join(' ');
}

async function findPages(page) {
  const [found, kinds] = [['/exceptions'], new Set()];
  for (const path of found) {
    const answer = await page.goto(home + path);
    if (answer.status() !== 200) report(`a link leads to a page with status ${answer.status()}`, path);
    for (const href of await page.$$eval('a[href]:not([download])', (links) => links.map((link) => new URL(link.getAttribute('href'), location).href))) {
      const url = new URL(href);
      const isPage = url.origin === home && !/^\/(v1|login)\b|\.\w+$/.test(url.pathname);
      const isCombined = url.searchParams.size > 1 && url.pathname !== '/records/counted';
      if (!isPage || isCombined || kinds.has(findKind(url))) continue;
      kinds.add(findKind(url));
      found.push(url.pathname + url.search);
    }
  }
  return [...found, ...UNLINKED];
}

const resize = (page, width) => page.setViewportSize({ width, height: 900 });

async function measure(page, path, width, how) {
  const overflow = await measureOverflow(page);
  if (overflow > 0) report('the page is wider than its window', `${path} ${width} px ${how} by ${overflow} px`);
}

async function visit(page, path) {
  await page.emulateMedia({ colorScheme: 'light' });
  await page.goto(home + path);
  if ((await page.locator('h1').count()) !== 1) report('the page has not one heading of the first level', path);
  const axe = await prepareAxe(page);
  for (const width of WIDTHS) {
    await resize(page, width);
    await draw(page);
    await measure(page, path, width, 'light');
    for (const problem of await axe.findAll()) report(problem, `${path} ${width} px light`);
  }
  await page.emulateMedia({ colorScheme: 'dark' });
  for (const width of WIDTHS) {
    await resize(page, width);
    await draw(page);
    for (const problem of await axe.findColours()) report(problem, `${path} ${width} px dark`);
  }
}

async function visitWithoutScript(page, path) {
  await page.goto(home + path);
  for (const width of WIDTHS) {
    await resize(page, width);
    await measure(page, path, width, 'without script');
  }
}

await play({
  async 'every page fits its window and is accessible'({ office, page: first, openAs }) {
    await prepareMorning(office);
    home = office.home;
    first.on('pageerror', (error) => report(`script error: ${error.message}`, first.url()));
    const paths = await findPages(first);

    // Several tabs at a time take the pages one by one.
    const waiting = paths.values();
    await Promise.all(
      Array.from({ length: TABS }, async () => {
        const [page, plain] = [await openAs('anna'), await openAs('anna', { javaScriptEnabled: false })];
        for (const path of waiting) {
          await visit(page, path);
          await visitWithoutScript(plain, path);
        }
      }),
    );
    for (const [what, where] of problems) {
      const more = where.length > 5 ? `\n     and ${where.length - 5} more` : '';
      console.log(`${what}\n  on ${where.slice(0, 5).join('\n     ')}${more}`);
    }
    console.log(`${paths.length} pages at ${WIDTHS.join(', ')} px: ${problems.size} kinds of problems`);
    assert.equal(problems.size, 0);
  },
}, { locales: ['en-US'] });
