/** Of all that is made here: what a group keeps is for the user alone whose node it is, whoever made the folder it is in. */
export const PRIVATE_FILE = 0o600;
export const PRIVATE_FOLDER = 0o700;
