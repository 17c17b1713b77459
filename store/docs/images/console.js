// Takes the screenshot console.png. Arguments: the URL of an empty store, and the output file.
// The sample data imitates the writes of an API server while the namespace "shop" is deleted.
'use strict';
const { setTimeout: sleep } = require('node:timers/promises');
const puppeteer = require('puppeteer-core');

const [store, path] = process.argv.slice(2);
const base64 = text => Buffer.from(text).toString('base64');
const call = (method, body) => fetch(`${store}/v3/kv/${method}`, { method: 'POST', body: JSON.stringify(body) });

/** The API version, kind, storage directory and number of the objects in each namespace. */
const KINDS = [
  ['v1', 'ConfigMap', 'configmaps', 6],
  ['v1', 'Secret', 'secrets', 4],
  ['apps/v1', 'Deployment', 'deployments', 3],
  ['v1', 'Service', 'services/specs', 3],
  ['networking.k8s.io/v1', 'Ingress', 'ingress', 1],
];
const NAMES = ['web', 'checkout', 'search', 'cache', 'mail', 'prices'];

const objectsIn = namespace => [
  ...KINDS.flatMap(([apiVersion, kind, directory, count]) =>
    NAMES.slice(0, count).map(name => [`${directory}/${namespace}/${name}`, apiVersion, kind, { name, namespace }])),
  [`namespaces/${namespace}`, 'v1', 'Namespace', { name: namespace }],
];

function put([key, apiVersion, kind, metadata], more = {}) {
  const annotations = { description: 'sample '.repeat(300) };
  const value = JSON.stringify({ apiVersion, kind, metadata: { ...metadata, uid: key, annotations, ...more } });
  return call('put', { key: base64(`/registry/${key}`), value: base64(value) });
}

const remove = ([key]) => call('deleterange', { key: base64(`/registry/${key}`) });

async function generateLoad(seconds) {
  for (let second = 0; second < seconds; second++) {
    const metadata = { name: 'cp1', namespace: 'kube-node-lease' };
    const lease = ['leases/kube-node-lease/cp1', 'coordination.k8s.io/v1', 'Lease', metadata];
    for (let i = 0; i < 12 + 6 * Math.sin(second / 2); i++) await put(lease);
    for (let i = 0; i < 30 + 9 * Math.cos(second / 3); i++) await call('range', { key: base64('/registry/health') });
    await sleep(800);
  }
}

(async () => {
  for (const object of ['blog', 'monitoring', 'shop'].flatMap(objectsIn)) await put(object);
  // The sandbox is unavailable to root, and the browser loads only this local page.
  const browser = await puppeteer.launch({ executablePath: process.env.CHROMIUM, args: ['--no-sandbox'] });
  try {
    const page = await browser.newPage();
    await page.setViewport({ width: 1280, height: 646, deviceScaleFactor: 1.5 });
    await page.goto(`${store}/console/`);
    await generateLoad(10);
    await remove(objectsIn('blog')[0]);
    await generateLoad(10);
    await put(objectsIn('shop').at(-1), { deletionTimestamp: new Date().toISOString() });
    for (const object of objectsIn('shop')) await remove(object);
    await generateLoad(10);
    await page.waitForSelector('::-p-text(Namespace shop deleted)');
    await page.screenshot({ path });
  } finally {
    await browser.close();
  }
})();
