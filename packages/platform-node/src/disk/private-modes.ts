/**
 * The modes of all files and directories created here. A node's data is private to its user, whatever the
 * parent directory allows.
 */
export const PRIVATE_FILE = 0o600;
export const PRIVATE_FOLDER = 0o700;
