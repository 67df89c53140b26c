import type { GroupLog, LogStore, MemberKey, Term } from '@smalti/core';
import type { SimDisk } from '@smalti/simulator';
import { openWal } from '@smalti/storage-wal';
import type { ComponentScenario } from '../component-scenario.ts';
import { overwrite } from '../disks.ts';
import { check, type StandaloneProgram } from '../standalone-program.ts';
import { VOTES } from './draw-change.ts';
import { groupOf, KeptLogs, OWNER, SMALL } from './kept-logs.ts';

const PROMISES = 'hard-state';
/** The maximum bytes used in each copy of the hard state. */
const USED = 1_024;

/** Votes in a term that is new to this directory. */
function vote(program: StandaloneProgram, disk: SimDisk, of: MemberKey): void {
  const store = program.call<LogStore | null>((done) =>
    openWal({ ...program.ports, disk, node: OWNER, options: SMALL }, done),
  );
  const log = program.call<GroupLog>((done) => store?.openGroup(groupOf(1), done));
  const hardState = { ...log.hardState, term: 99 as Term, vote: of };
  program.call((done) => log.write({ hardState }, done));
  program.call((done) => store?.close(done));
}

/** A directory is copied, both copies are used, and then a file from one copy is put into the other. */
export const mixedCopies: ComponentScenario = {
  name: 'a log with a file of its copy',
  run: (program) => {
    const { node, random } = program;
    const logs = new KeptLogs(program);
    logs.grow(1 + random.below(3));
    logs.close();
    const copy = node.disk.clone();
    const [one, other] = random.shuffle(VOTES) as [MemberKey, MemberKey];
    vote(program, node.disk, one);
    vote(program, copy, other);
    const bytes = copy.contents(PROMISES);
    for (const at of [0, bytes.length / 2]) overwrite(program, PROMISES, at, bytes.subarray(at, at + USED));
    const refusal = logs.openDamaged();
    check(
      refusal?.details.file === PROMISES,
      `two votes in one term are accepted, or are reported in ${refusal?.details.file}`,
    );
  },
};
