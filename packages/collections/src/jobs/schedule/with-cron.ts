import type * as cronCode from './cron-code.ts';

type CronCode = typeof cronCode;

/**
 * The code, once it is loaded. From then on no call waits for the module loader, whose timing a simulation
 * cannot control.
 */
let loadedCron: CronCode | undefined;

/** Supplies the code that `withCron` would otherwise load on first use. */
export function provideCron(code: CronCode): void {
  loadedCron = code;
}

/** Calls `use` with the code of schedules, at once if that is loaded. */
export async function withCron<Result>(use: (code: CronCode) => Result | Promise<Result>): Promise<Result> {
  loadedCron ??= await import('./cron-code.ts');
  return await use(loadedCron);
}
