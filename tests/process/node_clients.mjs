// Applications that count, through the client libraries for Node.js: see real_clients.mjs.
//
//   node node_clients.mjs RUN PORT[,PORT...] NAME...
//
// One application for each NAME, "ioredis/sentinel" for instance, until standard input ends. Each try becomes a line of
// JSON: whose, when it was answered (milliseconds since 1970), and how. These clients survive only faults that reset
// connections. Applications should copy docs/server/clients.md, which recipes.mjs tests.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
import { createClient, createCluster, createSentinel } from 'redis';

const PAUSE_MS = 5;
// The manual has 5000, for machines that vanish; here a port without a node refuses at once. `redis` needs much
// processor time for each client that it creates, and creates new ones after each time-out. In a process with a small
// share of a processor, a short limit therefore expires again and again.
const CONNECT_MS = 15000;
// For a call that the library forgets, as `redis` through Sentinel was seen to do.
const LIMIT_MS = 20000;
const ONCE_LIMIT_MS = 6000; // The same, if it can be sent again; the server answers within 4 s.
const REPEATED_MS = 60000; // For all that one command takes then.
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const ignore = () => {};

// ------------------------------------------------------------------------------------------------ done once

// These say that the command was not done, or that nobody knows; so does an error that is no reply.
const OPEN = /^(CLUSTERDOWN|TRYAGAIN|LOADING|TIMEOUT|OOM) /;
const isAnswer = ({ message }) => /^[A-Z]+ /.test(message) && !OPEN.test(message);

// Sends a command until it is answered; it is done once.
async function once(send, ...command) {
  const words = ['ONCE', randomUUID(), ...command];
  for (const end = Date.now() + 540000; ; await sleep(100)) {
    try {
      return await send(words);
    } catch (error) {
      if (isAnswer(error) || Date.now() > end) throw error;
    }
  }
}

// ------------------------------------------------------------------------------------------------ connecting

// Each gets the addresses of all nodes, as { host, port }, and returns how to increment a key, and how to end.
const ways = {
  async 'ioredis/standalone'(addresses, name) {
    const redis = new Redis({
      ...addresses.at(-1),
      connectionName: name,
      maxRetriesPerRequest: 0,
      commandTimeout: 6000,
    });
    redis.on('error', ignore);
    return { increment: (key) => redis.incr(key), end: () => redis.disconnect() };
  },

  async 'ioredis/sentinel'(addresses, name) {
    const redis = new Redis({
      sentinels: addresses,
      name: 'mymaster',
      connectionName: name,
      maxRetriesPerRequest: 0,
      commandTimeout: 6000,
      sentinelCommandTimeout: CONNECT_MS,
    });
    redis.on('error', ignore);
    const send = (words) => redis.call(...words);
    return { increment: (key) => redis.incr(key), end: () => redis.disconnect(), send };
  },

  async 'ioredis/once'(addresses, name) {
    const { send, end } = await ways['ioredis/sentinel'](addresses, name);
    return { increment: (key) => once(send, 'INCR', key), end };
  },

  async 'ioredis/cluster'(addresses, name) {
    const cluster = new Redis.Cluster(addresses, {
      retryDelayOnFailover: 0,
      slotsRefreshInterval: 2000,
      slotsRefreshTimeout: CONNECT_MS,
      redisOptions: { connectionName: name, commandTimeout: 6000, connectTimeout: CONNECT_MS },
    });
    let lastError = 'none';
    for (const event of ['error', 'node error']) cluster.on(event, ({ message }) => (lastError = message));
    const describe = () => `${cluster.status}, ${cluster.nodes().length} nodes, last error: ${lastError}`;
    return { increment: (key) => cluster.incr(key), end: () => cluster.disconnect(), describe };
  },

  async 'redis/standalone'(addresses, name) {
    const client = createClient({ name, socket: { ...addresses.at(-1), connectTimeout: CONNECT_MS } });
    client.on('error', ignore);
    await client.connect();
    return { increment: (key) => client.incr(key), end: () => client.destroy() };
  },

  async 'redis/sentinel'(addresses, name) {
    const sentinel = createSentinel({
      name: 'mymaster',
      sentinelRootNodes: addresses,
      maxCommandRediscovers: 0,
      nodeClientOptions: { name, socket: { connectTimeout: CONNECT_MS } },
      sentinelClientOptions: { socket: { connectTimeout: CONNECT_MS } },
    });
    sentinel.on('error', ignore);
    await sentinel.connect();
    const send = (words) => sentinel.sendCommand(false, words);
    return { increment: (key) => sentinel.incr(key), end: () => sentinel.destroy(), send };
  },

  // What the library forgets is sent again through a new client.
  async 'redis/once'(addresses, name) {
    let client = null;
    const send = async (words) => {
      try {
        client ??= await limited(ways['redis/sentinel'](addresses, name));
        return await limited(client.send(words), ONCE_LIMIT_MS);
      } catch (error) {
        if (error instanceof LateError) {
          client?.end();
          client = null;
        }
        throw error;
      }
    };
    return { increment: (key) => once(send, 'INCR', key), end: () => client?.end() };
  },

  // This one never looks for another node by itself when one goes away: it is made anew then.
  async 'redis/cluster'(addresses, name) {
    let cluster = null;
    const open = async () => {
      const opening = createCluster({
        rootNodes: addresses.map((address) => ({ socket: address })),
        defaults: { name, socket: { connectTimeout: CONNECT_MS, reconnectStrategy: false } },
      });
      opening.on('error', ignore);
      await opening.connect();
      return opening;
    };
    const close = () => {
      try {
        cluster?.destroy();
      } catch {} // It is closed already.
      cluster = null;
    };
    const increment = async (key) => {
      cluster ??= await open();
      try {
        return await cluster.incr(key);
      } catch (error) {
        if (!/^[A-Z]+ /.test(error.message)) close();
        throw error;
      }
    };
    return { increment, end: close };
  },
};

// ------------------------------------------------------------------------------------------------ counting

function limited(promise, limitMs = LIMIT_MS) {
  let timer;
  const late = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new LateError(`nothing for ${limitMs / 1000} s`)), limitMs);
  });
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}

class LateError extends Error {}

const patience = setInterval(ignore, 1000); // The process lives until its input ends.
let isEnding = false;

async function count(run, name, addresses) {
  const report = (attempt) => process.stdout.write(`${JSON.stringify({ app: name, t: Date.now(), ...attempt })}\n`);
  let client = null;
  while (!isEnding) {
    try {
      client ??= await limited(ways[name](addresses, name));
      await limited(client.increment(`${run}:${name}`), name.endsWith('/once') ? REPEATED_MS : LIMIT_MS);
      report({});
    } catch (error) {
      const state = error instanceof LateError && client?.describe ? ` (${client.describe()})` : '';
      report({ error: String(error.message ?? error) + state });
      if (error instanceof LateError) {
        client?.end();
        client = null;
      }
    }
    await sleep(PAUSE_MS);
  }
  client?.end();
}

const [run, ports, ...names] = process.argv.slice(2);
const addresses = ports.split(',').map((port) => ({ host: '127.0.0.1', port: Number(port) }));
console.log = console.error = ignore; // Libraries tell there what went wrong on their way to another Sentinel.
process.on('unhandledRejection', ignore); // `redis` leaves one when a Sentinel's connection takes too long.
const counting = Promise.all(names.map((name) => count(run, name, addresses)));
process.stdin.resume().on('end', async () => {
  isEnding = true;
  await counting;
  clearInterval(patience);
  process.exit(0); // Libraries that were told to end may keep a timer.
});
