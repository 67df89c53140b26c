import { randomUUID, scrypt, timingSafeEqual } from 'node:crypto';
import { promisify } from 'node:util';
import type { Collections } from 'smalti';

interface Account {
  readonly salt: string;
  readonly hash: string;
}

const HASH_BYTES = 32;
/** A hash occupies a thread of Node's pool, so a burst of logins fills that pool. */
const hashPassword = promisify<string, string, number, Buffer>(scrypt);

/** Returns whether the password is the user's. The first login of a user creates the account. */
export async function checkPassword(smalti: Collections, user: string, password: string): Promise<boolean> {
  const accounts = smalti.map<Account>('accounts');
  // A weak read is enough, because an account never changes, and `update` keeps one that this read has
  // missed.
  let account = await accounts.get(user, { consistency: 'weak' });
  if (account === undefined) {
    const salt = randomUUID();
    const hash = (await hashPassword(password, salt, HASH_BYTES)).toString('hex');
    account = (await accounts.update(user, (existing = { salt, hash }) => existing)).value;
  }
  return timingSafeEqual(
    await hashPassword(password, account.salt, HASH_BYTES),
    Buffer.from(account.hash, 'hex'),
  );
}
