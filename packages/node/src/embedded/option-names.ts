import { type Logger, SmaltiError } from '@smalti/core';

/** What the flags of `smalti node` are called, or done by, in the options of a program. */
const OPTIONS: Readonly<Record<string, string>> = {
  '--advertise': 'advertise',
  '--bootstrap': 'no peers',
  '--data': 'data',
  '--http': 'http',
  '--join': 'join',
  '--listen': 'listen',
  '--max-memory': 'maxMemoryBytes',
  '--password-file': 'passwordFile',
  '--peers': 'peers',
  '--protected-mode': 'an address of 127.0.0.1',
  '--resp': 'redis',
  '--tls-cert-file': 'tls.certFile',
  '--tls-key-file': 'tls.keyFile',
};

/** What is said of a node names flags; who has none reads of options. */
export function inOptions(text: string): string {
  return text.replaceAll(/(?<![\w-])--[a-z]+(?:-[a-z]+)*/g, (flag) => OPTIONS[flag] ?? flag);
}

/** The same error, in words for a program. */
export function errorInOptions(error: unknown): unknown {
  if (!(error instanceof SmaltiError)) return error;
  const message = inOptions(error.message);
  return message === error.message ? error : new SmaltiError(error.code, message, { ...error, cause: error });
}

/** The same logger, which is told in words for a program. */
export function loggerInOptions(logger: Logger): Logger {
  return {
    debug: (message, fields) => logger.debug(inOptions(message), fields),
    info: (message, fields) => logger.info(inOptions(message), fields),
    warn: (message, fields) => logger.warn(inOptions(message), fields),
    error: (message, fields) => logger.error(inOptions(message), fields),
    with: (fields) => loggerInOptions(logger.with(fields)),
  };
}
