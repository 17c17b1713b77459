// Tests the console of a member whose two peers are down.
'use strict';
const { run, store } = require('./browser.js');

run(async ({ page, audit, shows }) => {
  await page.goto(`${store}/console/`);
  await page.waitForSelector('.health.critical ::-p-text(no leader)');
  await page.waitForFunction(() => document.querySelectorAll('td .badge.critical').length === 2);
  await audit('outage');

  await page.setOfflineMode(true);
  await shows('This member has not responded');
});
