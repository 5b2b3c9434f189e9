// smt.mjs - writes the model's formulas in SMT-LIB.
//
// Without `sizes`, each type is a set of any size, and "unsat" is a proof. With them, each type has so many values and
// the quantifiers are written out. Then "sat" is an example, and "unsat" shows nothing.
import { forAll, isQuantifier, isVariable, typeOfName } from './formula.mjs';
import { typeOf } from './load.mjs';

/**
 * @typedef {import('./formula.mjs').Formula} Formula
 * @typedef {import('./load.mjs').Model} Model
 */

const TYPES = ['node', 'term', 'log', 'quorum', 'voters', 'read', 'time'];
const ORDERED_TYPES = ['term', 'log', 'time'];
/** @type {Record<string, string>} */
const OPERATORS = { '&': 'and', '|': 'or', '~': 'not', '->': '=>', '=': '=', if: 'ite' };

/** @type {(head: string, args: string[]) => string} */
const apply = (head, args) => (args.length > 0 ? `(${head} ${args.join(' ')})` : head);
/** @param {string} type */
const sortOf = (type) => (type === 'Bool' ? type : `${type}.type`);

export class Script {
  /**
   * @param {Model} model
   * @param {Record<string, number>} [sizes]
   */
  constructor(model, sizes) {
    this.model = model;
    this.sizes = sizes;
  }

  /** @type {(type: string) => string[]} */
  valuesOf(type) {
    return Array.from({ length: this.sizes?.[type] ?? 0 }, (_, k) => `${type}.${k}`);
  }

  /** @type {(formula: Formula, isAfter?: boolean) => string} Symbols are `f.old`; after the step, `f.new`. */
  write(formula, isAfter = false) {
    if (typeof formula === 'string') return formula;
    const [operator, first, second] = formula;
    /** @param {number} from */
    const operands = (from) => formula.slice(from).map((operand) => this.write(operand, isAfter));
    if (operator === 'call') {
      const name = first.replace("'", '');
      const isNew = (isAfter || name !== first) && this.model.symbols[name].kind !== 'fixed';
      return apply(`${name}.${isNew ? 'new' : 'old'}`, operands(2));
    }
    if (isQuantifier(formula)) return this.quantify(formula, isAfter);
    if (operator === '<') return this.write(['&', ['<=', first, second], ['~', ['=', first, second]]], isAfter);
    return apply(operator === '<=' ? `${typeOf(this.model, first)}.le` : OPERATORS[operator], operands(1));
  }

  /** @type {(formula: any[], isAfter: boolean) => string} */
  quantify(formula, isAfter) {
    const [quantifier, variable, body] = formula;
    if (this.sizes) {
      const text = this.write(body, isAfter);
      const cases = this.valuesOf(typeOfName(variable)).map((value) => `(let ((${variable} ${value})) ${text})`);
      return apply(quantifier === 'forall' ? 'and true' : 'or false', cases);
    }
    let inner = formula, bound = '';
    for (; inner[0] === quantifier; inner = inner[2]) bound += `(${inner[1]} ${sortOf(typeOfName(inner[1]))})`;
    return `(${quantifier} (${bound}) ${this.write(inner, isAfter)})`;
  }

  /** @param {{body: Formula}[]} facts */
  assume(facts) {
    return facts.map(({ body }) => `(assert ${this.write(forAll(body))})\n`).join('');
  }

  /** @param {string[]} names */
  constants(names) {
    return names.map((name) => `(declare-const ${name} ${sortOf(typeOfName(name))})\n`).join('');
  }

  /** The types, their orders, and the symbols before the step. */
  declarations() {
    const types = TYPES.map((type) => (this.sizes
      ? `(declare-datatype ${sortOf(type)} (${this.valuesOf(type).map((value) => `(${value})`).join('')}))`
      : `(declare-sort ${sortOf(type)} 0)`));
    const orders = ORDERED_TYPES.map((type) => `(declare-fun ${type}.le (${sortOf(type)} ${sortOf(type)}) Bool)`);
    const symbols = Object.entries(this.model.symbols).map(([name, { types, type }]) =>
      `(declare-fun ${name}.old (${types.map(sortOf).join(' ')}) ${sortOf(type)})`);
    return [`(set-logic ${this.sizes ? 'ALL' : 'UF'})`, ...types, ...orders, ...symbols, ''].join('\n');
  }

  /** @param {{symbol: string, args: Formula[], value: Formula}[]} updates Defines the symbols after the step. */
  step(updates) {
    return Object.entries(this.model.symbols).map(([name, { kind, types, type }]) => {
      if (kind === 'fixed') return '';
      const update = updates.find(({ symbol }) => symbol === name);
      const args = update?.args ?? [];
      const params = types.map((_, place) => (isVariable(args[place]) ? String(args[place]) : `arg.${place}`));
      const matches = args.map((arg, place) => `(= ${params[place]} ${this.write(arg)})`);
      const old = apply(`${name}.old`, params);
      const value = update ? `(ite (and true true ${matches.join(' ')}) ${this.write(update.value)} ${old})` : old;
      const declared = params.map((param, place) => `(${param} ${sortOf(types[place])})`).join('');
      return `(define-fun ${name}.new (${declared}) ${sortOf(type)} ${value})\n`;
    }).join('');
  }
}
