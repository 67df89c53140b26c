import type { ClusterView, MemberView, Misfortune } from '@smalti/node/view';
import { type Asked, ask } from './ask.ts';
import type { Condition } from './condition.ts';
import { type Question, question } from './question.ts';

/** An action and the label of its button. */
export interface Action {
  readonly label: string;
  act(): void;
}

/** The timeout of an admin request. It is longer than the node's own timeout. */
const CHANGE_MS = 12_000;
const CHECKPOINT_MS = 60_000;

const FAULTS: readonly (readonly [misfortune: Misfortune, label: string, text: string])[] = [
  [
    'kill',
    'Kill',
    'Its process ends at once, as when the power fails. What was acknowledged is on the disks of the others.',
  ],
  ['pause', 'Pause', 'Its process stands still, as on a machine that hangs, until you heal it.'],
  ['cut-off', 'Cut off', 'It goes on, and neither hears the others nor is heard, until you heal it.'],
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
  if (role === 'voter' && condition === 'follows') actions.push(asks('Make leader', transfer(id)));
  if (view.rehearsal?.nodes.some((node) => node.id === id)) {
    if (condition === 'killed' || condition === 'paused' || condition === 'cut off') {
      actions.push({ label: 'Heal', act: () => void strike(id, 'heal') });
    } else
      for (const [misfortune, label, text] of FAULTS)
        actions.push(asks(label, faultQuestion(view, id, misfortune, label, text, left)));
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
  return [{ label: writes ? 'Stop writing' : 'Write all the time', act }, ...actions];
}

function asks(label: string, asked: Question): Action {
  return { label, act: () => question(asked) };
}

function strike(id: string, misfortune: Misfortune): Promise<unknown> {
  return ask(`page/nodes/${encodeURIComponent(id)}/${misfortune}`, { method: 'POST' });
}

function faultQuestion(
  view: ClusterView,
  id: string,
  misfortune: Misfortune,
  label: string,
  text: string,
  left: () => void,
): Question {
  const leaves = id === view.by && misfortune !== 'cut-off';
  return {
    title: `${label} ${id}?`,
    text: leaves ? `${text} It serves this page, which goes on with another node.` : text,
    confirmLabel: `${label} ${id}`,
    act: async () => {
      await strike(id, misfortune);
      if (leaves) left();
    },
  };
}

function transfer(id: string): Question {
  return {
    title: `Make ${id} the leader?`,
    text: 'Leadership is handed over. Commands that come meanwhile wait for a moment.',
    confirmLabel: 'Hand over',
    act: () => change(`admin/transfer?to=${encodeURIComponent(id)}`, { method: 'POST' }),
  };
}

function removal(id: string): Question {
  return {
    title: `Remove ${id}?`,
    text: 'It is no member any more, and ends. To come back it has to join with an empty directory.',
    confirmLabel: `Remove ${id}`,
    act: () => change(`admin/members/${encodeURIComponent(id)}`, { method: 'DELETE' }),
  };
}

function addition({ strangers }: ClusterView): Question {
  const known =
    strangers.length === 0 ? '' : ` ${strangers.join(', ')} can be reached, and needs no address.`;
  return {
    title: 'Add a node?',
    text: `Nodes that are started with --join come by themselves. This names one that was not.${known}`,
    confirmLabel: 'Add it',
    fields: [
      { label: 'Its name', kind: 'line', hint: 'n4', value: strangers[0] ?? '' },
      { label: 'Where the others reach it', kind: 'line', hint: '10.0.0.4:9001', isOptional: true },
      { label: 'Its incarnation, if it is not known here', kind: 'line', isOptional: true },
    ],
    act: ([id = '', address = '', incarnation = '']) => {
      const given = Object.entries({ id, address, incarnation }).filter(([, value]) => value !== '');
      return change('admin/members', { method: 'POST', body: JSON.stringify(Object.fromEntries(given)) });
    },
  };
}

const CHECKPOINT: Question = {
  title: 'Take a checkpoint?',
  text: 'The whole state is written down now, and agreed on. Older entries of the log can go then.',
  confirmLabel: 'Take it',
  act: () =>
    change(`admin/checkpoint?timeout=${CHECKPOINT_MS}`, { method: 'POST', timeoutMs: CHECKPOINT_MS }),
};

async function change(path: string, asked: Asked): Promise<void> {
  await ask(path, { timeoutMs: CHANGE_MS, ...asked });
}
