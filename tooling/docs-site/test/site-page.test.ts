import { expect, it } from 'vitest';
import { type LinkTargets, toSitePage } from '../src/site-page.ts';

const places: LinkTargets = {
  apiPageOf: (folder) => (folder === 'packages/core' ? 'docs/api/core.md' : null),
  exists: (path) => path === 'docs/words.md',
};

it('a document becomes a page whose links lead to other pages and to the reference', () => {
  const text = `# Manual

[a node](words.md#node), [\`core\`](../packages/core), [a tool](../tooling/x.ts), [there](https://example.com)
<!-- generated: x -->

\`\`\`ts run
[code](../x)
\`\`\`
`;
  expect(toSitePage('docs/manual.md', text, places)).toBe(`---
title: "Manual"
---

# Manual

[a node](words.md#node), [\`core\`](api/core.md), a tool, [there](https://example.com)
\`\`\`ts
[code](../x)
\`\`\`
`);
});

it('a section names its pages, and a heading loses its inline code', () => {
  expect(toSitePage('docs/start.md', '# Start\n## On `close`', places, ['docs/start/manual.md'])).toBe(
    '---\ntitle: "Start"\nchildren: ["start/manual.md"]\n---\n\n# Start\n## On close',
  );
});
