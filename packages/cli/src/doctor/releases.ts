import { KvMachine } from '@smalti/keyspace';
import type { GroupReport } from './read-log.ts';

/** The highest machine version that release 0.1.0 knows. Logs and checkpoints still have the formats of that release. */
const MACHINE_OF_0_1_0 = 1;

/** Describes which releases can open the data. */
export function openedBy({ signature, version }: GroupReport['machine']): string {
  const formats = 'log 1, checkpoints 1';
  const { signature: ours, version: newest } = new KvMachine();
  if (signature !== null && signature !== ours)
    return `${formats}, state machine ${signature} version ${version}: for programs that have it`;
  const machine = `${formats}, state machine ${version}`;
  if (version > newest) return `${machine}: for a newer release than this one, which knows ${newest}`;
  const releases = version <= MACHINE_OF_0_1_0 ? 'release 0.1.0, and all later ones' : 'releases after 0.1.0';
  return `${machine}: for ${releases}`;
}
