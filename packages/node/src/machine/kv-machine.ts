import { KvMachine as PortableMachine } from '@smalti/keyspace';
import { KvCapture } from './kv-capture.ts';

/** The state machine of the key-value server, whose captures can be digested while others are served. */
export class KvMachine extends PortableMachine {
  override capture(): KvCapture {
    const { items, time, collections, system } = super.capture();
    return new KvCapture(items, time, collections, system);
  }
}
