import { posix } from 'node:path';

/** The possible link targets on the site. */
export interface LinkTargets {
  /** The path of the API page for the package in `folder`, or null. */
  apiPageOf(folder: string): string | null;
  /** Returns whether a page or image is on the site. Paths are relative to the repository root. */
  exists(path: string): boolean;
}

const LINK = /(!?)\[((?:[^[\]]|\[[^\]]*\])*)\]\(([^()\s]+)\)/g;

/**
 * Converts a document to a site page. Its heading becomes the title, and links to packages point to their
 * reference. Links to anything not on the site become plain text.
 *
 * @param children the pages that the navigation shows below this one.
 */
export function toSitePage(
  path: string,
  text: string,
  places: LinkTargets,
  children: readonly string[] = [],
): string {
  const [, title = path] = /^# (.+)$/m.exec(text) ?? [];
  const relink = (all: string, picture: string, label: string, link: string): string => {
    if (picture !== '' || /^([a-z][a-z+.-]*:|#)/i.test(link)) return all;
    const target = posix.join(posix.dirname(path), link.replace(/#.*/, ''));
    if (places.exists(target)) return all;
    const page = places.apiPageOf(target.replace(/\/README\.md$/, ''));
    return page === null ? label : `[${label}](${posix.relative(posix.dirname(path), page)})`;
  };
  const body = text
    .replaceAll(/^<!-- .* -->\n+/gm, '')
    .split(/^( *```[\s\S]*?^ *```$)/m)
    .map((part, i) =>
      i % 2 === 0
        ? withPlainHeadings(part).replace(LINK, relink)
        : part.replace(/^( *```ts) (run|of \S+)$/m, '$1'),
    );
  const relative = children.map((child) => posix.relative(posix.dirname(path), child));
  const nested = children.length === 0 ? '' : `children: ${JSON.stringify(relative)}\n`;
  return `---\ntitle: ${JSON.stringify(title)}\n${nested}---\n\n${body.join('')}`;
}

/** The site's generator leaves inline code out of a heading's anchor, which would break the links to it. */
function withPlainHeadings(prose: string): string {
  return prose.replaceAll(/^#+ .*$/gm, (heading) => heading.replaceAll('`', ''));
}
