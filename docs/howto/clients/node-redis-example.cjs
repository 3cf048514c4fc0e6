// Tests that node-redis follows ASK. README.md explains the same test in Python.
const assert = require('node:assert');
const { createCluster } = require('redis');
const { serve } = require('./slotlab-serve.cjs');

(async () => {
  const cluster = await serve('serve/six-nodes');
  const rootNodes = cluster.seeds.map((socket) => ({ socket }));
  const client = await createCluster({ rootNodes }).connect();
  await client.set('{b}1', 'old');
  await cluster.control('step', 'until', 3); // stop in the middle of migrating slot 3300
  assert.equal(await client.get('{b}1'), 'old');
  const log = await cluster.control('log', 'B');
  assert.deepEqual(log.slice(-2).map((entry) => entry.command), ['ASKING', 'GET']);
  client.destroy();
  await cluster.close();
})();
