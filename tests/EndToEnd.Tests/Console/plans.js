// Tests that a plan holds the chosen change, and that it can be edited and canceled. The ConfigMap "prices" was edited
// twice before a status update, and the namespace "stuck" waits for a finalizer.
// The third argument is the link that `store console` printed.
'use strict';
const assert = require('node:assert');
const { base64, post, run } = require('./browser.js');

const put = (key, value) => ({ request_put: { key: base64(key), value: base64(value) } });
const write = async (...success) => (await post('kv/txn', { success })).header.revision;
const range = directory => ({ key: base64(`${directory}/`), range_end: base64(`${directory}0`) });
const valuesIn = async directory => ((await post('kv/range', range(directory))).kvs ?? []).map(kv => atob(kv.value));

run(async ({ page, audit, click, field, go, gone, press, shows, text }) => {
  const deselect = name => press(`dialog [aria-label="Include ${name}"]`);
  await page.goto(process.argv[4]);

  // A restore names what it waits for, and can be canceled.
  await click('Restore', '.action');
  await deselect('ConfigMap stuck/part-0');
  await click('Restore 12 objects');
  await shows('Waiting for Namespace stuck: it is still terminating (finalizer example.com/cleanup)');
  await audit('plan-waiting');
  await click('Cancel the restore');
  await shows('The restore was canceled');
  await click('Close');

  // The previous version precedes the last edit, and not the group or the status update.
  await go('changes//registry/configmaps/shop/');
  await click('ConfigMap prices created in shop, then changed');
  await page.waitForSelector('.diff .removed ::-p-text(v2)');
  await click('Restore the previous version');
  await click('Restore 1 object');
  await shows('Restored 1 object');
  await click('Close');

  // The restore's own update of the field managers does not hide what it replaced.
  await go('keys//registry/configmaps/shop/prices');
  await click('Last change');
  await page.waitForSelector('.diff .removed ::-p-text(v3)');

  // Every row of a plan can be reached and deselected.
  const names = Array.from({ length: 250 }, (_, at) => String(1000 + at));
  for (const part of [names.slice(0, 125), names.slice(125)])
    await write(...part.map(name => put(`/items/${name}`, name)));
  await post('kv/deleterange', range('/items'));
  await go('changes//items/');
  await click('Restore', '.action');
  await click('Next');
  await deselect('/items/1249');
  await audit('plan-crowded');
  await field('Find in the plan').fill('/items/110');
  await click('Deselect matches');
  await shows('This will restore 239 keys.');
  await click('Apply changes');
  await shows('Written as revisions');
  assert.deepEqual(await valuesIn('/items'), names.filter(name => name !== '1249' && !name.startsWith('110')));

  // A part of a revision is reverted without the keys between its own.
  await write(...['a', 'b', 'c', 'd'].map(name => put(`/mixed/${name}`, 'old')));
  const mistake = await write(...['a', 'c', 'd'].map(name => put(`/mixed/${name}`, 'wrong')));
  await write(put('/mixed/b', 'later'));
  await go('changes//mixed/?view=revisions');
  await press(`::-p-xpath(//*[@class="bar"][strong="Revision ${mistake}"]/button)`);
  await deselect('/mixed/d');
  await click('Apply changes');
  await gone('dialog');
  assert.deepEqual(await valuesIn('/mixed'), ['old', 'later', 'old', 'wrong']);

  // No undo is offered for a key with a lease.
  const { ID: lease } = await post('lease/grant', { TTL: 3600 });
  await post('kv/put', { key: base64('/locks/a'), lease });
  await post('lease/revoke', { ID: lease });
  await go('changes//locks/?view=revisions');
  await click('deleted /locks/a');
  await shows('A key with a lease is never restored');
  assert.doesNotMatch(await text(), /Undo/);
});
