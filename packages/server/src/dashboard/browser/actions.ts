import type { ClusterView, DemoFault, MemberView } from '@smalti/node/view';
import { openDialog, type Question } from './confirm-dialog.ts';
import type { Condition } from './health.ts';
import { type Asked, ask } from './requests.ts';

/** An action and the label of its button. */
export interface Action {
  readonly label: string;
  act(): void;
}

/** The timeout of an admin request. It is longer than the node's own timeout. */
const CHANGE_MS = 12_000;
/** The node ends a checkpoint request that makes no progress, so the browser's own timeout is only a last resort. */
const CHECKPOINT_MS = 3_600_000;

const FAULTS: readonly (readonly [fault: DemoFault, label: string, text: string])[] = [
  [
    'kill',
    'Kill',
    'The process is killed immediately, as in a power failure. Acknowledged writes are safe on the other nodes.',
  ],
  ['pause', 'Pause', 'The process is frozen, as on a machine that hangs, until you heal it.'],
  [
    'cut-off',
    'Cut off',
    'The process keeps running, but cannot exchange messages with the other nodes until you heal it.',
  ],
];

/** Returns the actions for one node. @param left is called when the node that serves this page is killed or paused. */
export function actionsOf(
  view: ClusterView,
  member: MemberView,
  condition: Condition,
  left: () => void,
): Action[] {
  const actions: Action[] = [];
  const { id, role } = member;
  if (role === 'voter' && condition === 'follower') actions.push(asks('Make leader', transfer(id)));
  if (view.rehearsal?.nodes.some((node) => node.id === id)) {
    if (condition === 'killed' || condition === 'paused' || condition === 'cut off') {
      actions.push({ label: 'Heal', act: () => void injectFault(id, 'heal') });
    } else
      for (const [fault, label, text] of FAULTS)
        actions.push(asks(label, faultQuestion(view, id, fault, label, text, left)));
  }
  if (role !== 'blank' && view.members.length > 1) actions.push(asks('Remove', removal(id)));
  return actions;
}

/** Returns the actions for the whole cluster. */
export function clusterActions(view: ClusterView): Action[] {
  const actions = [asks('Take a checkpoint', CHECKPOINT), asks('Add a node', addition(view))];
  if (view.rehearsal === null || view.machine !== undefined) return actions;
  const { writes } = view.rehearsal;
  const act = (): void => void ask(`page/writes/${writes ? 'off' : 'on'}`, { method: 'POST' });
  return [{ label: writes ? 'Stop writing' : 'Write continuously', act }, ...actions];
}

function asks(label: string, asked: Question): Action {
  return { label, act: () => openDialog(asked) };
}

function injectFault(id: string, fault: DemoFault): Promise<unknown> {
  return ask(`page/nodes/${encodeURIComponent(id)}/${fault}`, { method: 'POST' });
}

function faultQuestion(
  view: ClusterView,
  id: string,
  fault: DemoFault,
  label: string,
  text: string,
  left: () => void,
): Question {
  const leaves = id === view.by && fault !== 'cut-off';
  return {
    title: `${label} ${id}?`,
    text: leaves ? `${text} This node serves the dashboard, which will switch to another node.` : text,
    confirmLabel: `${label} ${id}`,
    act: async () => {
      await injectFault(id, fault);
      if (leaves) left();
    },
  };
}

function transfer(id: string): Question {
  return {
    title: `Make ${id} the leader?`,
    text: 'Leadership is transferred. Commands that arrive during the transfer wait briefly.',
    confirmLabel: 'Transfer',
    act: () => change(`admin/transfer?to=${encodeURIComponent(id)}`, { method: 'POST' }),
  };
}

function removal(id: string): Question {
  return {
    title: `Remove ${id}?`,
    text: 'The node leaves the group and shuts down. To come back, it must join with an empty directory.',
    confirmLabel: `Remove ${id}`,
    act: () => change(`admin/members/${encodeURIComponent(id)}`, { method: 'DELETE' }),
  };
}

function addition({ strangers }: ClusterView): Question {
  const known =
    strangers.length === 0 ? '' : ` No address is needed for connected nodes: ${strangers.join(', ')}.`;
  return {
    title: 'Add a node?',
    text: `Nodes started with --join are added automatically. Use this form for any other node.${known}`,
    confirmLabel: 'Add',
    fields: [
      { label: 'Node id', kind: 'line', hint: 'n4', value: strangers[0] ?? '' },
      { label: 'Address for peers', kind: 'line', hint: '10.0.0.4:9001', isOptional: true },
      { label: 'Incarnation, if the node is not connected', kind: 'line', isOptional: true },
    ],
    act: ([id = '', address = '', incarnation = '']) => {
      const given = Object.entries({ id, address, incarnation }).filter(([, value]) => value !== '');
      return change('admin/members', { method: 'POST', body: JSON.stringify(Object.fromEntries(given)) });
    },
  };
}

const CHECKPOINT: Question = {
  title: 'Take a checkpoint?',
  text: 'The nodes write a snapshot of the whole state now, and agree on its hash. Older log entries can then be compacted.',
  confirmLabel: 'Take checkpoint',
  act: () => change('admin/checkpoint?timeout=60000', { method: 'POST', timeoutMs: CHECKPOINT_MS }),
};

async function change(path: string, asked: Asked): Promise<void> {
  await ask(path, { timeoutMs: CHANGE_MS, ...asked });
}
