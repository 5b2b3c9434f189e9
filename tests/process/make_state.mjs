// make_state.mjs BINARY NAME - has a released version write the state of state_model.mjs, for the upgrades in
// state_paths.mjs. It makes two archives in tests/states, each with three data directories and the model:
//
//   NAME.tar.xz           a snapshot, and entries after it
//   NAME-restored.tar.xz  a cluster that this version has restored from a backup, and written to since
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { fill, write } from './state_model.mjs';
import {
  addressOf, awaitServing, directory, fairlead, kill, lose, membersOf, portOf, restore, root, run, running, snapshot,
  start,
} from './state_nodes.mjs';

async function archive(name, model) {
  await awaitServing();
  await kill('abc');
  writeFileSync(join(directory, 'model.json'), JSON.stringify(model));
  mkdirSync(join(root, 'tests/states'), { recursive: true });
  const target = join(root, 'tests/states', `${name}.tar.xz`);
  await run('tar', ['--owner=0', '--group=0', '-C', directory, '-cJf', target, 'a', 'b', 'c', 'model.json']);
}

try {
  const backup = join(directory, 'state.backup');
  for (const name of 'abc') start(name, '--bootstrap', membersOf('abc'), '--cluster-id', 'ab'.repeat(16));
  await awaitServing();
  const model = await fill(portOf('a'));
  await write(portOf('b'), model);
  await snapshot();
  await write(portOf('c'), model);
  await archive(process.argv[3], model);

  for (const name of 'abc') start(name);
  await awaitServing();
  await fairlead('backup', 'save', backup, '--node', addressOf('a'));
  await lose('abc');
  await restore(backup);
  await awaitServing();
  for (const name of 'abc') await write(portOf(name), model, { takesAnyReply: true });
  await archive(`${process.argv[3]}-restored`, model);
} finally {
  await kill([...running.keys()]);
  rmSync(directory, { recursive: true, force: true });
}
