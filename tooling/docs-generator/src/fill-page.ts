const BLOCK = /(<!-- generated: ([a-z-]+) -->\n)[\s\S]*?(<!-- end of \2 -->)/g;

/**
 * Puts what is generated in its places in a page. What people wrote around it stays.
 *
 * @throws Error if a place is for something that is not known.
 */
export function fillPage(page: string, generated: Readonly<Record<string, () => string>>): string {
  return page.replaceAll(BLOCK, (_, begin: string, name: string, end: string) => {
    const make = generated[name];
    if (make === undefined) throw new Error(`nothing is known to generate ${name} by`);
    return `${begin}\n${make()}\n\n${end}`;
  });
}

/** The names of what a page has places for. */
export function placesIn(page: string): readonly string[] {
  return [...page.matchAll(/<!-- generated: ([a-z-]+) -->/g)].map(([, name = '']) => name);
}
