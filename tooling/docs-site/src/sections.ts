import { API_FOLDER, PARTS } from './api/subjects.ts';

export const INDEX_PAGE = 'docs/README.md';

/**
 * A heading of the index, as a page of the site's navigation. All paths are relative to the repository root.
 */
export interface Section {
  readonly path: string;
  readonly text: string;
  /** The pages that the section lists, in its order. */
  readonly children: readonly string[];
}

/** The parts of the API reference, which the navigation shows below its index. */
export const API_SECTIONS: readonly Section[] = PARTS.map(({ title, introduction, subjects }) => ({
  path: `${API_FOLDER}/${title.toLowerCase().replaceAll(' ', '-')}.md`,
  text: [
    `# ${title}`,
    '',
    introduction,
    '',
    ...subjects.map((each) => `- [${each.title}](${each.file})`),
    '',
  ].join('\n'),
  children: subjects.map(({ file }) => `${API_FOLDER}/${file}`),
}));

export function parseSections(index: string): Section[] {
  return index
    .split(/^## /m)
    .slice(1)
    .map((text) => ({
      path: `docs/${text.slice(0, text.indexOf('\n')).toLowerCase()}.md`,
      text: `# ${text}`,
      children: [...text.matchAll(/\]\((\w[\w./-]*\.md)\)/g)].map(([, link]) => `docs/${link}`),
    }));
}
