import { describe, expect, it } from 'vitest';
import { failuresOf, type TransportAbility, transportSuite } from '../src/index.ts';
import { type Bugs, brokenTransport } from './broken-transport.ts';

describe('the transport suite', () => {
  const failure = async (bugs: Bugs, id: string, abilities?: readonly TransportAbility[]) => {
    const cases = transportSuite(brokenTransport(bugs, abilities));
    const [failed] = await failuresOf(cases.filter((each) => each.id === `transport/${id}`));
    return failed === undefined ? null : String(failed.error);
  };

  it('passes a transport without bugs', async () => {
    expect(await failuresOf(transportSuite(brokenTransport()))).toEqual([]);
    expect(await failuresOf(transportSuite(brokenTransport({}, [])))).toEqual([]);
  });

  it.each<[string, Bugs, string]>([
    ['loses messages', { loses: true }, 'order'],
    ['repeats messages', { repeats: true }, 'order'],
    ['swaps messages', { swaps: true }, 'order'],
    ['damages messages', { damages: true }, 'order'],
    ['shares bytes with the sender', { shares: true }, 'own-bytes'],
    ['accepts oversized messages', { takesAnything: true }, 'largest'],
    ['never reports that it is writable', { neverWritable: true }, 'back-pressure'],
    ['emits events after it was closed', { speaksAfterClose: true }, 'close-group'],
    ['emits events during a call', { reenters: true }, 'close-group'],
    ['hides that bonds end', { hidesEnds: true }, 'close-group'],
    ['refuses without explaining what to do', { refusesWithoutReason: true }, 'bad-proof'],
    ['misreports its descriptor', { liesAboutItself: true }, 'descriptor'],
  ])('detects a transport that %s', async (_, bugs, id) => {
    expect(await failure(bugs, id)).not.toBeNull();
  });

  it('names a limit that shows only at a realistic size', async () => {
    expect(await failure({ countsIn16Bits: true }, 'many-messages')).toContain('let no counter overflow');
    expect(await failure({ limitsGroups: true }, 'many-groups')).toMatch(
      /cannot carry 100 groups.*group 65 /,
    );
  });

  it('shows why a bond ended, and that messages were refused, when a case times out', async () => {
    expect(await failure({ hangsUp: true }, 'order')).toMatch(
      /timed out.*lost a bond with BAD_MESSAGE: .*a planted error/,
    );
    expect(await failure({ neverWritable: true }, 'back-pressure')).toMatch(
      /timed out.*messages refused by send/,
    );
  });

  it.each(['close-does-not-wait', 'bond'])('names a close that never settles, in the case %s', async (id) => {
    expect(await failure({ neverCloses: true }, id)).toContain('close() still waits');
  });

  it('rejects unknown abilities', async () => {
    expect(await failure({}, 'abilities', ['kil' as never])).toMatch(
      /unknown abilities: kil; expected some of kill/,
    );
  });
});
