// Tests the console on a member, with keys that do not belong to Kubernetes.
// The store must have the users root (password: secret) and app (password: pw, read and write access to /app/).
'use strict';
const assert = require('node:assert');
const http = require('node:http');
const { base64, post, run, store } = require('./browser.js');

run(async ({ page, audit, click, enter, field, fillValue, go, gone, hides, logIn, press, shows, text, toggle }) => {
  const since = revision => enter('Revision, age or time', revision);
  const lists = key => page.waitForSelector(`:is(.summary, td) ::-p-text(${key})`);

  await logIn('root', 'wrong');
  await shows('authentication failed');
  await audit('login');
  await logIn('root', 'secret');
  await shows('Members');
  const { token } = await post('auth/authenticate', { name: 'root', password: 'secret' });

  // Another client modifies the key while it is being edited.
  await go('keys//app/');
  await click('color');
  await click('Edit');
  await fillValue('green');
  await post('kv/put', { key: base64('/app/color'), value: base64('red') }, token);
  await click('Save');
  await shows('Another client changed this key');
  await click('Reload');
  await click('Cancel');
  await shows('red');
  await click('Edit');
  await fillValue('green');
  await click('Save');
  await shows('Written as revision');
  await click('Delete');
  await shows('Deleted ');

  // The deleted key can still be restored after leaving the page.
  await go('overview/');
  await shows('Members');
  await go('keys/');
  await field('Key or prefix').fill('/app/color');
  await click('Go');
  await click('Restore key');
  await shows('restore 1');
  await click('Apply changes');
  await shows('green');
  await click('Delete');
  await shows('Deleted ');

  // Undo the deletion from the Changes page, and then revert the undo.
  await go('changes//app/?view=revisions');
  await shows('changed');
  await toggle('Deletions only');
  await hides('changed');
  const value = async () => atob((await post('kv/range', { key: base64('/app/color') }, token)).kvs?.[0].value ?? '');
  await click('Undo');
  await shows('restore 1');
  await click('Apply changes');
  await shows('Written as revision');
  assert.ok((await value()) === 'green', 'the deleted key is restored');
  await click('Undo', '.notice');
  await shows('delete 1');
  await click('Apply changes');
  await gone('dialog');
  assert.ok((await value()) === '', 'the undo is reverted');

  // Another client deletes the key while it is being edited. The edit can still be saved.
  await post('kv/put', { key: base64('/app/color'), value: base64('red') }, token);
  await go('keys//app/');
  await click('color');
  await click('Edit');
  await fillValue('blue');
  await post('kv/deleterange', { key: base64('/app/color') }, token);
  await click('Save');
  await click('Reload');
  await click('Save');
  await gone('.editor');
  assert.ok((await value()) === 'blue', 'the text is saved');

  // Clicking Go without typing anything keeps the current prefix.
  await post('kv/put', { key: base64('/big/file'), value: base64('x'.repeat(2e5)) }, token);
  await go('keys//big/');
  await shows('file');
  await click('Go');
  await click('file');

  // Similar-looking keys are displayed differently and can be looked up by their displayed names.
  await post('kv/put', { key: base64('/alike/a'), value: base64('plain') }, token);
  await post('kv/put', { key: base64('/alike/a '), value: base64('with a blank') }, token);
  await go('keys//alike/');
  await shows('a\\x20');
  await field('Key or prefix').fill('/alike/a\\x20');
  await click('Go');
  await shows('with a blank');

  // An accidentally deleted prefix can be restored from the Overview page.
  const config = { key: base64('/config/'), range_end: base64('/config0') };
  const keysOfConfig = async () => Number((await post('kv/range', { ...config, count_only: true }, token)).count ?? 0);
  await post('kv/deleterange', config, token);
  await go('overview/');
  await shows('2 keys deleted');
  await click('2 keys deleted');
  await shows('/config/b');
  await audit('overview');
  await click('Restore', '.group:has([aria-expanded=true]) .action');
  await shows('restore 2');
  await click('Apply changes');
  await shows('Written as revision');
  assert.ok((await keysOfConfig()) === 2, 'the prefix is restored');
  await hides('2 keys deleted');

  // Revert the restore. The undo dialog of the first deletion now points to the second deletion.
  await click('Undo', '.notice');
  await shows('delete 2');
  await click('Apply changes');
  await gone('dialog');
  await go('changes//config/?view=revisions');
  await shows('/config/a');
  await press('::-p-xpath((//*[@class="revision"]/*[@class="bar"]//button)[3])');
  await shows('2 keys were deleted again by revision');
  await click('Undo that revision');
  await shows('restore 2');
  await audit('key-plan');
  await click('Cancel');

  // Restore one key from the key browser and the other with point-in-time recovery.
  await go('keys//config/');
  await shows('No keys found');
  await toggle('Show deleted');
  await click('a deleted');
  await click('Restore key');
  await shows('restore 1');
  await click('Apply changes');
  await shows('"of": "/config/a"');
  await audit('keys');
  await go('restore//config/');
  await click('Before:');
  await click('Show all changes since then');
  await shows('1 deleted');
  await audit('restore-keys');
  await click('Restore deleted keys');
  await shows('restore 1');
  await click('Apply changes');
  await shows('0 deleted');
  assert.ok((await keysOfConfig()) === 2, 'both keys are restored');

  // A change is shown as a line diff with context, and the timeline can be used with the keyboard.
  const lines = Array.from({ length: 20 }, (_, at) => `line ${at + 1}`).join('\n');
  await post('kv/put', { key: base64('/text/file'), value: base64(lines) }, token);
  await post('kv/put', { key: base64('/text/file'), value: base64(lines.replace('line 10', 'ten')) }, token);
  await go('changes//text/?view=revisions');
  await click('changed /text/file');
  const rows = await page.waitForSelector('.diff')
    .then(diff => diff.$$eval('div', all => all.map(row => row.className)));
  assert.deepEqual(rows, ['gap', ...Array(3).fill('context'), 'removed', 'added', ...Array(3).fill('context')]);
  await audit('revisions');
  await go('changes//config/');
  await (await page.waitForSelector('[role=slider]')).focus();
  await page.keyboard.press('PageDown');
  await page.waitForFunction(() => / [1-9]\d* deletion/.test(document.activeElement.ariaValueText));
  await page.keyboard.press('Home');
  await click('Restore to');
  await shows('since revision');

  // Kubernetes objects are shown as YAML. This one is a ConfigMap with "level: info".
  const object = 'azhzAAoPCgJ2MRIJQ29uZmlnTWFwEhsKCgoIc2V0dGluZ3MSDQoFbGV2ZWwSBGluZm8=';
  await post('kv/put', { key: base64('/registry/configmaps/shop/settings'), value: object }, token);
  await go('keys//registry/configmaps/shop/');
  await click('settings');
  await shows('kind: ConfigMap');
  await shows('level: info');
  assert.doesNotMatch(await text(), /Edit|Delete\b/, 'objects are read-only');

  // An edit is recognizable in the group that created the object, and each view of it offers the previous version.
  const settings = { key: base64('/registry/configmaps/edited/settings') };
  const { header: creation } = await post('kv/put', { ...settings, value: object }, token);
  await post('kv/put', { ...settings, value: btoa(atob(object).replace('info', 'warn')) }, token);
  const editViews = {
    'changes//registry/configmaps/edited/': ['ConfigMap settings created in edited, then changed'],
    'changes//registry/configmaps/edited/?view=revisions': ['changed'],
    'keys//registry/configmaps/edited/': ['settings', 'Last change'],
  };
  for (const [place, rows] of Object.entries(editViews)) {
    await go(place);
    for (const row of rows) await click(row);
    await page.waitForSelector('.diff .removed ::-p-text(info)');
    await click('Restore the previous version');
    await shows(`store restore /registry/configmaps/edited/settings --at ${creation.revision}`);
    await click('Close');
  }

  // The prefix applies while it is typed, and heartbeats are hidden until requested.
  const leader = base64(JSON.stringify({ kind: 'Lease', apiVersion: 'coordination.k8s.io/v1' }));
  await post('kv/put', { key: base64('/registry/leases/shop/leader'), value: leader }, token);
  await go('changes/?view=revisions');
  await shows('1 heartbeat hidden');
  await field('Key prefix').fill('/registry/leases/');
  await hides('/registry/configmaps/');
  await toggle('Show heartbeats');
  await shows('/registry/leases/shop/leader');

  // Without a proxy, the console shows the restore command. It must be quoted, because a name may contain anything.
  const role = { key: base64('/registry/configmaps/shop/$(id) it\'s') };
  await post('kv/put', { ...role, value: object }, token);
  const { header: deletion } = await post('kv/deleterange', role, token);
  await go('changes//registry/?view=revisions');
  await shows('$(id)');
  assert.doesNotMatch(await text(), /Undo/, 'objects cannot be written past the API server');
  await go('restore//registry/configmaps/');
  await since(deletion.revision - 1);
  await click('Restore object');
  await shows(`store restore '/registry/configmaps/shop/$(id) it'\\''s' --at ${deletion.revision - 1}`);
  await shows(`--at ${deletion.revision - 1} --endpoints ${store} --user root`);
  await click('Copy');
  await shows('Copied');
  await audit('command');
  await click('Close');

  // Times are read by the parser of the command line, in the browser's time zone.
  await since('25:61');
  await shows('the hour must be from 0 to 23');
  await page.emulateTimezone('Asia/Kolkata');
  await since('2099-01-09 13:41:17');
  await shows('2099-01-09 08:11:17Z is in the future');
  await page.emulateTimezone('America/New_York');
  const november = new Date(Date.UTC(new Date().getFullYear() - 1, 10, 1));
  const firstSunday = `${november.getUTCFullYear()}-11-0${1 + ((7 - november.getUTCDay()) % 7)}`;
  await since(`${firstSunday} 01:30`);
  await shows(`${firstSunday}T01:30:00-04:00 or ${firstSunday}T01:30:00-05:00`);
  await page.emulateTimezone();

  // Secret data reaches the browser only after the user reveals it.
  const pin = base64('top secret');
  const metadata = { name: 'bank', namespace: 'shop', uid: '1' };
  const secret = base64(JSON.stringify({ kind: 'Secret', apiVersion: 'v1', metadata, data: { pin } }));
  await post('kv/put', { key: base64('/registry/secrets/shop/bank'), value: secret }, token);
  const responses = [];
  const record = response => responses.push(response.text().catch(() => ''));
  page.on('response', record);
  const secretViews = {
    'changes//registry/secrets/': 'Secret bank created',
    'changes//registry/secrets/?view=revisions': 'created /registry/secrets/shop/bank',
    'restore//registry/secrets/?to=1': 'created /registry/secrets/shop/bank',
    'keys//registry/secrets/shop/': 'bank',
  };
  for (const [place, row] of Object.entries(secretViews)) {
    await go(place);
    await click(row);
    await shows('***');
  }
  page.off('response', record);
  const values = [...(await Promise.all(responses)).join().matchAll(/"value": ?"([^"]*)"/g)]
    .map(match => atob(match[1]));
  assert.ok(values.some(one => one.includes('***')) && !values.some(one => one.includes(pin)));
  for (const [place, row] of Object.entries(secretViews)) {
    await go(place);
    await click(row);
    await click('Reveal');
    await shows(pin);
    await click('Hide');
    await hides(pin);
  }
  await audit('secret');

  // The Backups page shows the recovery window and the result of restore verification.
  await go('backups/');
  await shows('Recoverable from');
  await shows('restored and verified');
  await audit('backups');

  // Problems come first on the Overview page, each with its remedy.
  await go('overview/');
  // The test's certificates are valid for only a few days.
  await page.waitForSelector(store.startsWith('https:') ? '.health.warning ::-p-text(expires within)' : '.health.ok');
  const { header: { member_id: memberID }, version } = await post('maintenance/status', {}, token);
  await shows((await post('history/health', {}, token)).version);
  await shows(`compatible with etcd ${version}`);
  await post('maintenance/alarm', { action: 'ACTIVATE', memberID, alarm: 'NOSPACE' }, token);
  await page.waitForSelector('.health.critical .command');
  await audit('unhealthy');
  await post('maintenance/alarm', { action: 'DEACTIVATE', memberID, alarm: 'NOSPACE' }, token);

  const { ID: lease } = await post('lease/grant', { TTL: 3600 }, token);
  await post('kv/put', { key: base64('/locks/a'), lease }, token);
  for (const [place, content] of Object.entries({ usage: '/big/', leases: '/locks/a', access: 'prefix /app/' })) {
    await go(`${place}/`);
    await shows(content);
    await audit(place);
  }

  // Users with limited permissions see only the keys that they may read.
  await post('auth/user/add', { name: 'few', password: 'pw' }, token);
  await post('auth/role/add', { name: 'few' }, token);
  for (const [permType, key] of [['WRITE', '/app/'], ['READ', '/app/color'], ['READ', '/secret/key']])
    await post('auth/role/grant', { name: 'few', perm: { permType, key: base64(key) } }, token);
  await post('auth/user/grant', { user: 'few', role: 'few' }, token);
  await click('Log out root');
  await logIn('few', 'pw');
  await shows('Log out few');
  for (const place of ['changes/', 'restore/?to=1', 'usage/']) {
    await go(place);
    await page.waitForSelector('[aria-label="Readable ranges"]');
    await lists('/app/color');
    await page.select('[aria-label="Readable ranges"]', '1');
    await lists('/secret/key');
  }
  await go('changes//config/');
  await shows('Select a range that you can read');
  await click('Log out few');
  await logIn('app', 'pw');
  await shows('Overview');
  await go('keys/');
  await shows('/app/');
  await go('changes/?view=revisions');
  await shows('/app/color');
  await go('restore/?to=1');
  await shows('/app/db/pool');

  // The session survives a reload, and a link works as soon as it appears. On a busy machine, the browser can report
  // a navigation before the page's first timer runs. Dispatching the event makes that order certain.
  const { identifier: earlyNavigation } = await page.evaluateOnNewDocument(() =>
    new MutationObserver((_, observer) => {
      const link = document.querySelector('nav a[href^="#keys"]');
      if (!link) return;
      observer.disconnect();
      history.replaceState(null, '', link.href);
      dispatchEvent(new HashChangeEvent('hashchange'));
    }).observe(document, { childList: true, subtree: true }),
  );
  await page.reload();
  await page.removeScriptToEvaluateOnNewDocument(earlyNavigation);
  await shows('Log out app');
  await page.waitForSelector('nav [aria-current=page]::-p-text(Keys)');
  await shows('/app/');
  assert.ok(!(await text()).includes('/secret/'), 'keys without read permission are hidden');

  // Unsaved edits survive an expired session.
  await go('keys//app/db/');
  await click('pool');
  await click('Edit');
  await fillValue('20');
  await post('auth/user/changepw', { name: 'app', password: 'new' }, token);
  await click('Save');
  await shows('Your session has expired');
  await page.locator('input[name=name]').fill('app');
  await page.locator('input[name=password]').fill('new');
  await click('Log in');
  await shows('Written as revision');

  // A large range that exists only in backups is restored in several revisions. One click undoes all of them.
  await click('Log out app');
  await logIn('root', 'secret');
  await shows('Members');
  const large = { key: base64('/large/'), range_end: base64('/large0') };
  const countLarge = async () => Number((await post('kv/range', { ...large, count_only: true }, token)).count ?? 0);
  for (let i = 0; i < 20; i++)
    await post('kv/put', { key: base64(`/large/${i}`), value: base64('x'.repeat(1e5)) }, token);
  const { header: removal } = await post('kv/deleterange', large, token);
  while (Number((await post('history/backups', {}, token)).recoverable_revision) < removal.revision)
    await new Promise(next => setTimeout(next, 100));
  await post('replication/erase-history', { revision: removal.revision }, token);
  await go('restore//large/');
  await since(removal.revision - 1);
  await click('Restore deleted keys');
  await shows('restore 20');
  await click('Apply changes');
  await shows('Written as revisions');
  assert.ok((await countLarge()) === 20, 'all keys are restored');
  await click('Undo', '.notice');
  await shows('delete 20');
  await click('Apply changes');
  await gone('dialog');
  assert.ok((await countLarge()) === 0, 'all revisions are undone');

  // An error that no page handles is shown.
  await page.evaluate(() => dispatchEvent(new ErrorEvent('error', { error: new RangeError('Invalid time value') })));
  await page.waitForSelector('.unexpected[role=alert] ::-p-text(Invalid time value)', { visible: true });
  await audit('unexpected-error');

  // Cross-site requests are rejected. The browser treats 127.0.0.1 and localhost as different sites.
  const evil = http
    .createServer((_, response) => response.setHeader('Content-Type', 'text/html').end('<h1>Kittens</h1>'))
    .listen(0, '127.0.0.1');
  await new Promise(done => evil.once('listening', done));
  await page.goto(`http://127.0.0.1:${evil.address().port}/`);
  const target = store.replace('127.0.0.1', 'localhost');
  const status = await page.evaluate(
    (url, body) => fetch(`${url}/v3/auth/authenticate`, { method: 'POST', body })
      .then(response => response.status, () => 'blocked'),
    target,
    JSON.stringify({ name: 'root', password: 'secret' }),
  );
  evil.close();
  assert.ok(status === 403 || status === 'blocked', `the cross-site request is rejected (got status ${status})`);
});
