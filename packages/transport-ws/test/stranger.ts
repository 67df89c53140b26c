import { connect, type Socket } from 'node:net';
import {
  decodeHandshake,
  encodeHandshake,
  type HandshakeMessage,
  REFUSAL_CODES,
} from '@smalti/core/transport';
import { onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { type Node, until, wakeWaiters } from './node.ts';

/** A raw TCP connection to a node. */
export class RawStranger {
  readonly socket: Socket;
  text = '';
  closed = false;

  constructor(node: Node) {
    this.socket = connect(node.port, '127.0.0.1');
    this.socket.on('data', (chunk) => {
      this.text += chunk.toString('latin1');
      wakeWaiters();
    });
    this.socket.on('error', () => {});
    this.socket.on('close', () => {
      this.closed = true;
      wakeWaiters();
    });
    onTestFinished(() => void this.socket.destroy());
  }
}

/** A WebSocket client that sends arbitrary messages to a node. */
export class Stranger {
  readonly ws: WebSocket;
  readonly messages: Uint8Array[] = [];
  closeCode: number | null = null;

  constructor(node: Node, lane: 'control' | 'bulk' = 'control', scheme: 'ws' | 'wss' = 'ws') {
    const options = { perMessageDeflate: false, rejectUnauthorized: false };
    this.ws = new WebSocket(`${scheme}://${node.address}/smalti/1/${lane}`, options);
    this.ws.on('message', (data: Buffer) => {
      this.messages.push(new Uint8Array(data));
      wakeWaiters();
    });
    this.ws.on('error', () => {});
    this.ws.on('close', (code) => {
      this.closeCode = code;
      wakeWaiters();
    });
    this.ws.on('open', wakeWaiters);
    onTestFinished(() => this.ws.terminate());
  }

  async open(): Promise<this> {
    await until('the connection stands', () => this.ws.readyState === WebSocket.OPEN);
    return this;
  }

  async closed(): Promise<void> {
    await until('the node closed the connection', () => this.closeCode !== null);
  }

  /** Sends a handshake message on a channel. */
  sendHandshake(channel: number, message: HandshakeMessage): void {
    this.ws.send(Buffer.concat([Buffer.of(0, 0, channel), encodeHandshake(message)]));
  }

  /** Returns the handshake messages received. */
  handshakes(): HandshakeMessage[] {
    const heard: HandshakeMessage[] = [];
    for (const message of this.messages) {
      if (message[0] === 0 && message[1] === 0) heard.push(decodeHandshake(message.subarray(3)));
    }
    return heard;
  }

  async awaitHandshake(count: number): Promise<HandshakeMessage> {
    await until(`${count} messages`, () => this.handshakes().length >= count);
    return this.handshakes()[count - 1] as HandshakeMessage;
  }

  /** Returns the code with which the node closed the link. */
  bye(): string | undefined {
    const last = this.messages.find((message) => message[0] === 4);
    return last && REFUSAL_CODES[last[1] as number];
  }
}
