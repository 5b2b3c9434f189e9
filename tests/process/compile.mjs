// compile.mjs - compiles C programs against the libraries of a build directory, as a user of the library does.
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';

export const execute = promisify(execFile);

// `source` is the root of the tree that `build` was built from.
export async function staticFlags(source, build) {
  const { stdout } = await execute('pkg-config', ['--libs', 'libuv', 'libxxhash', 'openssl']);
  const libraries = ['libfairlead-tls.a', 'libfairlead.a'].map((name) => resolve(build, name));
  return [...includeFlags(source), ...libraries, ...stdout.trim().split(/\s+/), '-pthread'];
}

export function sharedFlags(source, build) {
  return [...includeFlags(source), `-L${resolve(build)}`, `-Wl,-rpath,${resolve(build)}`, '-lfairlead-tls',
    '-lfairlead', '-pthread'];
}

const includeFlags = (source) => ['include', 'examples'].map((folder) => `-I${resolve(source, folder)}`);

// Compiles the text into the file `output`, in that file's directory. Resolves to `output`.
export async function compile(text, output, flags) {
  const cwd = dirname(output);
  mkdirSync(cwd, { recursive: true });
  writeFileSync(join(cwd, 'program.c'), text);
  await execute('cc', ['-o', output, 'program.c', ...flags], { cwd });
  return output;
}

// Replaces a passage that must be there.
export function edit(text, passage, replacement) {
  if (!text.includes(passage)) throw new Error(`the source lacks ${passage}`);
  return text.replace(passage, replacement);
}
