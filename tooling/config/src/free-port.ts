import { createServer, type Server } from 'node:net';

/*
 * Allocates ports of 127.0.0.1 outside the ephemeral range, so that a killed node can listen on its port
 * again. Tests run in several processes at once, and a port is briefly free between allocation and use, or
 * during a restart. Each process therefore reserves its own blocks of ports, and hands them out in order.
 */

const MIN_PORT = 11_000;
/**
 * Each node gets a set of ports (a row), laid out as `smalti start` expects. These constants are the number
 * of ports per node and the distance between those ports.
 */
const PORTS_PER_ROW = 3;
const PORT_STRIDE = 1_000;
/**
 * The number of rows in a block of ports. A row holds the ports of one node. The process that listens on the
 * block's first port owns the block.
 */
const ROWS_PER_BLOCK = 50;
const BLOCK_COUNT = 60;
const BLOCKS_PER_STRIDE = PORT_STRIDE / ROWS_PER_BLOCK;
/** A process that has used up this many blocks, as a long benchmark does, reuses its oldest block. */
const MAX_BLOCKS_PER_PROCESS = 20;

interface Block {
  readonly first: number;
  /** How many of this block's rows (one node's ports each) are allocated. */
  given: number;
}

let currentBlock: Block | null = null;
/** The first ports of this process's blocks, oldest first. */
const ownedBlocks: number[] = [];

/** Returns a port that is free, and that no other test process is given. */
export async function freePort(): Promise<number> {
  return await allocatePortRows(1);
}

export async function freePorts(count: number): Promise<number[]> {
  const rows = Math.ceil(count / PORTS_PER_ROW);
  return portsOf(await allocatePortRows(rows), rows).slice(0, count);
}

/** Like {@link freePort}, as `127.0.0.1:PORT`. */
export async function freeAddress(): Promise<string> {
  return `127.0.0.1:${await freePort()}`;
}

export async function freeAddresses(count: number): Promise<string[]> {
  return (await freePorts(count)).map((port) => `127.0.0.1:${port}`);
}

/** Returns a base port B such that B+i, B+1000+i and B+2000+i are free for every i from 1 to `nodes`. */
export async function freeBase(nodes: number): Promise<number> {
  return (await allocatePortRows(nodes)) - 1;
}

/** True if the port is free at this moment. */
export async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  if (!(await tryListen(server, port))) return false;
  await new Promise((resolve) => server.close(resolve));
  return true;
}

/** Allocates `count` consecutive rows of ports, one for each node, and returns the first port. */
async function allocatePortRows(count: number): Promise<number> {
  for (;;) {
    if (currentBlock === null || currentBlock.given + count > ROWS_PER_BLOCK) {
      const oldest = ownedBlocks.length < MAX_BLOCKS_PER_PROCESS ? undefined : ownedBlocks.shift();
      currentBlock = { first: oldest ?? (await takeBlock()), given: 1 };
      ownedBlocks.push(currentBlock.first);
      continue;
    }
    const first = currentBlock.first + currentBlock.given;
    currentBlock.given += count;
    // Check that the ports are free, because other programs ignore the block reservations.
    const free = await Promise.all(portsOf(first, count).map(isFree));
    if (free.every((each) => each)) return first;
  }
}

function portsOf(first: number, rows: number): number[] {
  return Array.from(
    { length: PORTS_PER_ROW * rows },
    (_, i) => first + PORT_STRIDE * Math.floor(i / rows) + (i % rows),
  );
}

/** Reserves a block of ports until this process exits, and returns its first port. */
async function takeBlock(): Promise<number> {
  for (let at = 0; at < BLOCK_COUNT; at++) {
    const first =
      MIN_PORT +
      PORT_STRIDE * PORTS_PER_ROW * Math.floor(at / BLOCKS_PER_STRIDE) +
      ROWS_PER_BLOCK * (at % BLOCKS_PER_STRIDE);
    const guard = createServer().unref();
    if (await tryListen(guard, first)) return first;
  }
  throw new Error(
    `all ports for tests are taken, from ${MIN_PORT} on: end the processes that other tests have left`,
  );
}

function tryListen(server: Server, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => resolve(true));
  });
}
