// start.mjs - runs programs beside a test. None of them outlives the test's process.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';

const running = new Set();

process.on('exit', () => running.forEach(({ child }) => child.kill('SIGKILL')));
// A test that has a handler of its own cleans up first, and then exits by itself.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.on(signal, () => process.listenerCount(signal) === 1 && process.exit(1));

// Starts a program. The options are those of spawn(), and these:
//
//   stdin   'pipe' for a program that the test writes to
//   stderr  'inherit' for a program whose errors belong in the test's own output
//   log     a file to which the output is appended instead
//
// The result has the process in `child`, and the text so far in `stdout`, `stderr` and `output`, which has both.
// `ended` resolves to the exit code, or to null after a fatal signal. stop() sends a signal, and returns `ended`.
export function start(program, words, { stdin = 'ignore', stderr = 'pipe', log, ...options } = {}) {
  const file = log && openSync(log, 'a');
  const child = spawn(program, words, { stdio: [stdin, file ?? 'pipe', file ?? stderr], ...options });
  if (log) closeSync(file);
  const job = {
    child,
    stdout: '',
    stderr: '',
    output: '',
    ended: once(child, 'close').then(([code]) => code).finally(() => running.delete(job)),
    isRunning: () => child.exitCode === null && child.signalCode === null,
    stop(signal = 'SIGKILL') {
      child.kill(signal);
      return job.ended;
    },
  };
  for (const name of ['stdout', 'stderr']) {
    child[name]?.setEncoding('utf8').on('data', (text) => {
      job[name] += text;
      job.output += text;
    });
  }
  running.add(job);
  return job;
}

// Kills all programs that still run. Afterwards their directories can be removed.
export const stopAll = () => Promise.all([...running].map((job) => job.stop()));
