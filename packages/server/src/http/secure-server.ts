import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { NodeTls } from '@smalti/node/internal';
import { HttpError } from '../requests/http-error.ts';
import { TlsAcceptor } from '../sockets/tls-acceptor.ts';
import { rawAnswer } from './raw-response.ts';

/**
 * Adds TLS to an HTTP server.
 *
 * @param isRefused returns true for a connection that has already been refused.
 */
export function secureServer(
  server: Server,
  tls: NodeTls,
  isRefused: (socket: Socket) => boolean,
): TlsAcceptor {
  // The first listener is Node's own HTTP handler. It must get the decrypted socket instead of the raw one.
  const [speak] = server.listeners('connection') as ((this: Server, socket: Socket) => void)[];
  if (speak === undefined) throw new Error('this server is not listening');
  server.off('connection', speak);
  const acceptor = new TlsAcceptor(tls, {
    serve: (socket) => speak.call(server, socket),
    refusal: needsTls(),
  });
  server.on('connection', (socket: Socket) => {
    if (!isRefused(socket)) acceptor.accept(socket);
  });
  return acceptor;
}

function needsTls(): string {
  const message =
    'this port accepts only TLS connections: use an https:// URL, or pass --tls or --tls-ca-file to smalti';
  return rawAnswer(new HttpError(400, 'TLS_REQUIRED', message, 'not-applied'));
}
