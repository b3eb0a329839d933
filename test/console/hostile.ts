import { encode } from "../../src/base/text/byte-text.ts";

/** Keys as byte strings, aimed at a browser, a URL, a shell and the CLI's own options. */
export const HOSTILE_KEYS = [
  "<img src=x onerror=alert(1)><script>alert(1)<\\script>",
  `it's "$(echo a)" \`echo b\`; !! * ~ &key=%41+#?`,
  "--prefix",
  "..",
  "line\nbreak\x1b[201~\0",
  "\xff\xfe\xc3",
  encode("gpj.\u202eexe"),
  encode("grüße  שלום"),
];

export const bytes = (text: string): Buffer => Buffer.from(text, "latin1");
