import type { Member, MemberOptions, NodeDeps } from '@smalti/node/internal';
import { openMember } from '@smalti/node/internal';
import { protocols } from '../../src/protocols.ts';

/** With these dependencies, a node can open its Redis and HTTP ports. */
export const SERVING_DEPS: NodeDeps = { loadProtocols: async () => protocols };

/** Opens a member that can serve Redis and HTTP clients. */
export function openServingMember(options: Partial<MemberOptions>): Promise<Member> {
  return openMember(options, SERVING_DEPS);
}
