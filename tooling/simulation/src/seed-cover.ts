/**
 * Chooses cheap seeds that together draw a set of features. Both simulations choose their default seeds with
 * it.
 */

/** The features that a seed draws, and the cost of its run in any unit. */
export interface Candidate {
  readonly seed: number;
  readonly cost: number;
  readonly features: readonly string[];
}

/**
 * The search is repeated with different emphasis on cost, because no single greedy choice is the cheapest.
 */
const COST_EXPONENTS = [0.5, 0.75, 1, 1.25, 1.5];

/**
 * Returns seeds that together draw all `features`, by a greedy search for the most new features per cost.
 *
 * @param current the seeds in use. Each is kept if it draws a feature that no other chosen seed draws.
 * @throws Error if no candidate draws one of the features.
 */
export function coverFeatures(
  features: readonly string[],
  candidates: readonly Candidate[],
  current: readonly Candidate[],
): number[] {
  const missedBy = (cover: readonly Candidate[]) =>
    new Set(features.filter((name) => !cover.some((each) => each.features.includes(name))));
  const covers = COST_EXPONENTS.map((exponent) => {
    const cover = [...current];
    for (let missing = missedBy(cover); missing.size > 0; missing = missedBy(cover)) {
      const gains = candidates.map(
        (each) => each.features.filter((name) => missing.has(name)).length / each.cost ** exponent,
      );
      const maxGain = gains.reduce((a, b) => Math.max(a, b), 0);
      if (maxGain === 0) throw new Error(`no seed draws ${[...missing][0]}`);
      cover.push(candidates[gains.indexOf(maxGain)] as Candidate);
    }
    // Later choices can make an earlier one redundant.
    for (const each of cover.toSorted((a, b) => b.cost - a.cost))
      if (missedBy(cover.filter((other) => other !== each)).size === 0) cover.splice(cover.indexOf(each), 1);
    return { seeds: cover.map(({ seed }) => seed), cost: cover.reduce((sum, { cost }) => sum + cost, 0) };
  });
  return covers.reduce((a, b) => (b.cost < a.cost ? b : a)).seeds;
}
