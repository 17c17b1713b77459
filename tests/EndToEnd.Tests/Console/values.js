// Tests that viewing and editing keep the bytes of a value, and that edits are neither lost nor saved twice.
'use strict';
const assert = require('node:assert');
const { base64, post, run, store } = require('./browser.js');

const put = (key, value) => post('kv/put', { key: base64(key), value: base64(value) });
const get = async key => (await post('kv/range', { key: base64(key) })).kvs?.[0];
const bytesOf = async key => Buffer.from((await get(key)).value ?? '', 'base64');

run(async ({ page, audit, click, editorFocused, enter, fillValue, go, gone, hides, shows, text }) => {
  const textsOf = selector => page.$$eval(selector, all => all.map(one => one.textContent));
  const withControl = async key => {
    await page.keyboard.down('Control');
    await page.keyboard.press(key);
    await page.keyboard.up('Control');
  };
  const editAtEnd = async key => {
    await enter('Key or prefix', key);
    await page.waitForSelector(`h2 ::-p-text(${key})`);
    await click('Edit');
    await editorFocused();
    await withControl('End');
  };
  const save = async () => {
    await click('Save');
    await shows('Written as revision');
  };
  const showChange = async (key, before, after) => {
    await put(key, before);
    await put(key, after);
    await go(`changes/${key}?view=revisions&only=key`);
    await click(`changed ${key}`);
    await page.waitForSelector('.details :is(.diff, p:not(.loading))');
  };

  // JSON is shown as it is stored, and indenting it changes only the space between its tokens.
  const json = '{"b":1.10,"2":1e3,"b":"\\u00e9, {"}';
  await put('/json', json);
  await page.goto(`${store}/console/#keys//json`);
  await shows('Indent JSON');
  assert.deepEqual(await textsOf('.value'), [json]);
  await page.click('.card input[type=checkbox]');
  await shows('"b": 1.10');
  assert.deepEqual(await textsOf('.value'), ['{\n  "b": 1.10,\n  "2": 1e3,\n  "b": "\\u00e9, {"\n}']);

  // Every difference in the bytes is shown.
  const zeros = Buffer.alloc(5000);
  const changes = [
    ['{"v":1.10}', '{"v":1.1}', '  "v": 1.1'],
    ['{"v":1}', '{"v": 1}', '{"v": 1}'],
    [Buffer.concat([zeros, Buffer.of(1), zeros]), Buffer.concat([zeros, Buffer.of(0xfe), zeros]), '\\x00\\xfe\\x00'],
    ['a\nb\n', 'a\r\nb\n', 'a\r'],
  ];
  for (const [at, [before, after, added]] of changes.entries()) {
    await showChange(`/diff/${at}`, before, after);
    assert.ok((await textsOf('.diff .added')).join().includes(added), `change ${at} is shown`);
  }
  await page.waitForSelector('.diff .added [data-name=CR]');
  await showChange('/diff/break', 'a', 'a\n');
  await shows('The line break at the end was added');

  // An edit changes only what was typed. A new line gets CRLF only if all other lines have it.
  await go('keys/');
  const edits = [
    ['a\r\nb\nc\rd ', '\nx'],
    ['\ufeffa\u00a0\r\n\tb\u2028', '\r\nx'],
    [Buffer.from('caf\xe9 \\x41\0\r\n', 'latin1'), '\nx'],
  ];
  for (const [at, [stored, appended]] of edits.entries()) {
    await put(`/edit/${at}`, stored);
    await editAtEnd(`/edit/${at}`);
    await page.keyboard.type('\nx');
    await save();
    assert.deepEqual(await bytesOf(`/edit/${at}`), Buffer.concat([Buffer.from(stored), Buffer.from(appended)]));
  }

  // A double click saves once, and the key keeps its lease.
  const { ID: lease } = await post('lease/grant', { TTL: 3600 });
  await post('kv/put', { key: base64('/once'), value: base64('old'), lease });
  const writes = [];
  page.on('request', request => request.url().endsWith('kv/txn') && writes.push(request));
  await editAtEnd('/once');
  await page.keyboard.type('er');
  await (await page.waitForSelector('button.main:enabled')).evaluate(button => (button.click(), button.click()));
  await shows('version 2');
  assert.deepEqual([writes.length, (await get('/once')).lease], [1, lease]);
  assert.doesNotMatch(await text(), /Another client/);

  // Go reads the key again.
  await put('/once', 'from elsewhere');
  await click('Go');
  await shows('from elsewhere');

  // A draft survives leaving the page, and cannot replace a change that was made in the meantime.
  await click('Edit');
  await fillValue('my draft');
  await go('access/');
  const isKept = () => page.evaluate(() => !dispatchEvent(new Event('beforeunload', { cancelable: true })));
  assert.ok(await isKept(), 'closing the tab asks first');
  await put('/once', 'newer');
  await go('keys/');
  await shows('You have unsaved edits');
  await click('/once', '.notice');
  await shows('Another client changed this key');
  assert.equal(await page.$('button.main:enabled'), null);
  await click('Reload and compare');
  await shows('Your changes');
  assert.match((await textsOf('.diff .removed'))[0], /newer/);
  await audit('editor');
  await save();
  assert.equal(String(await bytesOf('/once')), 'my draft');
  assert.ok(!(await isKept()));

  // The page holds only the visible part of a large value, also while it is edited.
  const lines = Array.from({ length: 13000 }, (_, at) => `line ${at} `.padEnd(80, 'x')).join('\n');
  for (const [key, large] of [['/large/lines', lines], ['/large/line', lines.replaceAll('\n', ' ')]]) {
    await put(key, large);
    await editAtEnd(key);
    await page.keyboard.type('the end');
    await shows('Your changes');
    await page.waitForFunction(() => document.querySelector('.diff mark')?.textContent === 'the end', { polling: 50 });
    const rendered = [await text(), await page.$eval('.editor >>> .cm-content', content => content.textContent)];
    assert.ok(rendered.join().length < large.length / 10, `${key} is rendered in part`);
    await save();
    assert.ok(String(await bytesOf(key)) === `${large}the end`, `${key} is saved`);
  }

  // Cancel asks before it discards edits.
  const questions = [];
  page.on('dialog', dialog => questions.push(dialog.message()));
  await editAtEnd('/json');
  await page.keyboard.type(' ');
  await shows('Your changes');
  await click('Cancel');
  await gone('.editor');
  await hides('Your changes');
  assert.deepEqual(questions, ['Discard your edits?']);
});
