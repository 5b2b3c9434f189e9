// make_state.mjs BINARY NAME - has a released version write the state of state_model.mjs, for the upgrades in
// state_paths.mjs. It makes tests/states/NAME.tar.xz, with the model and three data directories: a snapshot, and
// entries after it. Release 2 restored large values wrongly, so the NAME 2 gives two more archives:
//
//   2-restored.tar.xz  a cluster that this release has restored from a backup, and written to since
//   2-diverged.tar.xz  a restored cluster whose nodes have come to differ
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { FAIL_FAST, connect } from './connect.mjs';
import { fill, write } from './state_model.mjs';
import {
  addressOf, awaitServing, call, dataOf, directory, fairlead, kill, lose, membersOf, portOf, restore, root, run,
  running, snapshot, startNode,
} from './state_nodes.mjs';

async function archive(name, model) {
  await awaitServing();
  await kill('abc');
  writeFileSync(join(directory, 'model.json'), JSON.stringify(model));
  mkdirSync(join(root, 'tests/states'), { recursive: true });
  const target = join(root, 'tests/states', `${name}.tar.xz`);
  await run('tar', ['--owner=0', '--group=0', '-C', directory, '-cJf', target, 'a', 'b', 'c', 'model.json']);
}

// Release 2 loads a misordered hash in another shape than it had, and then puts new fields in other places. This
// writes to a copy of one, in a database that the model does not use.
async function diverge() {
  const client = connect(portOf('a'), { ...FAIL_FAST, db: 5 });
  const addFields = async (prefix) => {
    for (let k = 0; k < 600; k++) await client.hset('copy', `${prefix}${k % 300}`, k);
  };
  await call('a', 'COPY', 'hash:large:never', 'copy', 'DB', 5);
  await addFields('a');
  await snapshot();
  await kill('b');
  startNode('b');
  await awaitServing();
  await addFields('b');
  await fairlead('snapshot', '--node', addressOf('a'));
  client.disconnect();
}

async function archiveRestored(model) {
  const backup = join(directory, 'state.backup');
  for (const name of 'abc') startNode(name);
  await awaitServing();
  await fairlead('backup', 'save', backup, '--node', addressOf('a'));
  await lose('abc');
  await restore(backup);
  await awaitServing();
  await diverge();
  await archive('2-diverged', model);

  for (const name of 'abc') rmSync(dataOf(name), { recursive: true });
  await restore(backup);
  await awaitServing();
  for (const name of 'abc') await write(portOf(name), model, { takesAnyReply: true });
  await archive('2-restored', model);
}

try {
  for (const name of 'abc') startNode(name, '--bootstrap', membersOf('abc'), '--cluster-id', 'ab'.repeat(16));
  await awaitServing();
  const model = await fill(portOf('a'));
  await write(portOf('b'), model);
  await snapshot();
  await write(portOf('c'), model);
  await archive(process.argv[3], model);
  if (process.argv[3] === '2') await archiveRestored(model);
} finally {
  await kill([...running.keys()]);
  rmSync(directory, { recursive: true, force: true });
}
