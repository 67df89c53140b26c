/** Checks that the links of documents lead to files that are there, and to headings that they have. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import type { SourceFile, Violation } from './repository.ts';

const LINK = /\[(?:[^[\]]|\[[^\]]*\])*\]\(([^()\s]+)\)/g;
const HEADING = /^#{1,6} +(.+?)\s*$/gm;

/** What documents may link to. */
export interface Target {
  /** The text that a link to this path shows: of a file, or of the README of a folder. Null if there is no such path. */
  textAt(path: string): string | null;
}

/** The files of a repository, with their folders. */
export function targetsIn(root: string): Target {
  return {
    textAt(path) {
      const place = join(root, path);
      if (!existsSync(place)) return null;
      const file = statSync(place).isDirectory() ? join(place, 'README.md') : place;
      return existsSync(file) && file.endsWith('.md') ? readFileSync(file, 'utf8') : '';
    },
  };
}

export function checkLinks({ path, text }: SourceFile, target: Target): Violation[] {
  const prose = withoutCode(text);
  return [...prose.matchAll(LINK)].flatMap(({ 1: link = '', index }) => {
    if (/^[a-z][a-z+.-]*:/i.test(link)) return [];
    const [to = '', anchor] = link.split('#');
    const at = to === '' ? path : posix.join(posix.dirname(path), to);
    const shown = to === '' ? text : target.textAt(at);
    const line = prose.slice(0, index).split('\n').length;
    if (shown === null) return [{ path, line, message: `links to ${at}, which is not there` }];
    if (anchor === undefined || anchorsOf(shown).has(anchor)) return [];
    return [{ path, line, message: `links to #${anchor}, and ${at} has no such heading` }];
  });
}

/** What the headings of a document can be linked by, as GitHub and others make it of their text. */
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

/** Blocks of code become empty lines, so that lines keep their numbers. */
function withoutCode(text: string): string {
  return text.replaceAll(/^( *)(```+)[\s\S]*?^\1\2 *$/gm, (block) => block.replaceAll(/[^\n]/g, ''));
}
