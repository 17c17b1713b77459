// Takes the screenshot console.png. Arguments: the URL of a store with sample data, and the output file.
'use strict';
const puppeteer = require('puppeteer-core');

const [store, path] = process.argv.slice(2);

(async () => {
  // The sandbox is unavailable to root, and the browser loads only this local page.
  const browser = await puppeteer.launch({ executablePath: process.env.CHROMIUM, args: ['--no-sandbox'] });
  try {
    const page = await browser.newPage();
    await page.setViewport({ width: 1100, height: 620 });
    await page.goto(`${store}/console/#changes/`);
    await page.waitForFunction(() => document.body.innerText.includes('/config/checkout'));
    await page.evaluate(() => document.querySelectorAll('details').forEach(details => (details.open = true)));
    await page.screenshot({ path });
  } finally {
    await browser.close();
  }
})();
