// Adds the commands that have ended last, with their exit codes and output, to the message of each failed assertion.
//
// Importing this module is enough. run.sh loads it into each test, and cluster.mjs imports it for the other tests.
import { AssertionError } from 'node:assert';
import childProcess from 'node:child_process';
import { syncBuiltinESMExports } from 'node:module';

const COMMANDS_MAX = 3;
const OUTPUT_MAX = 3000;
const LINES_MAX = 40;
const latest = [];

// Binary output, such as a backup in a pipe, must not reach the terminal.
function note(words, ending, output) {
  const lines = output.slice(-OUTPUT_MAX).replace(/[^\P{Cc}\n\t]/gu, '?').trimEnd().split('\n').slice(-LINES_MAX);
  latest.unshift([`$ ${words.join(' ').slice(0, OUTPUT_MAX)}  (exit ${ending})`, ...lines].join('\n  | '));
  latest.splice(COMMANDS_MAX);
}

// spawn(), exec() and execFile() all use this method. A listener for 'data' would take the output from a late reader.
const { spawn } = childProcess.ChildProcess.prototype;
childProcess.ChildProcess.prototype.spawn = function spawnAndNote(options) {
  const result = spawn.call(this, options);
  let output = '';
  for (const stream of [this.stdout, this.stderr].filter(Boolean)) {
    const { push } = stream;
    stream.push = (part, ...rest) => {
      output = (output + (part?.subarray(-OUTPUT_MAX) ?? '')).slice(-OUTPUT_MAX);
      return push.call(stream, part, ...rest);
    };
  }
  this.on('close', (code, signal) => this.killed || note(options.args, code ?? signal, output));
  return result;
};

const { spawnSync } = childProcess;
childProcess.spawnSync = (program, ...rest) => {
  const result = spawnSync(program, ...rest);
  const output = [result.stdout, result.stderr].map((text) => text?.slice(-OUTPUT_MAX) ?? '').join('');
  note([program, ...(Array.isArray(rest[0]) ? rest[0] : [])], result.status ?? result.signal, output);
  return result;
};
syncBuiltinESMExports();

// The constructor sets `operator` when the message is complete, and before it copies the message into the stack trace.
// That is the moment of the failure: the commands with which a test then cleans up are not among the latest.
Object.defineProperty(AssertionError.prototype, 'operator', {
  set(value) {
    Object.defineProperty(this, 'operator', { value, writable: true, enumerable: true, configurable: true });
    if (latest.length > 0) this.message += `\nThe latest commands, the last one first:\n${latest.join('\n')}`;
  },
});
