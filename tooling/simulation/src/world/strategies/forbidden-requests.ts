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
export interface ForbiddenRequest<Context> {
  readonly what: string;
  /**
   * The acceptable errors, thrown or passed to a callback. Null in the list means that the request is
   * sometimes valid.
   */
  readonly expectedErrors: readonly (Refusal | null)[];
  /** Whether the attempt applies now. Default: always. */
  readonly when?: (cx: Context) => boolean;
  /** If true, an error that is not thrown is passed to a callback. Default false. */
  readonly isAsync?: boolean;
  readonly make: (cx: Context, reported: ErrorListener, forger: Framer) => unknown;
}

type AnyContext = SyncContext<AnyStateMachine, unknown>;
type SessionCx = SyncSessionContext<AnyStateMachine, unknown>;
type ProviderCx = SyncProviderContext<AnyStateMachine, unknown>;

/** Casts an argument that a type-checked program could never pass. */
const asNever = (value: unknown): never => value as never;
const noop = (): void => {};
const keepsCheckpoints = ({ snapshots }: AnyContext): boolean => snapshots !== null;
const hasLog = ({ log }: AnyContext): boolean => log.available !== null;
const REFUSED = ['SYNC_REFUSED'] as const;
const UNKNOWN_CHUNK = '0'.repeat(64) as ChunkName;
/** Repeats an action, to exceed any context's limit on concurrent requests. */
const repeat = (count: number, act: () => unknown): void => {
  for (let i = 0; i < count; i++) act();
};

/**
 * Adds and removes abort listeners on the signal in every possible way, including invalid listeners and ones
 * that throw.
 */
async function exerciseListeners(signal: AbortSignal): Promise<void> {
  const cannot = (): void => {
    throw new Error('planted');
  };
  signal.addEventListener('abort', cannot);
  signal.addEventListener('abort', cannot);
  signal.addEventListener('abort', { handleEvent: cannot });
  signal.addEventListener('abort', asNever(null));
  signal.addEventListener('abort', noop);
  signal.removeEventListener('abort', noop);
  signal.removeEventListener('abort', exerciseListeners as never);
  signal.removeEventListener('abort', asNever(null));
}

/**
 * The tag that marks background work started by these attempts, so that its result is not passed to the real
 * strategy.
 */
export const OWN_WORK_TAG = 'unruly';

/** A message that the codec of a misbehaving sync strategy fails to encode. */
export const UNENCODABLE = { type: 'unspeakable' };
/** A message that the codec encodes to a given number of bytes. */
export interface OversizedMessage {
  readonly type: 'endless';
  readonly bytes: number;
}

/** The forbidden requests that can be tried on every kind of sync context. */
export const ANY_CONTEXT_REQUESTS: readonly ForbiddenRequest<AnyContext>[] = [
  {
    what: 'entries backwards',
    expectedErrors: ['RangeError'],
    make: ({ log }) => log.read(asNever(5), asNever(3), 1, noop),
  },
  {
    what: 'entries for nobody',
    expectedErrors: ['RangeError'],
    make: ({ log }) => log.read(asNever(1), asNever(1), 1, asNever(null)),
  },
  {
    what: 'too many reads',
    when: hasLog,
    expectedErrors: REFUSED,
    make: ({ log }) => {
      const { index } = log.last;
      repeat(65, () => log.read(index, index, 0, noop));
    },
  },
  {
    what: 'work that is none',
    expectedErrors: ['TypeError'],
    make: (cx) => cx.start(asNever('work'), OWN_WORK_TAG),
  },
  {
    what: 'too much work at once',
    expectedErrors: REFUSED,
    make: (cx) => repeat(65, () => cx.start(async () => noop(), OWN_WORK_TAG)),
  },
  {
    what: 'work that fails',
    expectedErrors: [null, 'SYNC_REFUSED'],
    make: (cx) => cx.start(() => Promise.reject(new Error('planted')), OWN_WORK_TAG),
  },
  {
    what: 'work that listens, and cannot bear its end',
    expectedErrors: [null, 'SYNC_REFUSED'],
    make: (cx) => cx.start(exerciseListeners, OWN_WORK_TAG),
  },
  { what: 'to be woken before now', expectedErrors: ['RangeError'], make: (cx) => cx.wakeAfter(-1) },
  {
    what: 'a message for nobody',
    expectedErrors: [null],
    make: (cx) => cx.sendTo('nobody' as PeerId, UNENCODABLE),
  },
  {
    what: 'a message without bytes',
    expectedErrors: [null, 'PLUGIN_MISMATCH'],
    make: (cx) => void cx.broadcast(UNENCODABLE),
  },
  {
    what: 'a message that is too long',
    expectedErrors: [null, 'RangeError'],
    make: (cx) =>
      void cx.broadcast({ type: 'endless', bytes: cx.maxMessageBytes + 1 } satisfies OversizedMessage),
  },
  {
    what: 'a chunk for nobody',
    when: keepsCheckpoints,
    expectedErrors: ['TypeError'],
    make: ({ snapshots }) => snapshots?.get(UNKNOWN_CHUNK, asNever(null)),
  },
  {
    what: 'a chunk without a name',
    when: keepsCheckpoints,
    expectedErrors: ['RangeError'],
    make: ({ snapshots }) => snapshots?.has(asNever('a chunk')),
  },
  {
    what: 'too many chunks',
    when: keepsCheckpoints,
    expectedErrors: REFUSED,
    make: ({ snapshots }) => repeat(257, () => snapshots?.get(UNKNOWN_CHUNK, noop)),
  },
  {
    what: 'a lease without an end',
    when: keepsCheckpoints,
    expectedErrors: ['RangeError'],
    make: ({ snapshots }) => snapshots?.lease(null, Number.NaN),
  },
  {
    what: 'a lease that is forgotten',
    when: keepsCheckpoints,
    expectedErrors: [null, 'SYNC_REFUSED'],
    make: ({ snapshots, clock }) => snapshots?.lease(null, clock.now() + 10),
  },
  {
    what: 'too many leases',
    when: keepsCheckpoints,
    expectedErrors: REFUSED,
    make: ({ snapshots, clock }) => {
      const leases: ({ release(): void } | undefined)[] = [];
      try {
        return repeat(17, () => leases.push(snapshots?.lease(null, clock.now() + 1_000)));
      } finally {
        for (const lease of leases) lease?.release();
      }
    },
  },
];

/** Forges an entry of this cluster with a valid checksum. */
function forgeEntry(forger: Framer, index: number, term: number, bytes = 8): Entry {
  const draft = { kind: EntryKind.command, payload: new Uint8Array(bytes) };
  return forger.seal([draft], index as Index, Math.max(1, term) as Term, 0)[0] as Entry;
}

/** Concatenates the entries' frames into a new buffer. */
function concatFrames(...entries: readonly Entry[]): Uint8Array {
  return joinFrames(entries).slice();
}

function cursorAt(index: number, term: number): Cursor {
  return { index: index as Index, term: term as Term };
}

/** An attempt to append verified entries whose bytes were modified after verification. */
function tamperedAppend(
  what: string,
  write: (frames: Uint8Array, forger: Framer, position: Cursor) => void,
): ForbiddenRequest<SessionCx> {
  return {
    what,
    // Require a gap after the verified entries, because the host would accept a forged entry that directly
    // follows them.
    when: ({ position, verified }) => position.index > verified.index + 2,
    expectedErrors: REFUSED,
    isAsync: true,
    make: (cx, reported, forger) => {
      const { position } = cx;
      const { index, term } = position;
      const frames = concatFrames(forgeEntry(forger, index - 1, term), forgeEntry(forger, index, term));
      const entries = cx.verify(frames);
      write(frames, forger, cursorAt(index - 1, term));
      return cx.append(entries, reported);
    },
  };
}

/**
 * Additional forbidden requests for sync sessions. None may change the log, the state or the commit index.
 */
export const SESSION_REQUESTS: readonly ForbiddenRequest<SessionCx>[] = [
  { what: 'frames that are no bytes', expectedErrors: REFUSED, make: (cx) => cx.verify(asNever('frames')) },
  { what: 'a piece of a frame', expectedErrors: REFUSED, make: (cx) => cx.verify(new Uint8Array(7)) },
  {
    what: 'entries with a gap',
    expectedErrors: REFUSED,
    make: (cx, _, forger) => {
      const { index, term } = cx.position;
      return cx.verify(concatFrames(forgeEntry(forger, index, term), forgeEntry(forger, index + 2, term)));
    },
  },
  {
    what: 'entries whose terms go back',
    when: ({ position }) => position.term > 1,
    expectedErrors: REFUSED,
    make: (cx, _, forger) => {
      const { index, term } = cx.position;
      return cx.verify(
        concatFrames(forgeEntry(forger, index, term), forgeEntry(forger, index + 1, term - 1)),
      );
    },
  },
  {
    what: 'an entry above the ceiling',
    expectedErrors: REFUSED,
    make: (cx, _, forger) => cx.verify(concatFrames(forgeEntry(forger, cx.ceiling + 1, cx.position.term))),
  },
  {
    what: 'an entry of another term',
    expectedErrors: REFUSED,
    isAsync: true,
    make: (cx, reported, forger) =>
      cx.append([forgeEntry(forger, cx.position.index, cx.position.term + 1)], reported),
  },
  {
    what: 'to append for nobody',
    expectedErrors: ['TypeError'],
    make: (cx) => cx.append([], asNever(undefined)),
  },
  {
    what: 'to append nothing',
    expectedErrors: REFUSED,
    isAsync: true,
    make: (cx, reported) => cx.append([], reported),
  },
  {
    what: 'to append what is no list',
    expectedErrors: REFUSED,
    isAsync: true,
    make: (cx, reported) => cx.append(asNever('entries'), reported),
  },
  {
    what: 'to append what is no entry',
    expectedErrors: REFUSED,
    isAsync: true,
    make: (cx, reported) => cx.append([asNever({})], reported),
  },
  {
    what: 'to append too often',
    expectedErrors: REFUSED,
    make: (cx) => repeat(1_025, () => cx.append([], noop)),
  },
  {
    what: 'to append what does not join',
    when: ({ position, verified }) => position.index > verified.index + 1,
    expectedErrors: REFUSED,
    isAsync: true,
    make: (cx, reported, forger) => {
      const { index, term } = cx.position;
      return cx.append([forgeEntry(forger, index, term)], reported);
    },
  },
  tamperedAppend('entries that were damaged since', (frames) => {
    frames[frames.length - 1] = (frames.at(-1) ?? 0) ^ 1;
  }),
  tamperedAppend('entries that have changed places since', (frames) => {
    const half = frames.length / 2;
    const second = frames.slice(half);
    frames.copyWithin(half, 0, half);
    frames.set(second);
  }),
  tamperedAppend('entries of which there are fewer since', (frames, forger, { index, term }) => {
    const { length } = forgeEntry(forger, index, term, 0).frame;
    frames.set(forgeEntry(forger, index, term, frames.length - length).frame);
  }),
  {
    what: 'to append what is there',
    when: ({ log, verified }) => log.available !== null && verified.index >= log.available.first,
    expectedErrors: [null, 'SYNC_REFUSED'],
    isAsync: true,
    make: (cx, reported) => {
      const { index } = cx.verified;
      return cx.log.read(index, index, 0, (error, entries) => {
        if (error === null && entries !== null) cx.append(entries, reported);
      });
    },
  },
  {
    what: 'to commit above the ceiling',
    expectedErrors: REFUSED,
    make: (cx) => cx.setCommitted(cursorAt(cx.ceiling + 1, cx.position.term)),
  },
  {
    what: 'to commit what is not here',
    when: ({ verified, ceiling }) => verified.index < ceiling,
    expectedErrors: REFUSED,
    make: (cx) => cx.setCommitted(cursorAt(cx.verified.index + 1, cx.position.term)),
  },
  {
    what: 'to commit another entry than is here',
    expectedErrors: REFUSED,
    make: (cx) => cx.setCommitted(cursorAt(cx.verified.index, cx.verified.term + 1)),
  },
  {
    what: 'to commit what is no place',
    expectedErrors: REFUSED,
    make: (cx) => cx.setCommitted(asNever({ index: 'all' })),
  },
  {
    what: 'to commit what may not be on disk',
    expectedErrors: [null, 'SYNC_REFUSED'],
    make: (cx) => cx.setCommitted(cx.verified),
  },
  {
    what: 'to commit what was pruned',
    when: ({ log }) => log.base.index > 1,
    expectedErrors: [null, 'SYNC_REFUSED'],
    make: ({ log, setCommitted }) => setCommitted(cursorAt(log.base.index - 1, log.base.term)),
  },
  {
    what: 'to install for nobody',
    expectedErrors: ['TypeError'],
    make: (cx) => cx.install(asNever({}), asNever(null)),
  },
  {
    what: 'to install what is no checkpoint',
    expectedErrors: REFUSED,
    isAsync: true,
    make: (cx, reported) => cx.install({ at: cx.position, root: 'a root' as ChunkName }, reported),
  },
  {
    what: 'to install from nowhere',
    expectedErrors: REFUSED,
    isAsync: true,
    make: (cx, reported) => cx.install({ at: asNever(null), root: UNKNOWN_CHUNK }, reported),
  },
  {
    what: 'to install what nobody has announced',
    expectedErrors: REFUSED,
    isAsync: true,
    make: (cx, reported) => cx.install({ at: cx.position, root: UNKNOWN_CHUNK }, reported),
  },
  {
    what: 'to install before the chunks are there, and twice',
    when: ({ anchor, snapshots }) => anchor !== null && snapshots?.has(anchor.root) === false,
    expectedErrors: [null, 'SYNC_REFUSED'],
    isAsync: true,
    make: ({ anchor, install }, reported) => {
      install(asNever(anchor), reported);
      install(asNever(anchor), reported);
    },
  },
  {
    what: 'to put for nobody',
    when: keepsCheckpoints,
    expectedErrors: ['TypeError'],
    make: ({ snapshots }) => snapshots?.put(new Map(), asNever(null)),
  },
  {
    what: 'to put what are no bytes',
    when: keepsCheckpoints,
    expectedErrors: ['TypeError'],
    make: ({ snapshots }) => snapshots?.put(new Map([[UNKNOWN_CHUNK, asNever('bytes')]]), noop),
  },
  {
    what: 'to put too often',
    when: keepsCheckpoints,
    expectedErrors: REFUSED,
    make: ({ snapshots }) => repeat(65, () => snapshots?.put(new Map(), noop)),
  },
  {
    what: 'to report what is no progress',
    expectedErrors: REFUSED,
    make: (cx) => cx.report(asNever({ phase: 'lost', bytesDone: -1, peers: 'all' })),
  },
];

const isLeader = (cx: ProviderCx): boolean => cx.isLeader();

/** Additional forbidden requests for sync providers. */
export const PROVIDER_REQUESTS: readonly ForbiddenRequest<ProviderCx>[] = [
  {
    what: 'to feed what are no bytes',
    when: isLeader,
    expectedErrors: ['TypeError'],
    make: (cx) => cx.feedCommand({ bytes: asNever('bytes') }),
  },
  {
    what: 'to feed too much',
    when: isLeader,
    expectedErrors: ['RangeError'],
    make: (cx) => cx.feedCommand({ bytes: new Uint8Array(64 * 1024 + 1) }),
  },
  {
    what: 'to feed what is no command',
    when: isLeader,
    expectedErrors: ['TypeError'],
    make: (cx) => cx.feedCommand({ command: asNever(null) }),
  },
  {
    what: 'to feed without leading',
    when: (cx) => !isLeader(cx) && cx.leader() !== cx.localId,
    expectedErrors: [null],
    make: (cx) => cx.feedCommand({ bytes: new Uint8Array(1) }),
  },
];

/** Returns the code or name of the error with which the host refused a forbidden request. */
export function errorCodeOf(error: unknown): string | null {
  if (error === null) return null;
  if (error instanceof SmaltiError) return error.code;
  return error instanceof Error ? error.name : typeof error;
}
