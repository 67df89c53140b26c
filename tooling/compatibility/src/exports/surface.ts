/** A queryable model of what packages export. */
import { parseSync, type Statement } from 'oxc-parser';
import { isDocumented } from './documented.ts';
import { importedName, withNamedImports } from './roll-up.ts';
import { type Reference, type Shape, ShapeReader } from './shape.ts';

export interface Declaration {
  /** The module and the name of the declaration. */
  readonly id: string;
  readonly shape: Shape;
  /** True for a class, which only its own package implements. */
  readonly isClass: boolean;
  /** True if the declaration exists at run time: a function, a class or a constant. */
  readonly isValue: boolean;
  /** The number of type parameters, and how many of them have no default. */
  readonly parameters: number;
  readonly needed: number;
}

export function nameOf({ id }: Declaration): string {
  return id.slice(id.indexOf(' ') + 1);
}

interface Module {
  readonly exported: ReadonlyMap<string, string>;
  /** The modules that are re-exported with `export *`. */
  readonly forwarded: readonly string[];
  /** The local names of the exports that are not marked `type`. */
  readonly values: ReadonlySet<string>;
  readonly imported: ReadonlyMap<string, { readonly from: string; readonly name: string }>;
  readonly declared: ReadonlyMap<string, Declaration>;
}

/**
 * A set of modules by import specifier, each in the form that `rollUp` produces. An undocumented export
 * counts as not exported, but references to it still resolve.
 */
export class Surface {
  readonly #modules: ReadonlyMap<string, Module>;
  #exportedNames: ReadonlySet<string> | undefined;

  private constructor(modules: ReadonlyMap<string, Module>) {
    this.#modules = modules;
  }

  static of(texts: ReadonlyMap<string, string>): Surface {
    return new Surface(new Map([...texts].map(([name, text]) => [name, readModule(name, text)])));
  }

  /** Returns a copy with one module replaced. */
  with(module: string, text: string): Surface {
    return new Surface(new Map(this.#modules).set(module, readModule(module, text)));
  }

  get modules(): readonly string[] {
    return [...this.#modules.keys()];
  }

  exportsOf(module: string): readonly string[] {
    return this.#namesOf(module).filter((name) => isDocumented(module, name));
  }

  #namesOf(module: string): readonly string[] {
    const { exported, forwarded = [] } = this.#modules.get(module) ?? {};
    return [...(exported?.keys() ?? []), ...forwarded.flatMap((from) => this.#namesOf(from))];
  }

  exported(module: string, name: string): Declaration | null {
    const { exported, forwarded = [] } = this.#modules.get(module) ?? {};
    const local = exported?.get(name);
    if (local !== undefined) return this.find(module, local);
    return forwarded.map((from) => this.exported(from, name)).find((each) => each !== null) ?? null;
  }

  /** Resolves a name in a module. Returns null if it comes from outside these packages. */
  find(module: string, name: string): Declaration | null {
    const { declared, imported } = this.#modules.get(module) ?? {};
    const own = declared?.get(name);
    if (own !== undefined) return own;
    const known = imported?.get(name);
    return known === undefined ? null : this.exported(known.from, known.name);
  }

  /** Returns whether some module exports the declaration for use at run time. */
  exportsValue(declaration: Declaration): boolean {
    const name = nameOf(declaration);
    return [...this.#modules].some(
      ([module, { values }]) =>
        values.has(name) && isDocumented(module, name) && this.find(module, name) === declaration,
    );
  }

  /**
   * Returns whether some module exports a declaration of this name. Each entry point has its own copy of a
   * package's declarations.
   */
  isExported(declaration: Declaration): boolean {
    this.#exportedNames ??= new Set(
      this.modules.flatMap((module) =>
        this.exportsOf(module).flatMap((name) => {
          const found = this.exported(module, name);
          return found === null ? [] : [nameOf(found)];
        }),
      ),
    );
    return this.#exportedNames.has(nameOf(declaration));
  }

  refersTo({ module, name }: Reference): Declaration | null {
    return this.find(module, name);
  }
}

function readModule(name: string, source: string): Module {
  const text = withNamedImports(source);
  const { program, errors } = parseSync(`${name}.d.ts`, text);
  if (errors[0] !== undefined) throw new Error(`${name}: ${errors[0].message}`);
  const reader = new ShapeReader(name, text);
  const exported = new Map<string, string>();
  const forwarded: string[] = [];
  const values = new Set<string>();
  const imported = new Map<string, { from: string; name: string }>();
  const declared = new Map<string, Declaration>();
  for (const statement of program.body) {
    if (statement.type === 'ImportDeclaration') {
      for (const each of statement.specifiers) {
        const origin = { from: statement.source.value, name: importedName(each) };
        // A roll-up can import one name from two packages. Its entry point exports the documented one.
        if (!imported.has(each.local.name) || isDocumented(origin.from, origin.name))
          imported.set(each.local.name, origin);
      }
    } else if (statement.type === 'ExportAllDeclaration') {
      forwarded.push(statement.source.value);
    } else if (statement.type === 'ExportNamedDeclaration' && statement.declaration === null) {
      for (const { local, exported: as, exportKind } of statement.specifiers) {
        if (!('name' in local) || !('name' in as)) continue;
        exported.set(as.name, local.name);
        if (exportKind !== 'type') values.add(local.name);
      }
    } else {
      const found = parseDeclaration(name, reader, statement);
      if (found !== null) declared.set(found[0], mergeDeclarations(declared.get(found[0]), found[1]));
    }
  }
  return { exported, forwarded, values, imported, declared };
}

function parseDeclaration(
  module: string,
  reader: ShapeReader,
  statement: Statement,
): [string, Declaration] | null {
  const declaration = (
    name: string,
    shape: Shape,
    more: Partial<Declaration> = {},
    parameters: readonly { readonly default: unknown }[] = [],
  ): [string, Declaration] => {
    const needed = parameters.filter((each) => each.default === null).length;
    const plain = { isClass: false, isValue: false, parameters: parameters.length, needed };
    return [name, { id: `${module} ${name}`, shape, ...plain, ...more }];
  };
  switch (statement.type) {
    case 'TSInterfaceDeclaration': {
      const scope = reader.scope(statement.typeParameters);
      const bases = statement.extends.flatMap(({ expression, typeArguments }) =>
        expression.type === 'Identifier'
          ? [reader.reference(expression.name, typeArguments?.params ?? [], scope)]
          : [],
      );
      const members = reader.members(statement.body.body, scope);
      return declaration(
        statement.id.name,
        { kind: 'object', members, bases },
        {},
        statement.typeParameters?.params,
      );
    }
    case 'TSTypeAliasDeclaration': {
      const shape = reader.type(statement.typeAnnotation, reader.scope(statement.typeParameters));
      return declaration(statement.id.name, shape, {}, statement.typeParameters?.params);
    }
    case 'ClassDeclaration': {
      const shape = reader.class(statement, reader.scope(statement.typeParameters));
      const more = { isClass: true, isValue: true };
      return declaration(statement.id?.name ?? '', shape, more, statement.typeParameters?.params);
    }
    case 'TSDeclareFunction':
      return declaration(statement.id?.name ?? '', reader.callable(statement, new Map()), { isValue: true });
    case 'VariableDeclaration': {
      const [first] = statement.declarations;
      if (first?.id.type !== 'Identifier') return null;
      // A constant's value may change, but its type may not.
      const shape: Shape =
        first.init?.type === 'Literal'
          ? { kind: 'text', text: typeof first.init.value }
          : reader.annotated(first.id.typeAnnotation, new Map());
      return declaration(first.id.name, shape, { isValue: true });
    }
    default:
      return null;
  }
}

/** Merges function overloads. If a constant and a type share a name, the constant is compared. */
function mergeDeclarations(earlier: Declaration | undefined, next: Declaration): Declaration {
  if (earlier === undefined) return next;
  if (earlier.shape.kind === 'function' && next.shape.kind === 'function') {
    const signatures = [...earlier.shape.signatures, ...next.shape.signatures];
    return { ...earlier, shape: { kind: 'function', signatures } };
  }
  return earlier.isValue ? earlier : next;
}
