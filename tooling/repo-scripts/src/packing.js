/**
 * Prepares type declarations and licenses for publishing, both for the bundle and for the separate packages.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Returns the given declaration files and all that they import, directly or indirectly. */
export function declarationsOf(files) {
  const found = new Set(files);
  for (const file of found) {
    const code = readFileSync(file, 'utf8').replace(/\/\*[\s\S]*?\*\//g, '');
    for (const [, path] of code.matchAll(/\b(?:from|import)\s*\(?\s*['"](\.[^'"]+)\.[jt]s['"]/g)) {
      found.add(join(dirname(file), `${path}.d.ts`));
    }
  }
  return found;
}

/** Returns the text of a declaration file as it is published. */
export function readPublicDeclaration(file) {
  return (
    readFileSync(file, 'utf8')
      // With this marker, TypeScript refuses an instance of the same class from another copy of the package.
      // Declaration maps need the line.
      .replace(/^ +#private;$/gm, '')
      // The same holds for members under internal symbols, because each copy would declare symbols of its
      // own.
      .replace(/\bconst (\w+): unique symbol;/g, "const $1: '@smalti/$1';")
      // Only generated code refers to the types of protobufjs, which is bundled and therefore not installed.
      .replace(/^import .*['"]protobufjs/gm, '// @ts-ignore The types of protobufjs are optional.\n$&')
  );
}

/**
 * Returns the license texts of the libraries that the modules belong to.
 * @throws Error if a library has no license file.
 */
export function licensesOf(modules) {
  const folders = modules.flatMap(
    (id) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id.replaceAll('\\', '/')) ?? [],
  );
  const texts = [...new Set(folders)].map((folder) => {
    const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
    const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
    if (file === undefined) throw new Error(`${name} has no license file; list it in dependencies instead`);
    return `${name} ${version} (${license})\n\n${readFileSync(join(folder, file), 'utf8').trim()}\n`;
  });
  return `The bundles in this folder include these libraries.\n\n${texts.sort().join('\n\n')}`;
}
