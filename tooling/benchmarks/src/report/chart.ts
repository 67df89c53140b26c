import type { Result } from './result.ts';
import { valueText } from './table.ts';

const WIDTH = 860;
const LABEL_WIDTH = 210;
const MAX_BAR_WIDTH = 470;
const BAR_HEIGHT = 16;
const GAP = 4;

const STYLE = `
  text { font: 12px system-ui, sans-serif; fill: #1f2328 }
  .title { font-weight: 600 }
  .quiet { fill: #656d76 }
  .first { fill: #0f766e }
  .other { fill: #a8b3bd }
  @media (prefers-color-scheme: dark) {
    text { fill: #e6edf3 }
    .quiet { fill: #9198a1 }
    .first { fill: #2dd4bf }
    .other { fill: #59636e }
  }`;

function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;');
}

/**
 * Draws one bar chart for each test case (line) of each benchmark that compares speeds. A bar's length is the
 * system's speed relative to the fastest system in that test case.
 */
export function chart(all: readonly Result[]): string {
  const results = all.filter(
    ({ lines, isPaced, showsBest }) =>
      !isPaced && !showsBest && lines.some(({ systems }) => systems.length > 1),
  );
  const parts: string[] = [];
  let y = 8;
  const text = (x: number, content: string, kind = ''): void => {
    parts.push(
      `<text x="${x}" y="${y + 12}"${kind === '' ? '' : ` class="${kind}"`}>${escapeXml(content)}</text>`,
    );
  };
  text(8, 'Longer bars are faster. Each group is scaled to its fastest system.', 'quiet');
  y += BAR_HEIGHT + 2 * GAP;
  for (const { title, unit, lines } of results) {
    text(8, title, 'title');
    y += BAR_HEIGHT + GAP;
    for (const { line, systems } of lines) {
      // Speeds are relative to the first system, whose own ratio is 1.
      const fastest = Math.max(...systems.map(({ firstIs }) => 1 / firstIs));
      text(8, line, 'quiet');
      y += BAR_HEIGHT;
      for (const [i, { name, value, firstIs }] of systems.entries()) {
        const length = Math.max(1, Math.round(MAX_BAR_WIDTH / firstIs / fastest));
        text(16, name);
        parts.push(
          `<rect x="${LABEL_WIDTH}" y="${y + 2}" width="${length}" height="${BAR_HEIGHT - 4}" class="${i === 0 ? 'first' : 'other'}"/>`,
        );
        text(LABEL_WIDTH + length + 6, `${valueText(value, unit)}${unit === 'ms' ? '' : ' a second'}`);
        y += BAR_HEIGHT;
      }
      y += GAP;
    }
    y += 2 * GAP;
  }
  const size = `width="${WIDTH}" height="${y}" viewBox="0 0 ${WIDTH} ${y}"`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" ${size} role="img" aria-label="Speed relative to the fastest system">`,
    `<style>${STYLE}\n</style>`,
    ...parts,
    '</svg>\n',
  ].join('\n');
}
