const GENERATED_SECTION = /(<!-- generated: ([a-z-]+) -->\n)[\s\S]*?(<!-- end of \2 -->)/g;

/**
 * Fills a page's generated sections and leaves the surrounding text unchanged.
 *
 * @throws Error if a section has an unknown name.
 */
export function fillPage(page: string, generated: Readonly<Record<string, () => string>>): string {
  return page.replaceAll(GENERATED_SECTION, (_, begin: string, name: string, end: string) => {
    const make = generated[name];
    if (make === undefined) throw new Error(`no generator for ${name}`);
    return `${begin}\n${make()}\n\n${end}`;
  });
}

/** Returns the names of a page's generated sections. */
export function sectionNames(page: string): readonly string[] {
  return [...page.matchAll(/<!-- generated: ([a-z-]+) -->/g)].map(([, name = '']) => name);
}
