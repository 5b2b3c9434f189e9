// examples.mjs - asks the solver for small examples, which show that the proof is not empty and can fail.
// Only an example counts. If the solver finds none, or runs out of time, the check has failed.
import { goalsOf, instantiate, isAffected } from './obligations.mjs';
import { Script } from './smt.mjs';

/**
 * @typedef {import('./load.mjs').Model} Model
 * @typedef {import('./load.mjs').Action} Action
 * @typedef {import('./load.mjs').Guard} Guard
 * @typedef {{name: string, attempts: (() => string)[]}} Search It succeeds with the first script that is satisfiable.
 */

const SIZES = [
  { node: 2, term: 3, log: 3, quorum: 2, voters: 2, read: 1, time: 2 },
  { node: 2, term: 4, log: 5, quorum: 2, voters: 2, read: 1, time: 2 },
  { node: 3, term: 4, log: 6, quorum: 3, voters: 3, read: 1, time: 3 },
];

/** @type {(script: Script, action: Action, guards: Guard[]) => string} All invariants and these guards hold. */
const enabled = (script, action, guards) => script.declarations() + script.constants(action.params)
  + script.assume([...script.model.axioms, ...goalsOf(script.model).filter((goal) => !goal.isOfSteps), ...guards]);

/** @type {(script: Script, action: Action) => string} After the step, some invariant is false. */
function breaksAnInvariant(script, action) {
  const goals = goalsOf(script.model).filter((goal) => isAffected(goal, action));
  const instances = goals.map((goal) => ({ ...instantiate(goal.body), isAfter: !goal.isOfSteps }));
  return script.step(action.updates) + script.constants([...new Set(instances.flatMap(({ names }) => names))])
    + `(assert (not (and true ${instances.map(({ body, isAfter }) => script.write(body, isAfter)).join(' ')})))\n`;
}

/** @type {(model: Model) => Search[]} The axioms, the invariants and an action's guards do not contradict. */
export const consistencySearches = (model) => Object.values(model.actions).map((action) => ({
  name: `${action.name} is possible`,
  attempts: SIZES.map((sizes) => () => enabled(new Script(model, sizes), action, action.guards)),
}));

/** @type {(model: Model) => Search[]} Without a guard, a step leads from all invariants to a broken one. */
export function guardSearches(model) {
  const actions = Object.values(model.actions);
  const guards = new Set(actions.flatMap((action) => action.guards).filter((guard) => guard.isNeeded));
  return [...guards].map((dropped) => ({
    name: `${dropped.origin} needs "${dropped.name}"`,
    attempts: SIZES.flatMap((sizes) => actions.filter((one) => one.guards.includes(dropped)).map((action) => () => {
      const script = new Script(model, sizes);
      const others = action.guards.filter((guard) => guard.isNeeded && guard !== dropped);
      return enabled(script, action, others) + breaksAnInvariant(script, action);
    })),
  }));
}
