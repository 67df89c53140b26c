/**
 * Writes to a durable node, and returns where its disk calls ran: `threads` or `pool`. Call it before any
 * other such node opens.
 */
module.exports = async function findDiskCalls(openSmalti) {
  const threads = process.getBuiltinModule('node:worker_threads');
  const { Worker } = threads;
  const writeCount = 20;
  // The first of a disk thread's shared signals counts its calls.
  const signals = [];
  const countCalls = () => signals.reduce((sum, each) => sum + each[0], 0);
  threads.Worker = class extends Worker {
    constructor(program, options) {
      super(program, options);
      if (options?.name === 'smalti disk') signals.push(options.workerData.signals);
    }
  };
  const data = process.getBuiltinModule('node:fs').mkdtempSync('data-');
  const smalti = await openSmalti({ data });
  threads.Worker = Worker;
  const earlierCalls = countCalls();
  for (let i = 0; i < writeCount; i++) await smalti.cell('count').increment(1);
  const place = countCalls() - earlierCalls >= writeCount ? 'threads' : 'pool';
  await smalti.group.checkpoints.take();
  await smalti.close();

  const reopened = await openSmalti({ data });
  const count = await reopened.cell('count').get();
  await reopened.close();
  if (count !== writeCount) throw new Error(`the reopened node has ${count} of ${writeCount} writes`);
  return place;
};
