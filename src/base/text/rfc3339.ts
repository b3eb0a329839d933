const FORM = /^(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(?:\.\d+)?Z$/;

/** Formats a time as Kubernetes does: UTC, in whole seconds. */
export function rfc3339(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 19)}Z`;
}

/** Parses a Kubernetes timestamp into milliseconds since 1970; null for any other text. */
export function parseRfc3339(text: string): number | null {
  const [year, month = 1, ...rest] = FORM.exec(text)?.slice(1).map(Number) ?? [];
  return year === undefined ? null : Date.UTC(year, month - 1, ...rest);
}
