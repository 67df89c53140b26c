import { isAbsolute, relative, sep } from 'node:path';
import { createInterface } from 'node:readline/promises';
import type { TaskSummary } from '@smalti/machine/internal/offline';
import {
  auditCreation,
  declaredMachine,
  finishRestore,
  type GroupKeys,
  markAbandoned,
  readSuccessor,
  realPath,
  refuseUsed,
  UsageError,
} from '@smalti/node/internal';
import { nodeHasher } from '@smalti/platform-node';
import { bootstrapFromSurvivor, type Founder, inspectSurvivor, type SurvivingReplica } from '@smalti/raft';
import { NewNode } from '../data-directory/new-node.ts';
import { REPEATED_INDEXES_NOTICE, startInstructions } from '../data-directory/start-instructions.ts';
import { indexStampFor } from '../dump/index-stamp.ts';
import { checkHoldFlag, DueTasksError, inspectTasks, showTasks } from '../dump/restored-tasks.ts';
import type { NewNodeLocation, RecoverSettings } from '../settings/backup-settings.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { buildFindings, type Findings, showFindings } from './findings.ts';
import { findRunningMembers, refuseRunning } from './running-members.ts';
import { SurvivingNode } from './surviving-node.ts';

/** Prompts the user and returns the answer; null if there is no terminal. */
export type Prompt = ((question: string) => Promise<string>) | null;

/**
 * Creates the first node of a new cluster from one node's data, after showing the possible data loss and
 * getting confirmation. The old directory is unchanged, except for a file that prevents nodes from starting
 * in it. Returns the exit code.
 * @throws UsageError if the confirmation is missing or wrong, or tasks are due and no flag decides on them;
 * SmaltiError `ALREADY_BORN` if a member is running, `STORAGE_*`. The command can then be run again, because
 * the old directory still has all its data.
 */
export async function runRecover(
  settings: RecoverSettings,
  { keys, comments = [], warning }: GroupKeys,
  output: Output,
  ask: Prompt,
): Promise<number> {
  const { data, into, json } = settings;
  if (warning !== null) output.error(`${settings.keyFile}: ${warning}\n`);
  if (into !== null) {
    await checkHoldFlag(settings);
    await refuseNestedDirectories(data, into.data);
    await refuseUsed(into.data);
  }
  const successor = await readSuccessor(data);
  const warn = (message: string): void => output.error(`warning: ${message}\n`);
  const isDryRun = into === null;
  const old = await SurvivingNode.open({ ...settings, keyComments: comments, isDryRun }, keys, warn);
  try {
    const survivor = await inspectSurvivor(old, nodeHasher);
    const call = () => findRunningMembers(survivor, old.identity, settings, keys);
    const running = await call();
    const findings = buildFindings(data, settings.id, survivor, running, successor);
    if (!json) output.out(showFindings(findings));
    if (into === null) {
      if (json) output.out(`${JSON.stringify(findings, null, 2)}\n`);
      return ExitCode.done;
    }
    refuseRunning(running, survivor, old.identity);
    await requireConfirmation(settings, findings, ask);
    // Check again, because the user may have taken a long time to confirm.
    refuseRunning(await call(), survivor, old.identity);
    const { founder, tasks } = await makeNode(settings, into, keys, old, survivor, warn);
    const facts = { ...findings, new: { ...into, ...founder }, ...(tasks && { tasks }) };
    const steps = describeNextSteps(settings, findings, { ...into, cluster: founder.cluster });
    output.out(
      json ? `${JSON.stringify(facts, null, 2)}\n` : steps + (tasks === null ? '' : showTasks(tasks)),
    );
    return ExitCode.done;
  } finally {
    await old.close();
  }
}

/**
 * Refuses nested directories, because deleting or reinitializing one directory later would destroy the other.
 */
async function refuseNestedDirectories(old: string, made: string): Promise<void> {
  const [from, to] = [await realPath(old), await realPath(made)];
  if (!isWithin(from, to) && !isWithin(to, from)) return;
  throw new UsageError(
    '--data',
    made,
    `must differ from ${old}, and neither directory may contain the other`,
  );
}

/** Also returns true if the two paths are equal. */
function isWithin(inner: string, outer: string): boolean {
  const path = relative(outer, inner);
  return path !== '..' && !path.startsWith(`..${sep}`) && !isAbsolute(path);
}

async function requireConfirmation(
  { yes, json }: RecoverSettings,
  { words }: Findings,
  ask: Prompt,
): Promise<void> {
  const rule = `must be ${JSON.stringify(words)}; nothing was changed`;
  if (yes !== null) {
    if (yes === words) return;
    throw new UsageError('--yes', yes, rule);
  }
  if (ask === null || json)
    throw new UsageError(
      '--yes',
      undefined,
      `is required when there is no terminal to prompt on, and ${rule}`,
    );
  const typed = await ask(`To continue, type: ${words}\n> `);
  if (typed.trim() !== words) throw new UsageError('the confirmation', typed.trim(), rule);
}

async function makeNode(
  settings: RecoverSettings,
  { data, address }: NewNodeLocation,
  keys: readonly Uint8Array[],
  old: SurvivingNode,
  survivor: SurvivingReplica,
  warn: (message: string) => void,
): Promise<{ readonly founder: Founder; readonly tasks: TaskSummary | null }> {
  const { data: from, id } = settings;
  const { node, directory } = await NewNode.begin({ ...settings, data, address }, keys, warn);
  let tasks: TaskSummary | null = null;
  let discards = false;
  try {
    try {
      const origin = { cluster: survivor.cluster, index: survivor.last.index, history: null };
      await node.writeLog(origin, survivor.time, async (log) => {
        const stores = { log, checkpoints: node.store };
        await bootstrapFromSurvivor(old, survivor, node.founder, stores, nodeHasher);
        const { summary, hold } = await inspectTasks(settings, stores, node.founder.cluster, warn);
        tasks = summary;
        const stamp = await indexStampFor(
          {
            stores,
            cluster: node.founder.cluster,
            signature: (await declaredMachine(settings.machine)).signature,
            old: { cluster: survivor.cluster, checkpointTerm: survivor.checkpoint?.anchor.term ?? null },
          },
          warn,
        );
        return { commands: [hold, stamp].filter((command) => command !== null) };
      });
    } finally {
      await node.close();
    }
    // Mark the old directory as abandoned first, so that nodes can never start in both the old and the new
    // directory.
    await markAbandoned(from, { cluster: node.founder.cluster, data });
    await finishRestore(data);
    const detail = `abandon the cluster of ${from}, and recover its data as cluster ${node.founder.cluster}`;
    await auditCreation(data, id, { order: 'recover', detail });
    return { founder: node.founder, tasks };
  } catch (error) {
    discards = error instanceof DueTasksError;
    throw error;
  } finally {
    await (discards
      ? directory.discard().catch((error) => warn(`cannot empty ${data}: ${error}`))
      : directory.release());
  }
}

function describeNextSteps(
  { network, keyFile, config, machine, usual }: RecoverSettings,
  { directory, id, last, members }: Findings,
  made: NewNodeLocation & { readonly cluster: string },
): string {
  const others = members.filter((member) => member !== id);
  const warning =
    others.length === 0
      ? ''
      : `${others.join(', ')}: do not start these nodes with their old directories. A majority of them would ` +
        'revive the old cluster alongside the new one\n';
  return (
    `${made.data}: created ${id} of the new cluster ${made.cluster}, with the log up to entry ${last.index}\n` +
    REPEATED_INDEXES_NOTICE +
    startInstructions({ ...made, id, network, keyFile, config, machine, usual }) +
    `${directory}: its data is unchanged, but nodes now refuse to start there\n${warning}`
  );
}

/** Returns a function that prompts the user on this process's terminal; null if there is no terminal. */
export function terminalPrompt(): Prompt {
  const { stdin: input, stdout: output } = process;
  if (!(input.isTTY && output.isTTY)) return null;
  return async (question) => {
    const lines = createInterface({ input, output });
    // The end of the input counts as an empty answer.
    const ended = new Promise<string>((resolve) => lines.once('close', () => resolve('')));
    try {
      return await Promise.race([lines.question(question), ended]);
    } finally {
      lines.close();
    }
  };
}
