export { KvCapture } from './kv-capture.ts';
export { KvMachine } from './kv-machine.ts';
