// The checks for undocumented APIs that oxlint's own rules cannot express. oxlint.config.ts has the others.
import type { RuleTester } from "oxlint/plugins-dev";

type Rule = Parameters<RuleTester["run"]>[1];

/** The modules that are private to Node.js, and those that call native code. */
export const PRIVATE_MODULES = "^(node:)?_(http|tls|stream)_|^node:(_|ffi$)|^(koffi|ffi|ffi-napi|ffi-rs|sbffi)$";

const PRIVATE = "/^_[a-zA-Z]/";
const PROTOTYPE = 'MemberExpression:matches([property.name="prototype"], [property.value="prototype"])';
const REFLECTS = "CallExpression[callee.object.name=/^(Object|Reflect)$/]";
const DEFINES = `${REFLECTS}[callee.property.name=/^(assign|set|define)/]`;
const ASSIGNED = "AssignmentExpression > MemberExpression.left";

/** Each message, and the syntax that gets it, in ESLint's selectors. */
const REFUSED: Readonly<Record<string, readonly string[]>> = {
  "A name that begins with _ is private.": [
    `:matches(MemberExpression, ${REFLECTS}) > Literal[value=${PRIVATE}]`,
    "MemberExpression > TemplateLiteral[quasis.0.value.raw=/^_/]",
    `Property:matches([key.name=${PRIVATE}], [key.value=${PRIVATE}])`,
  ],
  "Do not patch a prototype, `process` or a stream.": [
    `${ASSIGNED} > ${PROTOTYPE}.object`,
    `${ASSIGNED}[object.name="process"]:not([property.name=/^(exitCode|title)$/])`,
    `${ASSIGNED}[property.name=/^(emit|push)$/]`,
    `${DEFINES} > :matches(${PROTOTYPE}, Identifier[name="process"]):first-child`,
  ],
  "Do not take the listeners that others have added.": [
    "CallExpression[callee.property.name=/^(listeners|rawListeners)$/]",
  ],
  "This module is private, or calls native code.": [`CallExpression > Literal[value=/${PRIVATE_MODULES}/]`],
  "This constructor is undocumented. Use `spawn`.": ['NewExpression[callee.name="ChildProcess"]'],
};

/** A comment that turns off all rules, or one of those against undocumented APIs. */
const DISABLES =
  /lint-disable(-next-line|-line)?\s*($|--)|lint-disable.*(synod\/|no-restricted-|no-underscore-dangle)/s;

const documentedApis: Rule = {
  create: (context) => ({
    ...Object.fromEntries(
      Object.entries(REFUSED).map(([message, selectors]) => [
        selectors.join(", "),
        (node: { range: [number, number] }) => context.report({ node, message }),
      ]),
    ),
    Program() {
      for (const { value, loc } of context.sourceCode.getAllComments()) {
        // The report is at the start of the file, because the comment would suppress one in its own place.
        const message = `Line ${loc.start.line} disables a rule against undocumented APIs.`;
        if (DISABLES.test(value)) context.report({ loc: { line: 1, column: 0 }, message });
      }
    },
  }),
};

export default { meta: { name: "synod" }, rules: { "documented-apis": documentedApis } };
