/*
 * This file detects a debugger. Handlers then run without a time limit, so that a breakpoint does not fail a
 * call. An open inspector is not enough: a flag or an environment variable must also announce the debugger.
 */
import { isMainThread } from 'node:worker_threads';
import { listNodeOptions, type ProcessOptions } from '../process-settings.ts';

/** The flags that open the inspector. `--inspect-port` only configures it. */
const INSPECT_FLAG = /^"?--inspect([-_](brk|brk[-_]node|wait))?(=|"?$)/;
/**
 * The debug terminals and launchers of VS Code and of the JetBrains IDEs set one of these, and preload code
 * that opens the inspector.
 */
const EDITOR_VARIABLES = ['VSCODE_INSPECTOR_OPTIONS', 'JB_IDE_PORT'];

let inspector: { url(): string | undefined } | undefined;

export function isInspectorOpen(): boolean {
  try {
    inspector ??= process.getBuiltinModule('node:inspector');
    return inspector.url() !== undefined;
  } catch {
    // Other runtimes and some builds of Node.js lack the module, or refuse access to it.
    return false;
  }
}

/**
 * Returns true if the inspector is open for a debugger. Libraries such as Sentry also open it, in production.
 */
export function isDebugged(): boolean {
  // A `Worker` cannot see whether the inspector is open.
  return (!isMainThread || isInspectorOpen()) && expectsDebugger(process);
}

/** Returns true if the flags or the environment of the process announce a debugger. */
export function expectsDebugger({ env, execArgv }: ProcessOptions): boolean {
  return (
    /^(1|true)$/i.test(env.SMALTI_DEBUGGER ?? '') ||
    EDITOR_VARIABLES.some((name) => env[name]) ||
    listNodeOptions({ env, execArgv }).some((option) => INSPECT_FLAG.test(option))
  );
}
