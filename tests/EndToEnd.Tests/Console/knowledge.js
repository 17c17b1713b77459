// Tests what the pages state about changes that only the backups have, and what they do when the login changes.
// The store must have a backup agent that can log in as root with the password "secret", and no users yet.
'use strict';
const assert = require('node:assert');
const { setTimeout: sleep } = require('node:timers/promises');
const { base64, post, run, store } = require('./browser.js');

const put = (key, value, token) => post('kv/put', { key: base64(key), value: base64(value) }, token);
const get = async (key, token) => atob((await post('kv/range', { key: base64(key) }, token)).kvs?.[0].value ?? '');

run(async ({ page, audit, click, field, fillValue, go, gone, hides, shows, text, toggle }) => {
  await put('/old/a', 'one');
  await put('/private/key', 'confidential');
  await post('kv/deleterange', { key: base64('/old/a') });
  const { header: { revision } } = await put('/orders/1', 'small');
  while (!(Number((await post('history/backups', {})).recoverable_revision) >= revision)) await sleep(100);
  await post('replication/erase-history', { revision });

  // A deletion that only the backups have is listed, and can be undone.
  await page.goto(`${store}/console/#keys//old/a`);
  await shows('/old/a deleted');
  await go('changes/');
  await field('Key prefix').fill('/old/');
  await toggle('Deletions only');
  await page.waitForFunction(() => location.hash === '#changes//old/?deletions=true');
  await page.reload();
  await shows('/old/a deleted');
  assert.match(await text(), /No matching changes since \d/);
  assert.doesNotMatch(await text(), /created/);
  await audit('changes-from-backups');
  await click('Restore', '.action');
  await shows('restore 1');
  await click('Apply changes');
  await shows('Written as revision');
  assert.equal(await get('/old/a'), 'one');

  // A directory of many small values is the largest.
  const images = Array.from({ length: 110 }, (_, at) => ({ key: base64(`/images/${at}`), value: base64('pixels') }));
  await post('kv/txn', { success: images.map(request_put => ({ request_put })) });
  await go('usage/');
  await shows('/images/');
  assert.equal(await page.$eval('tbody td', cell => cell.innerText), '/images/');

  // The page names the cause of a rejection, and does not repeat the request.
  await go('overview/');
  await shows('Members');
  for (const name of ['root', 'ann']) {
    await post('auth/user/add', { name, password: 'secret' });
    await post('auth/user/grant', { user: name, role: 'root' });
  }
  await post('auth/enable', {});
  await shows('Authentication has been enabled');
  await page.keyboard.press('Escape');
  await shows('The member requires a login');
  assert.doesNotMatch(await text(), /has not responded|Healthy/);
  await audit('login-required');
  const logInAs = async name => {
    await page.locator('input[name=name]').fill(name);
    await page.locator('input[name=password]').fill('secret');
    await click('Log in');
    await shows(`Log out ${name}`);
  };
  await click('Log in');
  await logInAs('ann');

  // The login of another user drops what the first one was doing.
  const { token } = await post('auth/authenticate', { name: 'root', password: 'secret' });
  await post('auth/user/add', { name: 'bob', password: 'secret' }, token);
  await post('auth/role/add', { name: 'bob' }, token);
  await post('auth/role/grant', { name: 'bob', perm: { permType: 'WRITE', key: base64('/private/key') } }, token);
  await post('auth/user/grant', { user: 'bob', role: 'bob' }, token);
  await go('keys//private/key');
  await click('Edit');
  await fillValue('unsaved');
  await post('auth/user/changepw', { name: 'ann', password: 'other' }, token);
  const writes = [];
  page.on('request', request => request.url().endsWith('/kv/txn') && writes.push(request.headers().authorization));
  await click('Save');
  await logInAs('bob');
  await gone('.editor');
  await hides('confidential');
  await shows('permission denied');
  const ofBob = await page.evaluate(() => sessionStorage.getItem('token'));
  assert.ok(!writes.includes(ofBob), 'the write is not repeated');

  // Logging out invalidates the token.
  assert.ok((await post('history/health', {}, ofBob)).version);
  const logout = page.waitForResponse(`${store}/v3/session/logout`);
  await click('Log out bob');
  await logout;
  assert.match((await post('history/health', {}, ofBob)).message, /invalid auth token/);
});
