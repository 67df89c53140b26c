import {
  type Anchor,
  type AnyStateMachine,
  ByteReader,
  ByteWriter,
  type ChunkName,
  type Codec,
  type Index,
  joinFrames,
  type PeerId,
  type SnapshotView,
  type StateSync,
  type SyncProvider,
  type SyncProviderContext,
} from '@smalti/core';
import { ChunkPlan, toChunkName } from '@smalti/core/checkpoint';
import { type AsyncSessionContext, asyncSession, ResponsePacing } from '@smalti/sync-kit';

/** Asks for one chunk, or for the entries from `from` to `to`. */
type Request = { chunk: ChunkName } | { from: number; to: number };
/** A reply repeats the request's nonce. Its data is empty if the peer cannot serve the request. */
type Message = { nonce: number } & (Request | { data: Uint8Array });
type ProviderContext = SyncProviderContext<AnyStateMachine, Message>;
type SessionContext = AsyncSessionContext<AnyStateMachine, Message>;

/** Takes a checkpoint every `everyMs` milliseconds, and catches up from the newest one. */
export const periodicSync = (everyMs = 60_000): StateSync<AnyStateMachine, Message> => ({
  descriptor: { name: 'periodic-sync', version: '1.0.0', contract: 'state-sync', contractVersion: 1 },
  name: 'periodic-sync',
  signature: 'example.com/periodic-sync/1',
  wireVersions: { min: 1, max: 1 },
  installs: true,
  messages: () => codec,
  createProvider: (cx) => createProvider(cx.clock.now(), everyMs),
  createSession: () => asyncSession(catchUp, { maxQueued: 16 }),
});

const codec: Codec<Message> = {
  encode(message) {
    const writer = new ByteWriter().varint(message.nonce);
    if ('chunk' in message) return writer.u8(0).text(message.chunk).finish();
    if ('from' in message) return writer.u8(1).varint(message.from).varint(message.to).finish();
    return writer.u8(2).bytes(message.data).finish();
  },
  decode(bytes) {
    const reader = new ByteReader(bytes);
    const [nonce, kind] = [reader.varint(), reader.u8()];
    let message: Message;
    if (kind === 0) message = { nonce, chunk: toChunkName(reader.text()) };
    else if (kind === 1) message = { nonce, from: reader.varint(), to: reader.varint() };
    else if (kind === 2) message = { nonce, data: reader.bytes() };
    else throw new Error('not a message of periodic-sync');
    reader.end();
    return message;
  },
};

function createProvider(startedAt: number, everyMs: number): SyncProvider<AnyStateMachine, Message> {
  const requests = new Map<PeerId, Request & { nonce: number }>();
  const pacing = new ResponsePacing();
  let dueAt = startedAt + everyMs;
  return {
    receive(message, sender) {
      if (!('data' in message)) requests.set(sender, message);
      return !('data' in message);
    },
    poll(cx) {
      if (cx.clock.now() >= dueAt) {
        dueAt = cx.clock.now() + everyMs;
        // Every node snapshots its machine at one log position, and a majority agrees on the result.
        if (cx.isLeader()) cx.start(async (signal) => cx.requestCheckpoint?.(signal), 'checkpoint');
      }
      cx.wakeAfter(dueAt - cx.clock.now());
      for (const [peer, request] of requests) {
        if (!pacing.admit(cx)) break;
        requests.delete(peer);
        cx.start(async (signal) => {
          const found =
            'chunk' in request ? await readChunk(cx.snapshots, request.chunk) : await readLog(cx, request);
          // `sendTo` throws on an oversized message. The other fields take less than 32 bytes.
          const data = found && found.length + 32 <= cx.maxMessageBytes ? found : new Uint8Array();
          if (!signal.aborted) cx.sendTo(peer, { nonce: request.nonce, data });
        }, 'reply');
      }
      return 'pending';
    },
    safeToPrunePrefix: (cx) =>
      cx.snapshots?.manifests().findLast(({ agreed }) => agreed)?.anchor.index ?? (0 as Index),
  };
}

function readChunk(snapshots: SnapshotView | null, name: ChunkName): Promise<Uint8Array | null> {
  return new Promise((resolve) =>
    snapshots?.has(name) ? snapshots.get(name, (_, bytes) => resolve(bytes ?? null)) : resolve(null),
  );
}

async function readLog(cx: ProviderContext, { from, to }: { from: number; to: number }) {
  const last = Math.min(to, cx.committed.index) as Index;
  if (from <= cx.log.base.index || from > last) return null;
  const maxBytes = Math.min(64 * 1024, cx.maxMessageBytes - 32);
  return new Promise<Uint8Array | null>((resolve) =>
    cx.log.read(from as Index, last, maxBytes, (error, entries) =>
      resolve(error ? null : joinFrames(entries)),
    ),
  );
}

async function catchUp(cx: SessionContext) {
  const failures = new Map<PeerId, string>();
  const peers = () => cx.bonds.map(({ id }) => id).filter((id) => !failures.has(id));
  while (cx.mustInstall || cx.verified.index < cx.position.index) {
    // After a restart, some peers are still connecting.
    if (peers().length === 0) await cx.sleep(cx.timing.electionMs);
    const peer = peers().find((id) => id !== cx.leader()) ?? peers()[0];
    if (peer === undefined) throw new Error(`no peer could help: ${[...failures.values()].join('; ')}`);
    const { anchor } = cx;
    try {
      if (anchor !== null && (cx.mustInstall || anchor.at.index > cx.verified.index))
        await install(cx, peer, anchor);
      else await replay(cx, peer);
    } catch (error) {
      failures.set(peer, `${peer}: ${(error as Error).message}`);
    }
  }
  return cx.verified;
}

/** Fetches the chunks that this node lacks, and installs the checkpoint. */
async function install(cx: SessionContext, peer: PeerId, anchor: Anchor): Promise<void> {
  const { snapshots, hasher } = cx;
  if (snapshots === null) throw new Error('this node keeps no checkpoints');
  // No checkpoint refers to the new chunks yet, so a lease protects them from garbage collection.
  const lease = snapshots.lease(anchor.root, cx.clock.now() + 60_000);
  const plan = new ChunkPlan({
    root: anchor.root,
    hasher,
    whole: (name) => snapshots.hasTree?.(name) ?? false,
  });
  while (!plan.done) {
    for (const chunk of plan.take(1)) {
      const local = await readChunk(snapshots, chunk);
      const bytes = local ?? (await ask(cx, peer, { chunk }));
      // This verifies the chunk against its parent, and adds its children to the plan.
      plan.add(chunk, bytes);
      lease.renew(cx.clock.now() + 60_000);
      if (local !== null) continue;
      await new Promise<void>((resolve, reject) =>
        snapshots.put(new Map([[chunk, bytes]]), (error) => (error ? reject(error) : resolve())),
      );
    }
  }
  await cx.install(anchor);
  lease.release();
}

async function replay(cx: SessionContext, peer: PeerId): Promise<void> {
  const from = cx.verified.index + 1;
  const entries = cx.verify(await ask(cx, peer, { from, to: cx.ceiling }));
  if (entries[0]?.index !== from) throw new Error(`its entries do not start at ${from}`);
  await cx.append(entries);
  cx.setCommitted(cx.verified);
}

async function ask(cx: SessionContext, peer: PeerId, request: Request): Promise<Uint8Array> {
  const nonce = Math.floor(cx.random.next() * Number.MAX_SAFE_INTEGER);
  const until = cx.clock.now() + 2 * cx.timing.electionMs;
  for (let isSent = false; cx.clock.now() < until;) {
    if (!isSent) isSent = cx.sendTo(peer, { ...request, nonce });
    const { sender, message } = (await cx.receive(cx.timing.heartbeatMs)) ?? {};
    if (sender !== peer || message?.nonce !== nonce || !('data' in message)) continue;
    if (message.data.length === 0) throw new Error(`it cannot serve ${JSON.stringify(request)}`);
    return message.data;
  }
  throw new Error('timed out');
}
