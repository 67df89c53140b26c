/**
 * The packages of Node.js name their platform by a word where a list belongs. pnpm 10 copies it into the lockfile,
 * and pnpm 12 cannot read that lockfile.
 */
function readPackage(manifest) {
  for (const field of ['os', 'cpu']) {
    if (typeof manifest[field] === 'string') manifest[field] = [manifest[field]];
  }
  return manifest;
}

/** Outside Windows, scripts run through a shell that lets signals and exit codes pass: see the comment in that file. */
function updateConfig(config) {
  if (process.platform === 'win32' || config.scriptShell) return config;
  return { ...config, scriptShell: `${__dirname}/tooling/repo-scripts/src/script-shell.sh` };
}

module.exports = { hooks: { readPackage, updateConfig } };
