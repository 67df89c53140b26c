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
 * Returns the documents that ship with a package, by their paths in it: its README, the pages that it links
 * to, and the reference pages of those. The API pages with the package's exports ship too. The index brings
 * all pages. Links are rewritten to point into the package, to other packages' pages, or to the repository.
 * Any other link becomes plain text.
 *
 * @param shipped returns whether a path in the package is published.
 */
export function collectDocuments(
  folder: string,
  shipped: (path: string) => boolean,
  links: Links,
): ReadonlyMap<string, string> {
  const readme = `${folder}/README.md`;
  const linkedFrom = (page: string, pattern: RegExp): string[] =>
    linkTargets(links.read(page) ?? '', posix.dirname(page)).filter((path) => pattern.test(path));
  const guides = linkedFrom(readme, PAGE_PATTERN).flatMap((guide) => [
    guide,
    ...linkedFrom(guide, guide === 'docs/README.md' ? PAGE_PATTERN : REFERENCE_PAGE),
  ]);
  const name = links.packageIn(folder);
  const exported = new RegExp(`^\`import .*['\`]${name}['\`/]`, 'm');
  const apiPages = linkedFrom(API_INDEX, API_PAGE).filter(
    (page) => guides.includes(API_INDEX) || exported.test(links.read(page) ?? ''),
  );
  const places = new Map([
    [readme, 'README.md'],
    ...[...guides, ...apiPages].map((path) => [path, path] as const),
  ]);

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
      return links.web === null ? label : `[${label}](${links.web}${path}${anchor})`;
    };
    // Remove the markers that say how an example is tested, and the screenshots, which do not ship.
    const shown = text.replace(/^```ts (run|of \S+)$/gm, '```ts').replace(/^!\[.*\]\(\S+\.png\)\n+/gm, '');
    return [[place, editOutsideCode(shown, (prose) => prose.replace(LINK, relink))]];
  });
  return new Map([...packed, ...[...attachments].map((path) => [path, links.read(path) ?? ''] as const)]);
}

const PAGE_PATTERN = /^docs\/.+\.md$/;
/** Every API page links to the API index, which would bring all the others. */
const REFERENCE_PAGE = /^docs\/(api|reference)\/(?!README).+\.md$/;
const API_INDEX = 'docs/api/README.md';
const API_PAGE = /^docs\/api\/.+\.md$/;
const LINK = /\[((?:[^[\]]|\[[^\]]*\])*)\]\(([^()\s]+)\)/g;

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
