// The version of the session protocol, for both ends and for the pure core that compares them.

/** A peer with another version is rejected. Increment this whenever the two ends would misunderstand each other. */
export const protocolVersion = 28;
