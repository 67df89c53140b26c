import { createServer, type Server } from 'node:net';

/*
 * Allocates ports of 127.0.0.1 outside the ephemeral range, so that a killed node can listen on its port again. Tests run in several
 * processes at once, and a port is briefly free between allocation and use, or during a restart. Each process therefore reserves its own
 * blocks of ports, and never hands out a port twice.
 */

const LOWEST = 11_000;
/** Ports are allocated in rows, as `smalti start` uses them for each node. These are a row's length and spacing. */
const IN_ROW = 3;
const APART = 1_000;
/** The number of rows in a block. The process that listens on the block's first port owns the block. */
const ROWS = 50;
const BLOCKS = 60;
const BESIDE = APART / ROWS;

interface Block {
  readonly first: number;
  /** The number of rows allocated. */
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

/** True if the port is free at this moment. */
export async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  if (!(await listensAt(server, port))) return false;
  await new Promise((resolve) => server.close(resolve));
  return true;
}

/** Allocates `count` consecutive rows and returns the first port. */
async function nextRows(count: number): Promise<number> {
  for (;;) {
    if (block === null || block.given + count > ROWS) {
      block = await takeBlock();
      continue;
    }
    const first = block.first + block.given;
    block.given += count;
    // Other programs do not respect the blocks.
    const free = await Promise.all(portsOf(first, count).map(isFree));
    if (free.every((each) => each)) return first;
  }
}

function portsOf(first: number, rows: number): number[] {
  return Array.from({ length: IN_ROW * rows }, (_, i) => first + APART * Math.floor(i / rows) + (i % rows));
}

/** Reserves a block until this process exits. */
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
