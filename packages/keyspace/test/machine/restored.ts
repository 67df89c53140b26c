import { KvMachine } from '../../src/index.ts';

/** Returns the machine's checkpoint items in hex. */
export function hexItems(machine: KvMachine): string[] {
  const snapshot = machine.createSnapshot();
  const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
  const items = snapshot.items(0, snapshot.length).map(({ key, value }) => `${hex(key)} ${hex(value)}`);
  snapshot.release();
  return items;
}

/** Installs a checkpoint of `machine`, sent a few items at a time, into `target`. */
export function restored(machine: KvMachine, target = new KvMachine(), version = 4): KvMachine {
  const [from, to] = [machine.createSnapshot(), target.emptySnapshot(version)];
  for (let at = 0; at < from.length; at += 7) to.append(from.items(at, Math.min(at + 7, from.length)));
  target.installSnapshot(to);
  from.release();
  to.release();
  return target;
}
