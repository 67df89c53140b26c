import { linesUpTo, type Release } from '../released.ts';
import { type Observation, reduceDocument } from './observation.ts';
import { run } from './run.ts';

/** The commands whose machine-readable results are compared: exit code, error code and JSON fields. */
const COMMANDS = {
  '0.1.0': `
status --json --http NODE,127.0.0.1:1
verify nothing-there
skip 1 --reason why --http NODE
node --id n1
`,
  '0.2.0': `
members --json --http NODE
audit --json --http NODE
verify DIRECTORY/state.backup --json
doctor DIRECTORY/state.backup --json
doctor nothing-there
completion bash
`,
  '0.3.0': `
queues --json --http NODE
jobs log:jobs --state dead --json --http NODE
schedules --json --http NODE
locks --json --http NODE
resume-queue log:jobs --json --http NODE
verify DIRECTORY/archive --json
verify DIRECTORY/archive --list --json
voters 2 --http NODE
`,
  '0.4.0': `
schedules --queue log:digests --json --http NODE
run-schedule log:cleanup --json --http NODE
pause-queue checkpoint:digests --for 15m --json --http NODE
cancel-jobs log:exports --state running --json --http NODE
drain-queue checkpoint:digests --json --http NODE
delete-queue checkpoint:jobs --json --http NODE
verify DIRECTORY/archive --to 1
`,
  '0.5.0': `
batches --json --http NODE
batches log:open --json --http NODE
pause-schedule ada --queue log:digests --json --http NODE
resume-schedule ada --queue log:digests --json --http NODE
`,
};

export async function observeExits(
  release: Release,
  program: string,
  directory: string,
  node: string,
  token: string,
): Promise<Observation> {
  const seen = linesUpTo(release, COMMANDS).map(async (line): Promise<[string, Observation]> => {
    const words = line.split(' ').map((word) => word.replace('NODE', node).replace('DIRECTORY', directory));
    const { code, out, error } = await run(program, words, { SMALTI_TOKEN: token });
    const [failure = 'nothing'] = /^smalti: [A-Z_]+/m.exec(error) ?? [];
    return [
      line,
      { code, failure, ...(words.includes('--json') ? { out: reduceDocument(JSON.parse(out)) } : {}) },
    ];
  });
  return Object.fromEntries(await Promise.all(seen));
}
