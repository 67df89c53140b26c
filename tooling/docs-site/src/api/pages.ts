/**
 * Renders the entries as Markdown pages, which read the same in the repository, in a package and on the site.
 */
import { anchorsOf } from '@smalti/repo-checks';
import {
  type CommentDisplayPart,
  type CommentTag,
  Reflection,
  ReflectionKind,
  type SignatureReflection,
} from 'typedoc';
import { type Api, type Entry, partsOf, withMembers } from './entries.ts';
import { arrangeEntries, CATEGORIES, categoryOf, compareNames } from './page-order.ts';
import { formatDeclaration, formatSignature, formatType, keywordOf } from './signatures.ts';
import { API_FOLDER, API_INDEX, isBundled, PARTS, type Subject } from './subjects.ts';

const NOTICE = '<!-- Generated from the doc comments by `pnpm generate`. Do not edit. -->';
/**
 * Blocks marked `ts` are programs that compile, which a signature is not. The examples are compiled from
 * their comments.
 */
const FENCE = '```typescript';
const SEPARATE_PACKAGE = 'needs a [separate package](README.md#imports)';

/** Returns the text of each page, by its path from the repository root. */
export function renderPages(api: Api): Map<string, string> {
  const bySubject = arrangeEntries(api);
  const pages = [...bySubject];
  const urls = new Map(
    pages.flatMap(([{ file, title }, entries]) => {
      const all = entries.flatMap(withMembers);
      const [, ...anchors] = anchorsOf([title, ...all.map(headingOf)].map((each) => `# ${each}`).join('\n'));
      return all.map((entry, i) => [entry, `${file}#${anchors[i]}`] as const);
    }),
  );
  return new Map([
    [API_INDEX, new PageWriter(api, urls, 'README.md').index(bySubject)],
    ...pages.map(
      ([subject, entries]) =>
        [
          `${API_FOLDER}/${subject.file}`,
          new PageWriter(api, urls, subject.file).page(subject, entries),
        ] as const,
    ),
  ]);
}

/** Lists the examples that import a separate package, although their entry needs only `smalti`. */
export function findUninstalledImports(pages: ReadonlyMap<string, string>): string[] {
  return [...pages].flatMap(([path, text]) =>
    text
      .split(/^## /m)
      .filter((section) => !section.includes(SEPARATE_PACKAGE))
      .flatMap((section) =>
        [...section.matchAll(/['"](@smalti\/[^'"]+)['"]\)?;/g)].map(
          ([, specifier]) =>
            `${path}: an example of ${section.split('\n', 1)[0]} imports ${specifier}; import from smalti or one of its subpaths`,
        ),
      ),
  );
}

/**
 * Puts the ordinary overload first, which the sources must often declare last. It has an example, or else the
 * fewest required arguments.
 */
function compareOverloads(a: SignatureReflection, b: SignatureReflection): number {
  const required = ({ parameters = [] }: SignatureReflection): number =>
    parameters.filter(({ flags }) => !flags.isOptional).length;
  const examples = ({ comment }: SignatureReflection): number => comment?.getTags('@example').length ?? 0;
  return examples(b) - examples(a) || required(a) - required(b);
}

/** The keyword keeps the anchor of the type `GroupStatus` apart from that of the method `Group.status`. */
function headingOf({ name, reflection }: Entry): string {
  return `${keywordOf(reflection) ?? ''} ${name}`.trim();
}

const paragraphs = (...texts: string[]): string => texts.filter((text) => text !== '').join('\n\n');
const code = (text: string): string => (text.includes('`') ? `\`\` ${text} \`\`` : `\`${text}\``);
const codeBlock = (text: string): string => `${FENCE}\n${text}\n\`\`\``;
const labelled = (label: string, items: readonly string[]): string =>
  items.length === 0 ? '' : `${label}: ${items.join(', ')}`;

/** Formats names with their descriptions as a list, without the names that have none. */
function describedList(items: readonly (readonly [string, string])[]): string {
  const lines = items
    .filter(([, text]) => text !== '')
    .map(([name, text]) => `- ${code(name)}: ${text.replaceAll(/\n(?=.)/g, '\n  ')}`);
  return [...new Set(lines)].join('\n');
}

/**
 * Formats the import from the entry's first entry point, which belongs to `smalti` if any does, and names the
 * other entry points.
 */
function formatImport({ exports: [first, ...others] }: Entry): string {
  if (first === undefined) return '';
  const statement = code(
    `import ${first.isValue ? '' : 'type '}{ ${first.name} } from '${first.entryPoint}'`,
  );
  const alternatives = others.map(({ entryPoint, name, isValue }) => {
    if (name !== first.name) return `${code(entryPoint)} as ${code(name)}`;
    return code(entryPoint) + (isValue && !first.isValue ? ' as a value' : '');
  });
  const line = isBundled(first.entryPoint) ? statement : `${statement} ${SEPARATE_PACKAGE}`;
  return others.length === 0 ? line : `${line} (also exported by ${alternatives.join(', ')})`;
}

class PageWriter {
  readonly #api: Api;
  readonly #urls: ReadonlyMap<Entry, string>;
  readonly #file: string;

  constructor(api: Api, urls: ReadonlyMap<Entry, string>, file: string) {
    this.#api = api;
    this.#urls = urls;
    this.#file = file;
  }

  index(pages: ReadonlyMap<Subject, readonly Entry[]>): string {
    const sections = PARTS.flatMap(({ title, introduction, subjects }) => {
      const rows = [...pages]
        .filter(([subject]) => subjects.includes(subject))
        .map(([subject, entries]) => {
          const others = entries.filter(
            (each) =>
              !subject.main.includes(each.name) && ['Functions', 'Objects'].includes(categoryOf(each)),
          );
          return `| [${subject.title}](${subject.file}) | ${this.#mainLinks(subject, entries).join(', ')} | ${this.#sortedLinks(others).join(', ')} |`;
        });
      const table = ['| page | main entries | other functions and objects |', '| --- | --- | --- |', ...rows];
      return [`## ${title}`, introduction, table.join('\n')];
    });
    const introduction =
      'These pages give the signature and the doc comment of each public function, method and option of the library, the client, the toolkit and the test cluster. The [guides](../README.md) teach by example.';
    const imports =
      'Each entry starts with its import. The package `smalti` includes all subpaths that start with `smalti/`. A package whose name starts with `@smalti/` must be [installed separately](../toolkit/plugins.md#try-it-in-an-application). An entry without an import is listed because a public signature uses it.';
    const omissions =
      'The packages from which `smalti` is assembled (`cli`, `collections`, `keyspace`, `node`, `server` and `wire`) have further exports, which their READMEs introduce.';
    return `${paragraphs('# API reference', NOTICE, introduction, ...sections, '## Imports', imports, omissions)}\n`;
  }

  page(subject: Subject, entries: readonly Entry[]): string {
    const guides = Object.entries(subject.guides).map(([label, path]) => `[${label}](../${path})`);
    const part = PARTS.find(({ subjects }) => subjects.includes(subject))?.title;
    const [partAnchor] = anchorsOf(`# ${part}`);
    const text = paragraphs(
      `# ${subject.title}`,
      NOTICE,
      labelled('**Read first**', guides),
      labelled('**Main entries**', this.#mainLinks(subject, entries)),
      `This page is part of the [${part}](README.md#${partAnchor}), and ends with a list of [all its entries](#all-entries).`,
      ...entries.map((each) => this.#section(each)),
      '## All entries',
      this.#contents(entries),
    );
    return `${text}\n`;
  }

  #mainLinks({ main }: Subject, entries: readonly Entry[]): string[] {
    return main
      .flatMap((name) => entries.find((each) => each.name === name) ?? [])
      .map((each) => this.#link(each));
  }

  #sortedLinks(entries: readonly Entry[]): string[] {
    return entries.toSorted(compareNames).map((each) => this.#link(each));
  }

  #contents(entries: readonly Entry[]): string {
    return paragraphs(
      ...CATEGORIES.map((category) =>
        labelled(
          `**${category}**`,
          this.#sortedLinks(entries.filter((each) => categoryOf(each) === category)),
        ),
      ),
    );
  }

  #section(entry: Entry): string {
    return paragraphs(
      `## ${headingOf(entry)}`,
      formatImport(entry),
      this.#body(entry),
      labelled('Members', categoryOf(entry) === 'Objects' ? this.#memberLinks(entry.members) : []),
      labelled('Inherited members', this.#memberLinks(this.#api.inheritedBy(entry))),
      ...entry.members.flatMap((member) => [`### ${headingOf(member)}`, this.#body(member)]),
    );
  }

  #body(entry: Entry): string {
    const { reflection } = entry;
    const { signatures = [], type } = reflection;
    const used = this.#api
      .typesUsedBy(reflection)
      .filter((each) => each !== entry && !each.members.includes(entry));
    const types = used.map((each) => this.#link(each));
    const variants =
      type?.type === 'union'
        ? type.types.map(
            (each, i) =>
              [formatType(each), this.#text(type.elementSummaries?.[i] ?? [], reflection)] as const,
          )
        : [];
    const details = [
      this.#comment(reflection),
      ...signatures
        .toSorted(compareOverloads)
        .flatMap((each) => [codeBlock(formatSignature(each)), this.#comment(each, this.#fields(each))]),
      describedList([...variants, ...(signatures.length === 0 ? this.#fields(reflection) : [])]),
    ];
    if (signatures.length > 0) return paragraphs(...details, labelled('Types', types));
    const declaration = formatDeclaration(reflection);
    const isValue = keywordOf(reflection) === undefined;
    const fields = isValue ? labelled('Fields', this.#memberLinks(this.#api.fieldsOf(entry))) : '';
    if (isValue && !declaration.includes('\n'))
      return paragraphs(
        code(declaration) + (types.length === 0 ? '' : ` (see ${types.join(', ')})`),
        ...details,
        fields,
      );
    return paragraphs(
      declaration === headingOf(entry) ? '' : codeBlock(declaration),
      ...details,
      fields,
      labelled('Types', types),
    );
  }

  /** Returns the names and comments of the fields of inline object types. */
  #fields(reflection: Reflection): [string, string][] {
    return partsOf(reflection).fields.map(({ name, reflection: field }) => [
      name,
      paragraphs(...[field, ...(field.signatures ?? [])].map((each) => this.#comment(each))),
    ]);
  }

  #comment(reflection: Reflection, fields: readonly [string, string][] = []): string {
    const parameters: [string, string][] = [];
    reflection.traverse((child) => {
      if (child.kindOf(ReflectionKind.Parameter | ReflectionKind.TypeParameter))
        parameters.push([child.name, this.#comment(child)]);
      return true;
    });
    const { summary = [], blockTags = [] } = reflection.comment ?? {};
    const own = [
      this.#text(summary, reflection),
      describedList([...parameters, ...fields]),
      ...blockTags.map((tag) => this.#tag(tag, reflection)),
    ];
    if (!reflection.isDeclaration()) return paragraphs(...own);
    // TypeDoc moves the comment of a getter, and the tags of a function type, to their signatures.
    const { getSignature, type } = reflection;
    const inner = type?.type === 'reflection' ? (type.declaration.signatures ?? []) : [getSignature];
    return paragraphs(...new Set([...own, ...inner.map((each) => (each ? this.#comment(each) : ''))]));
  }

  #tag({ tag, name, content }: CommentTag, scope: Reflection): string {
    const text = this.#text(content, scope);
    if (tag === '@example') return paragraphs('**Example**', text);
    if (tag === '@param') return describedList([[name ?? '', text]]);
    const label = tag.charAt(1).toUpperCase() + tag.slice(2).replace(/Value$/, '');
    return `**${label}**${text.startsWith('```') ? '\n\n' : ' '}${text}`;
  }

  #text(parts: readonly CommentDisplayPart[], scope: Reflection): string {
    const texts = parts.map((part) => {
      if (part.kind === 'code') return part.text.replace(/^```ts\b.*/, FENCE);
      if (part.kind !== 'inline-tag') return part.text.replaceAll(/<(?=\w)/g, '&lt;');
      const label = part.text.includes(' ') ? part.text : code(part.text);
      if (typeof part.target === 'string') return `[${label}](${part.target})`;
      const target =
        this.#findMember(scope, part.text) ??
        (part.target instanceof Reflection ? this.#api.entryOf(part.target) : undefined) ??
        [...this.#urls.keys()].find(({ name }) => name === part.text);
      return target === undefined ? label : this.#link(target, label);
    });
    // Comments name pages by their path from the root.
    return texts.join('').replaceAll('](docs/', '](../').trim();
  }

  /**
   * Finds a member of the type that encloses `scope`. The compiler would prefer a global of that name, such
   * as `close`.
   */
  #findMember(scope: Reflection, name: string): Entry | undefined {
    if (scope.parent?.isProject() === false) return this.#findMember(scope.parent, name);
    const owner = this.#api.entryOf(scope);
    return (
      owner &&
      [...owner.members, ...this.#api.inheritedBy(owner)].find((each) => each.reflection.name === name)
    );
  }

  #memberLinks(members: readonly (Entry | string)[]): string[] {
    return members.map((each) =>
      typeof each === 'string' ? code(each) : this.#link(each, code(each.reflection.name)),
    );
  }

  #link(entry: Entry, label = code(entry.name)): string {
    const url = this.#urls.get(entry) ?? '';
    return `[${label}](${url.startsWith(this.#file) ? url.slice(this.#file.length) : url})`;
  }
}
