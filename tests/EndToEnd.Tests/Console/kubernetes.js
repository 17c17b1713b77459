// An administrator has deleted the namespace "shop", and restores it through `store console`.
// The third argument is the link that the command printed. The namespace had the Secret "bank" with the pin 1234, and
// the ConfigMap "prices".
'use strict';
const assert = require('node:assert');
const { base64, run, store } = require('./browser.js');

const link = process.argv[4];
const SECRET = base64('1234');

run(async ({ page, audit, click, go, gone, hides, shows, text, toggle }) => {
  // On a member, which has no Kubernetes credentials, the console shows the command.
  await page.goto(`${store}/console/`);
  await shows('Namespace shop deleted');
  await click('Restore', '.action');
  await shows('store restore /registry/ --namespace shop --to ');

  const responses = [];
  page.on('response', response => responses.push(response.text().catch(() => '')));
  await page.goto(link);
  await shows('Namespace shop deleted');
  assert.doesNotMatch(page.url(), /token/);
  await audit('kubernetes-overview');

  // Heartbeats are hidden until requested, and no key can be written past the API server.
  await click('Changes');
  await click('Namespace shop deleted');
  await click('deleted Secret bank');
  await shows("pin: '***");
  assert.doesNotMatch(await text(), /Heartbeats|Undo/);
  await audit('kubernetes-changes');
  await toggle('Show heartbeats');
  await page.waitForSelector('.group ::-p-text(Heartbeats)');

  // The Restore page has the same plan, with multi-line YAML.
  await click('Restore', 'nav');
  await click('Before: Namespace shop deleted');
  await click('create ConfigMap prices');
  await page.waitForSelector('.diff .added ::-p-text(kind: ConfigMap)');
  assert.ok((await page.$$('.diff .added')).length > 5);
  await audit('kubernetes-restore');

  // The shortest way takes two clicks.
  await go('overview/');
  await click('Restore', '.action');
  await click('create Secret bank');
  await shows("pin: '***");
  await audit('kubernetes-plan');
  await click('Restore', '.actions');
  await page.waitForSelector('dialog .notice.ok');
  assert.match(await text(), /created\s+Deployment\s+web/);
  await audit('kubernetes-restored');
  await click('Close');
  await gone('dialog');
  await shows('exists again');

  // Secret data reaches the browser only after the user reveals it.
  await go('keys//registry/secrets/shop/');
  await click('bank');
  await shows("pin: '***");
  // The YAML is base64-encoded once more by the gateway.
  const decoded = body => body.replace(/"value":"([^"]*)"/g, (_, value) => Buffer.from(value, 'base64').toString());
  const received = (await Promise.all(responses)).map(decoded).join();
  assert.ok(received.includes("pin: '***") && !received.includes(SECRET) && !/pin\W{1,4}1234/.test(received));
  await click('Reveal');
  await shows(SECRET);
  await click('Hide');
  await hides(SECRET);

  // The link works only once.
  await page.evaluate(() => localStorage.clear());
  await page.goto(link);
  await page.waitForSelector('.entrance [role=alert]');
});
