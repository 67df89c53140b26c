/** Describes the structure of a type, as far as it affects the programs that use it. */
import type {
  Class,
  ClassElement,
  ParamPattern,
  TSSignature,
  TSType,
  TSTypeAnnotation,
  TSTypeParameterDeclaration,
} from 'oxc-parser';

export type Shape =
  | ObjectShape
  | Reference
  | { readonly kind: 'function'; readonly signatures: readonly Signature[] }
  | { readonly kind: 'union' | 'intersection'; readonly of: readonly Shape[] }
  | { readonly kind: 'list'; readonly of: Shape; readonly readonly: boolean }
  /** Any other type, compared by its text. */
  | { readonly kind: 'text'; readonly text: string };

export interface ObjectShape {
  readonly kind: 'object';
  /**
   * The members by name. `new` is the constructor, `()` is a call signature, `[]` is an index signature, and
   * `static x` belongs to the class itself.
   */
  readonly members: ReadonlyMap<string, Member>;
  readonly bases: readonly Reference[];
}

export interface Reference {
  readonly kind: 'reference';
  /** The module that contains this type reference. */
  readonly module: string;
  readonly name: string;
  readonly args: readonly Shape[];
}

export interface Member {
  readonly optional: boolean;
  readonly readonly: boolean;
  readonly shape: Shape;
}

export interface Signature {
  readonly params: readonly Parameter[];
  readonly returns: Shape;
}

export interface Parameter {
  readonly name: string;
  readonly optional: boolean;
  readonly rest: boolean;
  readonly shape: Shape;
}

/** The placeholder for each type parameter, so that their names do not matter. */
export type TypeScope = ReadonlyMap<string, string>;

interface Callable {
  readonly typeParameters?: TSTypeParameterDeclaration | null;
  readonly params: readonly ParamPattern[];
  readonly returnType?: TSTypeAnnotation | null;
}

/** The shape of a declaration with its type parameters filled in. */
export function withArgs(shape: Shape, args: readonly Shape[]): Shape {
  if (args.length === 0) return shape;
  const fill = (each: Shape): Shape => withArgs(each, args);
  const reference = (each: Reference): Reference => ({ ...each, args: each.args.map(fill) });
  switch (shape.kind) {
    case 'text': {
      const [, place] = /^\$(\d+)$/.exec(shape.text) ?? [];
      return place === undefined ? shape : (args[Number(place)] ?? shape);
    }
    case 'reference':
      return reference(shape);
    case 'list':
      return { ...shape, of: fill(shape.of) };
    case 'union':
    case 'intersection':
      return { ...shape, of: shape.of.map(fill) };
    case 'function': {
      const signatures = shape.signatures.map(({ params, returns }) => ({
        params: params.map((each) => ({ ...each, shape: fill(each.shape) })),
        returns: fill(returns),
      }));
      return { kind: 'function', signatures };
    }
    case 'object': {
      const members = [...shape.members].map(
        ([name, member]) => [name, { ...member, shape: fill(member.shape) }] as const,
      );
      return { kind: 'object', members: new Map(members), bases: shape.bases.map(reference) };
    }
  }
}

/** Reads the types in the text of one module. */
export class ShapeReader {
  readonly #module: string;
  readonly #text: string;

  constructor(module: string, text: string) {
    this.#module = module;
    this.#text = text;
  }

  scope(parameters: TSTypeParameterDeclaration | null | undefined, outer: TypeScope = new Map()): TypeScope {
    const own = parameters?.params.map(({ name }, i) => [name.name, `$${outer.size + i}`] as const) ?? [];
    return new Map([...outer, ...own]);
  }

  type(type: TSType, scope: TypeScope): Shape {
    const all = (types: readonly TSType[]): Shape[] => types.map((each) => this.type(each, scope));
    switch (type.type) {
      case 'TSParenthesizedType':
        return this.type(type.typeAnnotation, scope);
      case 'TSTypeLiteral':
        return { kind: 'object', members: this.members(type.members, scope), bases: [] };
      case 'TSFunctionType':
        return this.callable(type, scope);
      case 'TSUnionType':
        return { kind: 'union', of: all(type.types) };
      case 'TSIntersectionType':
        return { kind: 'intersection', of: all(type.types) };
      case 'TSArrayType':
        return { kind: 'list', of: this.type(type.elementType, scope), readonly: false };
      case 'TSTypeOperator': {
        const inner = this.type(type.typeAnnotation, scope);
        if (type.operator === 'readonly' && inner.kind === 'list') return { ...inner, readonly: true };
        break;
      }
      case 'TSTypeReference': {
        const name = this.#textOf(type.typeName);
        const parameter = scope.get(name);
        if (parameter !== undefined) return { kind: 'text', text: parameter };
        return this.reference(name, type.typeArguments?.params ?? [], scope);
      }
      default:
        break;
    }
    return { kind: 'text', text: this.#textOf(type) };
  }

  reference(name: string, args: readonly TSType[], scope: TypeScope): Reference {
    return {
      kind: 'reference',
      module: this.#module,
      name,
      args: args.map((each) => this.type(each, scope)),
    };
  }

  callable(declared: Callable, outer: TypeScope): Shape {
    const scope = this.scope(declared.typeParameters, outer);
    const params = declared.params.map((each) => this.#readParameter(each, scope));
    return {
      kind: 'function',
      signatures: [{ params, returns: this.annotated(declared.returnType, scope) }],
    };
  }

  annotated(annotation: TSTypeAnnotation | null | undefined, scope: TypeScope): Shape {
    return annotation == null ? { kind: 'text', text: 'any' } : this.type(annotation.typeAnnotation, scope);
  }

  members(signatures: readonly TSSignature[], scope: TypeScope): Map<string, Member> {
    const members = new Map<string, Member>();
    for (const each of signatures) {
      if (each.type === 'TSIndexSignature') {
        const shape = this.annotated(each.typeAnnotation, scope);
        members.set('[]', { optional: true, readonly: each.readonly, shape });
      } else if (each.type === 'TSPropertySignature') {
        const { optional, readonly } = each;
        members.set(this.#textOf(each.key), {
          optional,
          readonly,
          shape: this.annotated(each.typeAnnotation, scope),
        });
      } else if (each.type === 'TSMethodSignature') {
        this.#addMethod(members, each.kind, this.#textOf(each.key), each.optional, each, scope);
      } else {
        const name = each.type === 'TSCallSignatureDeclaration' ? '()' : 'new';
        this.#addMethod(members, 'method', name, false, each, scope);
      }
    }
    return members;
  }

  class(declared: Class, scope: TypeScope): ObjectShape {
    const members = new Map<string, Member>();
    for (const each of declared.body.body) this.#addClassMember(members, each, scope);
    const { superClass, superTypeArguments } = declared;
    const bases =
      superClass === null
        ? []
        : [this.reference(this.#textOf(superClass), superTypeArguments?.params ?? [], scope)];
    return { kind: 'object', members, bases };
  }

  #addClassMember(members: Map<string, Member>, each: ClassElement, scope: TypeScope): void {
    if (each.type === 'StaticBlock' || each.type === 'TSIndexSignature') return;
    if (each.key.type === 'PrivateIdentifier' || each.accessibility === 'private') return;
    const name = `${each.static ? 'static ' : ''}${this.#textOf(each.key)}`;
    if ('kind' in each) {
      const isNew = each.kind === 'constructor';
      this.#addMethod(members, each.kind, isNew ? 'new' : name, each.optional === true, each.value, scope);
    } else {
      const { optional = false, readonly = false } = each;
      members.set(name, { optional, readonly, shape: this.annotated(each.typeAnnotation, scope) });
    }
  }

  #addMethod(
    members: Map<string, Member>,
    kind: 'method' | 'constructor' | 'get' | 'set',
    name: string,
    optional: boolean,
    declared: Callable,
    scope: TypeScope,
  ): void {
    const earlier = members.get(name);
    if (kind === 'get' || kind === 'set') {
      // An accessor's type is taken from its getter.
      const shape = kind === 'get' ? this.annotated(declared.returnType, scope) : earlier?.shape;
      if (shape !== undefined)
        members.set(name, { optional, readonly: kind === 'get' && earlier === undefined, shape });
      return;
    }
    const shape = this.callable(declared, scope);
    const overloads = [earlier?.shape, shape].flatMap((each) =>
      each?.kind === 'function' ? each.signatures : [],
    );
    members.set(name, { optional, readonly: true, shape: { kind: 'function', signatures: overloads } });
  }

  #readParameter(pattern: ParamPattern, scope: TypeScope): Parameter {
    if (pattern.type === 'TSParameterProperty') throw new Error('declarations have no parameter properties');
    const rest = pattern.type === 'RestElement';
    const named = rest ? pattern.argument : pattern;
    return {
      name: named.type === 'Identifier' ? named.name : '{}',
      // The AST's types say that an identifier is never optional, but a parameter's identifier can be.
      optional: rest || ('optional' in pattern && Boolean(pattern.optional)),
      rest,
      shape: this.annotated(pattern.typeAnnotation, scope),
    };
  }

  #textOf({ start, end }: { readonly start: number; readonly end: number }): string {
    return this.#text.slice(start, end).replace(/\s+/g, ' ');
  }
}
