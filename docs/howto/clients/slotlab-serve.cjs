// Starts a simulated Redis Cluster for client tests. Copy this file into your test directory.
//
//   const cluster = await serve('six-nodes.yaml');
//   const client = new Redis.Cluster(cluster.seeds);
//   await client.set('{b}1', 'old');
//   await cluster.control('step', 'until', 3);   // stop in the middle of migrating slot 3300
//   assert.equal(await client.get('{b}1'), 'old');
//   await cluster.close();
//
// control() sends a control command and resolves once it has taken effect. Set the environment
// variable SLOTLAB if the program is not on PATH.
const { spawn } = require('node:child_process');
const { createInterface } = require('node:readline');

async function serve(scenario, ...options) {
  const program = process.env.SLOTLAB ?? 'slotlab';
  const child = spawn(program, ['serve', scenario, ...options.map(String)],
    { stdio: ['pipe', 'pipe', 'inherit'] });
  const exited = new Promise((resolve) => child.once('close', resolve));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const line = async () => {
    const { value, done } = await lines.next();
    if (done) throw new Error(`slotlab serve exited with status ${await exited}`);
    return value;
  };
  const seeds = (await line()).split(',').map((address) => {
    const [host, port] = address.split(':');
    return { host, port: Number(port) };
  });
  const info = JSON.parse(await line());
  let last = Promise.resolve();

  return {
    seeds, // { host, port } of each master
    nodes: info.nodes, // addresses by name
    control(...args) {
      child.stdin.write(`${JSON.stringify(args.map(String))}\n`);
      last = last.catch(() => {}).then(async () => {
        const reply = JSON.parse(await line());
        if (reply.error) throw new Error(reply.error);
        return reply.log ?? reply;
      });
      return last;
    },
    close() {
      child.stdin.end(); // the server exits at the end of its input
      return exited;
    },
  };
}

module.exports = { serve };
