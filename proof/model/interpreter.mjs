// interpreter.mjs - runs a model on concrete values, from the guards and updates that the prover reads.
//
// The state is private, and changes only by a step whose guards hold. So the code that proposes steps need not be
// trusted. Formulas are translated to JavaScript, in which S is the state, V the values and F the fixed symbols.
import { forAll, freeVariables, isVariable, substitute, typeOfName } from './formula.mjs';
import { typeOf } from './load.mjs';
import { FIXED, Refusal, Values } from './values.mjs';

/**
 * @typedef {import('./formula.mjs').Formula} Formula
 * @typedef {import('./load.mjs').Model} Model
 * @typedef {import('./load.mjs').Update} Update
 * @typedef {import('./values.mjs').Log} Log
 * @typedef {Record<string, Map<any, any>>} State A map for each argument of a symbol. Initial values are left out.
 */

/** @type {(formula: Formula, isTrue?: boolean) => Formula[]} What all holds if the formula is true, or false. */
function conjuncts(formula, isTrue = true) {
  if (formula[0] === '~') return conjuncts(formula[1], !isTrue);
  if (formula[0] === '->' && !isTrue) return [...conjuncts(formula[1]), ...conjuncts(formula[2], false)];
  if (formula[0] === (isTrue ? '&' : '|')) return [...formula].slice(1).flatMap((part) => conjuncts(part, isTrue));
  return [isTrue ? formula : ['~', formula]];
}

/** @type {(a: Formula, b: Formula) => boolean} */
const isSame = (a, b) => JSON.stringify(a) === JSON.stringify(b);

class Translator {
  /** @param {Model} model */
  constructor(model) {
    this.model = model;
  }

  /** @type {(formula: Formula) => string} */
  value(formula) {
    if (typeof formula === 'string') return formula === 'true' || formula === 'false' ? formula : `$${formula}`;
    const [operator, a, b, c] = formula;
    if (operator === 'call') return this.call(a, formula.slice(2));
    if (operator === 'forall') return `!${this.value(['exists', a, ['~', b]])}`;
    if (operator === 'exists')
      return `(() => { ${this.each(a, b)} if (${this.value(b)}) return true; return false; })()`;
    if (operator === '~') return `!${this.value(a)}`;
    if (operator === '->') return this.value(['|', ['~', a], b]);
    if (operator === '<') return this.value(['&', ['<=', a, b], ['~', ['=', a, b]]]);
    if (operator === 'if') return `(${this.value(a)} ? ${this.value(b)} : ${this.value(c)})`;
    if (operator === '<=' && typeOf(this.model, a) === 'log') return `${this.value(a)}.isPrefixOf(${this.value(b)})`;
    const infix = { '&': ' && ', '|': ' || ', '=': ' === ' }[/** @type {string} */ (operator)] ?? ' <= ';
    return `(${formula.slice(1).map((operand) => this.value(operand)).join(infix)})`;
  }

  /** @type {(name: string, args: Formula[]) => string} A name with a prime reads the state `next`. */
  call(name, args) {
    const symbol = name.replace("'", '');
    const { kind, params, type, initial } = this.model.symbols[symbol];
    if (kind === 'fixed') return `F.${symbol}(${['V', ...args.map((arg) => this.value(arg))]})`;
    const path = this.keys(args).map((key) => `get(${key})`).join('?.');
    const otherwise = initial ? this.value(substitute(initial, params, args)) : type === 'time' ? 0 : undefined;
    return `(${name === symbol ? 'S' : 'next'}.${symbol}.${path} ?? ${otherwise})`;
  }

  /** @type {(args: Formula[]) => string[]} */
  keys(args) {
    return args.length > 0 ? args.map((arg) => this.value(arg)) : ['0'];
  }

  /**
   * The head of a loop over the values for which the condition may hold. If it says `E <= x`, only prefixes of x are
   * tried, longest first. If it also says `~(E <= y)`, the loop ends at the first prefix of y.
   * @type {(variable: string, condition: Formula) => string}
   */
  each(variable, condition) {
    const type = typeOfName(variable), name = this.value(variable), facts = conjuncts(condition);
    /** @param {Formula} fact */
    const isBound = (fact) => fact[1] === variable && !freeVariables(fact[2]).includes(variable);
    const upper = facts.find((fact) => (fact[0] === '<=' || fact[0] === '<') && isBound(fact));
    const lower = facts.find((fact) => fact[0] === '~' && fact[1][0] === '<=' && isBound(fact[1])) ?? 'true';
    if (type !== 'log' || !upper) return `for (const ${name} of V.all('${type}'))`;
    return `for (let ${name} = ${this.value(upper[2])}; ${name} && ${this.value(lower)}; ${name} = ${name}.parent)`;
  }

  /**
   * Whether a set only ever gets all prefixes of a log, or only ever all prefixes that end in some term. An update
   * can then stop at the first prefix that it finds in the set.
   * @param {string} symbol
   */
  isClosed(symbol) {
    const updates = Object.values(this.model.actions).flatMap((action) => action.updates);
    const shapes = updates.filter((update) => update.symbol === symbol).map(({ args, adds }) => {
      const [bound, ofTerm, ...others] = conjuncts(adds ?? 'false'), entry = args[args.length - 1];
      const isPrefix = bound[0] === '<=' && bound[1] === entry && freeVariables(bound[2]).length === 0;
      if (!isPrefix || others.length > 0 || args.slice(0, -1).some(isVariable)) return 'other';
      if (!ofTerm) return 'all';
      const isOfTerm = ofTerm[0] === '=' && isSame(ofTerm[1], ['call', 'lastTerm', entry]);
      return isOfTerm && freeVariables(ofTerm[2]).length === 0 ? 'term' : 'other';
    });
    const isInitiallyClosed = !JSON.stringify(this.model.symbols[symbol].initial).includes('~');
    return isInitiallyClosed && shapes.every((shape) => shape !== 'other' && shape === shapes[0]);
  }

  /** @type {(update: Update) => string} Lists the writes, so that all right-hand sides read the old state. */
  update({ symbol, args, value, adds }) {
    const target = ['call', symbol, ...args];
    const keepsOthers = value[0] === 'if' && isSame(value[3], target);
    const condition = adds ?? (keepsOthers ? value[1] : 'true');
    const result = this.value(adds ? 'true' : keepsOthers ? value[2] : value);
    const variables = /** @type {string[]} */ (args.filter(isVariable));
    const loops = variables.map((variable) => this.each(variable, variables.length === 1 ? condition : 'true'));
    return `${loops.join(' ')} if (${this.value(condition)}) {
      const value = ${result};
      if (value !== ${this.value(target)}) writes.push([S.${symbol}, value, ${this.keys(args)}]);
      ${this.isClosed(symbol) ? 'else break;' : ''}
    }`;
  }

  /** @type {(params: string[], body: string) => Function} */
  compile(params, body) {
    return new Function('F', `return (S, V, ${params}) => { ${body} }`)(FIXED);
  }
}

/** A model that is ready to run. To make one takes much longer than to start a run of it. */
export class Program {
  /** @param {Model} model @param {{withGhosts?: boolean}} options Ghosts are slow, but some theorems name them. */
  constructor(model, { withGhosts = false } = {}) {
    const translator = (this.translator = new Translator(model));
    const kinds = withGhosts ? ['state', 'ghost'] : ['state'];
    const symbols = Object.entries(model.symbols).filter(([, { kind }]) => kind === 'fixed' || kinds.includes(kind));
    this.readers = symbols.map(([name, { params }]) => {
      const body = `return ${translator.call(name, params)};`;
      return { name, read: translator.compile(params.map((param) => translator.value(param)), body) };
    });
    this.actions = new Map(Object.values(model.actions).map(({ name, params, guards, updates }) => {
      const names = params.map((param) => translator.value(param));
      const checks = guards.map((guard) =>
        `if (!${translator.value(forAll(guard.body))}) return ${JSON.stringify(guard.name)};`);
      const kept = updates.filter(({ symbol }) => kinds.includes(model.symbols[symbol].kind));
      const writes = kept.map((update) => translator.update(update));
      return [name, {
        params,
        types: params.map(typeOfName),
        brokenGuard: translator.compile(names, checks.join('\n')),
        writes: translator.compile(names, `const writes = []; ${writes.join('\n')} return writes;`),
      }];
    }));
  }
}

/** @type {(value: any) => any} */
const copyOf = (value) =>
  value instanceof Map ? new Map([...value].map(([key, inner]) => [key, copyOf(inner)])) : value;

/** One run of a model, from its initial state. */
export class Run {
  #program;
  #values;
  /** @type {State} */
  #state;
  /** @type {Record<string, number>} How often each action was taken. */
  counts = {};

  /** @param {Program} program @param {readonly number[]} founders The voters of the empty log. */
  constructor(program, founders) {
    const values = (this.#values = new Values(founders));
    const state = (this.#state = Object.fromEntries(program.readers.map(({ name }) => [name, new Map()])));
    this.#program = program;
    this.empty = values.empty;
    /** @type {Record<string, (...args: any[]) => any>} Reads a symbol, as in `run.state.currentTerm(node)`. */
    this.state = Object.fromEntries(program.readers.map(({ name, read }) => [name, read.bind(null, state, values)]));
  }

  /** @type {(log: Log, term: number, voters?: (readonly number[])[]) => Log} Two sets make it a configuration. */
  extend(log, term, voters) {
    return this.#values.extend(log, term, voters);
  }

  /**
   * Makes an instant that is later than all others. The clocks that are not named stand still.
   * @type {(...clocks: import('./values.mjs').Clock[]) => number}
   */
  instant(...clocks) {
    return this.#values.instant(clocks);
  }

  /** @type {(name: string, args: any[]) => {params: string[], brokenGuard: Function, writes: Function}} */
  #action(name, args) {
    const action = this.#program.actions.get(name);
    if (action?.types.length !== args.length) throw new Error(`there is no ${name} with ${args.length} arguments`);
    for (let place = 0; place < args.length; place++) this.#values.admit(action.types[place], args[place]);
    return action;
  }

  /** @type {(name: string, ...args: any[]) => boolean} Whether all guards of this step hold. */
  allows(name, ...args) {
    return !this.#action(name, args).brokenGuard(this.#state, this.#values, ...args);
  }

  /** @type {(name: string, ...args: any[]) => void} Takes a step, or throws a Refusal and changes nothing. */
  step(name, ...args) {
    const action = this.#action(name, args);
    const guard = action.brokenGuard(this.#state, this.#values, ...args);
    if (guard) {
      const shown = args.map((arg, place) => `${action.params[place]} = ${Array.isArray(arg) ? `{${arg}}` : arg}`);
      throw new Refusal(`${name}(${shown.join(', ')}) requires that ${guard}`);
    }
    for (const write of action.writes(this.#state, this.#values, ...args)) {
      let [map] = write;
      for (let place = 2; place < write.length - 1; place++)
        map = map.get(write[place]) ?? map.set(write[place], new Map()).get(write[place]);
      map.set(write[write.length - 1], write[1]);
    }
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }

  /** @returns {State} A copy of the state, for `holds`. */
  snapshot() {
    return Object.fromEntries(Object.entries(this.#state).map(([name, map]) => [name, copyOf(map)]));
  }

  /**
   * Whether a formula holds for all known values. With a snapshot, only names with a prime read the present state.
   * @type {(formula: Formula, before?: State) => boolean}
   */
  holds(formula, before = this.#state) {
    const { translator } = this.#program;
    const evaluate = translator.compile(['next'], `return ${translator.value(forAll(formula))};`);
    return evaluate(before, this.#values, this.#state);
  }
}
