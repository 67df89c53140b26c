import { posix } from 'node:path';

/** Where links of documents can lead on the site. */
export interface Places {
  /** The name of the published package in that folder, or null. */
  packageIn(folder: string): string | null;
  /** Whether that file is on the site: another page, or a picture. Paths are from the root of the repository. */
  isThere(path: string): boolean;
}

const LINK = /(!?)\[((?:[^[\]]|\[[^\]]*\])*)\]\(([^()\s]+)\)/g;

/**
 * A document as a page of the site: its heading is the title as well, and links to packages lead to their reference. What is not on the
 * site stays as text.
 */
export function sitePage(path: string, text: string, places: Places): string {
  const [, title = path] = /^# (.+)$/m.exec(text) ?? [];
  const relink = (all: string, picture: string, label: string, link: string): string => {
    if (picture !== '' || /^([a-z][a-z+.-]*:|#)/i.test(link)) return all;
    const target = posix.join(posix.dirname(path), link.replace(/#.*/, ''));
    if (places.isThere(target)) return all;
    const name = places.packageIn(target.replace(/\/README\.md$/, ''));
    return name === null ? label : `{@link "${name}"! | ${label.replaceAll('`', '')}}`;
  };
  const body = text
    .replaceAll(/^<!-- .* -->\n+/gm, '')
    .split(/^( *```[\s\S]*?^ *```$)/m)
    .map((part, i) =>
      i % 2 === 0 ? part.replace(LINK, relink) : part.replace(/^( *```ts) (run|of \S+)$/m, '$1'),
    );
  return `---\ntitle: ${JSON.stringify(title)}\n---\n\n${body.join('')}`;
}
