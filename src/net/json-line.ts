/** JSON that ends with a newline, without which a shell's `read` would take it for an unfinished line. */
export function jsonLine(document: object): string {
  return `${JSON.stringify(document)}\n`;
}
