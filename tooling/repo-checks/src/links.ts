/** Checks that links in documents point to existing files and headings. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import type { SourceFile, Violation } from './repository.ts';

const LINK = /\[(?:[^[\]]|\[[^\]]*\])*\]\(([^()\s]+)\)/g;
const HEADING = /^#{1,6} +(.+?)\s*$/gm;

/** The possible targets of links. */
export interface LinkTargets {
  /**
   * Returns the text of the file, or of the folder's README, at this path. Returns null if the path does not
   * exist.
   */
  textAt(path: string): string | null;
}

/** The files of a repository, with their folders. */
export function targetsIn(root: string): LinkTargets {
  return {
    textAt(path) {
      const place = join(root, path);
      if (!existsSync(place)) return null;
      const file = statSync(place).isDirectory() ? join(place, 'README.md') : place;
      return existsSync(file) && file.endsWith('.md') ? readFileSync(file, 'utf8') : '';
    },
  };
}

export function checkLinks({ path, text }: SourceFile, target: LinkTargets): Violation[] {
  const prose = withoutCode(text);
  // An API page has hundreds of links to the same few pages.
  const anchorsByPath = new Map<string, ReadonlySet<string> | null>([[path, anchorsOf(text)]]);
  return [...prose.matchAll(LINK)].flatMap(({ 1: link = '', index }) => {
    if (/^[a-z][a-z+.-]*:/i.test(link)) return [];
    const [to = '', anchor] = link.split('#');
    const at = to === '' ? path : posix.join(posix.dirname(path), to);
    if (!anchorsByPath.has(at)) {
      const shown = target.textAt(at);
      anchorsByPath.set(at, shown === null ? null : anchorsOf(shown));
    }
    const anchors = anchorsByPath.get(at);
    if (anchors && (anchor === undefined || anchors.has(anchor))) return [];
    const message = anchors
      ? `links to #${anchor}, but ${at} has no such heading`
      : `links to ${at}, which does not exist`;
    return [{ path, line: prose.slice(0, index).split('\n').length, message }];
  });
}

/** Returns the anchors of a document's headings, derived as GitHub does. */
export function anchorsOf(text: string): ReadonlySet<string> {
  const anchors = new Set<string>();
  for (const [, heading = ''] of withoutCode(text).matchAll(HEADING)) {
    const plain = heading.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1').toLowerCase();
    const anchor = plain.replaceAll(/[^\p{L}\p{N}\s_-]/gu, '').replaceAll(' ', '-');
    let unique = anchor;
    for (let i = 1; anchors.has(unique); i++) unique = `${anchor}-${i}`;
    anchors.add(unique);
  }
  return anchors;
}

/** Replaces code blocks with empty lines, which preserves line numbers. */
export function withoutCode(text: string): string {
  return text.replaceAll(/^( *)(```+)[\s\S]*?^\1\2 *$/gm, (block) => block.replaceAll(/[^\n]/g, ''));
}
