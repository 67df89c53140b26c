import type * as cronCode from './cron-code.ts';

type CronCode = typeof cronCode;

/** The code, once it is loaded. From then on no call waits for the module loader, whose timing a simulation cannot control. */
let loaded: CronCode | undefined;

/** Supplies the code that `withCron` would otherwise load on first use. */
export function provideCron(code: CronCode): void {
  loaded = code;
}

/** Calls `use` with the code of schedules, at once if that is loaded. */
export async function withCron<Result>(use: (code: CronCode) => Result | Promise<Result>): Promise<Result> {
  loaded ??= await import('./cron-code.ts');
  return await use(loaded);
}
