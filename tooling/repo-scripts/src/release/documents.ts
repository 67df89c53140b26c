import { posix } from 'node:path';

/** The possible link targets of packed documents. */
export interface Links {
  /** Reads a file by its path from the repository root. Returns null if it does not exist. */
  read(path: string): string | null;
  /** The name of the published package in that folder, or null. */
  packageIn(folder: string): string | null;
  /** The base URL of the repository's files, with a trailing slash; null if it has no URL. */
  readonly web: string | null;
}

/**
 * The pages in `docs` whose subject is one separate package, by the name of its folder. `core` owns the
 * contracts, and `create-smalti-plugin` sends authors to its guides. All other pages ship only with `smalti`.
 */
export const OWN_PAGES: Readonly<Record<string, readonly string[]>> = {
  adapters: ['guides/adapters.md', 'reference/adapters.md', 'api/adapters.md'],
  client: ['guides/client.md', 'reference/client.md', 'api/client.md'],
  compliance: ['reference/compliance.md', 'api/compliance.md'],
  core: [
    'toolkit/plugins.md',
    'toolkit/storage.md',
    'toolkit/checkpoint-stores.md',
    'toolkit/transports.md',
    'toolkit/state-sync.md',
    'toolkit/hand-written-machines.md',
    'reference/plugins.md',
    'reference/state-sync.md',
  ],
  raft: ['toolkit/embedding.md', 'api/group.md'],
  simulator: ['api/simulator.md'],
  'storage-s3': ['reference/backups.md', 'api/s3.md'],
  'sync-kit': ['api/sync-kit.md'],
};

/**
 * Returns the documents that ship with a package, by their paths in it: its README and its own pages.
 * `smalti` ships the whole manual. Links are rewritten to point into the package, to other packages' pages,
 * or to the repository. If the repository has no URL, a link to it becomes plain text, which in the README
 * names the page.
 *
 * @param shipped returns whether a path in the package is published.
 */
export function collectDocuments(
  folder: string,
  shipped: (path: string) => boolean,
  links: Links,
): ReadonlyMap<string, string> {
  const readme = `${folder}/README.md`;
  const name = posix.basename(folder);
  const pages =
    name === 'smalti' ? wholeManual(links) : (OWN_PAGES[name] ?? []).map((page) => `docs/${page}`);
  const places = new Map([[readme, 'README.md'], ...pages.map((path) => [path, path] as const)]);

  const attachments = new Set<string>();
  const packed = [...places].flatMap(([source, place]): [string, string][] => {
    const text = links.read(source);
    if (text === null) return [];
    const relink = (all: string, label: string, link: string): string => {
      if (!isRelative(link) || link.startsWith('#')) return all;
      const [path = '', anchor = ''] = splitAnchor(posix.join(posix.dirname(source), link));
      if (/^docs\/.+\.(svg|yml)$/.test(path)) attachments.add(path);
      const inside = attachments.has(path)
        ? path
        : (places.get(path) ?? pathInPackage(folder, path, shipped));
      if (inside !== null) {
        const relative = posix.relative(posix.dirname(place), inside);
        return `[${label}](${relative}${anchor})`;
      }
      const other = links.packageIn(path.replace(/(^|\/)(README\.md)?$/, ''));
      if (other !== null) return `[${label}](https://www.npmjs.com/package/${other})`;
      if (links.web !== null) return `[${label}](${links.web}${path}${anchor})`;
      return source === readme && PAGE_PATTERN.test(path)
        ? `${label} (\`${path}\` in the repository)`
        : label;
    };
    // Remove the markers that say how an example is tested, and the screenshots, which do not ship.
    const shown = text.replace(/^```ts (run|of \S+)$/gm, '```ts').replace(/^!\[.*\]\(\S+\.png\)\n+/gm, '');
    return [[place, editOutsideCode(shown, (prose) => prose.replace(LINK, relink))]];
  });
  return new Map([...packed, ...[...attachments].map((path) => [path, links.read(path) ?? ''] as const)]);
}

const PAGE_PATTERN = /^docs\/.+\.md$/;
const INDEXES = ['docs/README.md', 'docs/api/README.md'];
const LINK = /\[((?:[^[\]]|\[[^\]]*\])*)\]\(([^()\s]+)\)/g;

/** Returns the indexes, and the pages that they list. */
function wholeManual(links: Links): string[] {
  const listed = INDEXES.flatMap((index) => linkTargets(links.read(index) ?? '', posix.dirname(index)));
  return [...INDEXES, ...listed.filter((path) => PAGE_PATTERN.test(path))];
}

/** Returns the repository paths that a document links to. */
function linkTargets(text: string, folder: string): string[] {
  const targets: string[] = [];
  editOutsideCode(text, (prose) => {
    for (const [, , link = ''] of prose.matchAll(LINK)) {
      if (isRelative(link)) targets.push(splitAnchor(posix.join(folder, link))[0] ?? '');
    }
    return prose;
  });
  return [...new Set(targets)];
}

/** Returns a file's path within a package, or null if the file is not published with that package. */
function pathInPackage(folder: string, path: string, shipped: (path: string) => boolean): string | null {
  const inside = path.startsWith(`${folder}/`) ? path.slice(folder.length + 1) : null;
  return inside !== null && shipped(inside) ? inside : null;
}

function isRelative(link: string): boolean {
  return !/^[a-z][a-z+.-]*:/i.test(link);
}

function splitAnchor(link: string): readonly string[] {
  const at = link.indexOf('#');
  return at === -1 ? [link] : [link.slice(0, at), link.slice(at)];
}

/** Applies a change to the text outside code fences. */
function editOutsideCode(text: string, change: (prose: string) => string): string {
  return text
    .split(/^(```[\s\S]*?^```$)/m)
    .map((part, i) => (i % 2 === 0 ? change(part) : part))
    .join('');
}
