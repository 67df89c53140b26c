import type { Socket } from 'node:net';
import {
  type Clock,
  DecodeError,
  declareBorrower,
  type Lane,
  type Link,
  type LinkEvents,
  type Refusal,
  retainBuffer,
  type Scheduler,
  type Timer,
} from '@smalti/core';
import type { EncryptionPolicy } from '@smalti/core/transport';
import type { RawData, WebSocket } from 'ws';
import type { Connection } from './connection.ts';
import { LaneWriter } from './lane-writer.ts';
import { decodeBye, encodeBye, MessageKind, readBatch } from './messages.ts';
import type { WsLimits } from './options.ts';
import { describeSocketError } from './socket-errors.ts';

/** The services that a {@link WsLink} needs from its transport. */
export interface LinkOwner {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly limits: WsLimits;
  readonly encryption: EncryptionPolicy | undefined;
  /** Called when a link that this side dialled needs its bulk lane. */
  openBulk(link: WsLink): void;
  /** Called when a bond on the link is authenticated, with the bond's shared secret and protocol. */
  proven(link: WsLink, channel: number, secret: Uint8Array): void;
  forgotten(link: WsLink, channel: number): void;
  /** Called when the link has closed. */
  ended(link: WsLink): void;
}

const NO_BYTES = new Uint8Array(0);

/** A {@link Link} made of two WebSockets: one for control, and one for bulk that is opened on first use. */
export class WsLink implements Link {
  static {
    declareBorrower(WsLink.prototype.send);
  }

  readonly address: string;
  readonly dialled: boolean;
  readonly #owner: LinkOwner;
  readonly #laneWriters: Readonly<Record<Lane, LaneWriter>>;
  readonly #sockets: WebSocket[] = [];
  #events: LinkEvents | null = null;
  #controlSocket: Socket | null = null;
  #channelBinding: Uint8Array = NO_BYTES;
  #bulkAsked = false;
  #isProven = false;
  #phase: 'open' | 'closing' | 'closed' = 'open';
  #timer: Timer | null = null;

  constructor(owner: LinkOwner, address: string, dialled: boolean) {
    this.address = address;
    this.dialled = dialled;
    this.#owner = owner;
    const { scheduler, limits } = owner;
    this.#laneWriters = {
      control: new LaneWriter(scheduler, limits.controlQueueBytes, limits.maxMessageBytes, dialled, () =>
        this.#events?.drained('control'),
      ),
      bulk: new LaneWriter(scheduler, limits.bulkQueueBytes, limits.maxMessageBytes, dialled, () =>
        this.#events?.drained('bulk'),
      ),
    };
  }

  /** Sets the event listener. Called once, before any event can occur. */
  listen(events: LinkEvents): void {
    this.#events = events;
  }

  get open(): boolean {
    return this.#phase === 'open';
  }

  get hasBulk(): boolean {
    return this.#laneWriters.bulk.attached;
  }

  get encryption(): EncryptionPolicy | undefined {
    return this.#owner.encryption;
  }

  get isEncrypted(): boolean {
    return this.#channelBinding.length > 0;
  }

  binding(): Uint8Array {
    return this.#channelBinding;
  }

  /** The local address of the control connection, or an empty string if there is none. */
  get localHost(): string {
    return this.#controlSocket?.localAddress ?? '';
  }

  send(lane: Lane, head: Uint8Array, body: Uint8Array, topic?: string): void {
    if (this.#phase !== 'open') return;
    this.#laneWriters[lane].push(head, body, topic, lane === 'bulk' ? retainBuffer(body) : null);
    if (lane === 'bulk' && !this.hasBulk && !this.#bulkAsked) this.#askForBulk();
  }

  queued(lane: Lane): number {
    return this.#laneWriters[lane].queued;
  }

  received(): number {
    return this.#controlSocket?.bytesRead ?? 0;
  }

  proven(channel: number, secret: Uint8Array): void {
    this.#isProven = true;
    this.#owner.proven(this, channel, secret);
  }

  forgotten(channel: number): void {
    this.#owner.forgotten(this, channel);
  }

  close(code: Refusal['code'], detail: string): void {
    if (this.#phase !== 'open') return;
    this.#phase = 'closing';
    const { control, bulk } = this.#laneWriters;
    control.sendControl(encodeBye(code, detail));
    control.flush();
    bulk.flush();
    for (const ws of this.#sockets) ws.close(code === 'FRAME_TOO_LARGE' ? 1009 : 1000, code);
    const delay = this.#sockets.length > 0 ? this.#owner.limits.closeMs : 0;
    this.#timer = this.#owner.clock.setTimer(delay, () => this.lost(code, detail));
  }

  /**
   * Attaches a lane's connection. For a dialled link, the transport attaches the control lane once the dial
   * succeeds.
   */
  attach(lane: Lane, { ws, socket, binding }: Connection): void {
    this.#sockets.push(ws);
    if (lane === 'control') {
      this.#controlSocket = socket;
      this.#channelBinding = binding;
    }
    socket.prependListener('data', () => this.#events?.arriving?.(lane));
    ws.on('message', (data, isBinary) => this.#onMessage(lane, data, isBinary));
    // Members send no WebSocket pings, but a proxy may close a connection that does not answer its own.
    ws.on('ping', (data) => {
      if (this.#isProven) ws.pong(data);
    });
    ws.on('close', () => this.#onSocketClosed(lane));
    ws.on('error', (error) => this.lost(...describeSocketError(error, this.address)));
    this.#laneWriters[lane].attach(ws, socket);
    if (this.#phase !== 'open') ws.terminate();
    else if (lane === 'control' && this.dialled) this.#events?.opened();
  }

  /** Closes the link with the given reason. Never called synchronously from another method of the link. */
  lost(code: Refusal['code'], detail: string): void {
    if (this.#phase === 'closed') return;
    this.#phase = 'closed';
    this.#timer?.cancel();
    for (const lane of Object.values(this.#laneWriters)) lane.stop();
    for (const ws of this.#sockets.splice(0)) ws.terminate();
    this.#owner.ended(this);
    this.#events?.closed(code, detail);
  }

  #askForBulk(): void {
    this.#bulkAsked = true;
    if (this.dialled) this.#owner.openBulk(this);
    else this.#laneWriters.control.sendControl(Uint8Array.of(MessageKind.wantBulk));
  }

  #onSocketClosed(lane: Lane): void {
    // Reconnecting one lane could leave a gap in its messages, so close the whole link.
    this.lost(
      'LINK_LOST',
      `the ${lane} connection with ${this.address} was closed by the peer or the network`,
    );
  }

  #onMessage(lane: Lane, data: RawData, isBinary: boolean): void {
    if (this.#phase !== 'open' || !this.#events) return;
    const buffer = data as Buffer;
    const message = new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
    const events = this.#events;
    try {
      if (!isBinary) throw new DecodeError('a text message, but only binary messages are allowed', 0);
      switch (message[0]) {
        case MessageKind.single:
          events.frame(lane, message.subarray(1));
          return;
        case MessageKind.batch:
          readBatch(message, (frame) => {
            events.frame(lane, frame);
            return this.open;
          });
          return;
        case MessageKind.wantBulk:
          if (this.dialled && lane === 'control' && !this.#bulkAsked) this.#askForBulk();
          return;
        case MessageKind.bye: {
          const { code, detail } = decodeBye(message);
          this.lost(code, detail);
          return;
        }
        default:
          throw new DecodeError('unknown message kind', 0);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      // Deliver an empty, invalid frame, so that the frame reader reports the error through its usual path.
      events.frame(lane, NO_BYTES);
    }
  }
}
