import { fork } from 'node:child_process';
import { serialize } from 'node:v8';
import { parentPort, workerData } from 'node:worker_threads';
import { type ChildOptions, MailboxState, openMailbox, packError, type Reply } from './protocol.ts';

/**
 * A worker thread between a test case and the child process. It keeps running while the case blocks its own
 * event loop to wait for a reply.
 */
const { shared, program, options, launcher } = workerData as {
  readonly shared: SharedArrayBuffer;
  readonly program: string;
  readonly options: ChildOptions;
  readonly launcher: readonly string[];
};
const mailbox = openMailbox(shared);
const [execPath, ...execArgv] = [...launcher, process.execPath];
const child = fork(program, [JSON.stringify(options)], { serialization: 'advanced', execPath, execArgv });

function writeReply(reply: Reply): void {
  let packed = serialize(reply);
  if (packed.length > mailbox.bytes.length && reply.type === 'answer') {
    const error = packError(new RangeError(`a reply of ${packed.length} bytes is too large`));
    packed = serialize({ ...reply, error, value: undefined });
  }
  mailbox.bytes.set(packed);
  Atomics.store(mailbox.state, 1, packed.length);
  Atomics.store(mailbox.state, 0, reply.type === 'exited' ? MailboxState.exited : MailboxState.answered);
  Atomics.notify(mailbox.state, 0);
}

let childErrorText: string | null = null;
child.on('message', (message) => {
  if (childErrorText !== null) return;
  const reply = message as Reply;
  if (reply.type === 'threw') {
    childErrorText = reply.text;
    child.kill('SIGKILL');
  } else if (reply.type === 'answer') writeReply(reply);
  else parentPort?.postMessage(reply);
});
child.on('exit', (code, signal) => {
  const how = childErrorText === null ? `exited with ${signal ?? code}` : `threw ${childErrorText}`;
  const reply: Reply = { type: 'exited', how };
  // Also wake a caller that is blocked on a reply.
  writeReply(reply);
  parentPort?.postMessage(reply);
  parentPort?.close();
});
parentPort?.on('message', (message: unknown) => {
  if (message === 'kill') child.kill('SIGKILL');
  else if (child.connected) child.send(message as object, () => {});
});
