import { realpath } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import {
  auditMade,
  beginRestore,
  finishRestore,
  type GroupKeys,
  giveUp,
  refuseUsed,
  successorOf,
  UsageError,
} from '@smalti/node/internal';
import { nodeHasher } from '@smalti/platform-node';
import { findRemains, foundFromRemains, type Remains } from '@smalti/raft';
import { NewNode, startCommands } from '../backup/index.ts';
import { ExitCode, type Output } from '../program/index.ts';
import type { NewPlace, RecoverSettings } from '../settings/index.ts';
import { type Findings, findingsOf, showFindings } from './findings.ts';
import { OldNode } from './old-node.ts';
import { callMembers, refuseRunning } from './running-members.ts';

/** Asks whoever sits there, and gives what was typed; null if nobody does. */
export type Ask = ((question: string) => Promise<string>) | null;

/**
 * Makes what one node has of its cluster the first node of a new one, after it has said what may be lost, and was told
 * to. The old directory stays as it is, but for a file that keeps nodes from starting in it. Gives what the process ends
 * with.
 *
 * @throws UsageError if nobody said the words; SmaltiError `ALREADY_BORN` if a member runs, `STORAGE_*`. Then it can be run
 * again: the old directory has all that it had.
 */
export async function runRecover(
  settings: RecoverSettings,
  { keys, comments = [], doubt }: GroupKeys,
  output: Output,
  ask: Ask,
): Promise<number> {
  const { data, into, json } = settings;
  if (doubt !== null) output.error(`${settings.keyFile}: ${doubt}\n`);
  if (into !== null) {
    await refuseNested(data, into.data);
    await refuseUsed(into.data);
  }
  const successor = await successorOf(data);
  const old = await OldNode.open({ ...settings, keyComments: comments }, keys);
  try {
    const remains = await findRemains(old, nodeHasher);
    const call = () => callMembers(remains, old.identity, settings.network, keys);
    const running = await call();
    const findings = findingsOf(data, settings.id, remains, running, successor);
    if (!json) output.out(showFindings(findings));
    if (into === null) {
      if (json) output.out(`${JSON.stringify(findings, null, 2)}\n`);
      return ExitCode.done;
    }
    refuseRunning(running, remains, old.identity);
    await expectWords(settings, findings, ask);
    // Whoever was asked may have thought for long.
    refuseRunning(await call(), remains, old.identity);
    const { founder } = await makeNode(settings, into, keys, old, remains);
    if (json) output.out(`${JSON.stringify({ ...findings, new: { ...into, ...founder } }, null, 2)}\n`);
    else output.out(nextSteps(settings, findings, { ...into, cluster: founder.cluster }));
    return ExitCode.done;
  } finally {
    await old.close();
  }
}

/** Whoever removes one of the two directories later, or begins the new one anew, must not remove the other with it. */
async function refuseNested(old: string, made: string): Promise<void> {
  const [from, to] = [await realPath(old), await realPath(made)];
  if (!isWithin(from, to) && !isWithin(to, from)) return;
  throw new UsageError(
    '--data',
    made,
    `must be another directory than ${old}, and neither may be in the other`,
  );
}

/** True also if they are the same. */
function isWithin(inner: string, outer: string): boolean {
  const way = relative(outer, inner);
  return way !== '..' && !way.startsWith(`..${sep}`) && !isAbsolute(way);
}

/** Without symbolic links, as far as the path is there. */
async function realPath(path: string): Promise<string> {
  const full = resolve(path);
  const above = dirname(full);
  return await realpath(full).catch(async () =>
    above === full ? full : join(await realPath(above), basename(full)),
  );
}

async function expectWords({ yes, json }: RecoverSettings, { words }: Findings, ask: Ask): Promise<void> {
  const rule = `must be ${JSON.stringify(words)}; nothing was done`;
  if (yes !== null) {
    if (yes === words) return;
    throw new UsageError('--yes', yes, rule);
  }
  if (ask === null || json)
    throw new UsageError('--yes', undefined, `is missing, and nobody can be asked: it ${rule}`);
  const typed = await ask(`To go on, type: ${words}\n> `);
  if (typed.trim() !== words) throw new UsageError('what was typed', typed.trim(), rule);
}

async function makeNode(
  { data: from, id, network }: RecoverSettings,
  { data, address }: NewPlace,
  keys: readonly Uint8Array[],
  old: OldNode,
  remains: Remains,
): Promise<NewNode> {
  const { log: folder, release } = await beginRestore(data);
  try {
    const node = await NewNode.make(folder, { data, id, address, network }, keys);
    try {
      await node.writeLog((log) =>
        foundFromRemains(old, remains, node.founder, { log, checkpoints: node.store }, nodeHasher),
      );
    } finally {
      await node.close();
    }
    // First, so that at no time a node can start in both.
    await giveUp(from, { cluster: node.founder.cluster, data });
    await finishRestore(data);
    const detail = `give up the cluster of ${from}, and go on with it as cluster ${node.founder.cluster}`;
    await auditMade(data, id, { order: 'recover', detail });
    return node;
  } finally {
    await release();
  }
}

function nextSteps(
  { network, keyFile }: RecoverSettings,
  { directory, id, last, members }: Findings,
  made: NewPlace & { readonly cluster: string },
): string {
  const others = members.filter((member) => member !== id);
  const warning =
    others.length === 0
      ? ''
      : `${others.join(', ')}: start none of them with its old directory. Enough of them together would go on with the old ` +
        'cluster, beside the new one\n';
  return (
    `${made.data}: ${id} of the new cluster ${made.cluster}, with all up to entry ${last.index}\n` +
    startCommands({ ...made, id, network, keyFile }) +
    `${directory}: is kept as it was, and no node starts there any more\n${warning}`
  );
}
