// formula.mjs - parses the formulas of raft.model, and substitutes in them.

/**
 * A name, or an operator with its operands. ['call', f, ...] applies a symbol, and ['forall', X, body] binds X.
 * @typedef {string | any[]} Formula
 */

/** @type {Record<string, string>} */
const TYPES = { n: 'node', m: 'node', t: 'term', u: 'term', q: 'quorum', v: 'voters', r: 'read', w: 'time' };

/** @param {string} name */
export const typeOfName = (name) => TYPES[name[0].toLowerCase()] ?? 'log';

/** @param {Formula} formula */
export const isVariable = (formula) => typeof formula === 'string' && /^[A-Z]/.test(formula);

/** @param {Formula} formula */
export const isQuantifier = (formula) => formula[0] === 'forall' || formula[0] === 'exists';

/** @type {(text: string) => Formula} */
export function parseFormula(text) {
  const tokens = text.match(/<->|->|<=|!=|\w+'?|\S/g) ?? [];
  let at = 0;
  /** @param {string} token */
  const accept = (token) => tokens[at] === token && ++at > 0;
  /** @param {string} expected */
  const error = (expected) => new Error(`expected ${expected}, but found "${tokens[at] ?? 'the end'}"`);
  /** @type {<T>(value: T, token: string) => T} */
  function before(value, token) {
    if (!accept(token)) throw error(`"${token}"`);
    return value;
  }
  /** @type {(separator: string, item: () => Formula) => Formula[]} */
  function list(separator, item) {
    const items = [item()];
    while (accept(separator)) items.push(item());
    return items;
  }
  /** @type {(operator: string, operand: () => Formula) => () => Formula} */
  const chain = (operator, operand) => () => {
    const operands = list(operator, operand);
    return operands.length > 1 ? [operator, ...operands] : operands[0];
  };
  function name() {
    if (!/^[A-Za-z]/.test(tokens[at] ?? '')) throw error('a name');
    return tokens[at++];
  }
  /** @returns {Formula} */
  function atom() {
    if (accept('(')) return before(implication(), ')');
    if (accept('if')) return ['if', before(implication(), 'then'), before(implication(), 'else'), implication()];
    const word = name();
    if (isQuantifier([word])) return [word, before(name(), '.'), implication()];
    return accept('(') ? ['call', word, ...before(list(',', implication), ')')] : word;
  }
  /** @returns {Formula} */
  function comparison() {
    if (accept('~')) return ['~', comparison()];
    const left = atom();
    if (accept('!=')) return ['~', ['=', left, atom()]];
    return ['=', '<=', '<'].includes(tokens[at]) ? [tokens[at++], left, atom()] : left;
  }
  const disjunction = chain('|', chain('&', comparison));
  /** @returns {Formula} */
  function implication() {
    const left = disjunction();
    if (accept('->')) return ['->', left, implication()];
    return accept('<->') ? ['=', left, implication()] : left;
  }
  const formula = implication();
  if (at < tokens.length) throw error('the end');
  return formula;
}

/** @type {(formula: any[]) => number} The place of the first operand that is a formula. */
const firstOperand = (formula) => (formula[0] === 'call' || isQuantifier(formula) ? 2 : 1);

/** @type {(formula: any[], change: (operand: Formula) => Formula) => any[]} */
export const mapOperands = (formula, change) =>
  formula.map((part, place) => (place < firstOperand(formula) ? part : change(part)));

/** @type {(formula: Formula) => Formula[]} The formula and all its parts. */
export const partsOf = (formula) =>
  typeof formula === 'string' ? [formula] : [formula, ...formula.slice(firstOperand(formula)).flatMap(partsOf)];

/** @type {(formula: Formula) => string[]} */
export function freeVariables(formula) {
  if (typeof formula === 'string') return isVariable(formula) ? [formula] : [];
  const inside = new Set(formula.slice(firstOperand(formula)).flatMap(freeVariables));
  return [...inside].filter((name) => !(isQuantifier(formula) && name === formula[1]));
}

/** @type {(formula: Formula) => Formula} Binds each free variable with "for all". */
export const forAll = (formula) => freeVariables(formula).reduce((body, name) => ['forall', name, body], formula);

/** @type {(formula: Formula, names: string[], values: Formula[]) => Formula} Refuses to capture a variable. */
export function substitute(formula, names, values) {
  if (typeof formula === 'string') return values[names.indexOf(formula)] ?? formula;
  if (isQuantifier(formula) && [...names, ...values.flatMap(freeVariables)].includes(formula[1]))
    throw new Error(`the variable ${formula[1]} is bound twice; rename one`);
  return mapOperands(formula, (operand) => substitute(operand, names, values));
}
