import { silentMeter } from '@smalti/core';
import { nodeRandom } from '@smalti/platform-node';
import type { GatewayDeps } from '../../src/gateway/gateway.ts';

/** Completes the parts of a node that a test has faked. */
export function gatewayDeps(faked: { readonly [Name in keyof GatewayDeps]?: unknown }): GatewayDeps {
  return {
    metrics: { meter: silentMeter },
    ports: { random: nodeRandom },
    online: true,
    ...faked,
  } as GatewayDeps;
}
