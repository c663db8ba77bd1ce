/** Thrown for a sample that cannot be decoded. The message is the reason shown in the list of bad samples. */
export class BadSample extends Error {}
