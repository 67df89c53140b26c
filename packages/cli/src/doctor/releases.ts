import { KvMachine } from '@smalti/keyspace';
import type { GroupReport } from './read-log.ts';

/** The highest machine version that each release knows, oldest first. Logs and checkpoints still have the formats of the first. */
const RELEASES = [
  { name: '0.1.0', machine: 1 },
  { name: '0.2.0', machine: 3 },
  { name: '0.3.0', machine: 4 },
  { name: '0.4.0', machine: 5 },
];

/** Describes which releases can open the data. */
export function openedBy({ signature, version }: GroupReport['machine']): string {
  const formats = 'log 1, checkpoints 1';
  const { signature: ours, version: newest } = new KvMachine();
  if (signature !== null && signature !== ours)
    return `${formats}, state machine ${signature} version ${version}: needs a program with that state machine`;
  const machine = `${formats}, state machine ${version}`;
  if (version > newest) return `${machine}: needs a newer release; this one supports up to ${newest}`;
  const tooOld = RELEASES.findLast((release) => release.machine < version);
  return `${machine}: for ${tooOld === undefined ? 'release 0.1.0 and later' : `releases after ${tooOld.name}`}`;
}
