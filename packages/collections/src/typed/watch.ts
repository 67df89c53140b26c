import { checkOptions, type OptionNames } from '@smalti/core';
import type { Change } from '@smalti/keyspace';
import type { CallOptions, KeyspaceClient } from './keyspace-client.ts';
import type { StoredKey } from './stored-key.ts';

/** From where on, and for how long, somebody watches. */
export interface WatchOptions extends Pick<CallOptions, 'signal'> {
  /**
   * All that came after that place, which whatever was told or written has as `at`; with 0 it begins with all that is there. Default:
   * what comes from now on.
   */
  readonly from?: number;
}

const WATCH_OPTIONS: OptionNames<WatchOptions> = { signal: true, from: true };

/** Nothing is there any more. */
export interface Cleared {
  readonly type: 'clear';
  readonly at: number;
}

/**
 * All that is there, at once: where the reader was so slow that what came in between is not known any more, and where all of it was
 * replaced.
 */
export interface Lagged<State> {
  readonly type: 'lagged';
  readonly at: number;
  readonly state: State;
}

/** How a collection tells of itself. */
export interface Telling<State, Told> {
  /** What is at its key. */
  readonly type: Exclude<Change['type'], null>;
  /** What it reads values with. */
  readonly codec: object;
  /** What is told of a change of that type. */
  readonly change: (change: Change) => Told;
  /** All that this process has; undefined if nothing of that type is there. */
  readonly state: () => State | undefined;
  /** One change stands for all that have come by then. Default false. */
  readonly merges?: boolean;
}

/**
 * Tells what happens to a collection, in order, as this process applies it. Who watches holds a place and nothing else, however slow
 * it is. Ends with the signal, and with the group.
 */
export function watch<State, Told extends object>(
  stored: StoredKey,
  telling: Telling<State, Told>,
  options: WatchOptions = {},
): AsyncIterableIterator<Told | Cleared | Lagged<State>> {
  checkOptions(stored.where, options, WATCH_OPTIONS);
  if (options.from !== undefined) stored.whole('from', options.from, 0);
  // What comes from now on, also before anybody asks for it.
  return tell(stored, telling, stored.client.changes.place, options);
}

async function* tell<State, Told extends object>(
  { client, key }: StoredKey,
  telling: Telling<State, Told>,
  begun: number,
  { from, signal }: WatchOptions,
): AsyncGenerator<Told | Cleared | Lagged<State>, void, void> {
  const { changes } = client;
  let wake = (): void => {};
  const ring = (): void => wake();
  const leave = changes.follow(key, ring);
  const ends = signal === undefined ? [client.ended] : [client.ended, signal];
  for (const each of ends) each.addEventListener('abort', ring);
  try {
    let place = changes.keepsAllAfter(begun) ? begun : null;
    if (from !== undefined) place = await placeAfter(from, client, signal);
    while (!ends.some(({ aborted }) => aborted)) {
      const change = place === null ? 'lost' : changes.next(key, place, telling.merges);
      if (change === null) {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      } else if (change !== 'lost' && change.type === telling.type) {
        place = change.place;
        yield once(change, telling, () => telling.change(change));
      } else if (change === 'lost' || change.member === null) {
        place = changes.place;
        yield once(changes.stateOf(key), telling, () => wholeOf(telling, client.applied()));
      } else {
        // Something else has come to be at that key.
        place = change.place;
      }
    }
  } finally {
    for (const each of ends) each.removeEventListener('abort', ring);
    leave();
  }
}

/** Where that is in the changes, once this process has it; null if not all is known any more that came later. */
async function placeAfter(
  from: number,
  client: KeyspaceClient,
  signal: AbortSignal | undefined,
): Promise<number | null> {
  // If it never will, all is over, and whoever watches is told that.
  await client.reaches(from, signal === undefined ? {} : { signal }).catch(() => {});
  return client.changes.placeAfter(from);
}

function wholeOf<State, Told>({ state }: Telling<State, Told>, at: number): Cleared | Lagged<State> {
  const found = state();
  return found === undefined ? { type: 'clear', at } : { type: 'lagged', at, state: found };
}

interface Made {
  readonly type: string;
  readonly codec: object;
  readonly what: WeakRef<object>;
}

const made = new WeakMap<object, Made>();

/** What was made of that for one who watches is there for all others who come to it at about the same time. */
function once<T extends object>(
  of: object,
  { type, codec }: Pick<Telling<never, never>, 'type' | 'codec'>,
  make: () => T,
): T {
  const known = made.get(of);
  const found = known?.type === type && known.codec === codec ? known.what.deref() : undefined;
  if (found !== undefined) return found as T;
  const what = make();
  made.set(of, { type, codec, what: new WeakRef(what) });
  return what;
}
