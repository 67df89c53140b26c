/**
 * Rolls up a module's exports into one text: its declarations and those they refer to, without comments, and
 * without the exports and members that are marked `@deprecated`. The result does not depend on how the
 * package is divided into files.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type ImportDeclaration, parseSync, type Span, type Statement, Visitor } from 'oxc-parser';

interface Declared {
  readonly text: string;
  readonly isDeprecated: boolean;
  /** Every identifier in the declaration. */
  readonly mentions: ReadonlySet<string>;
}

/** The origin of a name: a module, by path or package name, and the name that it has there. */
interface NameOrigin {
  readonly module: string;
  readonly name: string;
  /** True for `export type`: programs cannot construct a class that is exported this way. */
  readonly isType?: boolean;
  readonly isDeprecated?: boolean;
}

interface Module {
  readonly declared: ReadonlyMap<string, Declared>;
  readonly imported: ReadonlyMap<string, NameOrigin>;
  /** Keyed by exported name. */
  readonly exported: ReadonlyMap<string, NameOrigin>;
  /** The packages that are re-exported with `export *`. */
  readonly forwarded: readonly string[];
}

/** @param entry the path of an entry point's declaration file, `index.d.ts`. */
export function rollUp(entry: string): string {
  const modules = new Map<string, Module>();
  const open = (path: string): Module => {
    const known = modules.get(path) ?? readModule(path);
    modules.set(path, known);
    return known;
  };
  const texts = new Map<string, string>();
  const places = new Map<string, string>();
  const imports = new Map<string, Set<string>>();

  /** @param local the name used in the output. */
  const take = ({ module, name }: NameOrigin, local = name): void => {
    if (!isAbsolutePath(module)) {
      const output = local === name ? name : `${name} as ${local}`;
      imports.set(module, (imports.get(module) ?? new Set()).add(output));
      return;
    }
    const { declared, imported, exported } = open(module);
    const found = declared.get(name);
    const elsewhere = imported.get(name) ?? exported.get(name);
    if (found === undefined) {
      if (elsewhere !== undefined) take(elsewhere, name);
      return;
    }
    const place = places.get(name);
    if (place === module) return;
    if (place !== undefined)
      throw new Error(`${name} has two declarations, in ${place} and in ${module}: rename one`);
    places.set(name, module);
    texts.set(name, found.text);
    for (const mentioned of found.mentions) {
      if (mentioned !== name && (declared.has(mentioned) || imported.has(mentioned)))
        take({ module, name: mentioned });
    }
  };

  /** Returns whether a name has the tag where it is exported, forwarded or declared. */
  const isDeprecated = (origin: NameOrigin): boolean => {
    if (origin.isDeprecated) return true;
    if (!isAbsolutePath(origin.module)) return false;
    const { declared, imported, exported } = open(origin.module);
    const elsewhere = imported.get(origin.name) ?? exported.get(origin.name);
    return declared.get(origin.name)?.isDeprecated ?? (elsewhere !== undefined && isDeprecated(elsewhere));
  };

  const current = [...open(entry).exported].filter(([, source]) => !isDeprecated(source));
  const names = current.map(([name, source]) => {
    take(source);
    const specifier = source.name === name ? name : `${source.name} as ${name}`;
    return source.isType ? `type ${specifier}` : specifier;
  });
  const heads = [...imports].map(([module, all]) => `import ${formatNameList([...all])} from '${module}';\n`);
  heads.push(...open(entry).forwarded.map((module) => `export * from '${module}';\n`));
  const declarations = [...texts].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, text]) => `${text}\n`);
  return `${heads.sort().join('')}export ${formatNameList(names)};\n\n${declarations.join('\n')}`;
}

function formatNameList(names: readonly string[]): string {
  return `{\n${names
    .toSorted()
    .map((name) => `  ${name},\n`)
    .join('')}}`;
}

function isAbsolutePath(module: string): boolean {
  return module.startsWith('/') || /^[A-Z]:/i.test(module);
}

/**
 * Rewrites `import("module").Name` and `namespace.Name` as named imports, the only kind that the roll-up
 * follows.
 */
export function withNamedImports(source: string): string {
  const imports = new Set<string>();
  const named = (name: string, local: string, module: string): string => {
    imports.add(`import { ${name} as ${local} } from '${module}';\n`);
    return local;
  };
  let text = source.replace(/import\(["']([^"']+)["']\)\.(?!default\b)(\w+)/g, (_, module, name) =>
    named(name, name, module),
  );
  for (const [line, namespace, module = ''] of source.matchAll(
    /^import (?:type )?\* as (\w+) from '([^.'][^']*)';$/gm,
  )) {
    const member = new RegExp(`\\b${namespace}\\.(\\w+)`, 'g');
    text = text.replace(line, '').replace(member, (_, name) => named(name, `${namespace}_${name}`, module));
  }
  return [...imports, text].join('');
}

function readModule(path: string): Module {
  const text = withNamedImports(readFileSync(path, 'utf8'));
  const { program, comments, errors } = parseSync(path, text);
  if (errors[0] !== undefined) throw new Error(`${path}: ${errors[0].message}`);
  const declared = new Map<string, Declared>();
  const imported = new Map<string, NameOrigin>();
  const exported = new Map<string, NameOrigin>();
  const forwarded: string[] = [];
  const from = (source: string): string =>
    source.startsWith('.') ? join(dirname(path), source.replace(/\.[jt]s$/, '.d.ts')) : source;
  const tagEnds = comments.filter(({ value }) => value.includes('@deprecated')).map(({ end }) => end);
  const isTagged = ({ start }: Span): boolean =>
    tagEnds.some((end) => end <= start && /^\s*(export\s+)?$/.test(text.slice(end, start)));
  const declare = (statement: Statement, isExported: boolean): void => {
    const name = nameOf(statement);
    if (name === null) return;
    const { start, end } = statement;
    const mentions = new Set<string>();
    new Visitor({ Identifier: (node) => mentions.add(node.name) }).visit({ ...program, body: [statement] });
    const members = membersOf(statement).filter(isTagged);
    const slices = [...comments.filter((each) => each.start >= start && each.end <= end), ...members];
    const earlier = declared.get(name);
    const own = withoutSlices(
      text,
      start,
      end,
      slices.sort((a, b) => a.start - b.start),
    );
    declared.set(name, {
      text:
        earlier === undefined
          ? own
          : `${earlier.text}
${own}`,
      isDeprecated: isTagged(statement) && earlier?.isDeprecated !== false,
      mentions,
    });
    if (isExported) exported.set(name, { module: path, name });
  };
  const forward = (module: string, isType: boolean): void => {
    if (!isAbsolutePath(module)) forwarded.push(module);
    else
      for (const [name, source] of readModule(module).exported) {
        // An export by name hides that of a star, as it does for the compiler.
        if (!exported.has(name)) exported.set(name, isType ? { ...source, isType } : source);
      }
  };

  for (const statement of program.body) {
    switch (statement.type) {
      case 'ImportDeclaration':
        for (const each of statement.specifiers) {
          imported.set(each.local.name, { module: from(statement.source.value), name: importedName(each) });
        }
        break;
      case 'ExportNamedDeclaration':
        if (statement.declaration !== null) declare(statement.declaration, true);
        for (const specifier of statement.specifiers) {
          const { local, exported: as, exportKind } = specifier;
          if (!('name' in local) || !('name' in as)) continue;
          const module = statement.source === null ? path : from(statement.source.value);
          const isType = statement.exportKind === 'type' || exportKind === 'type';
          exported.set(as.name, { module, name: local.name, isType, isDeprecated: isTagged(specifier) });
        }
        break;
      case 'ExportAllDeclaration':
        forward(from(statement.source.value), statement.exportKind === 'type');
        break;
      default:
        declare(statement, false);
    }
  }
  return { declared, imported, exported, forwarded };
}

/** Returns the name that an import has in its source module. */
export function importedName(each: ImportDeclaration['specifiers'][number]): string {
  if (each.type === 'ImportSpecifier' && 'name' in each.imported) return each.imported.name;
  return each.type === 'ImportDefaultSpecifier' ? 'default' : '*';
}

/** Returns the name that a statement declares, or null. */
function nameOf(statement: Statement): string | null {
  if (statement.type === 'VariableDeclaration') {
    const [first] = statement.declarations;
    return first?.id.type === 'Identifier' ? first.id.name : null;
  }
  const id = 'id' in statement ? statement.id : null;
  return id !== null && typeof id === 'object' && 'name' in id && typeof id.name === 'string'
    ? id.name
    : null;
}

function membersOf(statement: Statement): readonly Span[] {
  const hasMembers = statement.type === 'ClassDeclaration' || statement.type === 'TSInterfaceDeclaration';
  return hasMembers ? statement.body.body : [];
}

/** @param slices are sorted by their start, and may contain each other. */
function withoutSlices(text: string, start: number, end: number, slices: readonly Span[]): string {
  let at = start;
  let rest = '';
  for (const slice of slices) {
    rest += text.slice(at, slice.start);
    at = Math.max(at, slice.end);
  }
  return (rest + text.slice(at, end)).replace(/[ \t]+$/gm, '').replace(/\n{2,}/g, '\n');
}
