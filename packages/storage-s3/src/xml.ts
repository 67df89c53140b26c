/** Reads the flat XML documents of the S3 API. */

const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

/** Returns the raw content of each element with this name. */
export function findElements(xml: string, name: string): string[] {
  return xml
    .split(new RegExp(`<${name}(?:\\s[^<>]*)?>`))
    .slice(1)
    .flatMap((rest) => (rest.includes(`</${name}>`) ? [rest.slice(0, rest.indexOf(`</${name}>`))] : []));
}

/** Returns the text of the first element with this name. */
export function findText(xml: string, name: string): string | undefined {
  return findElements(xml, name)[0]?.replaceAll(
    /&(?:#(\d{1,6}|x[\da-f]{1,5})|(\w+));/gi,
    (all, code, entity) =>
      code === undefined ? (ENTITIES[entity] ?? all) : String.fromCodePoint(Number(`0${code}`)),
  );
}
