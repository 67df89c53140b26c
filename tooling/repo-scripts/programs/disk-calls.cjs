/**
 * Writes to a durable node, and returns where its disk calls ran: `threads` or `pool`. Call it before any
 * other such node opens.
 */
module.exports = async function findDiskCalls(openSmalti) {
  const threads = process.getBuiltinModule('node:worker_threads');
  const { Worker } = threads;
  const writeCount = 20;
  let replyCount = 0;
  threads.Worker = class extends Worker {
    constructor(...args) {
      super(...args);
      this.on('message', () => replyCount++);
    }
  };
  const data = process.getBuiltinModule('node:fs').mkdtempSync('data-');
  const smalti = await openSmalti({ data });
  threads.Worker = Worker;
  replyCount = 0;
  for (let i = 0; i < writeCount; i++) await smalti.cell('count').increment(1);
  const place = replyCount >= writeCount ? 'threads' : 'pool';
  await smalti.group.checkpoints.take();
  await smalti.close();

  const reopened = await openSmalti({ data });
  const count = await reopened.cell('count').get();
  await reopened.close();
  if (count !== writeCount) throw new Error(`the reopened node has ${count} of ${writeCount} writes`);
  return place;
};
