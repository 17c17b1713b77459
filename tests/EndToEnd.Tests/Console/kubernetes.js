// An administrator has deleted the namespace "market", and restores it through `store console`. The namespace had a
// bound volume, and a Helm release with the Deployment "web" and the ConfigMap "prices". The Deployment "old" in the
// namespace "kiosk" was deleted too, and so was a CRD whose object owned a Secret. The ConfigMap "flags" in "legacy"
// was deleted before the migration from etcd, and the Deployment "edited" got a wrong image.
// The third argument is the link that the command printed.
'use strict';
const assert = require('node:assert');
const { run, store } = require('./browser.js');

const link = process.argv[4];
const TITLE = 'Namespace market deleted';

run(async ({ page, audit, click, go, gone, press, shows, text, toggle }) => {
  const restore = (title = TITLE) =>
    press(`::-p-xpath(//*[@class="summary"][.//strong="${title}"]//button[.="Restore"])`);

  // On a member, which has no Kubernetes credentials, the console shows the command.
  await page.goto(`${store}/console/`);
  await restore();
  await page.waitForSelector('dialog .command');
  assert.match(await text(), /store restore \S+ --namespace market --at \d+ --only-deleted/);

  await page.goto(link);
  await shows(TITLE);
  assert.doesNotMatch(page.url(), /token/);
  assert.doesNotMatch(await text(), /IPAddress/, "a Service's address is not a deletion of its own");
  await audit('kubernetes-overview');

  // Heartbeats are hidden until requested, and no key can be written past the API server.
  await click('Changes');
  await click(TITLE);
  await click('deleted ConfigMap prices');
  await page.waitForSelector('.diff .removed ::-p-text(apple)');
  assert.doesNotMatch(await text(), /Heartbeats|Undo/);
  await audit('kubernetes-changes');
  await toggle('Show heartbeats');
  await page.waitForSelector('.group ::-p-text(Heartbeats)');

  // The Restore page shows the plan with multi-line YAML.
  await click('Restore', 'nav');
  await click(`Before: ${TITLE}`);
  await click('create ConfigMap prices');
  await page.waitForSelector('.diff .added ::-p-text(kind: ConfigMap)');
  assert.ok((await page.$$('.diff .added')).length > 5);
  await audit('kubernetes-restore');

  // From the Overview page, the restore takes two clicks.
  await go('overview/');
  await restore();
  await page.waitForSelector('dialog .actions .main');
  await audit('kubernetes-plan');
  await click('Restore', '.actions');
  await page.waitForSelector('dialog .notice.ok');
  assert.match(await text(), /created\s+Deployment\s+web/);
  await audit('kubernetes-restored');
  await click('Close');
  await gone('dialog');
  await go('changes/?namespace=market');
  await shows('exists again');

  // A single object is restored without the objects that its controller recreates.
  await go('changes/');
  await restore('Deployment old deleted in kiosk, with 1 related object');
  await click('Restore 1 object', '.actions');
  await page.waitForSelector('dialog .notice.ok');
  await click('Close');

  // A CRD is one row with its objects and their dependents.
  await restore('CustomResourceDefinition offers.fair.example deleted, with 3 related objects');
  await shows('kiosk/voucher');
  assert.match(await text(), /as of revision [\d,]+ \([\d:]+\)/);
  assert.match(await text(), /check\s+Secret/);
  await audit('kubernetes-cascade');
  await click('Restore 3 objects', '.actions');
  await page.waitForSelector('dialog .notice.ok');
  await click('Close');

  // Decryption leaves no trace in the list.
  await go('changes/?namespace=kiosk');
  await shows('created in kiosk');
  assert.equal((await text()).match(/deleted/g).length, 2);
  await go('changes/');
  await shows(TITLE);
  assert.doesNotMatch(await text(), /store-restore-undo/);
  await audit('kubernetes-history');

  // Revisions from before the migration have no time.
  await go('changes/?namespace=legacy');
  await shows('time unknown');
  await restore('ConfigMap flags deleted in legacy');
  await click('Restore 1 object', '.actions');
  await page.waitForSelector('dialog .notice.ok');

  // The previous version is the one before the last edit, although a controller has written the status since.
  await go('keys//clusters/a/deployments/default/edited');
  await click('Restore the previous version');
  await page.waitForSelector('dialog .diff .removed ::-p-text(mistake)');
  await click('Cancel');

  // The link works only once.
  await page.evaluate(() => localStorage.clear());
  await page.goto(link);
  await page.waitForSelector('.entrance [role=alert]');
});
