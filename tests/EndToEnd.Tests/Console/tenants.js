// Tests the console of a cluster with the tenants shop and blog. Each password is the user's name plus "-password".
'use strict';
const assert = require('node:assert');
const { run } = require('./browser.js');

run(async ({ page, audit, click, go, logIn, shows, text }) => {
  const names = () => page.$$eval('tbody td:first-child', cells => cells.map(cell => cell.firstChild.textContent));

  // The charts need /metrics, which requires root's token.
  await logIn('root', 'root-password');
  await shows('Disk latency');
  await click('Tenants');
  await shows('3 tenants');
  assert.deepEqual(await names(), ['shop', 'blog', 'kamaji'], 'the fullest tenant comes first');
  assert.match(await page.$eval('tbody .bad', cell => cell.innerText), /of 100\sKiB/);
  await audit('tenants');
  await page.locator('input[type=search]').fill('blo');
  await page.waitForFunction(() => document.querySelectorAll('tbody tr').length === 1);
  assert.deepEqual(await names(), ['blog']);

  await click('Log out root');
  await logIn('shop', 'shop-password');
  await shows('Members');
  const expected = {
    'overview/': 'quota 100',
    'keys/': 'shop-key',
    'changes/': 'shop-key',
    'restore/?to=1s': 'since revision',
    'usage/': 'shop-key',
    'leases/': '1 lease',
    'access/': 'store:tenant:shop',
  };
  for (const [place, content] of Object.entries(expected)) {
    await go(place);
    await shows(content);
    assert.doesNotMatch(await text(), /blog|tenants\/|Tenants|denied|Disk latency/, place);
  }
  await go('tenants/');
  await shows('permission denied');
});
