export {
  askNode,
  authorizationOf,
  beginRequest,
  type Credentials,
  type Failure,
  failureOf,
  onceConnected,
  unanswered,
  understand,
  unreachable,
} from './ask-node.ts';
export { printFailure } from './print-failure.ts';
export { runClient } from './run-client.ts';
