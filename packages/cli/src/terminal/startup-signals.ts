/**
 * Handles signals from the first line of the program until a node's own handlers exist. Without a handler,
 * process 1 of a container loses SIGINT and SIGTERM, and SIGHUP ends any other process.
 *
 * This module imports nothing, so that it loads at once. The rest of the program must be imported
 * dynamically, because Node.js reads and compiles all static imports before it runs any of them.
 */

/**
 * The process event that ends the guard. It is a registered symbol, because a bundled command has its own
 * copy of this module.
 */
const TAKE_OVER_EVENT = Symbol.for('smalti.takeOverSignals');

/** Guards the commands `node` and `start` until they call `takeOverSignals`. A second call has no effect. */
export function guardStartup(): void {
  const events: NodeJS.EventEmitter = process;
  if (!['node', 'start'].includes(process.argv[2] ?? '') || events.listenerCount(TAKE_OVER_EVENT) > 0) return;
  // Nothing has been opened yet, so there is nothing to close.
  const exit = (): void => process.exit();
  const hasTerminal = (): boolean => process.getBuiltinModule?.('node:tty').isatty(0);
  const hadTerminal = hasTerminal();
  let isHangupPending = false;
  const hold = (): void => {
    isHangupPending = true;
  };
  events.on('SIGINT', exit).on('SIGTERM', exit).on('SIGHUP', hold);
  events.once(TAKE_OVER_EVENT, () => {
    events.off('SIGINT', exit).off('SIGTERM', exit).off('SIGHUP', hold);
    // The node could no longer tell this SIGHUP from a request to reload.
    if (isHangupPending && hadTerminal && !hasTerminal()) exit();
    if (isHangupPending) events.emit('SIGHUP', 'SIGHUP');
  });
}

/**
 * Ends the guard, and delivers a SIGHUP that it has held. The caller must already listen for SIGINT, SIGTERM
 * and SIGHUP.
 */
export function takeOverSignals(): void {
  const events: NodeJS.EventEmitter = process;
  events.emit(TAKE_OVER_EVENT);
}
