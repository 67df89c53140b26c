export { DEFAULT_RESP_LIMITS, type RespLimits } from './protocol/limits.ts';
export { RespServer } from './resp-server.ts';
