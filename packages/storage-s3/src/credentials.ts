import { SmaltiError } from '@smalti/core';

/** An access key. The credential providers of the AWS SDK return this shape. */
export interface S3Credentials {
  /** The id of the access key, as in `AWS_ACCESS_KEY_ID`. */
  readonly accessKeyId: string;
  /** The secret that signs the requests, as in `AWS_SECRET_ACCESS_KEY`. */
  readonly secretAccessKey: string;
  /** The token of a temporary key, as in `AWS_SESSION_TOKEN`. */
  readonly sessionToken?: string | undefined;
}

/** Provides the access key for each request. */
export interface CredentialSource {
  get(): Promise<S3Credentials>;
  /**
   * Loads the code that `get` needs, without sending a request.
   * @throws SmaltiError `BAD_OPTION`.
   */
  load?(): Promise<unknown>;
  /**
   * Called when the server has rejected the key, which may have expired or been replaced. A source whose key
   * never changes omits it.
   */
  expire?(): void;
}

const AWS_PROVIDER_PACKAGE = '@aws-sdk/credential-provider-node';

/**
 * Returns the credentials that the default provider chain of the AWS SDK finds. The SDK caches them, and
 * renews them before they expire.
 */
export function roleCredentials(location: string, region: string): CredentialSource {
  let provider: (() => Promise<S3Credentials>) | undefined;
  const load = async () => {
    // Bundlers accept the import of a missing package only inside `try`.
    try {
      return await import('@aws-sdk/credential-provider-node');
    } catch (cause) {
      const reason = Object(cause).code ?? String(cause);
      const message = `${location}: auth=role needs the package ${AWS_PROVIDER_PACKAGE}, which cannot be loaded (${reason}): run npm install ${AWS_PROVIDER_PACKAGE} where Smalti is installed, with --global if Smalti is`;
      throw new SmaltiError('BAD_OPTION', message, { cause });
    }
  };
  return {
    load,
    async get() {
      const { defaultProvider } = await load();
      // By default, the SDK reads the shared credentials file only once in the life of a process.
      provider ??= defaultProvider({ clientConfig: { region }, ignoreCache: true });
      return provider();
    },
    expire() {
      provider = undefined;
    },
  };
}

/**
 * Removes the line breaks, blanks and byte order marks that surround a key that was read from a file or
 * written with `echo`.
 */
export function trimCredentials(given: Partial<Record<keyof S3Credentials, unknown>>): S3Credentials {
  const trim = (value: unknown): string => String(value ?? '').trim();
  return {
    accessKeyId: trim(given?.accessKeyId),
    secretAccessKey: trim(given?.secretAccessKey),
    sessionToken: trim(given?.sessionToken) || undefined,
  };
}

/**
 * Describes a part of the credentials that is probably damaged, without showing it; null if there is none.
 */
export function findCredentialFlaw({
  accessKeyId,
  secretAccessKey,
  sessionToken,
}: S3Credentials): string | null {
  const parts = {
    'access key id': accessKeyId,
    'secret key': secretAccessKey,
    'session token': sessionToken,
  };
  for (const [name, value] of Object.entries(parts)) {
    if (value === undefined) continue;
    if (value === '') return `the ${name} is empty`;
    if (/[\0\ufffd]/.test(value)) return `the ${name} is not valid text: save its file as UTF-8`;
    if (/\s/.test(value)) return `the ${name} contains whitespace or a line break`;
    if (/^["'].*["']$/.test(value)) return `the ${name} includes literal quotation marks`;
    if (/^\$[({]?[A-Z_]+[)}]?$/.test(value)) return `the ${name} is a variable that was not expanded`;
    if (/[^!-~]/.test(value)) return `the ${name} contains an invisible or non-ASCII character`;
  }
  return null;
}
