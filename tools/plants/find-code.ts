interface Token {
  readonly text: string;
  readonly from: number;
  readonly to: number;
}

const TOKEN =
  /(?<skipped>\s+|\/\/[^\n]*|\/\*[^]*?\*\/)|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|`(?:[^`\\]|\\[^])*`|[\w$#]+|[^]/gy;
const PROSE = /^["'`][^]* /;
const CLOSING = new Set([")", "]", "}"]);

/** A place in a text, from one offset to another. */
export interface Place {
  readonly from: number;
  readonly to: number;
}

/**
 * All places in `source` that hold the code of `pattern`. White space, comments and trailing commas do not count. Any
 * string with a space in it matches any other: messages may be reworded.
 */
export function findCode(source: string, pattern: string): Place[] {
  const [tokens, wanted] = [tokensOf(source), tokensOf(pattern)];
  return tokens.flatMap((first, start) => {
    const last = tokens[start + wanted.length - 1];
    const matches = wanted.every(({ text }, index) => tokens[start + index]?.text === text);
    return matches && last !== undefined ? [{ from: first.from, to: last.to }] : [];
  });
}

/** The code in `source` that resembles `pattern` most: the same number of tokens, as many as possible of them equal. */
export function nearestCode(source: string, pattern: string): string {
  const [tokens, wanted] = [tokensOf(source), tokensOf(pattern)];
  const equal = tokens.map(
    (_, start) => wanted.filter(({ text }, index) => tokens[start + index]?.text === text).length,
  );
  const start = equal.indexOf(Math.max(...equal));
  return source.slice(tokens[start]?.from, tokens[start + wanted.length - 1]?.to);
}

function tokensOf(code: string): Token[] {
  const tokens = [...code.matchAll(TOKEN)]
    .filter(({ groups }) => groups?.["skipped"] === undefined)
    .map(({ 0: text, index }) => ({ text: PROSE.test(text) ? '" "' : text, from: index, to: index + text.length }));
  return tokens.filter(({ text }, index) => text !== "," || !CLOSING.has(tokens[index + 1]?.text ?? ""));
}

/** The tokens that count for a match. */
export function tokenTexts(code: string): string[] {
  return tokensOf(code).map(({ text }) => text);
}
