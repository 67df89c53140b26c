import {
  type AnyStateMachine,
  ByteReader,
  ByteWriter,
  type Codec,
  type Index,
  joinFrames,
  type PeerId,
  SmaltiError,
  type SnapshotLease,
  type StateSync,
  type SyncProvider,
  type SyncProviderContext,
} from '@smalti/core';
import { type AsyncSessionContext, asyncSession, ResponsePacing } from '@smalti/sync-kit';
import { dump, installDump } from './format.ts';

/** Requests the log from `index` to `upTo`. */
type EntriesRequest = { kind: 'entries'; index: number; upTo: number };
/** Requests one page, counted from 0, of the dump of the checkpoint at `index`. */
type PageRequest = { kind: 'page'; index: number; page: number };
type Request = EntriesRequest | PageRequest;
/** A reply repeats the request's nonce. Its data is empty if the peer cannot serve the request. */
type Message = { nonce: number } & (Request | { kind: 'reply'; data: Uint8Array });
type ProviderContext = SyncProviderContext<AnyStateMachine, Message>;
type SessionContext = AsyncSessionContext<AnyStateMachine, Message>;

const KINDS = ['entries', 'page', 'reply'] as const;
const NOTHING = new Uint8Array();
const LEASE_MS = 30_000;
/** An upper bound on the bytes of a reply besides its data. */
const OVERHEAD_BYTES = 32;

const codec: Codec<Message> = {
  encode(message) {
    const writer = new ByteWriter().u8(KINDS.indexOf(message.kind)).varint(message.nonce);
    if (message.kind === 'reply') return writer.bytes(message.data).finish();
    writer.varint(message.index);
    return writer.varint(message.kind === 'page' ? message.page : message.upTo).finish();
  },
  decode(bytes) {
    const reader = new ByteReader(bytes);
    const [kind, nonce] = [KINDS[reader.u8()], reader.varint()];
    if (kind === undefined) throw new Error('not a message of text-dump');
    let message: Message;
    if (kind === 'reply') message = { kind, nonce, data: reader.bytes() };
    else if (kind === 'page') message = { kind, nonce, index: reader.varint(), page: reader.varint() };
    else message = { kind, nonce, index: reader.varint(), upTo: reader.varint() };
    reader.end();
    return message;
  },
};

function createProvider(cx: ProviderContext): SyncProvider<AnyStateMachine, Message> {
  type Dump = { index: number; next: number; until: number; lease: SnapshotLease };
  const dumps = new Map<PeerId, Dump & { pages: AsyncGenerator<Uint8Array> }>();
  const requests = new Map<PeerId, Request & { nonce: number }>();
  const pacing = new ResponsePacing();
  const maxBytes = Math.min(64 * 1024, cx.maxMessageBytes - OVERHEAD_BYTES);

  async function readEntries({ index, upTo }: EntriesRequest): Promise<Uint8Array> {
    const last = Math.min(upTo, cx.committed.index) as Index;
    if (index <= cx.log.base.index || index > last) return NOTHING;
    const frames = await new Promise<Uint8Array>((resolve) => {
      cx.log.read(index as Index, last, maxBytes, (error, read) =>
        resolve(error ? NOTHING : joinFrames(read)),
      );
    });
    // A read returns at least one entry, whatever its size, and `sendTo` throws on an oversized message.
    return frames.length <= cx.maxMessageBytes - OVERHEAD_BYTES ? frames : NOTHING;
  }

  async function readPage({ index, page }: PageRequest, peer: PeerId): Promise<Uint8Array> {
    const until = cx.clock.now() + LEASE_MS;
    const root = cx.snapshots?.manifests().find(({ anchor }) => anchor.index === index)?.root;
    if (page === 0 && root && cx.snapshots) {
      dumps.get(peer)?.lease.release();
      const lease = cx.snapshots.lease(root, until);
      dumps.set(peer, { index, next: 0, until, lease, pages: dump(cx, root, maxBytes) });
    }
    const open = dumps.get(peer);
    if (open?.index !== index || open.next !== page) return NOTHING;
    open.next += 1;
    open.until = until;
    open.lease.renew(until);
    return (await open.pages.next()).value ?? NOTHING;
  }

  return {
    receive(message, sender) {
      if (message.kind !== 'reply') requests.set(sender, message);
      return message.kind !== 'reply';
    },
    poll() {
      for (const [peer, { until }] of dumps) if (until <= cx.clock.now()) dumps.delete(peer);
      for (const [peer, request] of requests) {
        if (!pacing.admit(cx)) break;
        requests.delete(peer);
        cx.start(async (signal) => {
          const data = await (request.kind === 'page' ? readPage(request, peer) : readEntries(request));
          if (!signal.aborted) cx.sendTo(peer, { kind: 'reply', nonce: request.nonce, data });
        }, 'reply');
      }
      return 'pending';
    },
    // A peer that downloads a checkpoint also needs the entries after it.
    safeToPrunePrefix() {
      const agreed = cx.snapshots?.manifests().findLast((manifest) => manifest.agreed);
      return Math.min(agreed?.anchor.index ?? 0, ...[...dumps.values()].map(({ index }) => index)) as Index;
    },
  };
}

async function ask(cx: SessionContext, peer: PeerId, request: Request): Promise<Uint8Array> {
  const nonce = Math.floor(cx.random.next() * Number.MAX_SAFE_INTEGER);
  const until = cx.clock.now() + 2 * cx.timing.electionMs;
  for (let sent = false; cx.clock.now() < until;) {
    if (!sent) sent = cx.sendTo(peer, { ...request, nonce });
    const { sender, message } = (await cx.receive(cx.timing.heartbeatMs)) ?? {};
    if (sender !== peer || message?.kind !== 'reply' || message.nonce !== nonce) continue;
    if (message.data.length === 0) throw new Error(`it has no ${request.kind} at ${request.index}`);
    return message.data;
  }
  throw new Error('timed out');
}

async function installCheckpoint(cx: SessionContext, peer: PeerId): Promise<void> {
  const { anchor } = cx;
  if (anchor === null) throw new Error('no leader has announced a checkpoint');
  let page = 0;
  await installDump(cx, anchor, () => ask(cx, peer, { kind: 'page', index: anchor.at.index, page: page++ }));
}

async function appendEntries(cx: SessionContext, peer: PeerId): Promise<void> {
  const index = cx.verified.index + 1;
  const entries = cx.verify(await ask(cx, peer, { kind: 'entries', index, upTo: cx.ceiling }));
  if (entries[0]?.index !== index) throw new Error(`its entries do not start at ${index}`);
  await cx.append(entries);
  cx.setCommitted(cx.verified);
}

/** Repeats `step` until this node has caught up. If a step fails, the next one gets another peer. */
async function catchUp(cx: SessionContext, step: (peer: PeerId) => Promise<void>) {
  const failures = new Map<PeerId, string>();
  const peers = () => cx.bonds.map(({ id }) => id).filter((id) => !failures.has(id));
  while (cx.mustInstall || cx.verified.index < cx.position.index) {
    // After a restart, some peers are still connecting.
    if (peers().length === 0) await cx.sleep(cx.timing.electionMs);
    const peer = peers().find((id) => id !== cx.leader()) ?? peers()[0];
    if (peer === undefined) {
      throw new SmaltiError('CANNOT_SYNC', `no peer could help: ${[...failures.values()].join('; ')}`);
    }
    try {
      await step(peer);
    } catch (error) {
      failures.set(peer, `${peer}: ${(error as Error).message}`);
    }
  }
  return cx.verified;
}

/** Creates a sync strategy that carries checkpoints in the text format of `format.ts`. */
export const textDump = (): StateSync<AnyStateMachine, Message> => ({
  descriptor: { name: 'text-dump', version: '1.0.0', contract: 'state-sync', contractVersion: 1 },
  name: 'text-dump',
  signature: 'example.com/text-dump/1',
  wireVersions: { min: 1, max: 1 },
  installs: true,
  messages: () => codec,
  createProvider,
  createSession: () =>
    asyncSession(
      (cx) => catchUp(cx, (peer) => (cx.mustInstall ? installCheckpoint(cx, peer) : appendEntries(cx, peer))),
      { maxQueued: 16 },
    ),
});
