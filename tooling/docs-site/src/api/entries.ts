/**
 * Converts the public API with TypeDoc: the exports of the entry points, and every type that their signatures
 * reach.
 */
import { join, relative } from 'node:path';
import {
  Application,
  type Context,
  Converter,
  DeclarationReflection,
  makeRecursiveVisitor,
  type ReferenceType,
  type Reflection,
  ReflectionKind,
  type SomeType,
} from 'typedoc';
import ts from 'typescript';
import { OPAQUE_TYPES, SELECTED_EXPORTS, SELECTED_MEMBERS, TYPES_ENTRY_POINT } from './subjects.ts';

/** A function, constant, type or member, which gets one heading in the reference. */
export interface Entry {
  /** The name, which for a member includes its owner: `Group.execute`. */
  readonly name: string;
  readonly reflection: DeclarationReflection;
  /** The source file, relative to the root. */
  readonly path: string;
  /** The entry points that export the declaration, each with the name that it has there. */
  readonly exports: readonly Export[];
  readonly members: readonly Entry[];
}

interface Export {
  readonly entryPoint: string;
  readonly name: string;
  readonly isValue: boolean;
}

export interface Api {
  readonly entries: readonly Entry[];
  entryOf(reflection: Reflection): Entry | undefined;
  /** Returns the entries of the types that a declaration or parameter names. */
  typesUsedBy(reflection: Reflection): Entry[];
  /**
   * Returns the members that a type or property takes from other types, by inheritance, intersection or
   * mapping.
   */
  inheritedBy(entry: Entry): Entry[];
  /** Returns the fields of a property's mapped type. A field that no type declares has only its name. */
  fieldsOf(entry: Entry): (Entry | string)[];
}

const COMPILER_OPTIONS: ts.CompilerOptions = {
  module: ts.ModuleKind.NodeNext,
  lib: ['lib.esnext.d.ts', 'lib.webworker.d.ts'],
  types: [],
  customConditions: ['@smalti/source'],
  strict: true,
  exactOptionalPropertyTypes: true,
};

/** @param entryPoints the source files, relative to `root`, by import specifier. */
export async function readApi(root: string, entryPoints: ReadonlyMap<string, string>): Promise<Api> {
  const program = ts.createProgram(
    [...entryPoints.values()].map((path) => join(root, path)),
    COMPILER_OPTIONS,
  );
  const { converter } = await Application.bootstrap(
    {
      name: 'API',
      readme: 'none',
      disableSources: true,
      excludeProtected: true,
      sort: [],
      logLevel: 'Error',
    },
    [],
  );
  let api: Api | undefined;
  // TypeDoc would convert only exported names, so it gets no entry points, and receives the symbols one by
  // one.
  converter.on(Converter.EVENT_BEGIN, (context) => {
    context.setActiveProgram(program);
    api = new ConvertedApi(root, context, findExports(root, program, entryPoints));
  });
  converter.on(Converter.EVENT_CREATE_PARAMETER, (_, parameter) => {
    if (parameter.name === '__namedParameters') parameter.name = 'options';
  });
  converter.convert([]);
  if (api === undefined) throw new Error('TypeDoc did not start its conversion');
  return api;
}

/** Lists the exported symbols. */
function findExports(
  root: string,
  program: ts.Program,
  entryPoints: ReadonlyMap<string, string>,
): Map<ts.Symbol, Export[]> {
  const checker = program.getTypeChecker();
  const found = new Map<ts.Symbol, Export[]>();
  for (const [entryPoint, path] of entryPoints) {
    const file = program.getSourceFile(join(root, path));
    const module = file && checker.getSymbolAtLocation(file);
    if (module === undefined) throw new Error(`the source of ${entryPoint} was not found at ${path}`);
    for (const exported of checker.getExportsOfModule(module)) {
      if (SELECTED_EXPORTS[entryPoint]?.includes(exported.name) === false) continue;
      const isAlias = (exported.flags & ts.SymbolFlags.Alias) !== 0;
      const target = isAlias ? checker.getAliasedSymbol(exported) : exported;
      // A wrapper that loads a function lazily has that function's name and type, and shares its entry.
      const wrapped =
        target.flags & ts.SymbolFlags.Variable ? checker.getTypeOfSymbol(target).getSymbol() : undefined;
      const symbol = wrapped?.name === target.name ? wrapped : target;
      const isValue =
        checker.getTypeOfSymbol(module).getProperty(exported.name) !== undefined &&
        !exported.declarations?.some(ts.isTypeOnlyExportDeclaration);
      found.set(symbol, [...(found.get(symbol) ?? []), { entryPoint, name: exported.name, isValue }]);
    }
  }
  return found;
}

class ConvertedApi implements Api {
  readonly entries: Entry[] = [];
  readonly #context: Context;
  readonly #program: ts.Program;
  /** Inherited and mapped members are new symbols, but they keep the syntax node of the original. */
  readonly #byNode = new Map<ts.Node | undefined, Entry>();

  constructor(root: string, context: Context, exports: ReadonlyMap<ts.Symbol, Export[]>) {
    this.#context = context;
    this.#program = context.program;
    const symbols = new Set(
      [...exports]
        .filter(([, all]) => all.some(({ entryPoint }) => entryPoint !== TYPES_ENTRY_POINT))
        .map(([symbol]) => symbol),
    );
    for (const symbol of symbols) {
      const fileName = symbol.declarations?.[0]?.getSourceFile().fileName;
      if (fileName === undefined || fileName.includes('/node_modules/')) continue;
      const entries = this.#convert(
        symbol,
        relative(root, fileName).replaceAll('\\', '/'),
        exports.get(symbol) ?? [],
      );
      this.entries.push(...entries);
      for (const entry of entries.flatMap(withMembers)) {
        const node = this.#nodeOf(entry.reflection);
        if (node !== undefined) this.#byNode.set(node, entry);
        for (const reference of partsOf(entry.reflection).references) {
          const used = this.#symbolOf(reference);
          if (used === undefined || OPAQUE_TYPES.has(used.name)) continue;
          reference.name = exports.get(used)?.[0]?.name ?? reference.name;
          symbols.add(used);
        }
        for (const owner of this.#propertyOwners(entry.reflection)) symbols.add(owner);
      }
    }
  }

  entryOf(reflection: Reflection): Entry | undefined {
    return this.#byNode.get(this.#nodeOf(reflection));
  }

  typesUsedBy(reflection: Reflection): Entry[] {
    return this.#entriesOf(partsOf(reflection).references.flatMap((each) => this.#symbolOf(each) ?? [])).sort(
      (a, b) => a.name.localeCompare(b.name, 'en'),
    );
  }

  inheritedBy({ reflection, members }: Entry): Entry[] {
    return this.#entriesOf(this.#propertiesOf(reflection)).filter((each) => !members.includes(each));
  }

  fieldsOf({ reflection }: Entry): (Entry | string)[] {
    return this.#propertiesOf(reflection).map((each) => this.#entriesOf([each])[0] ?? each.name);
  }

  /** Returns all properties of a type, or those of a property's mapped type, such as `Partial<Timing>`. */
  #propertiesOf(reflection: Reflection): ts.Symbol[] {
    const checker = this.#program.getTypeChecker();
    const symbol = this.#context.getSymbolFromReflection(reflection);
    if (symbol === undefined) return [];
    if (!reflection.kindOf(ReflectionKind.Property)) {
      const declared = checker.getDeclaredTypeOfSymbol(symbol);
      return declared.isUnion() ? [] : declared.getProperties().toSorted(compareDeclarations);
    }
    const type = checker.getTypeOfSymbol(symbol);
    return (type.isUnion() ? type.types : [type])
      .filter((each) => each.getSymbol()?.declarations?.some(ts.isMappedTypeNode))
      .flatMap((each) => each.getProperties())
      .sort(compareDeclarations);
  }

  /** Returns the interfaces that declare those properties. A mapped type need not name them. */
  #propertyOwners(reflection: Reflection): ts.Symbol[] {
    return this.#propertiesOf(reflection).flatMap(({ declarations }) => {
      const owner = declarations?.[0]?.parent;
      if (owner === undefined || !ts.isInterfaceDeclaration(owner)) return [];
      return this.#program.getTypeChecker().getSymbolAtLocation(owner.name) ?? [];
    });
  }

  #convert(symbol: ts.Symbol, path: string, exports: readonly Export[]): Entry[] {
    const { project, converter } = this.#context;
    const before = project.children?.length ?? 0;
    converter.convertSymbol(this.#context, symbol);
    const name = exports[0]?.name ?? symbol.name;
    const isValue = exports.some((each) => each.isValue);
    const isMapped = symbol.declarations?.some(
      (each) => ts.isTypeAliasDeclaration(each) && ts.isMappedTypeNode(each.type) && !each.typeParameters,
    );
    const isListed = (member: DeclarationReflection): boolean => {
      if (SELECTED_MEMBERS[name]?.includes(member.name) === false) return false;
      const isConstructor = member.kindOf(ReflectionKind.Constructor);
      // A program cannot construct a class that is exported only as a type.
      if ((isConstructor || member.flags.isStatic) && !isValue) return false;
      if (member.flags.isPrivate || member.flags.isProtected) return false;
      const node = this.#nodeOf(member);
      if (node === undefined || isMapped) return true;
      // An error's `name` repeats the name of its class.
      if (member.name === 'name' && member.overwrites !== undefined) return false;
      if (ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal')) return false;
      return (
        ts.findAncestor(node, (each) => symbol.declarations?.some((own) => own === each) ?? false) !==
        undefined
      );
    };
    return (project.children ?? []).slice(before).map((reflection) => {
      reflection.name = name;
      // TypeDoc would expand `as typeof f` to all overloads of `f`, with their comments.
      const assertion = symbol.declarations?.find(ts.isVariableDeclaration)?.initializer;
      if (assertion && ts.isAsExpression(assertion) && ts.isTypeQueryNode(assertion.type))
        reflection.type = converter.convertType(this.#context.withScope(reflection), assertion.type);
      if (isMapped) {
        delete reflection.type;
        for (const each of this.#propertiesOf(reflection))
          converter.convertSymbol(this.#context.withScope(reflection), each);
      }
      for (const member of reflection.children ?? []) removeTypeChecks(member);
      const members = (reflection.children ?? []).filter(isListed).map((member) => ({
        name: `${name}.${member.name}`,
        reflection: member,
        path,
        exports: [],
        members: [],
      }));
      return { name, reflection, path, exports, members };
    });
  }

  #nodeOf(reflection: Reflection): ts.Node | undefined {
    return this.#context.getSymbolFromReflection(reflection)?.declarations?.[0];
  }

  #entriesOf(symbols: readonly ts.Symbol[]): Entry[] {
    return [...new Set(symbols.flatMap((each) => this.#byNode.get(each.declarations?.[0]) ?? []))];
  }

  #symbolOf({ symbolId, refersToTypeParameter, reflection }: ReferenceType): ts.Symbol | undefined {
    if (refersToTypeParameter) return undefined;
    if (reflection !== undefined) return this.#context.getSymbolFromReflection(reflection);
    const file = this.#program.getSourceFile(symbolId?.fileName ?? '');
    if (symbolId === undefined || file === undefined) return undefined;
    const checker = this.#program.getTypeChecker();
    const symbol = checker.resolveName(
      symbolId.qualifiedName,
      file,
      ts.SymbolFlags.Type | ts.SymbolFlags.Value,
      true,
    );
    return symbol && checker.getExportSymbolOfSymbol(symbol);
  }
}

/**
 * Orders properties as their sources do. The compiler orders those of `Pick` and `Omit` by when it first met
 * each name, in any type.
 */
function compareDeclarations(a: ts.Symbol, b: ts.Symbol): number {
  const fileOf = ({ declarations }: ts.Symbol): string => declarations?.[0]?.getSourceFile().fileName ?? '';
  const positionOf = ({ declarations }: ts.Symbol): number => declarations?.[0]?.pos ?? 0;
  return (
    fileOf(a).localeCompare(fileOf(b), 'en') ||
    positionOf(a) - positionOf(b) ||
    a.name.localeCompare(b.name, 'en')
  );
}

/**
 * Removes `& NoInfer<…>` from a property's type. That part only produces compiler errors, and its expansion
 * is unreadable.
 */
function removeTypeChecks({ type }: DeclarationReflection): void {
  if (type?.type === 'intersection')
    type.types = type.types.filter((each) => each.type !== 'reference' || each.name !== 'NoInfer');
}

export function withMembers(entry: Entry): Entry[] {
  return [entry, ...entry.members];
}

interface Parts {
  readonly references: ReferenceType[];
  /** The fields of inline object types, with paths such as `options.retry.limit`. */
  readonly fields: { readonly name: string; readonly reflection: DeclarationReflection }[];
}

/** Collects the named types and the inline fields in the signature of a declaration. */
export function partsOf(start: Reflection): Parts {
  const parts: Parts = { references: [], fields: [] };
  const visit = (reflection: Reflection, prefix: string): void => {
    const visitor = makeRecursiveVisitor({
      reference: (type) => void parts.references.push(type),
      reflection({ declaration }) {
        visit(declaration, prefix);
        for (const field of declaration.children ?? []) {
          parts.fields.push({ name: prefix + field.name, reflection: field });
          visit(field, `${prefix}${field.name}.`);
        }
      },
    });
    reflection.traverse((child) => {
      if (!(child instanceof DeclarationReflection))
        visit(child, child.isParameter() ? `${prefix}${child.name}.` : prefix);
      return true;
    });
    const {
      type,
      default: fallback,
      extendedTypes = [],
    } = reflection as { type?: SomeType; default?: SomeType; extendedTypes?: SomeType[] };
    for (const each of [type, fallback, ...extendedTypes]) each?.visit(visitor);
  };
  visit(start, '');
  return parts;
}
