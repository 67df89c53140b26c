import { freePorts } from '@smalti/config/free-port';
import { Deployment } from '../scale/deployment.ts';
import { countDocuments } from '../scale/documents.ts';
import { STEPS, type Step } from '../scale/steps.ts';
import type { Build, Contender, Measured, Row } from './row.ts';

const HOUR_MS = 3_600_000;
const SIZES = [
  { name: 'scale', label: '30 MB', megabytes: 30, timeoutMs: HOUR_MS / 2 },
  { name: 'scale-300mb', label: '300 MB', megabytes: 300, timeoutMs: HOUR_MS },
  { name: 'scale-3gb', label: '3 GB', megabytes: 3_000, timeoutMs: 4 * HOUR_MS },
];
const SQLITE = { name: 'node:sqlite', about: 'no hashes, no replication', root: null };

interface Case {
  readonly step: Step;
  readonly line: string;
  readonly count: number;
}

function contender(
  { name, about, root }: Build | typeof SQLITE,
  megabytes: number,
  all: readonly Case[],
): Contender {
  const cases = all.filter(({ step }) => root !== null || !step.isSmaltiOnly);
  const measure: Contender['measure'] = async ({ share }) => {
    const measured = new Map<string, Measured>();
    if (cases.length === 0) return measured;
    const deployment = new Deployment({
      root,
      megabytes: megabytes * share,
      share,
      ports: await freePorts(2),
    });
    try {
      await deployment.fill();
      for (const { step, line, count } of cases) {
        const operations = Math.ceil(count * share);
        deployment.seedLoads(step.name);
        const { cpuMs, more } = await step.run(deployment, operations);
        const cpuUs = (cpuMs * 1_000) / operations;
        const warnings = await deployment.takeWarnings();
        measured.set(line, { value: cpuMs, latency: null, cpuUs, loadUs: null, more, warnings });
      }
      return measured;
    } catch (error) {
      // The finished steps may have taken an hour, so the failure shows their figures.
      const finished = [...measured].map(([line, figures]) => `\n    ${line}: ${JSON.stringify(figures)}`);
      throw new Error((error as Error).message + finished.join(''), { cause: error });
    } finally {
      await deployment.close();
    }
  };
  return { name, about, needs: [], measure };
}

/**
 * Returns the scale benchmark in each of its sizes.
 * @param stepNames the steps to run, or null for all.
 */
export function scaleRows(builds: readonly Build[], stepNames: readonly string[] | null): Row[] {
  const steps = STEPS.filter(({ name }) => stepNames?.includes(name) ?? true);
  return SIZES.map(({ name, label, megabytes, timeoutMs }) => {
    const cases = steps.map((step): Case => {
      const count = step.count(countDocuments(megabytes));
      return { step, count, line: step.label.replace('#', count.toLocaleString('en-US')) };
    });
    return {
      name,
      title: `CPU time with ${label} of paged documents, one voter`,
      unit: 'ms',
      each: 'operation',
      lines: cases.map(({ line }) => line),
      contenders: [...builds, SQLITE].map((system) => contender(system, megabytes, cases)),
      timeoutMs,
    };
  });
}
