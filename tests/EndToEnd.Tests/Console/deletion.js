// Tests that undoing a deletion restores its keys and no others.
'use strict';
const assert = require('node:assert');
const { base64, post, run, store } = require('./browser.js');

const put = key => ({ request_put: { key: base64(key), value: base64('value') } });
const remove = (key, end = '') => ({ request_delete_range: { key: base64(key), range_end: base64(end) } });
const write = async (...success) => assert.ok((await post('kv/txn', { success })).succeeded);

async function keysIn(directory) {
  const { kvs = [] } = await post('kv/range', { key: base64(`${directory}/`), range_end: base64(`${directory}0`) });
  return kvs.map(({ key }) => atob(key));
}

run(async ({ page, click, go, gone, shows, text }) => {
  const items = Array.from({ length: 210 }, (_, at) => `/shop/items/${1000 + at}`);
  const [other, edited] = ['/shop/items/1100-other', '/users/ann'];
  await write(...items.slice(0, 105).map(put), put(other), put(edited));
  await write(...items.slice(105).map(put), ...['/a', '/m/1', '/z'].map(put));
  await write(remove('/shop/items/', other), remove(`${other}\0`, '/shop/items0'));
  // A key that is written after a deletion is not part of it, however soon it is deleted.
  await write(put(other));
  await write(remove(other), remove(edited));

  // The shortcut leaves out later deletions, inside and outside the directory.
  await page.goto(`${store}/console/#restore/`);
  await click('Before: 210 keys deleted in /shop/items/');
  await click('Restore deleted keys');
  await shows('This will');
  assert.match(await text(), /This will restore 210 keys\./);
  assert.match(await text(), /1 to 200 of 210/);
  await click('Apply changes');
  await shows('Written as revisions');
  assert.deepEqual(await keysIn('/shop'), items);
  assert.deepEqual(await keysIn('/users'), []);

  // The button of a group leaves out a subdirectory that was deleted by the same revision.
  await write(remove('/a'), remove('/m/1'), remove('/z'));
  await go('overview/');
  await click('2 keys deleted');
  await click('Restore', '.group:has([aria-expanded=true]) .action');
  await shows('This will');
  assert.match(await text(), /This will restore 2 keys\./);
  await click('Apply changes');
  await gone('dialog');
  assert.deepEqual(await keysIn(''), ['/a', ...items, '/z']);
});
