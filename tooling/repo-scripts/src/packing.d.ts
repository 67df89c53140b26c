// packing.js is JavaScript because an installation from git runs it on any supported Node.js.
export function declarationsOf(files: readonly string[]): Set<string>;
export function readPublicDeclaration(file: string): string;
export function licensesOf(modules: readonly string[]): string;
