// Runs a story in a real browser. Every story fails on script errors and CSP violations.
// The arguments of a story are the URL of the store and the directory for screenshots.
'use strict';
const assert = require('node:assert');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const axe = require('axe-core');
const puppeteer = require('puppeteer-core');
const { createProfile, postWithCertificate, usesTls } = require('./tls.js');

const [store, screenshots] = process.argv.slice(2);
const DESKTOP = { width: 1280, height: 900 };
const LAYOUTS = [
  ['phone', 'light', { width: 375, height: 800 }],
  ['dark', 'dark', DESKTOP],
  ['light', 'light', DESKTOP],
];

const base64 = text => Buffer.from(text).toString('base64');

async function post(method, body, token) {
  const headers = token ? { Authorization: token } : {};
  if (usesTls) return postWithCertificate(`${store}/v3/${method}`, headers, JSON.stringify(body));
  return (await fetch(`${store}/v3/${method}`, { method: 'POST', headers, body: JSON.stringify(body) })).json();
}

/** Checks the current view with axe in both color schemes and at phone width, and saves a screenshot of each. */
async function audit(page, name) {
  await page.waitForFunction(() => !document.querySelector('.loading'));
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(axe.source);
  for (const [layout, scheme, viewport] of LAYOUTS) {
    await page.setViewport(viewport);
    await page.emulateMediaFeatures([{ name: 'prefers-color-scheme', value: scheme }]);
    // The schemes differ only in their colors.
    const options = { resultTypes: ['violations'], ...(scheme === 'dark' && { runOnly: ['color-contrast'] }) };
    const { violations } = await page.evaluate(given => window.axe.run(given), options);
    await page.screenshot({ path: path.join(screenshots, `${name}-${layout}.png`) });
    const found = violations.flatMap(({ id, nodes }) => nodes.map(node => `${id}: ${node.html}`));
    assert.deepEqual(found, [], `accessibility of ${name} (${layout})`);
    const width = await page.evaluate(() => document.documentElement.scrollWidth);
    assert.ok(width <= viewport.width, `${name} (${layout}) is ${width} pixels wide`);
  }
}

/** Finds an enabled button or link by its text or its first words. Runs in the browser. */
function findControl(name, within) {
  const root = document.querySelector('dialog') ?? document;
  const controls = [...root.querySelectorAll(`${within} :is(button:enabled, a)`)];
  const textOf = control => control.innerText.replace(/\s+/g, ' ').trim();
  return controls.find(one => textOf(one) === name) ?? controls.find(one => textOf(one).startsWith(`${name} `));
}

/**
 * Clicks a control if the mouse could reach it. Runs in the browser, and in one step: a click at coordinates misses if
 * a response moves the control in the meantime.
 */
function clickIfReachable(control) {
  control.scrollIntoView({ block: 'center' });
  const [box] = control.getClientRects();
  if (control.disabled || !box) return false;
  if (!control.contains(document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2))) return false;
  control.focus();
  control.click();
  return true;
}

function actionsOf(page) {
  const text = () => page.evaluate(() => document.body.innerText);
  const clickFound = async find => {
    const deadline = Date.now() + page.getDefaultTimeout();
    while (!(await (await find()).evaluate(clickIfReachable))) assert.ok(Date.now() < deadline, 'the control is hidden');
  };
  const click = (name, within = '') =>
    clickFound(() => page.waitForFunction(findControl, { polling: 100 }, name, within));
  const press = selector => clickFound(() => page.waitForSelector(selector));
  // Waiting for a selector would miss changes inside the editor's shadow root.
  const editorFocused = () => page.waitForFunction(() => document.activeElement.matches('.editor'), { polling: 20 });
  const field = name => page.locator(`[aria-label="${name}"]`);
  return {
    page,
    text,
    click,
    press,
    field,
    editorFocused,
    audit: name => audit(page, name),
    shows: wanted => page.waitForFunction(part => document.body.innerText.includes(part), { polling: 100 }, wanted),
    hides: unwanted =>
      page.waitForFunction(part => !document.body.innerText.includes(part), { polling: 100 }, unwanted),
    gone: selector => page.waitForSelector(selector, { hidden: true }),
    toggle: label => press(`label::-p-text(${label})`),
    async enter(name, value) {
      await field(name).fill(String(value));
      await page.keyboard.press('Enter');
    },
    /** Replaces the text in the editor of a value, once it has the focus. */
    async fillValue(value) {
      await editorFocused();
      await page.keyboard.down('Control');
      await page.keyboard.press('a');
      await page.keyboard.up('Control');
      await page.keyboard.type(value);
    },
    /** Navigates to a fragment, and waits until the previous page is gone. */
    async go(place) {
      await page.evaluate(async to => {
        if (location.hash === `#${to}`) return;
        const heading = document.querySelector('h1');
        location.hash = to;
        while (heading.isConnected) await new Promise(next => setTimeout(next, 10));
      }, place);
    },
    async logIn(name, password) {
      await page.goto(`${store}/console/`);
      await page.locator('input[name=name]').fill(name);
      await page.locator('input[name=password]').fill(password);
      await click('Log in');
    },
  };
}

/**
 * Chromium aborts its requests with ERR_NETWORK_CHANGED when an address of the host changes, and other tests create
 * networks at any time. The main process, which watches the addresses, therefore gets an empty network namespace. Only
 * the utility processes, which send the requests, use the host's.
 */
async function launch(home) {
  const args = ['--no-sandbox', `--utility-cmd-prefix=nsenter --net=/proc/${process.pid}/ns/net`];
  if (home) args.push(`--user-data-dir=${createProfile(home, store)}`);
  return puppeteer.launch({
    executablePath: '/usr/bin/unshare',
    args: ['--net', process.env.CHROMIUM ?? '/usr/bin/chromium', ...(await puppeteer.defaultArgs({ args }))],
    ignoreDefaultArgs: true,
    env: { ...process.env, ...(home && { HOME: home }) },
    pipe: true,
    timeout: 180000,
  });
}

/** Wraps the actions so that `step.site` is the story's line that called the latest one. */
function traced(actions, step) {
  const trace = (name, action) => (...values) => {
    step.site = `${name}(${values.join(', ')}) ${new Error().stack.split('\n')[2].trim()}`;
    return action(...values);
  };
  const wrap = ([name, action]) => [name, typeof action === 'function' ? trace(name, action) : action];
  return Object.fromEntries(Object.entries(actions).map(wrap));
}

async function run(story) {
  using home = usesTls ? fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'console-')) : null;
  const browser = await launch(home?.path);
  const [page] = await browser.pages();
  const errors = [];
  const failedRequests = [];
  const step = {};
  page.on('requestfailed', request => failedRequests.push(`${request.url()}: ${request.failure().errorText}`));
  page.on('pageerror', error => errors.push(String(error)));
  page.on('console', message => /Content Security Policy/.test(message.text()) && errors.push(message.text()));
  page.on('dialog', dialog => dialog.accept());
  page.setDefaultTimeout(Number(process.env.BROWSER_TIMEOUT_MS ?? 120000));
  await page.setViewport(DESKTOP);
  try {
    await story(traced(actionsOf(page), step));
    assert.deepEqual(errors, []);
  } catch (error) {
    // The stack of a timeout does not reach the story.
    console.error(`The last step was ${step.site}`);
    console.error(error, errors, failedRequests, await page.evaluate(() => document.body.innerText));
    await page.screenshot({ path: path.join(screenshots, 'failed.png') });
    process.exitCode = 1;
  } finally {
    await browser.close();
  }
}

module.exports = { base64, post, run, store };
