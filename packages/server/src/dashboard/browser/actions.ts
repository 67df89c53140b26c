import type { ClusterView, DemoFault, MemberView } from '@smalti/node/internal/view';
import { type Action, dialogAction, directAction } from './action-bar.ts';
import type { DialogSpec } from './confirm-dialog.ts';
import type { NodeCondition } from './health.ts';
import { sendChange } from './requests.ts';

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
    actions.push(dialogAction(transferDialog(id), 'Make leader'));
  if (view.rehearsal?.nodes.some((node) => node.id === id)) {
    if (condition === 'killed' || condition === 'paused' || condition === 'cut off') {
      actions.push(directAction('Heal', () => injectFault(id, 'heal')));
    } else
      for (const [fault, label, text] of FAULTS)
        actions.push(dialogAction(faultDialog(view, id, fault, label, text, left), label));
  }
  if (role !== 'blank' && view.members.length > 1) actions.push(dialogAction(removeDialog(id), 'Remove'));
  return actions;
}

/** Returns the actions for the whole cluster. */
export function clusterActions(view: ClusterView): Action[] {
  const actions = [
    dialogAction(CHECKPOINT_DIALOG, 'Take a checkpoint'),
    dialogAction(addDialog(view), 'Add a node'),
  ];
  if (view.rehearsal === null || view.machine !== undefined) return actions;
  const { writes } = view.rehearsal;
  const act = () => sendChange(`page/writes/${writes ? 'off' : 'on'}`).then(() => '');
  return [directAction(writes ? 'Stop writing' : 'Write continuously', act), ...actions];
}

/** Resolves without a report, because the node's row shows the result. */
async function injectFault(id: string, fault: DemoFault): Promise<string> {
  await sendChange(`page/nodes/${encodeURIComponent(id)}/${fault}`);
  return '';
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
      return '';
    },
  };
}

function transferDialog(id: string): DialogSpec {
  return {
    title: `Make ${id} the leader?`,
    text: 'Leadership is transferred. Commands that arrive during the transfer wait briefly.',
    confirmLabel: 'Transfer',
    act: () => sendChange(`admin/transfer?to=${encodeURIComponent(id)}`).then(() => `Made ${id} the leader.`),
  };
}

function removeDialog(id: string): DialogSpec {
  return {
    title: `Remove ${id}?`,
    text: 'The node leaves the group and shuts down. To come back, it must join with an empty directory.',
    confirmLabel: `Remove ${id}`,
    act: () =>
      sendChange(`admin/members/${encodeURIComponent(id)}`, { method: 'DELETE' }).then(
        () => `Removed ${id}.`,
      ),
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
    act: async (values) => {
      const [id, address, incarnation] = values.map((value) => value.trim());
      const given = Object.entries({ id, address, incarnation }).filter(([, value]) => value !== '');
      await sendChange('admin/members', { body: JSON.stringify(Object.fromEntries(given)) });
      return `Added ${id}.`;
    },
  };
}

const CHECKPOINT_DIALOG: DialogSpec = {
  title: 'Take a checkpoint?',
  text: 'The nodes write a snapshot of the whole state now, and agree on its hash. Older log entries can then be compacted.',
  confirmLabel: 'Take checkpoint',
  act: async () => {
    await sendChange('admin/checkpoint?timeout=60000', { timeoutMs: CHECKPOINT_TIMEOUT_MS });
    return 'Took a checkpoint.';
  },
};
