// A cluster of virtual Redis nodes for the tests of a client. Copy this file beside your tests.
//
//   const cluster = await serve('six-nodes.yaml');
//   const client = new Redis.Cluster(cluster.seeds);
//   await client.set('{b}1', 'old');
//   await cluster.ask('step', 'until', 3);   // slot 3300 is half moved, and stays so
//   assert.equal(await client.get('{b}1'), 'old');
//   await cluster.close();
//
// ask() takes the words that `help` lists, and resolves when their effect is complete. The
// environment variable SLOTLAB names the program, if it is not in the path.
const { spawn } = require('node:child_process');
const { createInterface } = require('node:readline');

async function serve(scenario, ...options) {
  const program = process.env.SLOTLAB ?? 'slotlab';
  const child = spawn(program, ['serve', scenario, ...options.map(String)],
    { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = new Promise((resolve) => child.once('close', resolve));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const line = async () => {
    const { value, done } = await lines.next();
    if (done) throw new Error(`slotlab serve ended with status ${await ended}`);
    return value;
  };
  const seeds = (await line()).split(',').map((address) => {
    const [host, port] = address.split(':');
    return { host, port: Number(port) };
  });
  const about = JSON.parse(await line());
  let last = Promise.resolve();

  return {
    seeds, // { host, port } of each master
    nodes: about.nodes, // addresses by name
    ask(...words) {
      child.stdin.write(`${JSON.stringify(words.map(String))}\n`);
      last = last.catch(() => {}).then(async () => {
        const answer = JSON.parse(await line());
        if (answer.error) throw new Error(answer.error);
        return answer.log ?? answer;
      });
      return last;
    },
    close() {
      child.stdin.end(); // its end is the end of the cluster
      return ended;
    },
  };
}

module.exports = { serve };
