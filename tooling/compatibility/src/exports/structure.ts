/** Resolves the structure of a shape across declarations. */
import { type Member, type ObjectShape, type Reference, type Shape, withArgs } from './shape.ts';
import type { Surface } from './surface.ts';

/**
 * TypeScript's utility types. Each is a function that takes another type's members and the selected names,
 * and derives the new members.
 */
const UTILITY_TYPES: Readonly<Record<string, (members: Members, names: ReadonlySet<string>) => Members>> = {
  Partial: (members) => members.map(([name, member]) => [name, { ...member, optional: true }]),
  Required: (members) => members.map(([name, member]) => [name, { ...member, optional: false }]),
  Readonly: (members) => members.map(([name, member]) => [name, { ...member, readonly: true }]),
  Pick: (members, names) => members.filter(([name]) => names.has(name)),
  Omit: (members, names) => members.filter(([name]) => !names.has(name)),
};
type Members = readonly (readonly [string, Member])[];

/** Returns true for a reference to one of the utility types. */
export function isUtilityType({ name }: Reference): boolean {
  return name in UTILITY_TYPES;
}

/** Returns the members of a union, flattening nested unions. */
export function unionMembers(surface: Surface, shape: Shape): readonly Shape[] {
  if (shape.kind === 'union') return shape.of.flatMap((each) => unionMembers(surface, each));
  if (shape.kind === 'intersection') {
    // Distribute the intersection: (A | B) & C is (A & C) | (B & C).
    const each = shape.of.map((part) => unionMembers(surface, part));
    const all = each.reduce<readonly (readonly Shape[])[]>(
      (some, options) => some.flatMap((parts) => options.map((option) => [...parts, option])),
      [[]],
    );
    return all.map((of) => ({ kind: 'intersection', of }));
  }
  if (shape.kind !== 'reference') return [shape];
  const named = surface.refersTo(shape)?.shape;
  if (named?.kind !== 'union' && named?.kind !== 'intersection') return [shape];
  const options = unionMembers(surface, withArgs(named, shape.args));
  return options.length > 1 ? options : [shape];
}

/** Resolves a shape to an object type, or returns null if it is not one. */
export function resolveObject(surface: Surface, shape: Shape): ObjectShape | null {
  if (shape.kind === 'object') return shape;
  if (shape.kind === 'reference') {
    const named = surface.refersTo(shape)?.shape;
    return named === undefined
      ? applyUtilityType(surface, shape)
      : resolveObject(surface, withArgs(named, shape.args));
  }
  if (shape.kind !== 'intersection') return null;
  const parts = shape.of.map((each) => resolveObject(surface, each));
  if (parts.includes(null)) return null;
  const members = parts.flatMap((each) => [...(each === null ? [] : membersOf(surface, each))]);
  return { kind: 'object', members: new Map(members), bases: [] };
}

/**
 * Applies a utility type to an object. Returns null for other types, or if the argument cannot be resolved.
 */
function applyUtilityType(surface: Surface, { name, args: [of, named] }: Reference): ObjectShape | null {
  const make = UTILITY_TYPES[name];
  const object = of === undefined ? null : resolveObject(surface, of);
  if (make === undefined || object === null) return null;
  const names =
    named === undefined ? [] : unionMembers(surface, named).map((each) => formatShape(each).slice(1, -1));
  const members = make([...membersOf(surface, object)], new Set(names));
  return { kind: 'object', members: new Map(members), bases: [] };
}

/**
 * Returns an object's members, including inherited ones. A base type from outside these packages counts as
 * one member.
 */
export function membersOf(surface: Surface, { members, bases }: ObjectShape): ReadonlyMap<string, Member> {
  const inherited = bases.flatMap((base): (readonly [string, Member])[] => {
    const found = resolveObject(surface, base);
    if (found !== null) return [...membersOf(surface, found)];
    return [
      [`(${formatShape(base)})`, { optional: false, readonly: true, shape: { kind: 'text', text: 'base' } }],
    ];
  });
  return new Map([...inherited, ...members]);
}

/**
 * Returns the discriminant of a union member. For an object, the discriminant consists of its literal fields,
 * as in `{ type: 'added' }`.
 */
export function discriminantOf(surface: Surface, shape: Shape): string {
  const object = resolveObject(surface, shape);
  if (object === null) return formatShape(shape);
  const fields = [...membersOf(surface, object)].map(
    ([name, each]) => [name, each.shape, formatShape(each.shape)] as const,
  );
  const literal = fields.filter(([, each, text]) => each.kind === 'text' && isLiteral(text));
  const discriminants =
    literal.length > 0 ? literal : fields.filter(([, , text]) => isLiteral(text)).slice(0, 1);
  if (discriminants.length > 0)
    return `{ ${discriminants.map(([name, , text]) => `${name}: ${text}`).join(', ')} }`;
  if (shape.kind === 'reference') return shape.name;
  // An object that gains an optional field is still the same member of its union, and its fields are compared
  // as usual.
  const required = [...membersOf(surface, object)].filter(([, each]) => !each.optional);
  if (shape.kind !== 'object' || required.length === 0) return formatShape(shape);
  return `{ ${required.map(([name]) => name).join(', ')} }`;
}

/** Returns true for a literal or a union of literals. */
export function isLiteral(text: string): boolean {
  return LITERAL.test(text);
}

const LITERAL = /^(['"`].*['"`]|-?\d+n?|true|false)$/;

export function formatShape(shape: Shape): string {
  switch (shape.kind) {
    case 'text':
      return shape.text;
    case 'reference':
      return shape.args.length === 0
        ? shape.name
        : `${shape.name}<${shape.args.map(formatShape).join(', ')}>`;
    case 'list':
      return `${shape.readonly ? 'readonly ' : ''}${formatShape(shape.of)}[]`;
    case 'union':
    case 'intersection':
      return shape.of.map(formatShape).join(shape.kind === 'union' ? ' | ' : ' & ');
    case 'function':
      return 'a function';
    case 'object':
      return `{ ${[...shape.members.keys()].join(', ')} }`;
  }
}
