import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { connect as connectTls, createServer as createTlsServer } from 'node:tls';
import { SECOND } from '@smalti/config/certificates';
import { onTestFinished } from 'vitest';
import { wakeWaiters } from './node.ts';

/** A {@link Relay} treats each connection in one of these ways. */
export type Treatment =
  /** Forwards the bytes. */
  | 'pass'
  /** Answers TLS as an HTTP server does, and forwards plain text. */
  | 'block TLS'
  /** Resets TLS, and forwards plain text. */
  | 'reset TLS'
  /** Terminates TLS, and forwards the content over its own TLS connection. */
  | 'decrypt'
  /** Terminates TLS, and forwards the content as plain text. */
  | 'strip'
  /** Terminates TLS, and gives the connection to `serve`. */
  | { serve(socket: Socket, record: (bytes: Buffer) => void): void };

/** A relay in front of a node, which stands for the network or a proxy. */
export class Relay {
  /** The port to which connections are forwarded. */
  target: number;
  treatment: Treatment;
  /** The certificate with which the relay terminates TLS. */
  certificate: { readonly cert: string; readonly key: string } = SECOND;
  /** Changes the readable bytes on their way. */
  edit: (text: string) => string = (text) => text;
  /** The bytes that the relay could see. */
  seen = '';
  /** For each connection, whether it began with TLS. */
  readonly connections: ('tls' | 'plain')[] = [];
  readonly #sockets: Socket[] = [];
  readonly #server = createServer((near) => {
    this.#hold(near).once('data', (first: Buffer) => {
      near.pause().unshift(first);
      this.connections.push(first[0] === 0x16 ? 'tls' : 'plain');
      this.#treat(near, first[0] === 0x16);
      wakeWaiters();
    });
  });

  private constructor(target: number, treatment: Treatment) {
    this.target = target;
    this.treatment = treatment;
  }

  static async open(target: { readonly port: number }, treatment: Treatment): Promise<Relay> {
    const relay = new Relay(target.port, treatment);
    await once(relay.#server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => {
      relay.#server.close();
      relay.breakAll();
    });
    return relay;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  breakAll(): void {
    for (const socket of this.#sockets.splice(0)) socket.destroy();
  }

  #treat(near: Socket, isTls: boolean): void {
    const { treatment } = this;
    const target = { host: '127.0.0.1', port: this.target };
    if (!isTls || treatment === 'pass') this.#forward(near, connect(target));
    else if (treatment === 'block TLS') near.resume().end('HTTP/1.1 400 Bad Request\r\n\r\n');
    else if (treatment === 'reset TLS') near.resetAndDestroy();
    else {
      const server = createTlsServer(this.certificate, (opened) => {
        this.#hold(opened);
        if (treatment === 'strip') this.#forward(opened, connect(target));
        else if (treatment === 'decrypt')
          this.#forward(opened, connectTls({ ...target, rejectUnauthorized: false }));
        else treatment.serve(opened, (bytes) => this.#record(bytes));
      });
      server.emit('connection', near);
    }
  }

  #forward(near: Socket, far: Socket): void {
    this.#hold(far);
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      from.on('data', (bytes: Buffer) => to.write(this.edit(this.#record(bytes)), 'latin1')).resume();
      from.once('close', () => to.end());
    }
  }

  #record(bytes: Buffer): string {
    const text = bytes.toString('latin1');
    this.seen += text;
    return text;
  }

  #hold(socket: Socket): Socket {
    this.#sockets.push(socket);
    return socket.setNoDelay().on('error', () => socket.destroy());
  }
}
