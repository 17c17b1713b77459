// Tests the web console in a real browser.
// Usage: visit.js STORE_URL SCREENSHOT_DIRECTORY
// The store must have the users root (password: secret) and app (password: pw, read and write access to /app/).
'use strict';
const http = require('node:http');
const path = require('node:path');
const puppeteer = require('puppeteer-core');

const [store, screenshots] = process.argv.slice(2);
const base64 = text => Buffer.from(text).toString('base64');

async function post(method, body, token) {
  const response = await fetch(`${store}/v3/${method}`, { method: 'POST', headers: token ? { Authorization: token } : {}, body: JSON.stringify(body) });
  return response.json();
}

function check(condition, what) {
  if (!condition) throw new Error(`check failed: ${what}`);
}

async function main() {
  const browser = await puppeteer.launch({ timeout: 180000, executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox'] });
  try {
    const page = await browser.newPage();
    const errors = [];
    page.on('pageerror', error => errors.push(String(error)));
    page.setDefaultTimeout(120000);
    page.on('dialog', dialog => dialog.accept());
    await page.setViewport({ width: 1280, height: 900 });

    const button = name => page.locator(`::-p-aria([name="${name}"][role="button"])`).click();
    const shows = text => page.waitForFunction(wanted => document.body.innerText.includes(wanted), {}, text);
    const logIn = async (name, password) => {
      await page.goto(`${store}/console/`);
      await page.locator('input[name=name]').fill(name);
      await page.locator('input[name=password]').fill(password);
      await button('Log in');
    };
    // Wait for the initial comparison, because the page first queries how much history is available.
    const since = async revision => {
      await shows('since revision');
      await page.locator('input[list=ages]').fill(String(revision));
      await page.keyboard.press('Enter');
    };
    const go = place => page.evaluate(to => (location.hash = to), place);

    await logIn('root', 'wrong');
    await shows('authentication failed');
    await logIn('root', 'secret');
    await shows('Members');
    const { token } = await post('auth/authenticate', { name: 'root', password: 'secret' });

    // Another client modifies the key while it is being edited.
    await go('keys//app/');
    await button('color');
    await button('Edit');
    await page.locator('textarea').fill('green');
    await post('kv/put', { key: base64('/app/color'), value: base64('red') }, token);
    await button('Save');
    await shows('Another client changed this key');
    await button('Reload');
    await button('Cancel');
    await shows('red');
    await button('Edit');
    await page.locator('textarea').fill('green');
    await button('Save');
    await shows('Written as revision');
    await button('Delete');
    await shows('Deleted ');

    // The deleted key can still be restored after leaving the page.
    await go('overview/');
    await shows('Members');
    await go('keys/');
    await page.locator('form input').fill('/app/color');
    await button('Go');
    await button('Restore key');
    await shows('restore 1');
    await button('Apply changes');
    await shows('green');
    await button('Delete');
    await shows('Deleted ');

    // Undo the deletion from the Changes page, and then revert the undo.
    await go('changes//app/');
    await page.locator('input[type=checkbox]').click();
    await shows('/app/color');
    const value = async () => Buffer.from((await post('kv/range', { key: base64('/app/color') }, token)).kvs?.[0].value ?? '', 'base64').toString();
    await button('Undo');
    await shows('restore 1');
    await button('Apply changes');
    await shows('Written as revision');
    check((await value()) === 'green', 'the deleted key is restored');
    await page.locator('.done button').click();
    await shows('delete 1');
    await button('Apply changes');
    await page.waitForFunction(() => !document.querySelector('dialog'));
    check((await value()) === '', 'the undo is reverted');

    // Another client deletes the key while it is being edited. The edit can still be saved.
    await post('kv/put', { key: base64('/app/color'), value: base64('red') }, token);
    await go('keys//app/');
    await button('color');
    await button('Edit');
    await page.locator('textarea').fill('blue');
    await post('kv/deleterange', { key: base64('/app/color') }, token);
    await button('Save');
    await button('Reload');
    await shows('Your edits were not saved');
    await button('Restore key');
    await shows('restore 1');
    await button('Apply changes');
    await button('Save');
    await page.waitForFunction(() => !document.querySelector('textarea'));
    check((await value()) === 'blue', 'the text is saved');

    // A large value can be saved. Clicking Go without typing anything keeps the current prefix.
    const big = { key: base64('/big/file') };
    await post('kv/put', { ...big, value: base64('x'.repeat(2e5)) }, token);
    await go('keys//big/');
    await shows('file');
    await button('Go');
    await button('file');
    await button('Edit');
    await page.waitForSelector('textarea');
    await page.$eval('textarea', area => {
      area.value += 'y';
      area.dispatchEvent(new Event('input', { bubbles: true }));
    });
    await button('Save');
    await page.waitForFunction(() => !document.querySelector('textarea'));
    const saved = (await post('kv/range', big, token)).kvs[0].value;
    check(Buffer.from(saved, 'base64').length === 2e5 + 1, 'the large value is saved');

    // Similar-looking keys are displayed differently and can be looked up by their displayed names.
    await post('kv/put', { key: base64('/alike/a'), value: base64('plain') }, token);
    await post('kv/put', { key: base64('/alike/a '), value: base64('with a blank') }, token);
    await go('keys//alike/');
    await shows('a\\x20');
    await page.locator('form input').fill('/alike/a\\x20');
    await button('Go');
    await shows('with a blank');

    // An accidentally deleted prefix can be restored from the Overview page.
    const config = { key: base64('/config/'), range_end: base64('/config0') };
    const keysOfConfig = async () => Number((await post('kv/range', { ...config, count_only: true }, token)).count ?? 0);
    await post('kv/deleterange', config, token);
    await go('overview/');
    await shows('2 keys deleted');
    await button('Show');
    await shows('/config/b');
    await button('Undo');
    await shows('restore 2');
    await button('Apply changes');
    await shows('Written as revision');
    check((await keysOfConfig()) === 2, 'the prefix is restored');
    await page.waitForFunction(() => !document.body.innerText.includes('2 keys deleted'));

    // Revert the restore. The undo dialog of the first deletion now points to the second deletion.
    await page.locator('.done button').click();
    await shows('delete 2');
    await button('Apply changes');
    await shows('2 keys deleted');
    await go('changes//config/');
    await shows('/config/a');
    await (await page.$$('.revision header button'))[2].click();
    await shows('2 keys were deleted again by revision');
    await button('Undo that revision');
    await shows('restore 2');
    check(await page.evaluate(() => document.querySelector('main').firstElementChild.tagName === 'H1'), 'the heading is still the first element');
    await page.screenshot({ path: path.join(screenshots, 'dialog.png') });
    await button('Cancel');

    // Restore one key from the key browser and the other with point-in-time recovery.
    await go('keys//config/');
    await shows('No keys found');
    await page.locator('input[type=checkbox]').click();
    await button('a deleted');
    await button('Restore key');
    await shows('restore 1');
    await button('Apply changes');
    await shows('"of": "/config/a"');
    await go('compare//config/');
    await page.locator('.shortcuts button').click();
    await shows('1 deleted');
    await button('Restore deleted keys');
    await shows('restore 1');
    await button('Apply changes');
    await shows('0 deleted');
    check((await keysOfConfig()) === 2, 'both keys are restored');
    await post('kv/deleterange', config, token);

    // Kubernetes objects are shown as YAML. This one is a ConfigMap with "level: info".
    const object = 'azhzAAoPCgJ2MRIJQ29uZmlnTWFwEhsKCgoIc2V0dGluZ3MSDQoFbGV2ZWwSBGluZm8=';
    await post('kv/put', { key: base64('/registry/configmaps/shop/settings'), value: object }, token);
    await go('keys//registry/configmaps/shop/');
    await button('settings');
    await shows('kind: ConfigMap');
    await shows('level: info');
    await button('Show as stored');
    await shows('k8s\\x00');
    await go('changes//registry/');
    await shows('data: level: info');

    // Kubernetes objects are restored with a command that covers only the requested keys. The command must quote
    // the key, because a Role name may contain any character.
    const role = { key: base64('/registry/roles/shop/$(id) it\'s') };
    await post('kv/put', { ...role, value: object }, token);
    const { header: deletion } = await post('kv/deleterange', role, token);
    await go('changes//registry/roles/');
    await button('Undo');
    await shows(`store restore '/registry/roles/shop/$(id) it'\\''s' --to ${deletion.revision - 1} --only-deleted | kubectl apply -f -`);
    await button('Close');
    await go('compare//registry/');
    await since(deletion.revision - 1);
    await button('Restore deleted keys');
    await shows(`store restore /registry/ --to ${deletion.revision - 1} --only-deleted | kubectl apply -f -`);
    await button('Close');

    // The Backups page shows the recovery window and the result of restore verification.
    await go('backups/');
    await shows('Recoverable from');
    await shows('restored and verified');

    for (const theme of ['light', 'dark'])
      for (const [width, height] of [[1280, 900], [420, 800]])
        for (const place of ['overview/', 'keys//app/', 'keys/', 'changes/', 'compare/', 'backups/', 'leases/', 'access/']) {
          await page.setViewport({ width, height });
          await go(place);
          await page.select('select', theme);
          if (place === 'keys/') await page.locator('input[type=checkbox]').click();
          if (place === 'compare/') await page.locator('.shortcuts button').click();
          if (['overview/', 'keys/', 'compare/'].includes(place)) await shows('deleted');
          await page.waitForNetworkIdle({ idleTime: 100, concurrency: 2 });
          await page.screenshot({ path: path.join(screenshots, `${place.replace(/\W/g, '')}-${theme}-${width}.png`) });
        }

    // Users with limited permissions see only the keys that they may read.
    await page.setViewport({ width: 1280, height: 900 });
    await post('auth/user/add', { name: 'few', password: 'pw' }, token);
    await post('auth/role/add', { name: 'few' }, token);
    for (const [permType, key] of [['WRITE', '/app/'], ['READ', '/app/color'], ['READ', '/secret/key']])
      await post('auth/role/grant', { name: 'few', perm: { permType, key: base64(key) } }, token);
    await post('auth/user/grant', { user: 'few', role: 'few' }, token);
    await button('Log out root');
    await logIn('few', 'pw');
    await shows('Log out few');
    const showsChange = key =>
      page.waitForFunction(wanted => document.querySelector('.change')?.innerText.includes(wanted), {}, key);
    for (const place of ['changes/', 'compare/']) {
      await go(place);
      await showsChange('/app/color');
      await page.select('main select', '1');
      await showsChange('/secret/key');
    }
    await go('changes//config/');
    await shows('Select a range that you can read');
    await button('Log out few');
    await logIn('app', 'pw');
    await shows('Overview');
    await go('keys/');
    await shows('/app/');
    await go('changes/');
    await shows('/app/color');
    await go('compare/');
    await shows('/app/db/pool');
    await page.reload();
    await shows('Log out app');
    await go('keys/');
    await shows('/app/');
    check(!(await page.evaluate(() => document.body.innerText)).includes('/secret/'), 'keys without read permission are hidden');

    // Unsaved edits survive an expired session.
    await go('keys//app/db/');
    await button('pool');
    await button('Edit');
    await page.locator('textarea').fill('20');
    await post('auth/user/changepw', { name: 'app', password: 'new' }, token);
    await button('Save');
    await shows('Your session has expired');
    await page.locator('input[name=name]').fill('app');
    await page.locator('input[name=password]').fill('new');
    await button('Log in');
    await shows('Written as revision');

    // A large range that exists only in backups is restored in several revisions. One click undoes all of them.
    await button('Log out app');
    await logIn('root', 'secret');
    await shows('Members');
    const large = { key: base64('/large/'), range_end: base64('/large0') };
    const countLarge = async () => Number((await post('kv/range', { ...large, count_only: true }, token)).count ?? 0);
    for (let i = 0; i < 20; i++) await post('kv/put', { key: base64(`/large/${i}`), value: base64('x'.repeat(1e5)) }, token);
    const { header: gone } = await post('kv/deleterange', large, token);
    while (Number((await post('history/backups', {}, token)).recoverable_revision) < gone.revision) await new Promise(next => setTimeout(next, 100));
    await post('kv/compaction', { revision: gone.revision, physical: true }, token);
    await go('compare//large/');
    await since(gone.revision - 1);
    await button('Restore deleted keys');
    await shows('restore 20');
    await button('Apply changes');
    await shows('Written as revisions');
    check((await countLarge()) === 20, 'all keys are restored');
    await page.locator('.done button').click();
    await shows('delete 20');
    await button('Apply changes');
    await page.waitForFunction(() => !document.querySelector('dialog'));
    check((await countLarge()) === 0, 'all revisions are undone');

    // Cross-site requests are rejected. The browser treats 127.0.0.1 and localhost as different sites.
    const evil = http.createServer((_, response) => response.setHeader('Content-Type', 'text/html').end('<h1>Kittens</h1>')).listen(0, '127.0.0.1');
    await new Promise(done => evil.once('listening', done));
    await page.goto(`http://127.0.0.1:${evil.address().port}/`);
    const target = store.replace('127.0.0.1', 'localhost');
    const status = await page.evaluate(
      (url, body) => fetch(`${url}/v3/auth/authenticate`, { method: 'POST', body }).then(response => response.status, () => 'blocked'),
      target,
      JSON.stringify({ name: 'root', password: 'secret' }),
    );
    evil.close();
    check(status === 403 || status === 'blocked', `the cross-site request is rejected (got status ${status})`);
    check(errors.length === 0, `the page has no script errors: ${errors.join('; ')}`);
    console.log('all checks passed');
  } catch (error) {
    await (await browser.pages()).at(-1).screenshot({ path: path.join(screenshots, 'failed.png') });
    throw error;
  } finally {
    await browser.close();
  }
}

main().catch(error => {
  console.error(error);
  process.exitCode = 1;
});
