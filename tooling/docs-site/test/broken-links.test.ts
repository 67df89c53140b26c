import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { brokenLinks } from '../src/broken-links.ts';

it('broken links and external resources are found', () => {
  const site = mkdtempSync(join(tmpdir(), 'smalti-site-'));
  try {
    mkdirSync(join(site, 'docs'));
    writeFileSync(
      join(site, 'index.html'),
      '<h1 id="top">A</h1><a href="docs/a.html#here">a</a><a href="#gone">b</a>',
    );
    writeFileSync(
      join(site, 'docs/a.html'),
      '<p id="here"><a href="../index.html#top">c</a><a href="b.html">d</a><a href="https://example.com">e</a>' +
        '<script src="https://example.com/x.js"></script>',
    );
    expect(brokenLinks(site).toSorted()).toEqual([
      'docs/a.html: b.html',
      'docs/a.html: loads https://example.com/x.js',
      'index.html: #gone',
    ]);
  } finally {
    rmSync(site, { recursive: true });
  }
});
