import { defineService, mapOf } from 'smalti';
import { testCluster, testService } from 'smalti/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { HOLD_MS, seatService } from '../src/service.ts';

// A caller is the issuer and the subject of a ticket, as JSON text.
const ada = { caller: '["","Ada"]' };
const grace = { caller: '["","Grace"]' };
const rejection = (reason: string) => ({ code: 'REJECTED', cause: { reason } });

it('keeps a seat for its customer until the hold expires', async () => {
  const service = testService(seatService);
  await service.commands.hold('A1', ada);
  await service.advance(HOLD_MS - 1);
  expect(await service.queries.seats(undefined, ada)).toContainEqual({ seat: 'A1', status: 'held' });
  expect(await service.queries.seats(undefined, grace)).toContainEqual({ seat: 'A1', status: 'taken' });
  await expect(service.commands.hold('A1', grace)).rejects.toMatchObject(rejection('TAKEN'));

  await service.advance(1);
  expect(await service.queries.seats()).toContainEqual({ seat: 'A1', status: 'free' });
  await expect(service.commands.book(['A1'], ada)).rejects.toMatchObject(rejection('NOT_HELD'));
});

it('keeps a booked seat, and confirms the booking', async () => {
  using log = vi.spyOn(console, 'log').mockImplementation(() => {});
  const service = testService(seatService);
  await service.commands.hold('A1', ada);
  const code = await service.commands.book(['A1'], ada);
  await expect(service.commands.book(['A1'], ada)).rejects.toMatchObject(rejection('NOT_HELD'));

  await service.advance(HOLD_MS);
  expect(await service.queries.seats(undefined, ada)).toContainEqual({ seat: 'A1', status: 'booked' });
  expect(log).toHaveBeenCalledExactlyOnceWith(expect.stringContaining(`to Ada: booking ${code} for A1`));
});

it('books nothing if another customer holds one of the seats', async () => {
  const service = testService(seatService);
  await service.commands.hold('A1', ada);
  await service.commands.hold('A2', grace);
  await expect(service.commands.book(['A1', 'A2'], ada)).rejects.toMatchObject(rejection('NOT_HELD'));
  expect(await service.queries.seats(undefined, ada)).toContainEqual({ seat: 'A1', status: 'held' });
  expect(await service.scheduled.list()).toMatchObject([{ key: 'expire/A1' }, { key: 'expire/A2' }]);
});

it('limits the seats that one customer holds at a time', async () => {
  using _log = vi.spyOn(console, 'log').mockImplementation(() => {});
  const service = testService(seatService);
  const { commands } = service;
  for (const seat of ['A1', 'A2', 'A3', 'A4']) await commands.hold(seat, ada);
  await expect(commands.hold('A5', ada)).rejects.toMatchObject(rejection('TOO_MANY'));
  await commands.hold('B1', grace);

  await commands.book(['A1'], ada);
  await commands.hold('A5', ada);
  await expect(commands.hold('A6', ada)).rejects.toMatchObject(rejection('TOO_MANY'));
  await service.advance(HOLD_MS);
  await commands.hold('A6', ada);
});

it('counts the holds that were stored before the index was declared', async () => {
  const withoutIndex = defineService({
    name: 'example.com/seats',
    state: { reservations: mapOf<{ customer: string; status: string }>() },
    commands: {
      hold: ({ reservations }, seat: string) =>
        reservations.set(seat, { customer: ada.caller, status: 'held' }),
    },
  });
  const cluster = await testCluster({ machine: withoutIndex });
  onTestFinished(() => cluster.close());
  for (const seat of ['A1', 'A2', 'A3']) await cluster.node('n1').commands.hold(seat);
  for (const id of ['n1', 'n2']) await cluster.restart(id, { machine: seatService });
  const { commands, queries } = await cluster.restart('n3', { machine: seatService });

  await commands.hold('A4', ada);
  await expect(commands.hold('A5', ada)).rejects.toMatchObject(rejection('TOO_MANY'));
  expect(await queries.seats(undefined, ada)).toContainEqual({ seat: 'A1', status: 'held' });
});

it('refuses an unknown seat and an unknown caller', async () => {
  const { commands } = testService(seatService);
  await expect(commands.hold('Z9', ada)).rejects.toMatchObject(rejection('invalid-input'));
  await expect(commands.hold('A1')).rejects.toMatchObject(rejection('ANONYMOUS'));
});
