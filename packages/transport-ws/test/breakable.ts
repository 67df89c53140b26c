import { connect, createServer, type Socket } from 'node:net';

/** A proxy in front of a node, which lets a test break all connections to the node. */
export interface Breakable {
  readonly address: string;
  /** Resets every current connection. */
  breakAll(): void;
  close(): Promise<void>;
}

/** Opens a proxy on a free port, which forwards connections to the port that `target` returns. */
export async function breakable(target: () => number): Promise<Breakable> {
  const sockets = new Set<Socket>();
  const hold = (socket: Socket): Socket => {
    sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.once('close', () => sockets.delete(socket));
    return socket;
  };
  const server = createServer({ noDelay: true }, (near) => {
    hold(near);
    const far = hold(connect({ host: '127.0.0.1', port: target(), noDelay: true }));
    near.pipe(far).pipe(near);
    near.once('close', () => far.destroy());
    far.once('close', () => near.destroy());
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as { port: number };
  const breakAll = (): void => {
    for (const socket of sockets) socket.resetAndDestroy();
  };
  return {
    address: `127.0.0.1:${port}`,
    breakAll,
    async close() {
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      breakAll();
      await closed;
    },
  };
}
