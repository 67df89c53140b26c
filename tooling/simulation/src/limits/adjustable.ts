import { INDEX_LIMITS, LIMITS } from './catalogue.ts';
import type { DrawnLimits, Limit, LimitValue } from './limit.ts';

/** A loaded constant and its setter. */
interface LoadedConstant {
  readonly original: LimitValue;
  readonly set: (value: LimitValue) => void;
}

/**
 * The global in which rewritten sources register their constants, since they cannot import from the
 * simulator.
 */
const REGISTRY_GLOBAL = 'smaltiLimits';

const ALL_LIMITS = { ...LIMITS, ...INDEX_LIMITS };

const SOURCE_PATH_PATTERN = /\/packages\/([^/]+)\/(?:src|dist)\/(?:.+\/)?([^/]+)\.[jt]s$/;

function constantsOf(limits: readonly Limit[]): readonly string[] {
  return limits.flatMap(({ name, shares = {} }) => [name, ...Object.keys(shares)]);
}

/**
 * Rewrites a product source, or its built output, so that its limits can be set. Lines and columns are
 * preserved.
 */
export function makeAdjustable(url: string, code: string): string {
  const [, of = '', name = ''] = SOURCE_PATH_PATTERN.exec(url) ?? [];
  const file = `${of}/${name}`;
  const limits = ALL_LIMITS[file];
  if (limits === undefined) return code;
  let changed = code;
  const reported: string[] = [];
  for (const constant of constantsOf(limits)) {
    const pieces = changed.split(new RegExp(`^((?:export )?)const (?=${constant}\\b)`, 'm'));
    // The constant is missing, so this is a different source file with the same name.
    if (pieces.length === 1) continue;
    changed = `${pieces[0]}${pieces[1]}let   ${pieces[2]}`;
    const set = `(value) => { ${constant} = value; }`;
    reported.push(`.set('${file}:${constant}', { original: ${constant}, set: ${set} })`);
  }
  if (reported.length === 0) return code;
  return `${changed}\n(globalThis.${REGISTRY_GLOBAL} ??= new Map())${reported.join('')};\n`;
}

/** Returns the catalogued limits that were not found in any source, because they were renamed or moved. */
export function findMissingLimits(): readonly string[] {
  const places = loadedConstants();
  return Object.entries(ALL_LIMITS).flatMap(([file, limits]) =>
    constantsOf(limits).flatMap((name) => (places.has(`${file}:${name}`) ? [] : [`${file}:${name}`])),
  );
}

/**
 * Sets these limits and resets all others to their defaults. This affects the whole process, so all nodes of
 * a run have the same limits.
 *
 * @throws Error if a limit is unknown, or if limits are not adjustable in this process.
 */
export function setLimits(drawn: DrawnLimits): void {
  const places = loadedConstants();
  const wanted = new Map(Object.entries(drawn));
  if (wanted.size > 0 && places.size === 0)
    throw new Error('limits can be set only where limits/load.ts was loaded before the packages');
  for (const [file, limits] of Object.entries(ALL_LIMITS)) {
    for (const { name, shares = {} } of limits) {
      const value = wanted.get(`${file}:${name}`);
      wanted.delete(`${file}:${name}`);
      for (const [constant, share] of Object.entries({ [name]: 1, ...shares })) {
        const place = places.get(`${file}:${constant}`);
        place?.set(typeof value === 'number' ? value * share : (value ?? place.original));
      }
    }
  }
  const [unknown] = wanted.keys();
  if (unknown !== undefined) throw new Error(`${unknown} is not a limit: see limits/catalogue.ts`);
}

function loadedConstants(): ReadonlyMap<string, LoadedConstant> {
  return (
    (globalThis as { readonly [REGISTRY_GLOBAL]?: ReadonlyMap<string, LoadedConstant> })[REGISTRY_GLOBAL] ??
    new Map()
  );
}
