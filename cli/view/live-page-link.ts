// Formats the link to a run's live page. The port-forward command gets its own line, so that it is easy to copy.

export interface LivePageLink {
  readonly url: string;
  /** The command that makes the URL reachable. Absent if the page is served on this machine. */
  readonly command?: string;
}

export function pageLines({ url, command }: LivePageLink): readonly string[] {
  return command === undefined ? [`live page: ${url}`] : [`live page: ${url} while this command runs:`, command];
}
