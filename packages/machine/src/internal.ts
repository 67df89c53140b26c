/*
 * The entry point `@smalti/machine/internal` serves code that calls a service without having its definition. It loads no store, so that a
 * browser's bundle stays small. It may change in any release.
 */
export { decodeText, encodeText } from './binary-string.ts';
export { fromTagged, parseExactJson, toTagged } from './json.ts';
export { CallFlag, callNameBytes, encodeCall, Form } from './service/raw-call.ts';
export { isRepetitionKey } from './service/repetitions.ts';
export type {
  CallerOptions,
  LiveQueriesOf,
  PublicCommands,
  ScheduledTasks,
  ServiceDefinition,
  TaskControls,
  TaskListOptions,
} from './service/types.ts';
export { inputCodec, valueCodec } from './value-codec.ts';
