import { globSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

/** Lists a site's links to missing pages or anchors, and any resources loaded from other sites. */
export function brokenLinks(site: string): readonly string[] {
  const pages = new Map(
    globSync('**/*.html', { cwd: site }).map((path) => [
      path.replaceAll('\\', '/'),
      readFileSync(join(site, path), 'utf8'),
    ]),
  );
  const ids = new Map(
    [...pages].map(([path, html]) => [
      path,
      new Set([...html.matchAll(/ id="([^"]+)"/g)].map(([, id]) => id)),
    ]),
  );
  return [...pages].flatMap(([path, html]) => {
    const broken = new Set<string>();
    for (const [all, kind, link = ''] of html.matchAll(
      /<(a|link|script|img)\b[^>]*? (?:href|src)="([^"]+)"/g,
    )) {
      if (/^[a-z]+:/i.test(link)) {
        if (kind !== 'a') broken.add(`${path}: loads ${link}`);
        continue;
      }
      if (kind !== 'a' || all.includes('data-')) continue;
      const [to = '', anchor] = link.split('#');
      const target = to === '' ? path : posix.join(posix.dirname(path), decodeURI(to));
      const found = ids.get(target);
      if (found === undefined && !target.endsWith('.html')) continue;
      if (
        found === undefined ||
        (anchor !== undefined && anchor !== '' && !found.has(decodeURIComponent(anchor)))
      )
        broken.add(`${path}: ${link}`);
    }
    return [...broken];
  });
}
