import type { Platform } from '@smalti/core';
import { type Bond, type CompressionCodec, retainBuffer } from '@smalti/core';
import { lendTo } from '@smalti/core/internal';
import type { GroupMessage } from '@smalti/wire';
import type { PeerWire } from '../peers/peer-wire.ts';
import { MAX_INBOX_BYTES, MESSAGE_OVERHEAD_BYTES } from './bounds.ts';
import { CompressionPolicy } from './compression/compression-policy.ts';
import type { SyncEnvelope } from './port.ts';
import type { SyncHost } from './sync-host.ts';

/**
 * The maximum bytes of messages that wait to be compressed or sent. An empty outbox accepts one message of
 * any size.
 */
const MAX_OUTBOX_BYTES = 4 * 1024 * 1024;

type SyncMessage = Extract<GroupMessage, { type: 'sync' }>;

export interface SyncChannelDeps {
  readonly platform: Pick<Platform, 'clock' | 'compressor'>;
  readonly wire: Pick<PeerWire, 'sendBulk' | 'sendControl'>;
  /** The maximum size of a message, which also bounds it after decompression. */
  readonly maxMessageBytes: number;
  /** Returns null once the group has ended. */
  host(): Pick<SyncHost, 'received' | 'writable'> | null;
}

interface Outgoing {
  message: SyncMessage;
  readonly cost: number;
  /** Releases the uncompressed bytes, if they are pooled. */
  readonly release: (() => void) | null;
  /** True if the policy has yet to decide whether the message is compressed. */
  isCandidate: boolean;
}

/**
 * Carries the messages of all sync strategies over one bond (peer connection), and compresses the providers'
 * messages if the peer has offered a codec. Each direction handles one message at a time, so messages keep
 * their order whether or not they are compressed.
 */
export class SyncChannel {
  readonly #bond: Bond;
  readonly #deps: SyncChannelDeps;
  readonly #compressionPolicy = new CompressionPolicy();
  #compressionCodec: CompressionCodec | undefined;
  /** While this is not empty, its first message is being compressed or waits for the bulk lane. */
  #outbox: Outgoing[] = [];
  #outboxBytes = 0;
  #isCompressing = false;
  /** True if the outbox has refused a message, and the host has not been woken since. */
  #hasRefused = false;
  /** While this is not empty, its first message is being decompressed. */
  #inbox: SyncMessage[] = [];
  #inboxBytes = 0;
  #isClosed = false;

  constructor(bond: Bond, deps: SyncChannelDeps) {
    this.#bond = bond;
    this.#deps = deps;
  }

  /**
   * Receives the codecs that the peer accepts. It offers none while it wants no compression.
   */
  setPeerCodecs(codecs = ''): void {
    if (codecs === '') this.#compressionPolicy.recordDeclined();
    const offered = codecs.split(' ');
    this.#compressionCodec = this.#deps.platform.compressor?.codecs.find((codec) => offered.includes(codec));
  }

  /**
   * Returns false, without sending, if the send buffer is full. The host's `writable` is then called when it
   * has space again.
   */
  send(envelope: SyncEnvelope, isFromProvider: boolean): boolean {
    const { strategy, version, bytes } = envelope;
    const message: SyncMessage = { type: 'sync', strategy, version, bytes };
    const isCandidate = isFromProvider && this.#compressionCodec !== undefined;
    if (this.#outbox.length === 0 && !(isCandidate && this.#compressionPolicy.shouldCompress(bytes.length)))
      return this.#transmit(message);
    const cost = queuedSize(message);
    if (this.#outbox.length > 0 && this.#outboxBytes + cost > MAX_OUTBOX_BYTES) {
      this.#hasRefused = true;
      return false;
    }
    const release = retainBuffer(bytes);
    // Other bytes are copied, because a strategy's codec may reuse its buffer.
    const kept = release === null ? { ...message, bytes: new Uint8Array(bytes) } : message;
    this.#outbox.push({ message: kept, cost, release, isCandidate });
    this.#outboxBytes += cost;
    if (this.#outbox.length === 1) this.flush();
    return true;
  }

  /** Sends waiting messages. Call it when the bulk lane has space again. */
  flush(): void {
    for (let next = this.#outbox[0]; next !== undefined && !this.#isCompressing; next = this.#outbox[0]) {
      if (next.isCandidate && this.#compressionPolicy.shouldCompress(next.message.bytes.length))
        this.#compress(next);
      else if (this.#transmit(next.message)) {
        this.#outbox.shift();
        this.#outboxBytes -= next.cost;
        next.release?.();
      } else return;
    }
  }

  recordReceipt(id: number): void {
    this.#compressionPolicy.recordReceipt(id, this.#deps.platform.clock.now());
  }

  /**
   * Passes a message to the host, after all earlier ones. It is dropped if too many wait to be decompressed.
   */
  received(message: SyncMessage): void {
    const { receipt: id } = message;
    if (id !== undefined) this.#deps.wire.sendControl(this.#bond, { type: 'sync-receipt', id });
    if (this.#inbox.length > 0 && this.#inboxBytes + queuedSize(message) > MAX_INBOX_BYTES) {
      this.#deliver(message, new Error('too many messages wait to be decompressed'));
      return;
    }
    this.#inbox.push(message);
    this.#inboxBytes += queuedSize(message);
    if (this.#inbox.length === 1) this.#drainInbox();
  }

  /** Drops all waiting messages, because the bond has ended. */
  close(): void {
    this.#isClosed = true;
    this.#outbox = [];
    this.#inbox = [];
  }

  #transmit(message: SyncMessage): boolean {
    const { wire, platform } = this.#deps;
    // A peer that offers no codec may run a release that knows no receipts.
    if (this.#compressionCodec === undefined) return wire.sendBulk(this.#bond, message);
    const { length } = message.bytes;
    const receipt = this.#compressionPolicy.receiptFor(length);
    const isSent = wire.sendBulk(this.#bond, receipt === undefined ? message : { ...message, receipt });
    if (isSent) this.#compressionPolicy.sent(length, platform.clock.now());
    return isSent;
  }

  #compress(outgoing: Outgoing): void {
    const { compressor } = this.#deps.platform;
    const codec = this.#compressionCodec;
    outgoing.isCandidate = false;
    if (codec === undefined || compressor === undefined) return;
    const { message } = outgoing;
    const plainLength = message.bytes.length;
    this.#isCompressing = true;
    compressor.compress(codec, lendTo(compressor.compress, message.bytes), (error, bytes) => {
      if (this.#isClosed) return;
      this.#isCompressing = false;
      // After an error, the message is sent uncompressed.
      const length = error === null ? bytes.length : plainLength;
      if (this.#compressionPolicy.recordCompression(plainLength, length))
        outgoing.message = { ...message, codec, plainLength, bytes };
      this.flush();
      if (!this.#hasRefused) return;
      this.#hasRefused = false;
      this.#deps.host()?.writable(this.#bond.peer.id);
    });
  }

  #drainInbox(): void {
    for (let next = this.#inbox[0]; next !== undefined; next = this.#inbox[0]) {
      const message = next;
      const { compressor } = this.#deps.platform;
      const { plainLength = 0 } = message;
      const codec = compressor?.codecs.find((own) => own === message.codec);
      if (message.codec === undefined) this.#deliverInboxHead(message);
      else if (codec === undefined)
        this.#deliverInboxHead(
          message,
          new Error('it is compressed with a codec that this node did not offer'),
        );
      else if (plainLength > this.#deps.maxMessageBytes) {
        const text = `it has ${plainLength} bytes after decompression, but at most ${this.#deps.maxMessageBytes} are allowed`;
        this.#deliverInboxHead(message, new Error(text));
      } else {
        compressor?.decompress(codec, message.bytes, plainLength, (error, bytes) => {
          if (this.#isClosed) return;
          const short = () =>
            new Error(`it has ${bytes.length} bytes after decompression, not ${plainLength}`);
          this.#deliverInboxHead(
            { ...message, bytes },
            error ?? (bytes.length < plainLength ? short() : undefined),
          );
          this.#drainInbox();
        });
        return;
      }
    }
  }

  #deliverInboxHead(message: SyncMessage, error?: Error): void {
    const received = this.#inbox.shift() as SyncMessage;
    this.#inboxBytes -= queuedSize(received);
    this.#deliver(message, error, received.bytes.length);
  }

  #deliver({ strategy, version, bytes }: SyncMessage, error?: Error, wireBytes = bytes.length): void {
    this.#deps.host()?.received(this.#bond.peer.id, { strategy, version, bytes, wireBytes, error });
  }
}

function queuedSize({ bytes }: SyncMessage): number {
  return bytes.length + MESSAGE_OVERHEAD_BYTES;
}

/** A group's sync channels, by bond. A replaced bond's end may never be reported, so they are held weakly. */
export class SyncChannels {
  readonly #deps: SyncChannelDeps;
  readonly #channels = new WeakMap<Bond, SyncChannel>();

  constructor(deps: SyncChannelDeps) {
    this.#deps = deps;
  }

  forBond(bond: Bond): SyncChannel {
    const channel = this.#channels.get(bond) ?? new SyncChannel(bond, this.#deps);
    this.#channels.set(bond, channel);
    return channel;
  }
}
