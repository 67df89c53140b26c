import { EntryKind, type GroupLog, type Index, type LogView } from '@smalti/core';
import { membersOf } from '@smalti/core/internal';
import { unsupportedByService } from '../api/errors.ts';
import { checkSignal } from '../api/wait-for.ts';
import { DrivenSession } from '../catch-up/engine-session.ts';
import type { SyncPort } from '../catch-up/port.ts';
import { guardedMachine } from '../machine/guarded-machine.ts';
import type { GroupComponents, ReplicaComponents } from './components.ts';

/** The maximum size of a sync message's envelope. */
const ENVELOPE_BYTES = 256;

/** Builds the port through which the sync host uses an initialized group. */
export function createSyncPort(group: GroupComponents, replica: ReplicaComponents): SyncPort {
  const { driver, installer, applier, genesisEntry } = replica;
  const { options, bonds, wire, nodeState, commands, health } = group;
  const { machine, log, network, identity, timing, transport, checkpoints } = options;
  const checkpointer = replica.checkpoints;
  return {
    platform: group.platform,
    wake: () => group.wake(),
    fail: (error) => group.fail(error),
    machine: guardedMachine(machine),
    machineVersion: () => applier.version.current,
    log: createLogView(log),
    snapshots: checkpoints?.store ?? null,
    requestCheckpoint:
      checkpointer &&
      ((signal) => {
        checkSignal(signal);
        const refusal = health.refusal('none');
        return refusal === null ? checkpointer.request(signal) : Promise.reject(refusal);
      }),
    compactsLog: checkpoints?.compactsLog ?? false,
    logBytesAfter: (index) => checkpointer?.logBytesAfter(index) ?? null,
    diverged: () => health.quarantineReason?.damage === null,
    framer: genesisEntry.framer,
    localId: identity.node,
    groupId: genesisEntry.genesis.group,
    networkId: network,
    timing: { heartbeatMs: timing.heartbeatMs, electionMs: timing.electionMinMs },
    maxMessageBytes: transport.maxMessageBytes - ENVELOPE_BYTES,
    engineSession: (sessionNumber) => {
      const { syncSession } = driver;
      return syncSession?.sessionNumber === sessionNumber
        ? new DrivenSession(driver, installer, syncSession, machine.views !== null, (hasFetched) =>
            replica.work.syncAdvanced(hasFetched),
          )
        : null;
    },
    committed: () => nodeState.position('committed'),
    applied: () => applier.at,
    leader: () => nodeState.leader ?? nodeState.lastLeader,
    leads: () => group.consensus.leads,
    bonds: () => bonds.byId,
    isMember: (peer) => membersOf(driver.configuration).some(({ id }) => id === peer),
    send: (to, envelope, role) => {
      const bond = bonds.latestWithId(to);
      return bond !== undefined && group.syncChannels.forBond(bond).send(envelope, role === 'provider');
    },
    offer: (to, offers, ask, wantsCompression) => {
      const codecs = wantsCompression && group.platform.compressor?.codecs.join(' ');
      const bond = bonds.latestWithId(to);
      if (bond !== undefined)
        wire.sendControl(bond, { type: 'sync-offers', offers, ask, ...(codecs && { codecs }) });
    },
    holdsLog: () => group.rounds.holdsLog,
    propose: (drafts) => void group.propose(drafts),
    commandDraft: (command) => {
      if (group.serviceLeadership !== null) throw unsupportedByService('feedCommand');
      const payload = commands.encodeUntracked(machine.commands.encode(command));
      return { kind: EntryKind.command, payload };
    },
  };
}

function createLogView(log: GroupLog): LogView {
  return {
    get base() {
      return log.base;
    },
    get last() {
      return log.last;
    },
    get available() {
      const { base, last } = log;
      return last.index > base.index ? { first: (base.index + 1) as Index, last: last.index } : null;
    },
    termAt: (index) => log.termAt(index),
    read: (first, last, maxBytes, done) => log.read(first, last, maxBytes, done),
  };
}
