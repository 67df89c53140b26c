const { Script } = process.getBuiltinModule('node:vm');

/** A process starts its guard thread after a hundred time slices, and the start takes a moment. */
const WARM_UP_ROUNDS = 40;
const QUERIES_PER_ROUND = 25;

/**
 * Lets a service's endless handlers time out, first in a fresh process, and again after many calls. Returns
 * what has stopped them the second time: the `guard` thread, or a timeout of `vm`.
 */
module.exports = async function stopEndlessHandlers({ defineService, openSmalti }) {
  const loop = () => {
    for (;;);
  };
  const machine = defineService({
    name: 'example.com/endless',
    state: {},
    commands: { loop },
    queries: { loop, ping: () => 'pong' },
  });
  const smalti = await openSmalti({ machine, logger: { error() {} } });
  const expectTimeout = async (call, caller) => {
    const error = await call(undefined, { caller, timeoutMs: 60_000 }).catch((error) => error);
    if (!/timed out after running/.test(error?.message))
      throw new Error(`the handler has ended with ${error}`);
  };
  const { runInContext } = Script.prototype;
  let vmCount = 0;
  // Under Bun, the method is not writable.
  const replace = (value) => Object.defineProperty(Script.prototype, 'runInContext', { value });
  replace(function (...args) {
    vmCount++;
    return runInContext.apply(this, args);
  });
  try {
    await expectTimeout(smalti.queries.loop, 'first');
    if (vmCount === 0) throw new Error('the timeouts of vm cannot be counted');
    for (let round = 0; round < WARM_UP_ROUNDS && vmCount > 0; round++) {
      vmCount = 0;
      for (let i = 0; i < QUERIES_PER_ROUND; i++) await smalti.queries.ping();
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    await expectTimeout(smalti.commands.loop, 'second');
    if ((await smalti.queries.ping()) !== 'pong') throw new Error('the node no longer answers');
    return vmCount === 0 ? 'guard' : 'vm';
  } finally {
    replace(runInContext);
    await smalti.close();
  }
};
