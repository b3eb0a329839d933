import { format, type FormatConfig } from "oxfmt";
import config from "../../.oxfmtrc.json" with { type: "json" };

/** The text as `npm run format` would leave it in a file with this name. */
export async function formatted(name: string, text: string): Promise<string> {
  const { code, errors } = await format(name, text, config as FormatConfig);
  if (errors.length > 0) throw new Error(`${name} cannot be formatted: ${errors[0]?.message}`);
  return code;
}
