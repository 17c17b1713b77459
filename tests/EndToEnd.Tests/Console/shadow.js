// An administrator has deleted the namespace "shop" of a cluster that stays on etcd, and restores it from the shadow.
// The third argument is the link that `store console` printed.
'use strict';
const assert = require('node:assert');
const { run } = require('./browser.js');

run(async ({ page, audit, click, press, shows, text }) => {
  await page.goto(process.argv[4]);
  await shows('Read-only shadow of etcd, verified');
  await shows('Healthy');
  await audit('shadow-overview');

  const deletion = '//*[@class="summary"][.//strong="Namespace shop deleted"]';
  await press(`::-p-xpath(${deletion}//button[.="Restore"])`);
  await page.waitForSelector('dialog .actions .main');
  await click('Restore', '.actions');
  await page.waitForSelector('dialog .notice.ok');
  assert.match(await text(), /created\s+Secret\s+bank/);
});
