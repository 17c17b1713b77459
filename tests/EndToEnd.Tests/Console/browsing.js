// Tests finding and creating keys, and what each user is offered. The cluster has the tenant shop with the key /title.
// Each password is the user's name plus "-password".
'use strict';
const assert = require('node:assert');
const { base64, post, run } = require('./browser.js');

run(async ({ page, audit, click, editorFocused, enter, field, fillValue, go, logIn, shows, text, toggle }) => {
  const { token } = await post('auth/authenticate', { name: 'root', password: 'root-password' });
  const putOf = key => ({ request_put: { key: base64(key), value: base64(`value of ${key}`) } });
  const valueOf = async key => atob((await post('kv/range', { key: base64(key) }, token)).kvs[0].value ?? '');
  const lists = (...names) => page.waitForFunction(
    wanted => [...document.querySelectorAll('.rows code')].map(row => row.textContent).join() === wanted,
    { polling: 50 },
    names.join(),
  );
  const focuses = name => page.waitForFunction(
    wanted => document.activeElement.matches('button') && document.activeElement.innerText.startsWith(wanted),
    { polling: 50 },
    name,
  );
  const press = async (...keys) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  const many = Array.from({ length: 120 }, (_, at) => `/many/${String(at).padStart(3, '0')}`);
  await post('kv/txn', { success: many.map(putOf) }, token);
  const fruit = ['/fruit/apple', '/fruit/berries/Blue', '/fruit/berries/red', '/fruit/cherry', '/fruit/plum'];
  await post('kv/txn', { success: fruit.map(putOf) }, token);
  await post('kv/deleterange', { key: base64('/fruit/berries/red') }, token);
  await post('auth/user/add', { name: 'reader', password: 'reader-password' }, token);
  await post('auth/role/add', { name: 'reader' }, token);
  const perm = { permType: 'READ', key: base64('/fruit/b'), range_end: base64('/fruit/d') };
  await post('auth/role/grant', { name: 'reader', perm }, token);
  await post('auth/user/grant', { user: 'reader', role: 'reader' }, token);

  // Tenants appear by name, and that name can be typed.
  await logIn('root', 'root-password');
  await click('Keys');
  await lists('/fruit/', '/many/', '[tenant shop]');
  await enter('Key or prefix', '[tenant shop]/title');
  await shows('Shop');
  await go('changes/');
  await shows('[tenant shop]/title');

  // The Tenants page measures the rate of writes.
  const { token: shop } = await post('auth/authenticate', { name: 'shop', password: 'shop-password' });
  await go('tenants/');
  let isMeasured = false;
  const measured = page
    .waitForFunction(() => /Writes: [1-9]\S*\s\w+\/s of /.test(document.body.innerText), { polling: 50 })
    .finally(() => (isMeasured = true));
  while (!isMeasured) await post('kv/put', { key: base64('/title'), value: base64('Shop') }, shop);
  await measured;

  // The address holds the place, the search and the filter.
  await go('keys/');
  await click('/fruit/');
  await toggle('Show deleted');
  await field('Search by part of a name').fill('RIES/');
  await lists('berries/Blue', 'berries/red');
  await click('berries/Blue');
  await shows('value of /fruit/berries/Blue');
  await page.reload();
  await lists('berries/Blue', 'berries/red');
  await shows('value of /fruit/berries/Blue');
  await page.goBack();
  await shows('Select a key');
  await page.goBack();
  await lists('/fruit/', '/many/', '[tenant shop]');

  // The keyboard reaches a key beyond the first batch, edits it and saves it.
  await page.focus('[aria-label="Search by part of a name"]');
  await press('Tab', 'ArrowDown');
  await focuses('/many/');
  await press('Enter');
  await focuses('000');
  await press('End');
  await page.waitForSelector('.rows code::-p-text(100)');
  await press('End');
  await focuses('119');
  await press('Enter');
  await page.waitForSelector('.actions button:enabled');
  await press('Tab', 'Tab');
  await focuses('Edit');
  await press('Enter');
  await editorFocused();
  await page.keyboard.type('new ');
  await press('Tab', 'Tab');
  await focuses('Save');
  await press('Enter');
  await shows('Written as revision');
  assert.equal(await valueOf('/many/119'), 'new value of /many/119');

  // A new key is created, but never over an existing one.
  for (const [key, outcome] of [['/fruit/fig', 'Written as revision'], ['/fruit/plum', 'This key already exists']]) {
    await click('New key');
    await enter('Name of the new key', key);
    await fillValue('sweet');
    if (key === '/fruit/fig') await click('Save');
    await shows(outcome);
  }
  assert.equal(await page.$('button.main:enabled'), null);
  await lists('apple', 'berries/', 'cherry', 'fig', 'plum');
  assert.equal(await valueOf('/fruit/fig'), 'sweet');

  // A user who may only read a range sees it as a range, finds only its keys, and is offered no write.
  await click('Log out root');
  await logIn('reader', 'reader-password');
  await click('Keys');
  await shows('You may read only keys from /fruit/b to before /fruit/d');
  await click('/fruit/ 2');
  await lists('berries/', 'cherry');
  await click('cherry');
  await shows('value of /fruit/cherry');
  await field('Search by part of a name').fill('l');
  await lists('berries/Blue');
  await audit('restricted-keys');
  const offers = () => page.$$eval('main :is(button, .button)', all => all.map(one => one.innerText.trim()));
  const assertOffersNoWrite = async () =>
    assert.deepEqual((await offers()).filter(name => /^(New|Create|Edit|Delete\b|Undo|Restore)/.test(name)), []);
  await assertOffersNoWrite();
  assert.doesNotMatch(await text(), /unsaved|plum/);
  for (const [place, content] of Object.entries({
    'keys//fruit/berries/red': 'Deleted ',
    'changes/?view=revisions': '/fruit/berries/red',
    'changes/': '/fruit/berries/red deleted',
    'overview/': '/fruit/berries/red deleted',
  })) {
    await go(place);
    await shows(content);
    await assertOffersNoWrite();
  }
  await go('changes/');
  await shows('keys from /fruit/b to before /fruit/d');
  assert.equal(await page.$eval('[aria-label="Key prefix"]', input => input.value), '', 'a range is not a prefix');

  // `store console` also works with members of release 0.1.0, which have neither of the methods for browsing.
  await page.setRequestInterception(true);
  page.on('request', request => (/history\/(permissions|search)$/.test(request.url())
    ? request.respond({ status: 501, body: '{"code":12,"message":"unknown method"}' })
    : request.continue()));
  await go('keys//fruit/cherry');
  await lists('berries/', 'cherry');
  await shows('value of /fruit/cherry');
  await assertOffersNoWrite();
  await field('Search by part of a name').fill('l');
  await shows('Searching requires a newer release');
});
