let collator: Intl.Collator | undefined;

/** Compares names in natural order for display: `n2` sorts before `n10`. */
export function byName(a: string, b: string): number {
  // Creating a collator loads locale data, which would otherwise slow down every start.
  collator ??= new Intl.Collator('en', { numeric: true });
  return collator.compare(a, b);
}
