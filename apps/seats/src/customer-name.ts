/** Names that look the same on a page belong to one customer. A phone's keyboard often appends a space. */
export function normalizeName(name: string): string {
  return name.normalize().trim().replaceAll(/\s+/g, ' ');
}
