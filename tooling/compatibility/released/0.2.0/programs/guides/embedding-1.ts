import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { autoSync } from '@smalti/auto-sync';
import { RejectCommand, type Snapshot, type SnapshotItem, type SnapshotStateMachine, textCodec, toNetworkId, toPeerId } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import { createNode } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { openChunks } from '@smalti/storage-chunks';
import { openWal } from '@smalti/storage-wal';
import { wsTransport } from '@smalti/transport-ws';

// 1. The state machine: a guest book. It gives the same on every node, because it uses nothing but its state and the command.
function guestBook(): SnapshotStateMachine<string, string, string> {
  let guests: readonly string[] = [];   // replaced and never changed, so that a snapshot can share it
  return {
    descriptor: { name: 'guest-book', version: '1.0.0', contract: 'state-machine', contractVersion: 1 },
    signature: 'example.com/guest-book/1',
    commands: textCodec,
    queries: textCodec,
    results: textCodec,
    apply(guest) {
      // A refusal comes before any change, and is a result like another.
      if (guests.includes(guest)) throw new RejectCommand('KNOWN', `${guest} was here before`);
      guests = [...guests, guest].sort();
      return `${guests.length} guests`;
    },
    query: (guest) => (guests.includes(guest) ? 'was here' : 'was never here'),
    createSnapshot: () => new Guests(guests.map((guest) => ({ key: textCodec.encode(guest), value: new Uint8Array(0) }))),
    emptySnapshot: () => new Guests(),
    installSnapshot(snapshot) {
      guests = snapshot.items(0, snapshot.length).map(({ key }) => textCodec.decode(key));
    },
  };
}

// A snapshot is a list of items in the order of their keys, the same on every node.
class Guests implements Snapshot {
  #items: SnapshotItem[];
  constructor(items: SnapshotItem[] = []) {
    this.#items = items;
  }
  get length() {
    return this.#items.length;
  }
  items(from: number, to: number) {
    return this.#items.slice(from, to);
  }
  append(items: readonly SnapshotItem[]) {
    this.#items.push(...items);
  }
  release() {
    this.#items = [];
  }
}

// 2. A node: a directory, a port, and the platform that it runs on.
const home = mkdtempSync(join(tmpdir(), 'smalti-example-'));
const platform = nodePlatform();
const transport = await wsTransport({ ...platform, listen: '127.0.0.1:0' });
const store = await openWal({ ...platform, disk: await openDisk(home), node: toPeerId('n1') });
const node = createNode({ network: toNetworkId('example'), platform, store, transport });

// 3. The group. Others have the same key, machine and sync, and `peers` or `join`.
const options = {
  keys: [new TextEncoder().encode('32 random bytes from a secret store')],
  machine: guestBook(),
  sync: [autoSync([logReplay(), snapshotSync()])],
};
const disk = await openDisk(join(home, 'checkpoints'));
const checkpoints = { store: await openChunks({ ...platform, disk, owner: node.ownerOf(options) }) };
const group = await node.join({ ...options, checkpoints, peers: { n1: transport.address }, bootstrap: true });

// 4. Commands and queries, on any node.
await group.when.online();
const { result, at } = await group.execute('Ada');
console.log(`${result}, by entry ${at.index}`);
const again = await group.execute('Ada').catch((error) => error);
if (again.code !== 'REJECTED' || again.outcome !== 'not-applied') throw again;
console.log((await group.query('Ada')).result);

await group.checkpoints.take();
await node.close();
rmSync(home, { recursive: true });
