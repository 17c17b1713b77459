// Tests a shadow that missed the deletion of /shop/, has copied etcd again, and has then lost its connection to etcd.
// The third argument is the link that `store console` printed.
'use strict';
const assert = require('node:assert');
const { run } = require('./browser.js');

run(async ({ page, audit, click, go, shows, text }) => {
  await page.goto(process.argv[4]);
  await shows('The history has a gap');
  await shows('It cannot reach etcd');
  await shows('3 keys deleted in /shop/');
  assert.doesNotMatch(await text(), /Healthy|No recent deletion/);
  await audit('gap-overview');

  await go('changes/');
  await shows('This shadow may lack what was written to etcd since');
  await shows('3 keys deleted in /shop/');
  await click('/app/color changed');
  await page.waitForSelector('.diff .removed ::-p-text(blue)');
  await page.waitForSelector('.picker .pending');
  await audit('gap-changes');
  await click('Search earlier backups');
  await shows('The searchable backups end here');
  await shows('3 keys created in /shop/');
});
