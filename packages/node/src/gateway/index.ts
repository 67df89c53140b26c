export { type Admitted, Gateway, type GatewayDeps, gatewayOf, type Refusal } from './gateway.ts';
export { guardedGroup, guardedHandle } from './guarded-group.ts';
export { SendWindow } from './send-window.ts';
export { type CallsTo, TypedCalls } from './typed-calls.ts';
