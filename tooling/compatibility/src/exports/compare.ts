/**
 * Finds API changes that break a program written against an older release. An addition is compatible unless
 * existing programs would have to supply it, like a new required option.
 *
 * A type that no entry point exports is *hidden*. Programs cannot name it, so it counts only with its
 * structure, and only where an export leads to it.
 */
import { type ObjectShape, type Reference, type Shape, type Signature, withArgs } from './shape.ts';
import {
  discriminantOf,
  formatShape,
  isLiteral,
  isUtilityType,
  membersOf,
  resolveObject,
  unionMembers,
} from './structure.ts';
import { type Declaration, nameOf, type Surface } from './surface.ts';

/**
 * How programs use a type: they construct its values (`made`: options, plugins) or receive them (`taken`:
 * results, events).
 */
interface Role {
  readonly made: boolean;
  readonly taken: boolean;
}

const CONSUMED_ROLE: Role = { made: false, taken: true };
const CONSTRUCTED_ROLE: Role = { made: true, taken: false };

/**
 * How often a generic type is compared within itself. A builder's methods return that type with ever longer
 * arguments.
 */
const MAX_NESTING = 2;

/** Returns the breaking changes, each as `where: what is wrong`. */
export function breaksBetween(then: Surface, now: Surface): string[] {
  const comparison = new Comparison(then, now);
  // A type's role follows from the functions that accept or return it. Types that no function mentions count
  // as `taken`: programs only receive them.
  for (const module of then.modules) comparison.compareValues(module);
  // The next pass also visits options as `taken`, although the API never hands them out. So it finds no
  // further handles.
  const handles = new Set(comparison.handles);
  for (const module of then.modules) comparison.compareTypes(module);
  return comparison.result(handles);
}

class Comparison {
  readonly #breaks = new Set<string>();
  /**
   * What programs must now supply in the values that they pass: a line for the report, and the place of the
   * value's type.
   */
  readonly #additions = new Map<string, string>();
  /** The ids of the hidden types whose values programs get from the API, and at most pass back. */
  readonly handles = new Set<string>();
  readonly #released: Surface;
  readonly #current: Surface;
  /** The pairs of declarations already compared, by role. */
  readonly #comparedPairs = new Set<string>();
  /** The declarations whose comparison is in progress, by role. */
  readonly #path: string[] = [];
  /** The pairs of differently named types whose comparison is in progress. */
  readonly #pairsInProgress = new Set<string>();
  /**
   * The released name of each renamed type that is still exported under that name, by the type's new name.
   */
  readonly #releasedNames = new Map<string, string>();

  constructor(then: Surface, now: Surface) {
    this.#released = then;
    this.#current = now;
    for (const [old, fresh] of then.modules.flatMap((module) => this.#pairExports(module))) {
      if (nameOf(old) !== nameOf(fresh)) this.#releasedNames.set(nameOf(fresh), nameOf(old));
    }
  }

  /** Compares a module's run-time exports. */
  compareValues(module: string): void {
    const isPromised = this.#released.exportsOf(module).length > 0;
    if (isPromised && !this.#current.modules.includes(module)) this.#breaks.add(`${module}: is gone`);
    for (const [then, now] of this.#pairExports(module)) {
      if (!then.isValue) continue;
      if (now.isValue) this.#compareDeclarations(then, now, CONSUMED_ROLE);
      else this.#breaks.add(`${then.id}: is a type only`);
    }
  }

  compareTypes(module: string): void {
    for (const [then, now] of this.#pairExports(module)) {
      const isMade = ({ id }: Declaration): boolean => this.#comparedPairs.has(keyOf(id, CONSTRUCTED_ROLE));
      // A program that can construct a base type can also construct its subtypes.
      const bases = then.shape.kind === 'object' ? then.shape.bases : [];
      const made = bases.some((base) => {
        const found = this.#released.refersTo(base);
        return found !== null && isMade(found);
      });
      this.#compareDeclarations(then, now, made ? CONSTRUCTED_ROLE : CONSUMED_ROLE);
    }
  }

  result(handles: ReadonlySet<string>): string[] {
    const needed = [...this.#additions].flatMap(([line, where]) => (handles.has(where) ? [] : [line]));
    return [...new Set([...this.#breaks, ...needed])].sort();
  }

  #pairExports(module: string): [Declaration, Declaration][] {
    return this.#released.exportsOf(module).flatMap((name): [Declaration, Declaration][] => {
      const [then, now] = [this.#released.exported(module, name), this.#current.exported(module, name)];
      if (then !== null && now !== null) return [[then, now]];
      if (then !== null) this.#breaks.add(`${module} ${name}: is gone`);
      return [];
    });
  }

  /** Returns today's text of a type with the names that the release used. */
  #withReleasedNames(text: string): string {
    return text.replace(/(?<!['"])\b\w+/g, (name) => this.#releasedNames.get(name) ?? name);
  }

  #compareDeclarations(
    then: Declaration,
    now: Declaration,
    role: Role,
    args: readonly (readonly Shape[])[] = [[], []],
  ): void {
    if (OPERATION_TYPE_NAMES.has(nameOf(then)) || then.id === OPAQUE_TYPE_ID) return;
    const key = keyOf(then.id, role);
    const full = [key, ...args.flat().map(formatShape)].join(' ');
    if (this.#comparedPairs.has(full)) return;
    if (this.#path.filter((each) => each === key).length >= MAX_NESTING) return;
    this.#comparedPairs.add(key).add(full);
    if (!this.#released.isExported(then)) {
      if (role.taken && !this.#isPlainData(then)) this.handles.add(then.id);
    } else if (now.needed > then.needed || now.parameters < then.parameters) {
      this.#breaks.add(`${then.id}: has other type parameters`);
    }
    // Programs do not construct our classes, contexts or groups, so new members of those break nothing.
    const inner = now.isClass || RUNTIME_TYPE_PATTERN.test(then.id) ? { ...role, made: false } : role;
    const [old = [], fresh = []] = args;
    this.#path.push(key);
    this.#compareShapes(withArgs(this.#usableShape(then), old), withArgs(now.shape, fresh), inner, then.id);
    this.#path.pop();
  }

  /** Returns false for an object with a method or an instance of a class. */
  #isPlainData({ shape }: Declaration): boolean {
    const members = shape.kind === 'object' ? [...membersOf(this.#released, shape).values()] : [];
    return !members
      .flatMap((member) => unionMembers(this.#released, member.shape))
      .some(
        (type) =>
          type.kind === 'function' || (type.kind === 'reference' && this.#released.refersTo(type)?.isClass),
      );
  }

  #isHidden(shape: Shape): boolean {
    const found = shape.kind === 'reference' ? this.#released.refersTo(shape) : null;
    return found !== null && !this.#released.isExported(found);
  }

  /** Returns the shape of a declaration, without a constructor that programs could not call. */
  #usableShape(then: Declaration): Shape {
    const { shape } = then;
    if (!then.isClass || shape.kind !== 'object') return shape;
    const members = membersOf(this.#released, shape);
    const make = members.get('new')?.shape;
    if (make?.kind !== 'function') return shape;
    const isInternal = (type: Shape): boolean => {
      const found = type.kind === 'reference' ? this.#released.refersTo(type) : null;
      return (
        found !== null && (found.isClass ? !this.#released.exportsValue(found) : isInternal(found.shape))
      );
    };
    const needsInternals = make.signatures.every(({ params }) =>
      params.some((param) => !param.optional && isInternal(param.shape)),
    );
    if (this.#released.exportsValue(then) && !needsInternals) return shape;
    return { kind: 'object', members: new Map([...members].filter(([name]) => name !== 'new')), bases: [] };
  }

  #compareShapes(then: Shape, now: Shape, role: Role, where: string): void {
    if (then.kind !== 'reference' || now.kind !== 'reference') {
      this.#compareStructures(then, now, role, where);
      return;
    }
    if (this.#compareReferences(then, now, role, where)) return;
    // The type was renamed or moved. If it is recursive, its comparison leads back here.
    const pair = keyOf(`${then.module} ${formatShape(then)} ${formatShape(now)}`, role);
    if (this.#pairsInProgress.has(pair)) return;
    this.#pairsInProgress.add(pair);
    this.#compareStructures(then, now, role, where);
    this.#pairsInProgress.delete(pair);
  }

  #compareStructures(then: Shape, now: Shape, role: Role, where: string): void {
    const [thenOptions, nowOptions] = [unionMembers(this.#released, then), unionMembers(this.#current, now)];
    if (thenOptions.length > 1 || nowOptions.length > 1) {
      this.#compareUnions(thenOptions, nowOptions, role, where);
      return;
    }
    const [old, fresh] = [resolveObject(this.#released, then), resolveObject(this.#current, now)];
    if (old !== null && fresh !== null) {
      this.#compareObjects(old, fresh, role, where);
    } else if (then.kind === 'function' && now.kind === 'function') {
      const overloads = role.made
        ? now.signatures
        : this.#reachableOverloads(then.signatures, now.signatures);
      for (const [i, signature] of then.signatures.entries()) {
        const other = overloads[i];
        if (other === undefined) this.#breaks.add(`${where}: has lost one of its overloads`);
        else this.#compareSignatures(signature, other, role, where);
      }
    } else if (then.kind === 'list' && now.kind === 'list') {
      const narrower =
        (role.made && then.readonly && !now.readonly) || (role.taken && !then.readonly && now.readonly);
      if (narrower) this.#breaks.add(`${where}: is ${now.readonly ? 'readonly now' : 'changed there now'}`);
      this.#compareShapes(then.of, now.of, role, `${where}[]`);
    } else if (!this.#isSameText(then, now) && !onlyAddsOptions(fresh, then)) {
      this.#breaks.add(`${where}: is ${formatShape(now)} now, and was ${formatShape(then)}`);
    }
  }

  /**
   * Leaves out the added overloads that no released call selects, because they need a further argument or a
   * value of a new type.
   */
  #reachableOverloads(then: readonly Signature[], now: readonly Signature[]): readonly Signature[] {
    if (now.length <= then.length) return now;
    const maxArguments = Math.max(
      ...then.map(({ params }) => (params.at(-1)?.rest ? Infinity : params.length)),
    );
    const added = now
      .filter(({ params }) =>
        params.some(
          ({ optional, rest, shape }, i) =>
            !optional && !rest && (i >= maxArguments || this.#needsNewType(shape)),
        ),
      )
      .slice(0, now.length - then.length);
    return now.filter((signature) => !added.includes(signature));
  }

  /**
   * Returns true if the options require a value of a new interface, which adds a required member to the
   * interfaces that it extends.
   */
  #needsNewType(options: Shape): boolean {
    if (options.kind === 'intersection') return options.of.some((part) => this.#needsNewType(part));
    if (options.kind !== 'object') return false;
    return [...options.members.values()].some(({ optional, shape }) => {
      if (optional || shape.kind !== 'reference') return false;
      if (this.#released.modules.some((module) => this.#released.exportsOf(module).includes(shape.name)))
        return false;
      const type = this.#current.refersTo(shape)?.shape;
      if (type?.kind !== 'object' || type.bases.length === 0) return false;
      const inherited = membersOf(this.#current, { ...type, members: new Map() });
      return [...type.members].some(([name, member]) => !member.optional && !inherited.has(name));
    });
  }

  #isSameText(then: Shape, now: Shape): boolean {
    return [formatShape(now), this.#withReleasedNames(formatShape(now))].includes(formatShape(then));
  }

  /**
   * Returns true if `then` and `now` refer to the same declaration, or to the same type from an external
   * library.
   */
  #compareReferences(then: Reference, now: Reference, role: Role, where: string): boolean {
    const [old, fresh] = [this.#released.refersTo(then), this.#current.refersTo(now)];
    if (old !== null && fresh !== null) {
      if (!isSameDeclaration(old, fresh) && this.#releasedNames.get(nameOf(fresh)) !== nameOf(old))
        return false;
      this.#compareDeclarations(old, fresh, role, [then.args, now.args]);
      return true;
    }
    if (old !== fresh || then.name !== now.name || isUtilityType(then)) return false;
    for (const [i, arg] of then.args.entries()) {
      const other = now.args[i];
      if (other !== undefined) this.#compareShapes(arg, other, role, where);
    }
    return true;
  }

  #compareUnions(then: readonly Shape[], now: readonly Shape[], role: Role, where: string): void {
    const old = byDiscriminant(this.#released, then);
    const fresh = new Map(
      [...byDiscriminant(this.#current, now)].map(([key, shape]) => [
        old.has(key) ? key : this.#withReleasedNames(key),
        shape,
      ]),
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
      if (other !== undefined) this.#compareShapes(shape, other, role, `${where} ${key}`);
      // A result type may stop being nullable: that only makes a program's null check redundant.
      else if (role.made || !isNullish(key)) this.#breaks.add(`${where}: is ${key} no more`);
    }
    for (const [key, shape] of fresh) {
      // A program that discriminates between the members of a union keeps working when a member is added.
      if (old.has(key) || !role.taken || (old.size > 1 && isDiscriminable(shape, key))) continue;
      this.#breaks.add(`${where}: can be ${key} now`);
    }
  }

  #compareObjects(then: ObjectShape, now: ObjectShape, role: Role, where: string): void {
    const [old, fresh] = [membersOf(this.#released, then), membersOf(this.#current, now)];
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
      this.#compareShapes(member.shape, other.shape, name === 'new' ? CONSUMED_ROLE : role, at);
    }
    if (!role.made) return;
    for (const [name, member] of fresh) {
      if (!old.has(name) && !member.optional)
        this.#additions.set(`${where}.${name}: is new, and needed`, where);
    }
  }

  #compareSignatures(then: Signature, now: Signature, role: Role, where: string): void {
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
      this.#compareShapes(param.shape, other.shape, given, at);
    }
    for (const param of now.params.slice(then.params.length)) {
      if (given.made && !param.optional) this.#breaks.add(`${where}(${param.name}): is new, and needed`);
    }
    const result = formatShape(now.returns);
    // A caller notices if a function has become asynchronous.
    if (formatShape(then.returns) !== 'void' || /\bvoid\b|\bPromise</.test(result)) {
      this.#compareShapes(then.returns, now.returns, role, `${where}()`);
    } else if (role.made) {
      // A caller can ignore a new result, but an implementation must supply it.
      this.#additions.set(`${where}(): must return ${result} now`, where.replace(/\.\w+$/, ''));
    }
  }
}

/**
 * These types are derived from the table of operations, which only the compiler can evaluate.
 * `old-programs.rest.test.ts` has the compiler compare them.
 */
const OPERATION_TYPE_NAMES = new Set(['KvCommand', 'KvPlainCommand', 'KvQuery', 'KvStep', 'Sent']);

/**
 * Programs only pass the export `protocols` to `runCommand`, so the members of its type are internal.
 * `old-programs.rest.test.ts` compiles such a program.
 */
const OPAQUE_TYPE_ID = '@smalti/node Protocols';

/**
 * Matches the contexts of plugins, and a group with its status and events. Programs pass them on, but only
 * the runtime constructs them.
 */
const RUNTIME_TYPE_PATTERN = /(Context| Group(Status|StatusSource|Event|EventBody)?)$/;

/** An interface or class keeps its identity when it moves to another package. */
function isSameDeclaration(then: Declaration, now: Declaration): boolean {
  const isNominal = then.shape.kind === 'object' || OPERATION_TYPE_NAMES.has(nameOf(then));
  return then.id === now.id || (isNominal && nameOf(then) === nameOf(now));
}

function keyOf(id: string, { made, taken }: Role): string {
  return `${id} ${made} ${taken}`;
}

/** Indexes the members of a union by their discriminants. */
function byDiscriminant(surface: Surface, shapes: readonly Shape[]): Map<string, Shape> {
  return new Map(shapes.map((shape) => [discriminantOf(surface, shape), shape]));
}

function isNullish(text: string): boolean {
  return text === 'null' || text === 'undefined';
}

/** Returns true if a program can discriminate this member of a union. */
function isDiscriminable(shape: Shape, key: string): boolean {
  return isLiteral(key) || (shape.kind !== 'text' && key.startsWith('{ '));
}

/**
 * Returns true if `shape` extends only `base`, and only by optional members. Each of the two types is then
 * assignable to the other.
 */
function onlyAddsOptions(shape: ObjectShape | null, base: Shape): boolean {
  if (shape === null || shape.bases.map(formatShape).join() !== formatShape(base)) return false;
  return [...shape.members.values()].every(({ optional }) => optional);
}
