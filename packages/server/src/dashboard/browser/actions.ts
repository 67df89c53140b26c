import type { ClusterView, DemoFault, MemberView } from '@smalti/node/view';
import { type DialogSpec, openDialog } from './confirm-dialog.ts';
import type { NodeCondition } from './health.ts';
import { fetchJson, type RequestOptions } from './requests.ts';

/** An action and the label of its button. */
export interface Action {
  readonly label: string;
  act(): void;
}

/** The timeout of an admin request. It is longer than the node's own timeout. */
export const CHANGE_TIMEOUT_MS = 12_000;
/** A bulk action on jobs or tasks stops after this long, and the dialog offers to continue. */
export const BULK_TIMEOUT_MS = 30_000;
export const TIMEOUT_MARGIN_MS = 5_000;
/**
 * The node ends a checkpoint request that makes no progress, so the browser's own timeout is only a last
 * resort.
 */
const CHECKPOINT_TIMEOUT_MS = 3_600_000;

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

/**
 * Returns the actions for one node.
 * @param left is called when the node that serves this page is killed or paused.
 */
export function nodeActions(
  view: ClusterView,
  member: MemberView,
  condition: NodeCondition,
  left: () => void,
): Action[] {
  const actions: Action[] = [];
  const { id, role } = member;
  if (role === 'voter' && condition === 'follower')
    actions.push(dialogAction('Make leader', transferDialog(id)));
  if (view.rehearsal?.nodes.some((node) => node.id === id)) {
    if (condition === 'killed' || condition === 'paused' || condition === 'cut off') {
      actions.push({ label: 'Heal', act: () => void injectFault(id, 'heal') });
    } else
      for (const [fault, label, text] of FAULTS)
        actions.push(dialogAction(label, faultDialog(view, id, fault, label, text, left)));
  }
  if (role !== 'blank' && view.members.length > 1) actions.push(dialogAction('Remove', removeDialog(id)));
  return actions;
}

/** Returns the actions for the whole cluster. */
export function clusterActions(view: ClusterView): Action[] {
  const actions = [
    dialogAction('Take a checkpoint', CHECKPOINT_DIALOG),
    dialogAction('Add a node', addDialog(view)),
  ];
  if (view.rehearsal === null || view.machine !== undefined) return actions;
  const { writes } = view.rehearsal;
  const act = (): void => void fetchJson(`page/writes/${writes ? 'off' : 'on'}`, { method: 'POST' });
  return [{ label: writes ? 'Stop writing' : 'Write continuously', act }, ...actions];
}

function dialogAction(label: string, asked: DialogSpec): Action {
  return { label, act: () => openDialog(asked) };
}

function injectFault(id: string, fault: DemoFault): Promise<unknown> {
  return fetchJson(`page/nodes/${encodeURIComponent(id)}/${fault}`, { method: 'POST' });
}

function faultDialog(
  view: ClusterView,
  id: string,
  fault: DemoFault,
  label: string,
  text: string,
  left: () => void,
): DialogSpec {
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

function transferDialog(id: string): DialogSpec {
  return {
    title: `Make ${id} the leader?`,
    text: 'Leadership is transferred. Commands that arrive during the transfer wait briefly.',
    confirmLabel: 'Transfer',
    act: () => sendChange(`admin/transfer?to=${encodeURIComponent(id)}`, { method: 'POST' }),
  };
}

function removeDialog(id: string): DialogSpec {
  return {
    title: `Remove ${id}?`,
    text: 'The node leaves the group and shuts down. To come back, it must join with an empty directory.',
    confirmLabel: `Remove ${id}`,
    act: () => sendChange(`admin/members/${encodeURIComponent(id)}`, { method: 'DELETE' }),
  };
}

function addDialog({ strangers }: ClusterView): DialogSpec {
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
      return sendChange('admin/members', { method: 'POST', body: JSON.stringify(Object.fromEntries(given)) });
    },
  };
}

const CHECKPOINT_DIALOG: DialogSpec = {
  title: 'Take a checkpoint?',
  text: 'The nodes write a snapshot of the whole state now, and agree on its hash. Older log entries can then be compacted.',
  confirmLabel: 'Take checkpoint',
  act: () =>
    sendChange('admin/checkpoint?timeout=60000', { method: 'POST', timeoutMs: CHECKPOINT_TIMEOUT_MS }),
};

export async function sendChange(path: string, asked: RequestOptions): Promise<void> {
  await fetchJson(path, { timeoutMs: CHANGE_TIMEOUT_MS, ...asked });
}
