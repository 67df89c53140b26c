import {
  type AnyStateMachine,
  type ChunkName,
  type Cursor,
  type Entry,
  EntryKind,
  type Index,
  joinFrames,
  type PeerId,
  SmaltiError,
  type SyncContext,
  type SyncProviderContext,
  type SyncSessionContext,
  type Term,
} from '@smalti/core';
import type { Framer } from '@smalti/core/internal';

/** The code of an error that is thrown or passed to a callback, or the error's name if it has no code. */
export type Refusal = 'SYNC_REFUSED' | 'PLUGIN_MISMATCH' | 'TypeError' | 'RangeError';
type ErrorListener = (error: unknown) => void;

/** A request from a sync strategy that the host must refuse. */
export interface Attempt<Context> {
  readonly what: string;
  /** The acceptable errors, thrown or passed to a callback. Null in the list means that the request is sometimes valid. */
  readonly refused: readonly (Refusal | null)[];
  /** Whether the attempt applies now. Default: always. */
  readonly when?: (cx: Context) => boolean;
  /** If true, an error that is not thrown is passed to a callback. Default false. */
  readonly later?: boolean;
  readonly make: (cx: Context, reported: ErrorListener, forger: Framer) => unknown;
}

type Any = SyncContext<AnyStateMachine, unknown>;
type OfSession = SyncSessionContext<AnyStateMachine, unknown>;
type OfProvider = SyncProviderContext<AnyStateMachine, unknown>;

/** Casts an argument that a type-checked program could never pass. */
const never = (value: unknown): never => value as never;
const nobody = (): void => {};
const keepsCheckpoints = ({ snapshots }: Any): boolean => snapshots !== null;
const hasLog = ({ log }: Any): boolean => log.available !== null;
const REFUSED = ['SYNC_REFUSED'] as const;
const NO_CHUNK = '0'.repeat(64) as ChunkName;
/** Repeats an action, to exceed any context's limit on concurrent requests. */
const times = (count: number, act: () => unknown): void => {
  for (let i = 0; i < count; i++) act();
};

/** Adds and removes abort listeners on the signal in every possible way, including invalid listeners and ones that throw. */
async function listen(signal: AbortSignal): Promise<void> {
  const cannot = (): void => {
    throw new Error('planted');
  };
  signal.addEventListener('abort', cannot);
  signal.addEventListener('abort', cannot);
  signal.addEventListener('abort', { handleEvent: cannot });
  signal.addEventListener('abort', never(null));
  signal.addEventListener('abort', nobody);
  signal.removeEventListener('abort', nobody);
  signal.removeEventListener('abort', listen as never);
  signal.removeEventListener('abort', never(null));
}

/** The tag that marks background work started by these attempts, so that its result is not passed to the real strategy. */
export const OWN_WORK = 'unruly';

/** A message that the codec of a misbehaving sync strategy fails to encode. */
export const UNENCODABLE = { type: 'unspeakable' };
/** A message that the codec encodes to a given number of bytes. */
export interface Endless {
  readonly type: 'endless';
  readonly bytes: number;
}

/** The forbidden requests that can be tried on every kind of sync context. */
export const OF_ALL: readonly Attempt<Any>[] = [
  {
    what: 'entries backwards',
    refused: ['RangeError'],
    make: ({ log }) => log.read(never(5), never(3), 1, nobody),
  },
  {
    what: 'entries for nobody',
    refused: ['RangeError'],
    make: ({ log }) => log.read(never(1), never(1), 1, never(null)),
  },
  {
    what: 'too many reads',
    when: hasLog,
    refused: REFUSED,
    make: ({ log }) => {
      const { index } = log.last;
      times(65, () => log.read(index, index, 0, nobody));
    },
  },
  { what: 'work that is none', refused: ['TypeError'], make: (cx) => cx.start(never('work'), OWN_WORK) },
  {
    what: 'too much work at once',
    refused: REFUSED,
    make: (cx) => times(65, () => cx.start(async () => nobody(), OWN_WORK)),
  },
  {
    what: 'work that fails',
    refused: [null, 'SYNC_REFUSED'],
    make: (cx) => cx.start(() => Promise.reject(new Error('planted')), OWN_WORK),
  },
  {
    what: 'work that listens, and cannot bear its end',
    refused: [null, 'SYNC_REFUSED'],
    make: (cx) => cx.start(listen, OWN_WORK),
  },
  { what: 'to be woken before now', refused: ['RangeError'], make: (cx) => cx.wakeAfter(-1) },
  { what: 'a message for nobody', refused: [null], make: (cx) => cx.sendTo('nobody' as PeerId, UNENCODABLE) },
  {
    what: 'a message without bytes',
    refused: [null, 'PLUGIN_MISMATCH'],
    make: (cx) => void cx.broadcast(UNENCODABLE),
  },
  {
    what: 'a message that is too long',
    refused: [null, 'RangeError'],
    make: (cx) => void cx.broadcast({ type: 'endless', bytes: cx.maxMessageBytes + 1 } satisfies Endless),
  },
  {
    what: 'a chunk for nobody',
    when: keepsCheckpoints,
    refused: ['TypeError'],
    make: ({ snapshots }) => snapshots?.get(NO_CHUNK, never(null)),
  },
  {
    what: 'a chunk without a name',
    when: keepsCheckpoints,
    refused: ['RangeError'],
    make: ({ snapshots }) => snapshots?.has(never('a chunk')),
  },
  {
    what: 'too many chunks',
    when: keepsCheckpoints,
    refused: REFUSED,
    make: ({ snapshots }) => times(257, () => snapshots?.get(NO_CHUNK, nobody)),
  },
  {
    what: 'a lease without an end',
    when: keepsCheckpoints,
    refused: ['RangeError'],
    make: ({ snapshots }) => snapshots?.lease(null, Number.NaN),
  },
  {
    what: 'a lease that is forgotten',
    when: keepsCheckpoints,
    refused: [null, 'SYNC_REFUSED'],
    make: ({ snapshots, clock }) => snapshots?.lease(null, clock.now() + 10),
  },
  {
    what: 'too many leases',
    when: keepsCheckpoints,
    refused: REFUSED,
    make: ({ snapshots, clock }) => {
      const leases: ({ release(): void } | undefined)[] = [];
      try {
        return times(17, () => leases.push(snapshots?.lease(null, clock.now() + 1_000)));
      } finally {
        for (const lease of leases) lease?.release();
      }
    },
  },
];

/** Forges an entry of this cluster with a valid checksum. */
function forged(forger: Framer, index: number, term: number, bytes = 8): Entry {
  const draft = { kind: EntryKind.command, payload: new Uint8Array(bytes) };
  return forger.seal([draft], index as Index, Math.max(1, term) as Term, 0)[0] as Entry;
}

/** Concatenates the entries' frames into a new buffer. */
function framesOf(...entries: readonly Entry[]): Uint8Array {
  return joinFrames(entries).slice();
}

function at(index: number, term: number): Cursor {
  return { index: index as Index, term: term as Term };
}

/** An attempt to append verified entries whose bytes were modified after verification. */
function changed(
  what: string,
  write: (frames: Uint8Array, forger: Framer, position: Cursor) => void,
): Attempt<OfSession> {
  return {
    what,
    // Require a gap after the verified entries, because the host would accept a forged entry that directly follows them.
    when: ({ position, verified }) => position.index > verified.index + 2,
    refused: REFUSED,
    later: true,
    make: (cx, reported, forger) => {
      const { position } = cx;
      const { index, term } = position;
      const frames = framesOf(forged(forger, index - 1, term), forged(forger, index, term));
      const entries = cx.verify(frames);
      write(frames, forger, at(index - 1, term));
      return cx.append(entries, reported);
    },
  };
}

/** Additional forbidden requests for sync sessions. None may change the log, the state or the commit index. */
export const OF_SESSIONS: readonly Attempt<OfSession>[] = [
  { what: 'frames that are no bytes', refused: REFUSED, make: (cx) => cx.verify(never('frames')) },
  { what: 'a piece of a frame', refused: REFUSED, make: (cx) => cx.verify(new Uint8Array(7)) },
  {
    what: 'entries with a gap',
    refused: REFUSED,
    make: (cx, _, forger) => {
      const { index, term } = cx.position;
      return cx.verify(framesOf(forged(forger, index, term), forged(forger, index + 2, term)));
    },
  },
  {
    what: 'entries whose terms go back',
    when: ({ position }) => position.term > 1,
    refused: REFUSED,
    make: (cx, _, forger) => {
      const { index, term } = cx.position;
      return cx.verify(framesOf(forged(forger, index, term), forged(forger, index + 1, term - 1)));
    },
  },
  {
    what: 'an entry above the ceiling',
    refused: REFUSED,
    make: (cx, _, forger) => cx.verify(framesOf(forged(forger, cx.ceiling + 1, cx.position.term))),
  },
  {
    what: 'an entry of another term',
    refused: REFUSED,
    later: true,
    make: (cx, reported, forger) =>
      cx.append([forged(forger, cx.position.index, cx.position.term + 1)], reported),
  },
  { what: 'to append for nobody', refused: ['TypeError'], make: (cx) => cx.append([], never(undefined)) },
  {
    what: 'to append nothing',
    refused: REFUSED,
    later: true,
    make: (cx, reported) => cx.append([], reported),
  },
  {
    what: 'to append what is no list',
    refused: REFUSED,
    later: true,
    make: (cx, reported) => cx.append(never('entries'), reported),
  },
  {
    what: 'to append what is no entry',
    refused: REFUSED,
    later: true,
    make: (cx, reported) => cx.append([never({})], reported),
  },
  {
    what: 'to append too often',
    refused: REFUSED,
    make: (cx) => times(1_025, () => cx.append([], nobody)),
  },
  {
    what: 'to append what does not join',
    when: ({ position, verified }) => position.index > verified.index + 1,
    refused: REFUSED,
    later: true,
    make: (cx, reported, forger) => {
      const { index, term } = cx.position;
      return cx.append([forged(forger, index, term)], reported);
    },
  },
  changed('entries that were damaged since', (frames) => {
    frames[frames.length - 1] = (frames.at(-1) ?? 0) ^ 1;
  }),
  changed('entries that have changed places since', (frames) => {
    const half = frames.length / 2;
    const second = frames.slice(half);
    frames.copyWithin(half, 0, half);
    frames.set(second);
  }),
  changed('entries of which there are fewer since', (frames, forger, { index, term }) => {
    const { length } = forged(forger, index, term, 0).frame;
    frames.set(forged(forger, index, term, frames.length - length).frame);
  }),
  {
    what: 'to append what is there',
    when: ({ log, verified }) => log.available !== null && verified.index >= log.available.first,
    refused: [null, 'SYNC_REFUSED'],
    later: true,
    make: (cx, reported) => {
      const { index } = cx.verified;
      return cx.log.read(index, index, 0, (error, entries) => {
        if (error === null && entries !== null) cx.append(entries, reported);
      });
    },
  },
  {
    what: 'to commit above the ceiling',
    refused: REFUSED,
    make: (cx) => cx.setCommitted(at(cx.ceiling + 1, cx.position.term)),
  },
  {
    what: 'to commit what is not here',
    when: ({ verified, ceiling }) => verified.index < ceiling,
    refused: REFUSED,
    make: (cx) => cx.setCommitted(at(cx.verified.index + 1, cx.position.term)),
  },
  {
    what: 'to commit another entry than is here',
    refused: REFUSED,
    make: (cx) => cx.setCommitted(at(cx.verified.index, cx.verified.term + 1)),
  },
  {
    what: 'to commit what is no place',
    refused: REFUSED,
    make: (cx) => cx.setCommitted(never({ index: 'all' })),
  },
  {
    what: 'to commit what may not be on disk',
    refused: [null, 'SYNC_REFUSED'],
    make: (cx) => cx.setCommitted(cx.verified),
  },
  {
    what: 'to commit what was pruned',
    when: ({ log }) => log.base.index > 1,
    refused: [null, 'SYNC_REFUSED'],
    make: ({ log, setCommitted }) => setCommitted(at(log.base.index - 1, log.base.term)),
  },
  { what: 'to install for nobody', refused: ['TypeError'], make: (cx) => cx.install(never({}), never(null)) },
  {
    what: 'to install what is no checkpoint',
    refused: REFUSED,
    later: true,
    make: (cx, reported) => cx.install({ at: cx.position, root: 'a root' as ChunkName }, reported),
  },
  {
    what: 'to install from nowhere',
    refused: REFUSED,
    later: true,
    make: (cx, reported) => cx.install({ at: never(null), root: NO_CHUNK }, reported),
  },
  {
    what: 'to install what nobody has announced',
    refused: REFUSED,
    later: true,
    make: (cx, reported) => cx.install({ at: cx.position, root: NO_CHUNK }, reported),
  },
  {
    what: 'to install before the chunks are there, and twice',
    when: ({ anchor, snapshots }) => anchor !== null && snapshots?.has(anchor.root) === false,
    refused: [null, 'SYNC_REFUSED'],
    later: true,
    make: ({ anchor, install }, reported) => {
      install(never(anchor), reported);
      install(never(anchor), reported);
    },
  },
  {
    what: 'to put for nobody',
    when: keepsCheckpoints,
    refused: ['TypeError'],
    make: ({ snapshots }) => snapshots?.put(new Map(), never(null)),
  },
  {
    what: 'to put what are no bytes',
    when: keepsCheckpoints,
    refused: ['TypeError'],
    make: ({ snapshots }) => snapshots?.put(new Map([[NO_CHUNK, never('bytes')]]), nobody),
  },
  {
    what: 'to put too often',
    when: keepsCheckpoints,
    refused: REFUSED,
    make: ({ snapshots }) => times(65, () => snapshots?.put(new Map(), nobody)),
  },
  {
    what: 'to report what is no progress',
    refused: REFUSED,
    make: (cx) => cx.report(never({ phase: 'lost', bytesDone: -1, peers: 'all' })),
  },
];

const leads = (cx: OfProvider): boolean => cx.isLeader();

/** Additional forbidden requests for sync providers. */
export const OF_PROVIDERS: readonly Attempt<OfProvider>[] = [
  {
    what: 'to feed what are no bytes',
    when: leads,
    refused: ['TypeError'],
    make: (cx) => cx.feedCommand({ bytes: never('bytes') }),
  },
  {
    what: 'to feed too much',
    when: leads,
    refused: ['RangeError'],
    make: (cx) => cx.feedCommand({ bytes: new Uint8Array(64 * 1024 + 1) }),
  },
  {
    what: 'to feed what is no command',
    when: leads,
    refused: ['TypeError'],
    make: (cx) => cx.feedCommand({ command: never(null) }),
  },
  {
    what: 'to feed without leading',
    when: (cx) => !leads(cx) && cx.leader() !== cx.localId,
    refused: [null],
    make: (cx) => cx.feedCommand({ bytes: new Uint8Array(1) }),
  },
];

/** Returns the code or name of the error with which the host refused a forbidden request. */
export function refusalOf(error: unknown): string | null {
  if (error === null) return null;
  if (error instanceof SmaltiError) return error.code;
  return error instanceof Error ? error.name : typeof error;
}
