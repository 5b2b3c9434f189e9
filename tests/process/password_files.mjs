// password_files.mjs - the ways in which operators and their tools change the password file of a node.
import fs from 'node:fs';
import { dirname, join } from 'node:path';

import { awaitLine } from './login_site.mjs';

export const FILE_HAS_CHANGED = /the password file has changed/;

// As an editor or a secret store does: a complete file takes the place of the old one.
function byRename(file, password) {
  fs.mkdirSync(dirname(file), { recursive: true });
  fs.writeFileSync(`${file}.new`, `${password}\n`);
  fs.renameSync(`${file}.new`, file);
}

// As the kubelet does. The file is a link to ..data/password, and the link ..data is swapped. A Secret usually has no
// final newline.
export function asKubernetes(file, password) {
  const volume = dirname(file);
  fs.mkdirSync(volume, { recursive: true });
  const version = fs.mkdtempSync(join(volume, '..'));
  fs.writeFileSync(join(version, 'password'), password);
  fs.symlinkSync(version, join(volume, '..data_tmp'));
  fs.renameSync(join(volume, '..data_tmp'), join(volume, '..data'));
  if (!fs.existsSync(file)) fs.symlinkSync('..data/password', file);
}

// Gives each of the nodes (login_site.mjs) the password, and waits until those that run have read it.
export function give(nodes, password, replace = byRename) {
  const running = nodes.filter((node) => node.isRunning);
  return awaitLine(running, FILE_HAS_CHANGED, () => nodes.forEach((node) => replace(node.file, password)));
}
