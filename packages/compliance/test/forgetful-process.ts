import { memoryStore } from '@smalti/storage-memory';
import { serveLogStore } from '../src/child-process/index.ts';

// A process whose store claims to be durable but keeps everything in memory. The option makes it fail instead
// of opening a log.
serveLogStore({
  open(context, failure) {
    const store = Object.assign(memoryStore(context), { durable: true });
    if (failure === 'rejects') store.openGroup = () => void Promise.reject(new Error('the driver is broken'));
    if (failure === 'exits') store.openGroup = () => void setImmediate(() => process.exit(3));
    return store;
  },
});
