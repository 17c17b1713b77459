'use strict';
// Usage: writer.js PREFIX ENDPOINT...
// Writes numbered keys until it is killed. Prints "put KEY" for each acknowledged write and "seen KEY" for each watch
// event.
const { Etcd3 } = require('etcd3');

const [prefix, ...hosts] = process.argv.slice(2);
const client = new Etcd3({ hosts });

async function main() {
  const watcher = await client.watch().prefix(prefix).create();
  watcher.on('put', (kv) => console.log(`seen ${kv.key}`));
  for (let i = 0; ; i++) {
    try {
      await client.put(prefix + i).value('x');
      console.log(`put ${prefix}${i}`);
    } catch (error) {
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
