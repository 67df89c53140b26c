import {
  type Anchor,
  type AnyStateMachine,
  type ChunkName,
  type Cursor,
  SmaltiError,
  type SnapshotWriter,
  type StateSync,
} from '@smalti/core';
import { isNameOf, reach } from '@smalti/core/checkpoint';
import { type AsyncSessionContext, asyncSession } from '@smalti/sync-kit';
import { toPromise } from '../side-process.ts';
import { type FetchMessage, type FetchRequest, fetchCodec } from './async-fetch-messages.ts';
import { FetchProvider } from './async-fetch-provider.ts';

type Context = AsyncSessionContext<AnyStateMachine, FetchMessage>;
/** Reports the bytes that have just been stored. */
type Report = (bytes: number) => void;
type RequestBody<Kind extends FetchRequest['kind']> = Omit<
  Extract<FetchRequest, { readonly kind: Kind }>,
  'nonce'
>;

/**
 * How much one response carries: `ENTRY_BYTES_PER_REQUEST` bytes of entries, or `CHUNKS_PER_REQUEST` chunks.
 */
const ENTRY_BYTES_PER_REQUEST = 16 * 1024;
const CHUNKS_PER_REQUEST = 32;
/** After this many consecutive requests without a useful response, another strategy is tried. */
const MAX_FAILED_REQUESTS = 6;
const LEASE_MS = 30_000;
/** The limit on messages queued while the session is not receiving. Most are late responses. */
const MAX_QUEUED = 8;

/**
 * A promise-based sync strategy, as a reader of the guide would write it. It sends one request at a time: to
 * all peers for entries, and to one peer for checkpoint chunks.
 */
export function asyncFetch(): StateSync<AnyStateMachine, FetchMessage> {
  return {
    descriptor: { name: 'courier', version: '1.0.0', contract: 'state-sync', contractVersion: 1 },
    name: 'courier',
    wireVersions: { min: 1, max: 1 },
    signature: 'example.com/courier/1',
    messages: () => fetchCodec,
    createProvider: () => new FetchProvider(),
    createSession: () => asyncSession(catchUp, { maxQueued: MAX_QUEUED }),
  };
}

/** Runs one catch-up. A thrown error is the reason for giving up. */
async function catchUp(cx: Context, signal: AbortSignal): Promise<Cursor> {
  let bytesDone = 0;
  let vain = 0;
  const report = (bytes: number): void => {
    bytesDone += bytes;
    const unknown = { bytesTotal: null, partsReused: 0, remainingMs: null };
    cx.report({ phase: 'fetching', bytesDone, peers: [], sources: new Map(), ...unknown });
  };
  while (!signal.aborted && (cx.mustInstall || cx.verified.index < cx.position.index)) {
    const isUseful = await (cx.mustInstall ? installNewest(cx, report) : copyEntries(cx, report));
    vain = isUseful ? 0 : vain + 1;
    if (vain >= MAX_FAILED_REQUESTS)
      throw new SmaltiError('CANNOT_SYNC', `no peer has sent the data after entry ${cx.verified.index}`);
  }
  return cx.verified;
}

/** Returns false if no peer sent verifiable entries. */
async function copyEntries(cx: Context, report: Report): Promise<boolean> {
  const first = cx.verified.index + 1;
  const last = cx.ceiling;
  const frames = await askUntilAnswered(
    { kind: 'entries', first, last, maxBytes: ENTRY_BYTES_PER_REQUEST },
    cx,
  );
  if (frames === null) return false;
  try {
    const entries = cx.verify(frames);
    const end = entries.at(-1);
    if (end === undefined) return false;
    await cx.append(entries);
    cx.setCommitted({ index: end.index, term: end.term });
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return false;
  }
  report(frames.length);
  return true;
}

/** Asks all peers repeatedly until one responds. Returns null if none does for a long time. */
async function askUntilAnswered(question: RequestBody<'entries'>, cx: Context): Promise<Uint8Array | null> {
  const nonce = createNonce(cx);
  let isOver = false;
  const asking = async (): Promise<null> => {
    for (let times = 0; times < MAX_FAILED_REQUESTS && !isOver; times++) {
      cx.broadcast({ ...question, nonce });
      await cx.sleep(cx.timing.heartbeatMs);
    }
    isOver = true;
    return null;
  };
  const listening = async (): Promise<Uint8Array | null> => {
    while (!isOver) {
      const { message } = (await cx.receive()) ?? {};
      if (message?.kind === 'delivery' && message.nonce === nonce && message.pieces[0] !== undefined)
        return message.pieces[0];
    }
    return null;
  };
  const answer = await Promise.race([asking(), listening()]);
  isOver = true;
  return answer;
}

/** Fetches the missing chunks of the newest checkpoint and installs it. Returns false if it is incomplete. */
async function installNewest(cx: Context, report: Report): Promise<boolean> {
  const { anchor, snapshots } = cx;
  if (snapshots === null) throw new SmaltiError('CANNOT_SYNC', 'this node keeps no checkpoints');
  if (anchor === null) {
    await cx.sleep(cx.timing.electionMs);
    return false;
  }
  const lease = snapshots.lease(anchor.root, cx.clock.now() + LEASE_MS);
  try {
    if (!(await fetchChunks(anchor, snapshots, cx, report))) return false;
    await cx.install(anchor);
    return true;
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return false;
  } finally {
    lease.release();
  }
}

/** Returns false if some chunks did not arrive. */
async function fetchChunks(
  { root }: Anchor,
  snapshots: SnapshotWriter,
  cx: Context,
  report: Report,
): Promise<boolean> {
  const known = new Set<ChunkName>();
  const here = new Map<ChunkName, Uint8Array>();
  const search = reach(root, cx.hasher, (name) => known.has(name));
  for (let step = search.next(); step.done !== true;) {
    if ('get' in step.value) {
      const chunks = await Promise.all(
        step.value.get.map(
          (name) => here.get(name) ?? toPromise<Uint8Array | null>((done) => snapshots.get(name, done)),
        ),
      );
      step = search.next(chunks);
      continue;
    }
    const { names } = step.value;
    for (const name of names) known.add(name);
    const missing = names.filter((name) => !snapshots.has(name) && !here.has(name));
    for (let at = 0; at < missing.length; at += CHUNKS_PER_REQUEST) {
      const some = missing.slice(at, at + CHUNKS_PER_REQUEST);
      const pieces = await requestChunks(cx, { kind: 'chunks', root, names: some });
      const chunks = new Map(some.map((name, i) => [name, pieces[i] ?? new Uint8Array()]));
      if (![...chunks].every(([name, chunk]) => isNameOf(name, chunk, cx.hasher))) return false;
      for (const [name, chunk] of chunks) here.set(name, chunk);
      await toPromise((done) => snapshots.put(chunks, done));
      report(pieces.reduce((sum, { length }) => sum + length, 0));
    }
    step = search.next();
  }
  return true;
}

/** Asks one peer. Returns no chunks on timeout. */
async function requestChunks(cx: Context, question: RequestBody<'chunks'>): Promise<readonly Uint8Array[]> {
  const { bonds } = cx;
  const peer = bonds[Math.floor(cx.random.next() * bonds.length)];
  const nonce = createNonce(cx);
  if (peer === undefined || !cx.sendTo(peer.id, { ...question, nonce })) {
    await cx.sleep(cx.timing.heartbeatMs);
    return [];
  }
  const until = cx.clock.now() + cx.timing.electionMs;
  for (let left = cx.timing.electionMs; left > 0; left = until - cx.clock.now()) {
    const { message } = (await cx.receive(left)) ?? {};
    if (message?.kind === 'delivery' && message.nonce === nonce) return message.pieces;
  }
  return [];
}

/** Generates a nonce that is unique, even across earlier sessions. */
function createNonce(cx: Context): number {
  return Math.floor(cx.random.next() * Number.MAX_SAFE_INTEGER);
}

/** Returns true if the host refused a request, because the data from peers is unusable, at least for now. */
function isRefusal(error: unknown): boolean {
  return error instanceof SmaltiError && error.code === 'SYNC_REFUSED';
}
