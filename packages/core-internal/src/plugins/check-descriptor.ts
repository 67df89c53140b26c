import { CONTRACTS, type ContractName, type PluginDescriptor, PluginMismatch } from '@smalti/core';

/**
 * Checks that a plugin implements the wanted contract in the supported version. The runtime calls it before
 * using any plugin, when a node is created or a group is joined.
 *
 * @throws PluginMismatch naming both the actual and the wanted contract.
 */
export function checkDescriptor(descriptor: PluginDescriptor | undefined, wanted: ContractName): void {
  const here = `@smalti/core supports ${wanted} ${CONTRACTS[wanted]}`;
  if (descriptor === undefined || typeof descriptor.name !== 'string') {
    throw new PluginMismatch(
      'PLUGIN_MISMATCH',
      `the value passed as ${wanted} has no plugin descriptor; ${here}`,
    );
  }
  const there = `${descriptor.name} ${descriptor.version} is a ${descriptor.contract} ${descriptor.contractVersion}`;
  if (descriptor.contract === wanted && descriptor.contractVersion === CONTRACTS[wanted]) return;
  const advice =
    descriptor.contract !== wanted
      ? `pass it where a ${descriptor.contract} is expected`
      : descriptor.contractVersion > CONTRACTS[wanted]
        ? 'upgrade @smalti/core, or use an older version of the plugin'
        : 'use a newer version of the plugin';
  throw new PluginMismatch('PLUGIN_MISMATCH', `${there}, but ${here}: ${advice}`, {
    details: { descriptor, wanted },
  });
}
