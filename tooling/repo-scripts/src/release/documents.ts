import { posix } from 'node:path';

/** Where links of packed documents can lead. */
export interface Links {
  /** The text of a file of this repository, by its path from the root; null if there is none. */
  read(path: string): string | null;
  /** The name of the published package in that folder, or null. */
  packageIn(folder: string): string | null;
  /** Where people read files of this repository, with a slash at the end; null if it has no address. */
  readonly web: string | null;
}

/**
 * The documents that a package brings along, by their paths in it: its README, and the guides that this mentions. Their links
 * lead to what is in the package, to the pages of other packages, and to the repository. What can be reached by none of these
 * stays as text.
 *
 * @param shipped whether a file is a part of the package, by its path in it.
 */
export function documentsOf(
  folder: string,
  shipped: (path: string) => boolean,
  links: Links,
): ReadonlyMap<string, string> {
  const readme = `${folder}/README.md`;
  const guides = targetsOf(links.read(readme) ?? '', folder).filter((path) => /^docs\/[^/]+\.md$/.test(path));
  const places = new Map([[readme, 'README.md'], ...guides.map((path) => [path, path] as const)]);

  const pictures = new Set<string>();
  const packed = [...places].flatMap(([source, place]): [string, string][] => {
    const text = links.read(source);
    if (text === null) return [];
    const relink = (all: string, label: string, link: string): string => {
      if (!isRelative(link) || link.startsWith('#')) return all;
      const [path = '', anchor = ''] = split(posix.join(posix.dirname(source), link));
      if (/^docs\/[^/]+\.svg$/.test(path)) pictures.add(path);
      const inside = pictures.has(path) ? path : (places.get(path) ?? insideOf(folder, path, shipped));
      if (inside !== null) {
        const relative = posix.relative(posix.dirname(place), inside);
        return `[${label}](${relative}${anchor})`;
      }
      const other = links.packageIn(path.replace(/(^|\/)(README\.md)?$/, ''));
      if (other !== null) return `[${label}](https://www.npmjs.com/package/${other})`;
      return links.web === null ? label : `[${label}](${links.web}${path}${anchor})`;
    };
    // How an example is tested is nothing to those who read it there.
    const shown = text.replace(/^```ts (run|of \S+)$/gm, '```ts');
    return [[place, outsideOfCode(shown, (prose) => prose.replace(LINK, relink))]];
  });
  return new Map([...packed, ...[...pictures].map((path) => [path, links.read(path) ?? ''] as const)]);
}

const LINK = /\[((?:[^[\]]|\[[^\]]*\])*)\]\(([^()\s]+)\)/g;

/** What a document links to, in this repository. */
function targetsOf(text: string, folder: string): string[] {
  const targets: string[] = [];
  outsideOfCode(text, (prose) => {
    for (const [, , link = ''] of prose.matchAll(LINK)) {
      if (isRelative(link)) targets.push(split(posix.join(folder, link))[0] ?? '');
    }
    return prose;
  });
  return [...new Set(targets)];
}

/** The path in a package of a file that is a part of it. */
function insideOf(folder: string, path: string, shipped: (path: string) => boolean): string | null {
  const inside = path.startsWith(`${folder}/`) ? path.slice(folder.length + 1) : null;
  return inside !== null && shipped(inside) ? inside : null;
}

function isRelative(link: string): boolean {
  return !/^[a-z][a-z+.-]*:/i.test(link);
}

function split(link: string): readonly string[] {
  const at = link.indexOf('#');
  return at === -1 ? [link] : [link.slice(0, at), link.slice(at)];
}

/** Changes what is not within a fence. */
function outsideOfCode(text: string, change: (prose: string) => string): string {
  return text
    .split(/^(```[\s\S]*?^```$)/m)
    .map((part, i) => (i % 2 === 0 ? change(part) : part))
    .join('');
}
