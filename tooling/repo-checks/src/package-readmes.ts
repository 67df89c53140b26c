import { extractExamples, parseCodeBlocks } from './docs.ts';
import { isInternal, publishedPackages } from './manifests.ts';
import type { Repository, SourceFile, Violation } from './repository.ts';

/**
 * Checks that the README of each package that users install shows how to install it, and has an example that
 * the tests compile.
 */
export function checkPackageReadmes(repository: Repository): Violation[] {
  const installable = publishedPackages(repository).filter(({ manifest }) => !isInternal(manifest.name));
  return installable.flatMap(({ folder, manifest: { name }, readme = '' }) => {
    const document = { path: `${folder}/README.md`, text: readme };
    const messages: string[] = [];
    // Users run or copy an app, so its README may install and import its components instead.
    const isApp = folder.startsWith('apps/');
    if (!installedPackages(document).some((installed) => isApp || installed === name))
      messages.push(`no command installs ${name}: add a block marked sh with plugin-kit or npm install`);
    const examples = extractExamples(document);
    if (examples.length === 0) messages.push('no example is compiled: add a block marked ts or ts run');
    else if (!isApp && !examples.some(({ code }) => importsPackage(code, name)))
      messages.push(`no compiled example imports ${name}: add one that uses the package`);
    return messages.map((message) => ({ path: document.path, message }));
  });
}

/**
 * Returns the arguments of the installation commands in a document's shell blocks. A git URL stands for its
 * last segment.
 */
function installedPackages(document: SourceFile): string[] {
  return parseCodeBlocks(document)
    .filter(({ info }) => info === 'sh')
    .flatMap(({ code }) => [...code.replaceAll('\\\n', ' ').matchAll(/(?:npm install|plugin-kit \S+) (.+)/g)])
    .flatMap(([, names = '']) => names.split(' '))
    .map((argument) => argument.replace(/^git\+.*\//, ''));
}

function importsPackage(code: string, name: string): boolean {
  return code.includes(`from '${name}'`) || code.includes(`from '${name}/`);
}
