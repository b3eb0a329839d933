import { createScanner } from "typescript/unstable/ast/scanner";
import { SyntaxKind } from "typescript/unstable/ast";

/** A text in the sources, with its placeholders as `{name}`. */
export interface SourceText {
  readonly line: number;
  readonly text: string;
  /** The function that it is passed to, or the property that it is assigned to; empty if neither. */
  readonly use: string;
  /** The string before it in the same call or object, such as an error code; empty if there is none. */
  readonly before: string;
}

interface Token {
  readonly kind: SyntaxKind;
  readonly source: string;
  /** Set for strings and whole templates. */
  readonly text: string | null;
  readonly line: number;
}

interface Frame {
  readonly use: string;
  readonly before: string[];
}

const OPENING: ReadonlySet<SyntaxKind> = new Set([
  SyntaxKind.OpenParenToken,
  SyntaxKind.OpenBraceToken,
  SyntaxKind.OpenBracketToken,
]);
const CLOSING: ReadonlySet<SyntaxKind> = new Set([
  SyntaxKind.CloseParenToken,
  SyntaxKind.CloseBraceToken,
  SyntaxKind.CloseBracketToken,
]);
/** Words before a parenthesis that are not functions. */
const STATEMENTS = new Set(["if", "while", "for", "switch", "return", "throw", "await", "case"]);
/** After one of these a slash divides; elsewhere it begins a regular expression. */
const OPERAND_ENDS: ReadonlySet<SyntaxKind> = new Set([
  SyntaxKind.Identifier,
  SyntaxKind.NumericLiteral,
  SyntaxKind.StringLiteral,
  SyntaxKind.CloseParenToken,
  SyntaxKind.CloseBracketToken,
]);

/** All texts of a TypeScript file that have at least two words. Parts joined by `+` are one text. */
export function textsIn(source: string): SourceText[] {
  const tokens = tokensOf(source);
  const frames: Frame[] = [{ use: "", before: [] }];
  const found: SourceText[] = [];
  for (let index = 0; index < tokens.length; index++) {
    const { kind, text, line } = tokens[index] as Token;
    const frame = frames.at(-1) ?? { use: "", before: [] };
    if (OPENING.has(kind)) frames.push({ use: calleeAt(tokens, index) ?? frame.use, before: [] });
    else if (CLOSING.has(kind)) frames.pop();
    else if (kind === SyntaxKind.SemicolonToken) frame.before.length = 0;
    if (text === null) continue;
    let whole = text;
    const first = index;
    while (tokens[index + 1]?.kind === SyntaxKind.PlusToken && typeof tokens[index + 2]?.text === "string") {
      whole += tokens[index + 2]?.text;
      index += 2;
    }
    if (isProse(whole))
      found.push({ line, text: whole, use: propertyAt(tokens, first) ?? frame.use, before: frame.before.at(-1) ?? "" });
    else frame.before.push(whole);
  }
  return found;
}

/** Whether people read this text: it has two words or more, besides its placeholders. */
function isProse(text: string): boolean {
  return /[a-z][^a-z\s]*\s+[^a-z\s]*[a-z]/i.test(text.replace(/\{[^}]*\}/g, "{}"));
}

/** The function called by an opening parenthesis. */
function calleeAt(tokens: readonly Token[], index: number): string | null {
  const name = tokens[index - 1]?.source ?? "";
  return tokens[index]?.kind === SyntaxKind.OpenParenToken && /^\w+$/.test(name) && !STATEMENTS.has(name) ? name : null;
}

function propertyAt(tokens: readonly Token[], index: number): string | null {
  const name = tokens[index - 2];
  return tokens[index - 1]?.kind === SyntaxKind.ColonToken && name?.kind === SyntaxKind.Identifier ? name.source : null;
}

function tokensOf(source: string): Token[] {
  const scanner = createScanner(true, undefined, source);
  const tokens: Token[] = [];
  const line = (): number => source.slice(0, scanner.getTokenStart()).split("\n").length;

  const template = (): string => {
    let text = scanner.getTokenValue();
    let kind = scanner.getToken();
    while (kind === SyntaxKind.TemplateHead || kind === SyntaxKind.TemplateMiddle) {
      const start = scanner.getTokenEnd();
      for (let depth = 0; ;) {
        const next = scanner.scan();
        if (next === SyntaxKind.TemplateHead) template();
        if (next === SyntaxKind.OpenBraceToken) depth++;
        if (next === SyntaxKind.CloseBraceToken && depth-- === 0) break;
        if (next === SyntaxKind.EndOfFile) throw new Error("a template does not end");
      }
      const expression = source.slice(start, scanner.getTokenStart());
      kind = scanner.reScanTemplateToken(false);
      text += `{${placeholder(expression)}}${scanner.getTokenValue()}`;
    }
    return text;
  };

  for (let kind = scanner.scan(); kind !== SyntaxKind.EndOfFile; kind = scanner.scan()) {
    const previous = tokens.at(-1)?.kind;
    if (kind === SyntaxKind.SlashToken && (previous === undefined || !OPERAND_ENDS.has(previous)))
      kind = scanner.reScanSlashToken();
    const at = line();
    const name = scanner.getTokenText();
    const isText =
      kind === SyntaxKind.StringLiteral ||
      kind === SyntaxKind.NoSubstitutionTemplateLiteral ||
      kind === SyntaxKind.TemplateHead;
    const text = kind === SyntaxKind.TemplateHead ? template() : isText ? scanner.getTokenValue() : null;
    tokens.push({ kind: isText ? SyntaxKind.StringLiteral : kind, source: name, text, line: at });
  }
  return tokens;
}

/** `voter.name` becomes `name`; more complex expressions are unchanged. */
function placeholder(expression: string): string {
  return /^[\w.#()]+$/.test(expression) ? expression.replace(/\(\)$/, "").replace(/^.*[.#]/, "") : expression;
}
