import { FIRST_SEED, often } from '@smalti/config/thorough';
import { expect, it } from 'vitest';
import { GENERATORS, type Op } from './generators.ts';
import { checkRun } from './properties.ts';
import { isQuery } from './sequence.ts';

const RUNS_PER_COMMAND = often(2, 100);
const RUNS_PER_QUERY = often(1, 25);
/**
 * An operation that needs a rare state gets further runs, until it has taken effect. `xack` does so in about
 * one run of 30.
 */
const MAX_RUNS = 1_000;

it.each(Object.keys(GENERATORS) as Op[])(
  'all properties hold after every step of sequences around %s',
  (op) => {
    const runs = isQuery(op) ? RUNS_PER_QUERY : RUNS_PER_COMMAND;
    // The leader replaces `eval` by its effects, so that command never changes the state itself.
    let tookEffect = op === 'eval';
    for (let run = 0; run < (tookEffect ? runs : MAX_RUNS); run++)
      tookEffect = checkRun(op, FIRST_SEED + run) || tookEffect;
    expect(tookEffect, `${op} never took effect: improve its generator`).toBe(true);
  },
);
