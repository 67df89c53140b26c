import type { Bond, BondEvents, Lane, Refusal } from '@smalti/core';
import { membersOf } from '@smalti/core/internal';
import type { GroupMessage } from '@smalti/wire';
import { startedTwiceError } from '../api/errors.ts';
import { bondedInput, keyOfBond } from '../peers/bonds.ts';
import { toEngineMessage } from '../peers/peer-wire.ts';
import type { GroupComponents } from './components.ts';

/** The messages that only an initialized node can process. */
type ReplicaMessage = Exclude<
  GroupMessage,
  {
    type:
      | 'birth'
      | 'greeting'
      | 'mark'
      | 'memory'
      | 'presence'
      | 'question'
      | 'question-reply'
      | 'topic-ack'
      | 'topic-batch';
  }
>;

/**
 * Handles the start and end of bonds (peer connections), and routes incoming messages to the group's
 * components.
 */
export class MessageRouter implements BondEvents {
  readonly #group: GroupComponents;

  constructor(group: GroupComponents) {
    this.#group = group;
  }

  bonded(bond: Bond): void {
    if (!this.#group.presences.closeIfTooOld(bond)) this.#group.hellos.sendHello(bond);
  }

  /** Registers a peer once its hello message has arrived. */
  #registerPeer(bond: Bond): void {
    const { bonds, nodeState, proposals, platform, generations, memory, membership, events, ownCluster } =
      this.#group;
    const key = bonds.add(bond);
    generations.sendGenerations(bond);
    memory.bonded(bond);
    this.#group.presences.bonded(bond, this.#group.hellos.isEphemeral(bond));
    this.#group.topics.bonded(bond);
    // This connection may replace an older one whose end is never reported.
    if (key === nodeState.lastLeaderKey) this.#group.leaderLost();
    membership.bonded(key);
    proposals.forwarded.forget(key);
    const { id: peer, incarnation, address, boot } = bond.peer;
    platform.logger.info(`connected to ${peer}`, { peer: key, boot });
    events.emit({ type: 'bonded', peer, incarnation, address });
    this.#group.sync?.bonded(peer);
    ownCluster.sendGenesisEntry(bond);
    ownCluster.check();
    const { replica } = this.#group;
    replica?.driver.step(bondedInput(bond));
    replica?.bonded(key);
    this.#group.retryHeldCalls();
  }

  objected(bond: Bond): void {
    const { health, bonds, replica } = this.#group;
    const peer = keyOfBond(bond);
    if (health.isEnded || bonds.get(peer) !== bond) return;
    replica?.driver.step({ type: 'objected', peer });
    this.#group.wake();
  }

  arriving(bond: Bond, lane: Lane): void {
    const { health, bonds, replica, sync } = this.#group;
    const peer = keyOfBond(bond);
    if (health.isEnded || bonds.get(peer) !== bond) return;
    if (lane === 'bulk') sync?.onBytesArriving(bond.peer.id);
    else replica?.driver.step({ type: 'arriving', peer });
    if (lane !== 'bulk' && replica?.driver.leader === peer) replica.work.entriesArriving();
    this.#group.wake();
  }

  unbonded(bond: Bond, reason: Refusal): void {
    const { bonds, nodeState, platform, memory, events, ownCluster, proposals } = this.#group;
    const key = keyOfBond(bond);
    const was = bonds.remove(bond);
    const { view } = this.#group.consensus;
    this.#group.wire.traffic.retain([
      ...bonds.peers,
      ...(view === null ? [] : membersOf(view.configuration)),
    ]);
    this.#group.questions.unbonded(bond);
    this.#group.syncChannels.forBond(bond).close();
    // `ALREADY_BONDED` is harmless if this node has another connection to the peer. Otherwise the peer has
    // rejected this process.
    if (reason.code === 'ALREADY_BONDED' && bonds.get(key) === undefined)
      this.#group.fail(startedTwiceError(bond.peer.id, reason.detail));
    if (!was) return;
    const { id: peer, incarnation } = bond.peer;
    const { code, detail } = reason;
    platform.logger.info(`disconnected from ${peer}: ${detail}`, { code });
    events.emit({ type: 'unbonded', peer, incarnation, code, reason: detail });
    memory.unbonded(key);
    const departed = code === 'DEPARTED';
    this.#group.presences.unbonded(key, departed);
    this.#group.topics.unbonded(key);
    // The peer may never return, and its pending replies would otherwise be kept for as long as this node
    // leads.
    proposals.forwarded.forget(key);
    // Another incarnation with the same id may still be connected.
    if (bonds.latestWithId(peer) === undefined) this.#group.sync?.unbonded(peer);
    if (key === nodeState.lastLeaderKey) this.#group.leaderLost();
    const { replica } = this.#group;
    replica?.driver.step({ type: 'unbonded', peer: key, departed });
    replica?.unbonded(key);
    this.#group.membership.unbonded();
    ownCluster.check();
    this.#group.wake();
  }

  writable(bond: Bond, lane: Lane): void {
    if (lane === 'bulk') {
      this.#group.syncChannels.forBond(bond).flush();
      this.#group.sync?.writable(bond.peer.id);
    }
    this.#group.topics.wake();
    this.#group.wake();
  }

  refused(refusal: Refusal): void {
    this.#group.bonds.refused(refusal, this.#group.platform.clock.wallNow());
    this.#group.events.emit({ type: 'refused', refusal });
    this.#group.ownCluster.refused(refusal);
  }

  message(bond: Bond, lane: Lane, bytes: Uint8Array): void {
    const { health, wire, hellos, generations, memory, ownCluster } = this.#group;
    if (health.isEnded) return;
    wire.traffic.countReceived(bond.peer.id, lane, bytes.length);
    const body = wire.decode(bond, bytes);
    // Sync messages and batches of published messages use the bulk lane, and no other message does.
    if (body === null || (lane === 'bulk') !== (body.type === 'sync' || body.type === 'topic-batch')) return;
    if (body.type === 'greeting') {
      if (!hellos.received(bond, body)) return;
      generations.checkHello(bond, body);
      this.#registerPeer(bond);
    } else if (hellos.isComplete(bond)) {
      if (body.type === 'birth') ownCluster.received(bond, body);
      else if (body.type === 'mark') generations.receive(bond, body);
      else if (body.type === 'memory') memory.receive(bond, body);
      else if (body.type === 'presence') {
        this.#group.presences.received(bond, body);
        this.#group.replica?.stalls.update(keyOfBond(bond));
        if (this.#group.commands.awaitsSwitch) this.#group.wake();
        ownCluster.check();
      } else if (body.type === 'question' || body.type === 'question-reply')
        this.#group.questions.receive(bond, body);
      else if (body.type === 'topic-ack' || body.type === 'topic-batch')
        this.#group.topics.received(bond, body);
      else if (this.#group.replica !== null) this.#dispatch(bond, body);
    }
  }

  #dispatch(bond: Bond, body: ReplicaMessage): void {
    const { bonds, forwarding, proposals, membership, wire, sync, syncChannels, replica } = this.#group;
    const from = keyOfBond(bond);
    if (body.type === 'forward') {
      // Commands forwarded late over an older connection would arrive after the commands that were resent
      // over the current connection.
      if (bonds.get(from) !== bond) return;
      proposals.forwarded.receive(from, body.term, body.id, body.envelopes, body.barriers);
    } else if (body.type === 'forward-reply') {
      forwarding.handleReply(from, body.term, body.id, body.first, body);
    } else if (body.type === 'sync') {
      syncChannels.forBond(bond).received(body);
    } else if (body.type === 'sync-receipt') {
      syncChannels.forBond(bond).recordReceipt(body.id);
    } else if (body.type === 'sync-offers') {
      syncChannels.forBond(bond).setPeerCodecs(body.codecs);
      sync?.offered(bond.peer.id, body.offers, body.ask);
    } else if (body.type === 'checkpoint-report') {
      // A late report from an older connection may come from a different version of the program.
      if (bonds.get(from) === bond) replica?.receiveReport(from, body);
    } else {
      try {
        if (body.type === 'member-request' || body.type === 'member-reply') membership.received(from, body);
        else if (replica !== null) {
          replica.receive(
            from,
            toEngineMessage(body, replica.genesisEntry.framer),
            () => bonds.get(from) === bond,
          );
        }
      } catch (error) {
        wire.closeAsMalformed(bond, error);
      }
    }
    this.#group.wake();
  }
}
