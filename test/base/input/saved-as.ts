const crlf = (text: string): string => text.replaceAll("\n", "\r\n");

/** The ways in which editors, shells and Windows save a text. */
export const SAVED_AS = {
  "a clean file": (text: string) => Buffer.from(text),
  "no last line break": (text: string) => Buffer.from(text.trimEnd()),
  "a blank last line": (text: string) => Buffer.from(`${text.trimEnd()}\n\n`),
  "Git on Windows": (text: string) => Buffer.from(crlf(text)),
  "Notepad's UTF-8 with a mark": (text: string) => Buffer.from(`\uFEFF${crlf(text)}`),
  "PowerShell's >": (text: string) => Buffer.from(`\uFEFF${crlf(`${text.trimEnd()}\n`)}`, "utf16le"),
  "UTF-16 in big-endian order": (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16(),
};
