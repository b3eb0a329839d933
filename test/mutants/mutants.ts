import { type ESTree, parseSync, Visitor } from "vite";

/** One small mistake: an expression of a source file, and what replaces it. */
export interface Mutant {
  /** File, line, column, and a number that tells the mutants of one place apart. */
  readonly name: string;
  readonly file: string;
  readonly start: number;
  readonly end: number;
  readonly was: string;
  readonly by: string;
}

const OTHER_OPERATORS: Readonly<Record<string, readonly string[]>> = {
  "<": ["<=", ">="],
  "<=": ["<", ">"],
  ">": [">=", "<="],
  ">=": [">", "<"],
  "===": ["!=="],
  "!==": ["==="],
  "+": ["-"],
  "-": ["+"],
  "*": ["/"],
  "/": ["*"],
  "+=": ["-="],
  "-=": ["+="],
};

/** Every mutant of a file. Assertions and the texts of errors get none, because correct runs do not depend on them. */
export function mutantsOf(file: string, source: string): Mutant[] {
  const mutants: Mutant[] = [];
  const spared: ESTree.Span[] = [];
  const text = ({ start, end }: ESTree.Span): string => source.slice(start, end);
  const add = (node: ESTree.Span, ...replacements: string[]): void => {
    const { start, end } = node;
    if (spared.some((span) => span.start <= start && end <= span.end)) return;
    const lines = source.slice(0, start).split("\n");
    const place = `${file}:${lines.length}:${(lines.at(-1)?.length ?? 0) + 1}`;
    for (const by of replacements) {
      const number = mutants.filter((other) => other.start === start).length + 1;
      mutants.push({ name: `${place}:${number}`, file, start, end, was: text(node), by });
    }
  };
  const swapOperator = (node: ESTree.Span & { left: ESTree.Span; operator: string; right: ESTree.Span }): void =>
    add(node, ...(OTHER_OPERATORS[node.operator] ?? []).map((to) => `${text(node.left)} ${to} ${text(node.right)}`));

  new Visitor({
    ThrowStatement: (node) => void spared.push(node),
    TemplateLiteral: (node) => void spared.push(node),
    ExpressionStatement({ expression }) {
      if (/^(super\(|(this\.#?)?assert)/.test(text(expression))) spared.push(expression);
      else add(expression, "undefined");
    },
    IfStatement: ({ test }) => add(test, "true", "false"),
    ConditionalExpression: ({ test }) => add(test, "true", "false"),
    LogicalExpression: (node) => add(node, text(node.left), text(node.right)),
    BinaryExpression: swapOperator,
    AssignmentExpression: swapOperator,
    CallExpression(node) {
      if (/^Math\.(min|max)$/.test(text(node.callee)))
        add(node, ...node.arguments.filter(({ type }) => type !== "SpreadElement").map(text));
    },
    Property({ value }) {
      if (value.type === "Literal" && typeof value.value === "boolean") add(value, String(!value.value));
    },
    ReturnStatement({ argument }) {
      if (argument?.type === "Literal" && typeof argument.value === "boolean") add(argument, String(!argument.value));
    },
  }).visit(parseSync(file, source).program);
  return mutants;
}

export function mutated(source: string, { start, end, by }: Mutant): string {
  return `${source.slice(0, start)}(${by})${source.slice(end)}`;
}

/** The source, changed so that it sets the byte of each mutant whose place runs, in the global array `reached`. */
export function instrumented(source: string, file: string, mutants: readonly Mutant[]): string {
  const insertions = mutants.flatMap((mutant, index) =>
    mutant.file === file
      ? [
          { at: mutant.start, text: `(globalThis.reached[${index}] = 1, ` },
          { at: mutant.end, text: ")" },
        ]
      : [],
  );
  return insertions
    .sort((a, b) => b.at - a.at)
    .reduce((text, insertion) => text.slice(0, insertion.at) + insertion.text + text.slice(insertion.at), source);
}
