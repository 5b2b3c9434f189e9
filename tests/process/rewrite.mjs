// CONFIG REWRITE and a restart: what was set stays, what the file's owner wrote stays, and a line that a server could
// not honour stops the start with a reason. A file that is mounted by itself, or in a directory that only others write
// to, is rewritten too, and nothing is left beside it.
//
//   node rewrite.mjs BINARY [--port N]
//
// One node, founded alone. Exit: 0 as it should be, 1 not, 2 usage.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from './connect.mjs';
import { start, stopAll } from './start.mjs';

const [binary, option, value] = process.argv.slice(2);
if (!binary || (option && option !== '--port')) {
  console.error('usage: node rewrite.mjs BINARY [--port N]');
  process.exit(2);
}
const port = Number(value ?? 21700);
const directory = mkdtempSync(join(tmpdir(), 'fairlead-rewrite-'));
const file = join(directory, 'node.conf');
const owned = `# Written by hand.
name = n1
dir = ${join(directory, 'data')}
listen = 127.0.0.1:${port}
peer = 127.0.0.1:${port + 1}
web = off
bootstrap = n1=127.0.0.1:${port + 1}
cluster-id = 00112233445566778899aabbccddeeff
maxmemory = 80% ; of the machine
`;

function serve(config = file, ...within) {
  const [program, ...words] = [...within, binary, 'serve', '--config', config];
  return start(program, words);
}

// Sets something and rewrites the file, which lies alone in a directory.
async function rewriteAlone(config, hz, ...within) {
  node = serve(config, ...within);
  const client = connect(port);
  await client.call('CONFIG', 'SET', 'hz', hz);
  assert.equal(await client.call('CONFIG', 'REWRITE'), 'OK');
  client.disconnect();
  assert.equal(await node.stop('SIGTERM'), 0);
  assert.equal(readFileSync(config, 'utf8'), `${owned}redis.hz = ${hz}\n`);
  assert.deepEqual(readdirSync(join(config, '..')), ['node.conf']);
}

let node;
try {
  writeFileSync(file, owned);
  node = serve();
  let client = connect(port);
  await client.call('CONFIG', 'SET', 'maxmemory', '64mb', 'timeout', '300', 'hz', '20', 'slave-priority', '7');
  assert.equal(await client.call('CONFIG', 'REWRITE'), 'OK');
  const written = `${owned.replace('80%', '67108864')}redis.timeout = 300\nredis.hz = 20\nredis.replica-priority = 7\n`;
  assert.equal(readFileSync(file, 'utf8'), written);
  client.disconnect();
  assert.equal(await node.stop('SIGTERM'), 0);

  node = serve();
  client = connect(port);
  for (const [name, is] of Object.entries({ maxmemory: '67108864', timeout: '300', hz: '20', 'slave-priority': '7' }))
    assert.deepEqual(await client.call('CONFIG', 'GET', name), [name, is]);
  assert.match(await client.info('settings'), /^stored_not_honoured:hz,replica-priority\r$/m);
  client.disconnect();
  assert.equal(await node.stop('SIGTERM'), 0);

  writeFileSync(file, `${written}redis.appendonly = no\n`);
  node = serve();
  assert.notEqual(await node.ended, 0);
  assert.match(node.stderr, /redis\.appendonly cannot be "no"[^]*every write is synced/);

  const alone = join(directory, 'etc', 'node.conf');
  mkdirSync(join(alone, '..'));
  writeFileSync(alone, owned);
  chmodSync(join(alone, '..'), 0o555); // Which root ignores.
  await rewriteAlone(alone, '30');
  chmodSync(join(alone, '..'), 0o755);
  if (spawnSync('unshare', ['-rm', 'true']).status === 0) {
    const mounted = ['unshare', '-rm', 'sh', '-c', 'mount --bind "$0" "$0" && exec "$@"', alone];
    await rewriteAlone(alone, '40', ...mounted);
  } else {
    console.log('skipped: a file that is a mount point, because `unshare -rm` does not work here');
  }
  console.log('CONFIG REWRITE: the file stays whole, and a restart finds what was set');
} catch (error) {
  console.error(error);
  process.exitCode = 1;
} finally {
  await stopAll();
  rmSync(directory, { recursive: true });
}
