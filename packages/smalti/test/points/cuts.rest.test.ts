/* Ends a client's connection at each frame of each scenario, in each way. */
import { decodeClientFrame, decodePlain } from '@smalti/client/internal';
import { THOROUGH } from '@smalti/config/thorough';
import { expect, expectTypeOf, it } from 'vitest';
import { type Kind, SCENARIOS, type Scenario } from './cut-scenarios.ts';
import { type Ending, Rig, SETTLE_MS } from './rig.ts';

/** The frames of a handshake: the hello and the welcome. */
const HANDSHAKE_FRAMES = 2;
const MAX_RUN_MS = 35_000;

/** The frames at which connections end, by their numbers in the whole run. */
type Cuts = Readonly<Record<number, Ending>>;

/**
 * Runs a scenario with a new client. Returns the sender of each frame, and the kinds of the client's calls
 * and requests.
 */
async function run(rig: Rig, scenario: Scenario, cuts: Cuts) {
  const isFromClient: boolean[] = [];
  const kinds = new Set<string>();
  const name = rig.newName();
  const { client, connection } = rig.dial(name, (frame, fromClient) => {
    if (fromClient) {
      decodeClientFrame(frame, (request) => {
        for (const field of Object.keys(request)) kinds.add(field);
        if (request.observe != null) kinds.add((decodePlain(request.observe) as { op: string }).op);
        return true;
      });
    }
    return cuts[isFromClient.push(fromClient) - 1];
  });
  const call = connection.call.bind(connection);
  connection.call = (spec, options) => {
    kinds.add(spec.kind);
    return call(spec, options);
  };
  const whole = async (): Promise<void> => {
    await connection.open({});
    await scenario.run({
      client,
      other: rig.leader,
      name,
      sleep: rig.sleep,
      connections: () => connection.epoch + 1,
    });
    await rig.sleep(SETTLE_MS);
    // A delayed lease renewal has opened a second connection, which closes when it is idle.
    if (rig.connectionCount > 1) await rig.sleep(30_000);
    if (client.connection.state !== 'closed') rig.expectNothingKept(1);
    await client.close();
    await rig.sleep(SETTLE_MS / 2);
    rig.expectNothingKept(0);
  };
  await rig.cluster.run(whole(), MAX_RUN_MS).catch((cause: Error) => {
    throw new Error(`with the cuts ${JSON.stringify(cuts)}: ${cause.message}`, { cause });
  });
  return { isFromClient, kinds };
}

/** Returns the ways to end a connection at one frame. */
function cutsAt(frame: number, isFromClient: boolean, { also = [] }: Scenario): Cuts[] {
  const tries = (variant: (typeof also)[number]): boolean => THOROUGH || also.includes(variant);
  // A cut after a node's frame is much like the loss of the next frame.
  const endings: Ending[] = THOROUGH || isFromClient ? ['lost', 'delivered'] : ['lost'];
  if (isFromClient && tries('late')) endings.push('late');
  if (tries('drained')) endings.push('drained');
  // A second cut ends the next connection too, at one of the frames with which the client recovers.
  const recoveryFrames = THOROUGH ? [1, 2, 3, 4, 5, 6] : tries('twice') ? [HANDSHAKE_FRAMES + 2] : [];
  return [
    ...endings.map((ending) => ({ [frame]: ending })),
    ...recoveryFrames.map((later): Cuts => ({ [frame]: 'delivered', [frame + later]: 'lost' })),
  ];
}

it('has a scenario for each kind of call, request and observation', () => {
  expectTypeOf<Exclude<Kind, (typeof SCENARIOS)[keyof typeof SCENARIOS]['sends'][number]>>().toBeNever();
});

it.each<[string, Scenario]>(Object.entries(SCENARIOS))(
  'wherever a connection ends, %s',
  async (_, scenario) => {
    const rig = await Rig.start();
    await rig.cluster.run(Promise.resolve(scenario.prepare?.(rig.leader)));
    const { isFromClient, kinds } = await run(rig, scenario, {});
    for (const [frame, fromClient] of isFromClient.entries()) {
      if (frame < HANDSHAKE_FRAMES && !scenario.sends.includes('hello')) continue;
      for (const cuts of cutsAt(frame, fromClient, scenario)) {
        const disturbed = await run(rig, scenario, cuts);
        for (const kind of disturbed.kinds) kinds.add(kind);
      }
    }
    expect([...kinds]).toEqual(expect.arrayContaining([...scenario.sends]));
  },
);
