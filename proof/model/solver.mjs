// solver.mjs - runs an SMT solver, several questions at a time.
import { spawn, spawnSync } from 'node:child_process';
import { availableParallelism } from 'node:os';

/** @type {Record<string, string>} */
export const SOLVERS = { z3: 'z3 -in', cvc5: 'cvc5 --lang smt2 --finite-model-find' };

/** @param {string} solver */
export const isInstalled = (solver) => spawnSync(solver, ['--version']).status === 0;

/**
 * Resolves to "sat", "unsat", or a text that says why there is no answer. The limit counts processor time, so a
 * busy machine gives the same answer.
 * @type {(solver: string, script: string, seconds: number) => Promise<string>}
 */
export const ask = (solver, script, seconds) => new Promise((resolve, reject) => {
  const child = spawn('sh', ['-c', `ulimit -c 0; ulimit -t ${seconds}; exec ${SOLVERS[solver]} 2>&1`]);
  let output = '';
  child.stdout.on('data', (part) => (output += part));
  child.stdin.on('error', () => {}).end(`${script}(check-sat)\n`);
  child.on('error', reject).on('close', (_, signal) => {
    const answer = output.trim();
    if (signal === 'SIGKILL' || signal === 'SIGXCPU') resolve(`no answer within ${seconds} s of processor time`);
    else resolve(answer === 'sat' || answer === 'unsat' ? answer : `no answer: ${answer.slice(0, 300) || signal}`);
  });
});

/** @type {<T>(items: T[], work: (item: T) => Promise<void>) => Promise<unknown>} */
export function inParallel(items, work) {
  const waiting = items.values();
  return Promise.all(Array.from({ length: Number(process.env.JOBS) || availableParallelism() }, async () => {
    for (const item of waiting) await work(item);
  }));
}
