#!/usr/bin/env node
// prove.mjs - proves raft.model with an SMT solver, or shows that the proof needs each guard.
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';

import { consistencySearches, guardSearches } from './model/examples.mjs';
import { loadModel } from './model/load.mjs';
import { obligationsOf } from './model/obligations.mjs';
import { SOLVERS, ask, inParallel, isInstalled } from './model/solver.mjs';

const USAGE = `usage: proof/prove.mjs [--guards] [--solver z3|cvc5] [--only TEXT] [--seconds N] [--print] [MODEL]

Proves that the start satisfies each invariant of MODEL (default: proof/raft.model), and that each action keeps it.

  --guards     instead, find an example for each action, and a counterexample without each guard
  --only TEXT  ask only the questions whose names contain TEXT
  --seconds N  processor time for one question (default: 60); a question without an answer has failed
  --print      print the questions in SMT-LIB, and do not ask them

JOBS is the number of processors to use. The last line is "N passed, N failed".`;

/** @typedef {import('./model/examples.mjs').Search} Question */

/** @type {(model: import('./model/load.mjs').Model) => Question[]} */
function proofOf(model) {
  const clocks = { name: 'bounded drift implies the axioms of leases',
    script: readFileSync(new URL('clocks.smt2', import.meta.url), 'utf8') };
  return [clocks, ...obligationsOf(model)].map(({ name, script }) => ({ name, attempts: [() => script] }));
}

/** @type {(question: Question, wanted: string, solver: string, seconds: number) => Promise<string>} '' if it passed. */
async function failureOf({ attempts }, wanted, solver, seconds) {
  let answer = '';
  for (const attempt of attempts) {
    answer = await ask(solver, attempt(), seconds);
    if (answer === wanted) return '';
  }
  return { sat: 'there is a counterexample', unsat: 'there is no small example' }[answer] ?? answer;
}

async function main() {
  const { values, positionals } = parseArgs({ allowPositionals: true, options: {
    guards: { type: 'boolean' }, print: { type: 'boolean' }, help: { type: 'boolean' },
    solver: { type: 'string' }, only: { type: 'string' }, seconds: { type: 'string' } } });
  const { solver = 'z3', only = '' } = values, seconds = Number(values.seconds ?? 60);
  if (values.help) return console.log(USAGE);
  if (!Object.hasOwn(SOLVERS, solver)) throw new Error(`the solvers are ${Object.keys(SOLVERS).join(' and ')}`);
  if (!Number.isInteger(seconds) || seconds < 1) throw new Error('--seconds takes a whole number, at least 1');
  const model = loadModel(positionals[0] && readFileSync(positionals[0], 'utf8'));
  const all = values.guards ? [...consistencySearches(model), ...guardSearches(model)] : proofOf(model);
  const questions = all.filter(({ name }) => name.includes(only));
  if (questions.length === 0) throw new Error(`no question's name contains "${only}"`);
  if (values.print)
    return questions.forEach(({ name, attempts }) => console.log(`; ${name}\n${attempts[0]()}(check-sat)\n(reset)`));
  if (!isInstalled(solver)) {
    process.exitCode = 77;
    return console.log(`skipped: ${solver} is not installed; run tools/install-packages proof`);
  }
  let failed = 0;
  await inParallel(questions, async (question) => {
    const failure = await failureOf(question, values.guards ? 'sat' : 'unsat', solver, seconds);
    if (failure) console.log(`not shown that ${question.name}: ${failure}`);
    if (failure) failed++;
  });
  console.log(`${questions.length - failed} passed, ${failed} failed`);
  process.exitCode = failed > 0 ? 1 : 0;
}

await main().catch((error) => {
  console.error(`error: ${error.message}\nSee proof/prove.mjs --help.`);
  process.exitCode = 2;
});
