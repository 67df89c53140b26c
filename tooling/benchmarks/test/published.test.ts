import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { PUBLISHED_ROWS } from '../src/report/page.ts';
import { PAGE_PATH, readPublishedResults, renderFiles } from '../src/report/publish.ts';

test('the tables, the page, its chart and the README show the recorded results', async () => {
  for (const [path, text] of renderFiles(readPublishedResults()))
    await expect(text).toMatchFileSnapshot(path);
});

test('each default benchmark has a recorded result', () => {
  const recorded = readPublishedResults().map(({ name }) => name);
  expect(PUBLISHED_ROWS.filter((name) => !recorded.includes(name))).toEqual([]);
});

test("the page's prose quotes no ratio, latency or rate that a new measurement could contradict", () => {
  // The last section has figures from outside results.jsonl, each with its command and its machine.
  const prose = readFileSync(PAGE_PATH, 'utf8')
    .replace(/<!-- measured by .*measured figures -->/s, '')
    .replace(/^## Other measurements$.*/ms, '');
  expect(prose.match(/\d\s*(×|%|[mµ]s\b)|\d\s+(\w+\s+)?(a|per)\s+second|(twice|times)\s+as\b/g)).toBeNull();
});
