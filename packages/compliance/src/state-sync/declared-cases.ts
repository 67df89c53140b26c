import { checkDescriptor } from '@smalti/core-internal';
import { check, failsWith } from '../suite/expect.ts';
import type { SyncCase } from './case-list.ts';
import { type ClusterOptions, copyStrategy } from './cluster.ts';

/** Cases for a strategy's descriptor and declared abilities. */
export const declaredCases: readonly SyncCase[] = [
  {
    id: 'descriptor',
    title: 'is a state sync plugin of the contract version that this core supports',
    async run({ factory }) {
      checkDescriptor(factory.create('n1').descriptor, 'state-sync');
    },
  },
  {
    id: 'unknown-contract',
    title: 'is refused by the host if it names an unsupported contract version',
    async run(fixture) {
      const strategy: ClusterOptions['strategy'] = (_, usual) => ({
        ...copyStrategy(usual),
        descriptor: { ...usual.descriptor, contractVersion: 99 },
      });
      const { message } = await failsWith(fixture.cluster({ size: 1, strategy }), 'PLUGIN_MISMATCH', 'it');
      check(message.includes('99'), `the error should name the version: ${message}`);
    },
  },
  {
    id: 'undeclared-reports',
    title: 'declares that it reports progress, if it does',
    async run(fixture) {
      const scenario = await fixture.withGap({ entries: 60 });
      await scenario.boot();
      await scenario.checkConverges();
      const reports = scenario.cluster.observer.sessions.some((session) => session.reports.length > 0);
      check(
        !reports || fixture.has('reports'),
        'it reports its progress: declare `reports`, so that it is tested',
      );
    },
  },
];
