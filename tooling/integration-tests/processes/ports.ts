import { createServer, type Server } from 'node:net';

/*
 * Ports of 127.0.0.1 that the system gives to nobody by itself: a node that was killed can listen at its own again. Tests run in
 * several processes at once, and a port is free for a while between its choice and its use, or while a node is started again. So each
 * process takes blocks of ports for itself alone, and gives none away twice.
 */

const LOWEST = 11_000;
/** Ports come in rows, as `smalti start` has them for each of its nodes: so many, and so far apart. */
const IN_ROW = 3;
const APART = 1_000;
/** Rows of a block. Whoever listens at the first port of the first one has the block. */
const ROWS = 50;
const BLOCKS = 60;
const BESIDE = APART / ROWS;

interface Block {
  readonly first: number;
  /** Rows that were given away. */
  given: number;
}

let block: Block | null = null;

export async function freePort(): Promise<number> {
  return await nextRows(1);
}

export async function freePorts(count: number): Promise<number[]> {
  const rows = Math.ceil(count / IN_ROW);
  return portsOf(await nextRows(rows), rows).slice(0, count);
}

/** A port B such that B+i, B+1000+i and B+2000+i are free, i from 1. */
export async function freeBase(nodes: number): Promise<number> {
  return (await nextRows(nodes)) - 1;
}

/** True if nobody listens there at this moment. */
export async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  if (!(await listensAt(server, port))) return false;
  await new Promise((resolve) => server.close(resolve));
  return true;
}

/** The first port of so many rows that follow each other. */
async function nextRows(count: number): Promise<number> {
  for (;;) {
    if (block === null || block.given + count > ROWS) {
      block = await takeBlock();
      continue;
    }
    const first = block.first + block.given;
    block.given += count;
    // Other programs know nothing of blocks.
    const free = await Promise.all(portsOf(first, count).map(isFree));
    if (free.every((each) => each)) return first;
  }
}

function portsOf(first: number, rows: number): number[] {
  return Array.from({ length: IN_ROW * rows }, (_, i) => first + APART * Math.floor(i / rows) + (i % rows));
}

/** Until this process ends. */
async function takeBlock(): Promise<Block> {
  for (let at = 0; at < BLOCKS; at++) {
    const first = LOWEST + APART * IN_ROW * Math.floor(at / BESIDE) + ROWS * (at % BESIDE);
    const guard = createServer().unref();
    if (await listensAt(guard, first)) return { first, given: 1 };
  }
  throw new Error(
    `all ports for tests are taken, from ${LOWEST} on: end the processes that other tests have left`,
  );
}

function listensAt(server: Server, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => resolve(true));
  });
}
