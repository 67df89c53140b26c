import { type AnyStateMachine, SmaltiError, type TicketValidator } from '@smalti/core';
import { NODE_CHECKPOINT_FORMAT } from '@smalti/core/internal';
import { dnsDiscovery } from '@smalti/platform-node';
import {
  type AdminOperation,
  type AnyStateSync,
  autopilot,
  type CheckpointOptions,
  type JoinOptions,
} from '@smalti/raft';
import type { NodePlugins } from '../plugins/node-plugins.ts';
import type { AllSettings } from '../settings/settings.ts';
import { UsageError } from '../settings/usage-error.ts';
import { Ticket } from '../tickets/ticket.ts';
import { NO_ADDRESS } from './no-peer-port.ts';
import { BUILT_IN_SIGNATURE } from './sync-strategies.ts';

/** Returns the options with which a node joins or bootstraps its group. */
export function joinOptions(
  settings: AllSettings,
  keys: readonly Uint8Array[],
  machine: AnyStateMachine,
  checkpoints: Pick<CheckpointOptions, 'store' | 'saver'> | null,
  ordered: (order: AdminOperation) => void,
  plugins: NodePlugins,
  sync: readonly AnyStateSync[],
): JoinOptions<unknown, unknown, unknown> {
  const { id: self, bootstrap, join, preference, cluster, group, timing, limits } = settings;
  // A node that bootstraps without peers is the group's only member.
  const alone = bootstrap && Object.keys(settings.peers).length === 0;
  const { discover, voters, autoInit = false, ephemeral = false, emptyPeerSetting } = settings;
  const given = discover === undefined ? plugins.given.discovery : dnsDiscovery(discover);
  const discovery = typeof given === 'function' ? given() : given;
  plugins.use('discovery', [discovery]);
  const { paging } = settings;
  if (paging && checkpoints === null) {
    const text = `the option paging needs a state machine with snapshots, which ${machine.descriptor.name} lacks: remove the option`;
    throw new SmaltiError('PLUGIN_MISMATCH', text, { details: { option: 'paging' } });
  }
  return {
    keys,
    machine,
    sync,
    namedBy: [{ signature: BUILT_IN_SIGNATURE }],
    peers: alone ? { [self]: settings.advertise ?? (settings.listen || NO_ADDRESS) } : settings.peers,
    bootstrap,
    ...(emptyPeerSetting !== undefined && {
      checkBootstrap: () => Promise.reject(emptyPeersError(emptyPeerSetting)),
    }),
    join,
    ...(discovery === undefined ? {} : { discovery, autoInit }),
    ...(voters === undefined ? {} : { voters }),
    ephemeral,
    actionDrainTimeoutMs: settings.actionDrainTimeoutMs,
    acceptReplayedState: settings.acceptReplayedState,
    preference,
    policy: settings.policy === 'none' ? null : autopilot(settings.autopilot),
    ...(cluster === null ? {} : { cluster }),
    ...(group === null ? {} : { group }),
    timing,
    limits,
    ...(checkpoints === null
      ? {}
      : {
          checkpoints: {
            ...settings.checkpoints,
            ...checkpoints,
            format: NODE_CHECKPOINT_FORMAT,
            ...(paging && { paging }),
          },
        }),
    ordered,
  };
}

function emptyPeersError(setting: string): UsageError {
  const rule =
    'is empty or undefined, so this process would create a group of its own, and share no locks or data with other replicas: give it a value, or leave it out in the one process that is to create the group';
  return new UsageError(setting, undefined, rule);
}

/**
 * Returns the options with which a node presents its own ticket, and checks the tickets of joining processes.
 */
export function joinTicketOptions(
  { joinTicket, requireJoinTicket }: AllSettings,
  validator: TicketValidator | null,
  wallNow: () => number,
): Pick<JoinOptions<unknown, unknown, unknown>, 'ticket' | 'checkJoiner'> {
  const checkJoiner = async (id: string, ticket: string): Promise<void> => {
    if (ticket === '')
      throw new Error(
        'the group requires a ticket to join: set SMALTI_JOIN_TICKET, or the option joinTicket',
      );
    (await Ticket.validate(validator, ticket, wallNow())).require('join', id);
  };
  return {
    ...(joinTicket === undefined ? {} : { ticket: joinTicket.trim() }),
    ...(requireJoinTicket ? { checkJoiner } : {}),
  };
}
