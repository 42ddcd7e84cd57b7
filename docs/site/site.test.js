// SPDX-License-Identifier: Apache-2.0
// Tests the built site, from docs/site/target. CHROMIUM is the browser's path.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, test } from 'node:test';
import { chromium } from 'playwright-core';
import { preview } from 'vite';

const DESKTOP = { width: 1440, height: 900 };
const PHONE = { width: 390, height: 844 };
const read = (file) => fs.readFileSync(`html/${file}`, 'utf8');
const pages = fs
  .readdirSync('html', { recursive: true })
  .filter((file) => file.endsWith('.html') && !file.startsWith('api/'));

let server;
let site;
let browser;

before(async () => {
  server = await preview({ appType: 'mpa', build: { outDir: 'html' }, preview: { host: '127.0.0.1', port: 0 } });
  site = server.resolvedUrls.local[0];
  // Playwright itself turns off background networking, component updates and sync.
  browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--disable-gpu', '--disable-quic'] });
});

after(async () => {
  await browser?.close();
  await server?.close();
});

/** Runs the steps on the index. Fails on a script error, a missing file or a request to another host, which it blocks. */
async function browse(viewport, steps) {
  const page = await browser.newPage({ viewport });
  const faults = [];
  page.setDefaultTimeout(300_000);
  page.on('pageerror', (error) => faults.push(error.message));
  page.on('response', (response) => response.status() >= 400 && faults.push(`missing ${response.url()}`));
  await page.route(
    (url) => !url.href.startsWith(site),
    (route) => {
      faults.push(`external ${route.request().url()}`);
      return route.abort();
    },
  );
  await page.goto(site);
  await page.waitForFunction(() => document.querySelector('#app').__vue_app__);
  await steps(page);
  await page.close();
  assert.deepEqual(faults, []);
}

test('every link leads to a file and an anchor', () => {
  const broken = [];
  for (const page of pages) {
    for (const [, link] of read(page).matchAll(/<\w[^<>]* (?:href|src)="(?!\w+:)([^"]+)"/g)) {
      const url = new URL(link, site + page);
      const file = decodeURIComponent(url.pathname).replace(/\/$/, '/index.html');
      const anchor = decodeURIComponent(url.hash.slice(1));
      if (!fs.existsSync(`html/${file}`) || (anchor && !read(file).includes(` id="${anchor}"`))) {
        broken.push(`${page}: ${link}`);
      }
    }
  }
  assert.deepEqual(broken, []);
});

for (const [viewport, kind, remedy] of [
  [DESKTOP, 'store_emptied', /Remedy: Rebuild the handler/],
  [PHONE, 'store_unchecked', /Remedy: Check the connection/],
]) {
  test(`a search for ${kind} reaches its remedy at a width of ${viewport.width}`, () =>
    browse(viewport, async (page) => {
      await page.getByRole('button', { name: 'Search' }).click();
      await page.getByRole('searchbox').fill(kind);
      const first = page.locator('a.result').first();
      assert.equal(await first.getAttribute('href'), `/reference/problems.html#${kind}`);
      await first.locator('.title.main').click();

      const entry = page.locator(`main #${kind} + p`);
      assert.match(await entry.innerText(), remedy);
      await page.waitForFunction((element) => {
        const { top, bottom } = element.getBoundingClientRect();
        return top >= 0 && bottom <= innerHeight;
      }, await entry.elementHandle());
    }));
}

test('every diagram is drawn', () =>
  browse(DESKTOP, async (page) => {
    const withDiagrams = pages.filter((file) => read(file).includes('class="diagram"'));
    assert.ok(withDiagrams.includes('maintainers/architecture.html'));
    for (const file of withDiagrams) {
      await page.goto(site + file);
      await page.waitForFunction(() => !document.querySelector('.diagram:empty') || document.querySelector('.error-text'));
      assert.equal(await page.locator('.error-text').count(), 0, `${file} has an invalid diagram`);
    }
  }));

test('the navigation leads to the Javadoc', () =>
  browse(DESKTOP, async (page) => {
    await page.getByRole('link', { name: 'Javadoc' }).click();
    await page.getByRole('link', { name: 'dev.fanout', exact: true }).click();
    await page.getByRole('link', { name: 'Fanout', exact: true }).first().click();
    await page.getByRole('heading', { name: 'Class Fanout' }).waitFor();
  }));

test("a page's reference to the Javadoc leads to that class", () =>
  browse(DESKTOP, async (page) => {
    await page.goto(`${site}reference/projections.html`);
    await page.locator('main').getByRole('link', { name: 'Rollup', exact: true }).click();
    await page.getByRole('heading', { name: 'Class Rollup' }).waitFor();
  }));
