// Opens every page of a shadow, which rejects linearizable reads and the lease API, as every standby does.
'use strict';
const assert = require('node:assert');
const { run, store } = require('./browser.js');

run(async ({ page, audit, click, go, shows }) => {
  const rejected = [];
  page.on('response', response => response.status() >= 500 && rejected.push(response.url()));
  await page.goto(`${store}/console/`);
  await shows('Read-only shadow of etcd');

  const expected = {
    'changes/': '/app/color',
    'restore/?to=1s': 'since revision',
    'usage/': '/app/',
    'backups/': 'Set up backups',
    'access/': 'Authentication is disabled',
    'leases/': 'expire on etcd',
    'keys/': '/app/',
  };
  for (const [place, content] of Object.entries(expected)) {
    await go(place);
    await page.waitForFunction(
      part => document.body.innerText.includes(part) || document.querySelector('[role=alert]'),
      { polling: 100 },
      content,
    );
    assert.equal(await page.evaluate(() => document.querySelector('[role=alert]')?.innerText), undefined, place);
  }
  await click('/app/ 1');
  await click('color');
  await shows('blue');
  await shows('A shadow writes no keys');
  await audit('standby-keys');

  await go('overview/');
  await click('Restore', '.action');
  await page.waitForSelector('dialog ::-p-text(a shadow writes no keys)');
  assert.equal(await page.$('dialog .actions .main'), null);
  assert.deepEqual(rejected, []);
});
