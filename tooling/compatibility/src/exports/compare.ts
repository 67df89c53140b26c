/**
 * Finds API changes that break a program written against an older release. An addition is compatible unless existing programs would have
 * to supply it, like a new required option.
 *
 * A type that no entry point exports is *hidden*. Programs cannot name it, so it counts only with its structure, and only where an export
 * leads to it.
 */
import { type ObjectShape, type Reference, type Shape, type Signature, withArgs } from './shape.ts';
import { discriminantOf, isDerived, isLiteral, membersOf, objectOf, optionsOf, textOf } from './structure.ts';
import { type Declaration, nameOf, type Surface } from './surface.ts';

/** How programs use a type: they construct its values (`made`: options, plugins) or receive them (`taken`: results, events). */
interface Role {
  readonly made: boolean;
  readonly taken: boolean;
}

const TAKEN: Role = { made: false, taken: true };
const MADE: Role = { made: true, taken: false };

/** Returns the breaking changes, each as `where: what is wrong`. */
export function breaksBetween(then: Surface, now: Surface): string[] {
  const comparison = new Comparison(then, now);
  // A type's role follows from the functions that accept or return it. Types that no function mentions count as `taken`: programs only
  // receive them.
  for (const module of then.modules) comparison.values(module);
  // The next pass also visits options as `taken`, although the API never hands them out. So it finds no further handles.
  const handles = new Set(comparison.handles);
  for (const module of then.modules) comparison.types(module);
  return comparison.result(handles);
}

class Comparison {
  readonly #breaks = new Set<string>();
  /** What programs must now supply in the values that they pass: a line for the report, and the place of the value's type. */
  readonly #additions = new Map<string, string>();
  /** The ids of the hidden types whose values programs get from the API, and at most pass back. */
  readonly handles = new Set<string>();
  readonly #then: Surface;
  readonly #now: Surface;
  /** The pairs of declarations already compared, by role. */
  readonly #seen = new Set<string>();
  /** The pairs of differently named types whose comparison is in progress. */
  readonly #comparing = new Set<string>();
  /** The released name of each renamed type that is still exported under that name, by the type's new name. */
  readonly #releasedNames = new Map<string, string>();

  constructor(then: Surface, now: Surface) {
    this.#then = then;
    this.#now = now;
    for (const [old, fresh] of then.modules.flatMap((module) => this.#exported(module))) {
      if (nameOf(old) !== nameOf(fresh)) this.#releasedNames.set(nameOf(fresh), nameOf(old));
    }
  }

  /** Compares a module's run-time exports. */
  values(module: string): void {
    if (!this.#now.modules.includes(module)) this.#breaks.add(`${module}: is gone`);
    for (const [then, now] of this.#exported(module)) {
      if (!then.isValue) continue;
      if (now.isValue) this.#declarations(then, now, TAKEN);
      else this.#breaks.add(`${then.id}: is a type only`);
    }
  }

  types(module: string): void {
    for (const [then, now] of this.#exported(module)) {
      const isMade = ({ id }: Declaration): boolean => this.#seen.has(keyOf(id, MADE));
      // A program that can construct a base type can also construct its subtypes.
      const bases = then.shape.kind === 'object' ? then.shape.bases : [];
      const made = bases.some((base) => {
        const found = this.#then.refersTo(base);
        return found !== null && isMade(found);
      });
      this.#declarations(then, now, made ? MADE : TAKEN);
    }
  }

  result(handles: ReadonlySet<string>): string[] {
    const needed = [...this.#additions].flatMap(([line, where]) => (handles.has(where) ? [] : [line]));
    return [...new Set([...this.#breaks, ...needed])].sort();
  }

  #exported(module: string): [Declaration, Declaration][] {
    return this.#then.exportsOf(module).flatMap((name): [Declaration, Declaration][] => {
      const [then, now] = [this.#then.exported(module, name), this.#now.exported(module, name)];
      if (then !== null && now !== null) return [[then, now]];
      if (then !== null) this.#breaks.add(`${module} ${name}: is gone`);
      return [];
    });
  }

  /** Returns today's text of a type with the names that the release used. */
  #asReleased(text: string): string {
    return text.replace(/(?<!['"])\b\w+/g, (name) => this.#releasedNames.get(name) ?? name);
  }

  #declarations(
    then: Declaration,
    now: Declaration,
    role: Role,
    args: readonly (readonly Shape[])[] = [[], []],
  ): void {
    if (OPERATIONS.has(nameOf(then))) return;
    const key = keyOf(then.id, role);
    const full = [key, ...args.flat().map(textOf)].join(' ');
    if (this.#seen.has(full)) return;
    this.#seen.add(key).add(full);
    if (!this.#then.isExported(then)) {
      if (role.taken && !this.#isPlainData(then)) this.handles.add(then.id);
    } else if (now.needed > then.needed || now.parameters < then.parameters) {
      this.#breaks.add(`${then.id}: has other type parameters`);
    }
    // Programs do not construct our classes or plugin contexts, so new members of those break nothing.
    const inner = now.isClass || CONTEXT.test(then.id) ? { ...role, made: false } : role;
    const [old = [], fresh = []] = args;
    this.#shapes(withArgs(this.#usableShape(then), old), withArgs(now.shape, fresh), inner, then.id);
  }

  /** Returns false for an object with a method or an instance of a class. */
  #isPlainData({ shape }: Declaration): boolean {
    const members = shape.kind === 'object' ? [...membersOf(this.#then, shape).values()] : [];
    return !members
      .flatMap((member) => optionsOf(this.#then, member.shape))
      .some(
        (type) =>
          type.kind === 'function' || (type.kind === 'reference' && this.#then.refersTo(type)?.isClass),
      );
  }

  #isHidden(shape: Shape): boolean {
    const found = shape.kind === 'reference' ? this.#then.refersTo(shape) : null;
    return found !== null && !this.#then.isExported(found);
  }

  /** Returns the shape of a declaration, without a constructor that programs could not call. */
  #usableShape(then: Declaration): Shape {
    const { shape } = then;
    if (!then.isClass || shape.kind !== 'object') return shape;
    const members = membersOf(this.#then, shape);
    const make = members.get('new')?.shape;
    if (make?.kind !== 'function') return shape;
    const isInternal = (type: Shape): boolean => {
      const found = type.kind === 'reference' ? this.#then.refersTo(type) : null;
      return found !== null && (found.isClass ? !this.#then.exportsValue(found) : isInternal(found.shape));
    };
    const needsInternals = make.signatures.every(({ params }) =>
      params.some((param) => !param.optional && isInternal(param.shape)),
    );
    if (this.#then.exportsValue(then) && !needsInternals) return shape;
    return { kind: 'object', members: new Map([...members].filter(([name]) => name !== 'new')), bases: [] };
  }

  #shapes(then: Shape, now: Shape, role: Role, where: string): void {
    if (then.kind !== 'reference' || now.kind !== 'reference') {
      this.#structures(then, now, role, where);
      return;
    }
    if (this.#references(then, now, role, where)) return;
    // The type was renamed or moved. If it is recursive, its comparison leads back here.
    const pair = keyOf(`${then.module} ${textOf(then)} ${textOf(now)}`, role);
    if (this.#comparing.has(pair)) return;
    this.#comparing.add(pair);
    this.#structures(then, now, role, where);
    this.#comparing.delete(pair);
  }

  #structures(then: Shape, now: Shape, role: Role, where: string): void {
    const [thenOptions, nowOptions] = [optionsOf(this.#then, then), optionsOf(this.#now, now)];
    if (thenOptions.length > 1 || nowOptions.length > 1) {
      this.#unions(thenOptions, nowOptions, role, where);
      return;
    }
    const [old, fresh] = [objectOf(this.#then, then), objectOf(this.#now, now)];
    if (old !== null && fresh !== null) {
      this.#objects(old, fresh, role, where);
    } else if (then.kind === 'function' && now.kind === 'function') {
      for (const [i, signature] of then.signatures.entries()) {
        const other = now.signatures[i];
        if (other === undefined) this.#breaks.add(`${where}: has lost one of its overloads`);
        else this.#signatures(signature, other, role, where);
      }
    } else if (then.kind === 'list' && now.kind === 'list') {
      const narrower =
        (role.made && then.readonly && !now.readonly) || (role.taken && !then.readonly && now.readonly);
      if (narrower) this.#breaks.add(`${where}: is ${now.readonly ? 'readonly now' : 'changed there now'}`);
      this.#shapes(then.of, now.of, role, `${where}[]`);
    } else if (!this.#isSameText(then, now) && !onlyAddsOptions(fresh, then)) {
      this.#breaks.add(`${where}: is ${textOf(now)} now, and was ${textOf(then)}`);
    }
  }

  #isSameText(then: Shape, now: Shape): boolean {
    return [textOf(now), this.#asReleased(textOf(now))].includes(textOf(then));
  }

  /** Returns true if `then` and `now` refer to the same declaration, or to the same type from an external library. */
  #references(then: Reference, now: Reference, role: Role, where: string): boolean {
    const [old, fresh] = [this.#then.refersTo(then), this.#now.refersTo(now)];
    if (old !== null && fresh !== null) {
      if (!isSame(old, fresh) && this.#releasedNames.get(nameOf(fresh)) !== nameOf(old)) return false;
      this.#declarations(old, fresh, role, [then.args, now.args]);
      return true;
    }
    if (old !== fresh || then.name !== now.name || isDerived(then)) return false;
    for (const [i, arg] of then.args.entries()) {
      const other = now.args[i];
      if (other !== undefined) this.#shapes(arg, other, role, where);
    }
    return true;
  }

  #unions(then: readonly Shape[], now: readonly Shape[], role: Role, where: string): void {
    const old = byKey(this.#then, then);
    const fresh = new Map(
      [...byKey(this.#now, now)].map(([key, shape]) => [old.has(key) ? key : this.#asReleased(key), shape]),
    );
    // A hidden member may have been renamed.
    const [gone, ...moreGone] = [...old].filter(([key]) => !fresh.has(key));
    const [added, ...moreAdded] = [...fresh].filter(([key]) => !old.has(key));
    if (gone && added && moreGone.length + moreAdded.length === 0 && this.#isHidden(gone[1])) {
      fresh.delete(added[0]);
      fresh.set(gone[0], added[1]);
    }
    for (const [key, shape] of old) {
      const other = fresh.get(key);
      if (other !== undefined) this.#shapes(shape, other, role, `${where} ${key}`);
      // A result type may stop being nullable: that only makes a program's null check redundant.
      else if (role.made || !isNothing(key)) this.#breaks.add(`${where}: is ${key} no more`);
    }
    for (const [key, shape] of fresh) {
      // A program that discriminates between the members of a union keeps working when a member is added.
      if (old.has(key) || !role.taken || (old.size > 1 && isTold(shape, key))) continue;
      this.#breaks.add(`${where}: can be ${key} now`);
    }
  }

  #objects(then: ObjectShape, now: ObjectShape, role: Role, where: string): void {
    const [old, fresh] = [membersOf(this.#then, then), membersOf(this.#now, now)];
    for (const [name, member] of old) {
      const at = name === '()' ? where : `${where}.${name}`;
      const other = fresh.get(name);
      if (other === undefined) {
        this.#breaks.add(`${at}: is gone`);
        continue;
      }
      if (role.made && member.optional && !other.optional) {
        this.#breaks.add(`${at}: is needed now`);
      }
      if (role.taken && !member.optional && other.optional) {
        this.#breaks.add(`${at}: can be missing now`);
      }
      if (role.taken && !member.readonly && other.readonly) this.#breaks.add(`${at}: is readonly now`);
      // A constructor is called by the user of the class.
      this.#shapes(member.shape, other.shape, name === 'new' ? TAKEN : role, at);
    }
    if (!role.made) return;
    for (const [name, member] of fresh) {
      if (!old.has(name) && !member.optional)
        this.#additions.set(`${where}.${name}: is new, and needed`, where);
    }
  }

  #signatures(then: Signature, now: Signature, role: Role, where: string): void {
    // The roles of parameters are reversed: a caller constructs the arguments and receives the result.
    const given: Role = { made: role.taken, taken: role.made };
    for (const [i, param] of then.params.entries()) {
      const other = now.params[i];
      const at = `${where}(${param.name})`;
      if (other === undefined || other.rest !== param.rest) {
        this.#breaks.add(`${at}: is gone`);
        continue;
      }
      if (given.made && param.optional && !other.optional) this.#breaks.add(`${at}: is needed now`);
      if (given.taken && !param.optional && other.optional) this.#breaks.add(`${at}: can be missing now`);
      this.#shapes(param.shape, other.shape, given, at);
    }
    for (const param of now.params.slice(then.params.length)) {
      if (given.made && !param.optional) this.#breaks.add(`${where}(${param.name}): is new, and needed`);
    }
    const result = textOf(now.returns);
    // A caller notices if a function has become asynchronous.
    if (textOf(then.returns) !== 'void' || /\bvoid\b|\bPromise</.test(result)) {
      this.#shapes(then.returns, now.returns, role, `${where}()`);
    } else if (role.made) {
      // A caller can ignore a new result, but an implementation must supply it.
      this.#additions.set(`${where}(): must return ${result} now`, where.replace(/\.\w+$/, ''));
    }
  }
}

/**
 * These types are derived from the table of operations, which only the compiler can evaluate. `old-programs.test.ts` has the compiler
 * compare them.
 */
const OPERATIONS = new Set(['KvCommand', 'KvPlainCommand', 'KvQuery', 'KvStep', 'Sent']);

/** Matches the released names of the contexts that the runtime passes to plugins. Only it constructs them. */
const CONTEXT = /Context$/;

/** An interface or class keeps its identity when it moves to another package. */
function isSame(then: Declaration, now: Declaration): boolean {
  const isNominal = then.shape.kind === 'object' || OPERATIONS.has(nameOf(then));
  return then.id === now.id || (isNominal && nameOf(then) === nameOf(now));
}

function keyOf(id: string, { made, taken }: Role): string {
  return `${id} ${made} ${taken}`;
}

/** Indexes the members of a union by their discriminants. */
function byKey(surface: Surface, shapes: readonly Shape[]): Map<string, Shape> {
  return new Map(shapes.map((shape) => [discriminantOf(surface, shape), shape]));
}

function isNothing(text: string): boolean {
  return text === 'null' || text === 'undefined';
}

/** Returns true if a program can discriminate this member of a union. */
function isTold(shape: Shape, key: string): boolean {
  return isLiteral(key) || (shape.kind !== 'text' && key.startsWith('{ '));
}

/** Returns true if `shape` extends only `base`, and only by optional members. Each of the two types is then assignable to the other. */
function onlyAddsOptions(shape: ObjectShape | null, base: Shape): boolean {
  if (shape === null || shape.bases.map(textOf).join() !== textOf(base)) return false;
  return [...shape.members.values()].every(({ optional }) => optional);
}
