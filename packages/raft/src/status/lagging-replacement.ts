import { keyOf } from '@smalti/core/internal';
import type { EngineView } from '../engine/view.ts';

/**
 * Describes a voter that is down, if the learners that could take its vote all lag behind. Returns null
 * otherwise, and on any node but the leader.
 */
export function describeLaggingReplacement(view: EngineView): string | null {
  const { voters, learners } = view.configuration;
  const down = voters.find((member) => {
    const peer = view.peerOf(keyOf(member));
    return peer !== null && (!peer.responsive || peer.stalled);
  });
  if (down === undefined) return null;
  const candidates = learners.flatMap((member) => {
    const peer = view.peerOf(keyOf(member));
    const isUp = peer?.responsive === true && !peer.stalled && peer.mode !== 'probe';
    return isUp && member.preference !== 'observer' ? [{ member, peer }] : [];
  });
  const [best] = candidates.toSorted((a, b) => b.peer.match - a.peer.match);
  if (best === undefined || candidates.some(({ peer }) => peer.keepsUp)) return null;
  return `the voter ${down.id} is down, and the learner ${best.member.id} cannot replace it yet: ${view.describeLag(keyOf(best.member))}`;
}
