/** The exit codes of the process. */
export const ExitCode = Object.freeze({
  /** The command succeeded, or the process stopped on request. */
  done: 0,
  /** The command failed. */
  failed: 1,
  /** A flag is invalid. */
  usage: 2,
});
