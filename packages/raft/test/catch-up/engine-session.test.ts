import { expect, it, vi } from 'vitest';
import { DrivenSession } from '../../src/catch-up/engine-session.ts';

it('postpones the campaign of a paged sole voter again for each chunk that its install reads', () => {
  const step = vi.fn();
  const install = vi.fn((_sessionNumber, _anchor, _done, _progressed) => null);
  const driver = { step, configuration: { voters: [{ id: 'n1' }], outgoing: [], learners: [] } };
  const session = new DrivenSession(
    driver as never,
    { install } as never,
    { sessionNumber: 3 } as never,
    true,
  );
  const progressed = vi.fn();
  session.install({} as never, () => {}, progressed);
  step.mockClear();

  install.mock.calls[0]?.[3]();
  expect(step.mock.calls).toEqual([[{ type: 'session-progress', sessionNumber: 3, isInstalling: true }]]);
  expect(progressed).toHaveBeenCalledOnce();
});
