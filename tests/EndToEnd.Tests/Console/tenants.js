// Tests the web console of a cluster with tenants in a real browser.
// Usage: tenants.js STORE_URL SCREENSHOT_DIRECTORY
// The store must have the tenants shop and blog. Each user's password is its name followed by "-password".
'use strict';
const assert = require('node:assert');
const path = require('node:path');
const puppeteer = require('puppeteer-core');

const [store, screenshots] = process.argv.slice(2);

async function visit(page) {
  const errors = [];
  page.on('pageerror', error => errors.push(String(error)));
  page.setDefaultTimeout(120000);
  await page.setViewport({ width: 1280, height: 700 });
  const button = name => page.locator(`::-p-aria([name="${name}"][role="button"])`).click();
  const shows = text => page.waitForFunction(wanted => document.body.innerText.includes(wanted), {}, text);
  const firstCells = () => page.$$eval('tbody td:first-child', cells => cells.map(cell => cell.firstChild.textContent));
  const logIn = async name => {
    await page.goto(`${store}/console/`);
    await page.locator('input[name=name]').fill(name);
    await page.locator('input[name=password]').fill(`${name}-password`);
    await button('Log in');
    await shows('Members');
  };

  // The charts need /metrics, which requires root's token.
  await logIn('root');
  await shows('per second');
  await page.locator('a[href="#tenants/"]').click();
  await shows('3 tenants');
  assert.deepEqual(await firstCells(), ['shop', 'blog', 'kamaji'], 'the fullest tenant comes first');
  assert.match(await page.$eval('tbody .bad', cell => cell.innerText), /of 100\sKiB/);
  await page.screenshot({ path: path.join(screenshots, 'tenants.png') });
  await page.locator('input[type=search]').fill('blo');
  await page.waitForFunction(() => document.querySelectorAll('tbody tr').length === 1);
  assert.deepEqual(await firstCells(), ['blog']);

  await button('Log out root');
  await logIn('shop');
  await page.waitForFunction(() => !document.querySelector('.charts'));
  await page.screenshot({ path: path.join(screenshots, 'tenant-overview.png') });
  const expected = { overview: 'quota 100', keys: 'shop-key', changes: 'shop-key', compare: 'shop-key', leases: '1 lease', access: 'store:tenant:shop' };
  for (const [place, text] of Object.entries(expected)) {
    await page.evaluate(to => (location.hash = to), `${place}/`);
    await shows(text);
    assert.doesNotMatch(await page.evaluate(() => document.body.innerText), /blog|tenants\/|Tenants|denied/, place);
  }
  await page.evaluate(() => (location.hash = 'tenants/'));
  await shows('permission denied');
  assert.deepEqual(errors, []);
}

async function main() {
  const browser = await puppeteer.launch({ timeout: 180000, executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox'] });
  const page = await browser.newPage();
  try {
    await visit(page);
  } catch (error) {
    await page.screenshot({ path: path.join(screenshots, 'failed.png') });
    throw error;
  } finally {
    await browser.close();
  }
}

main().catch(error => {
  console.error(error);
  process.exitCode = 1;
});
