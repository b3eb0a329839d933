import { expect, it } from "vitest";
import { grep, REPOSITORY_FILES } from "../support/repository-files.ts";

/**
 * Words that a standard term has replaced (decision 74). `except` matches the files that use the word in another sense.
 * Words that are also everyday English, such as "found" and "works", cannot be checked this way.
 */
const RETIRED: { word: string; say: string; except?: RegExp }[] = [
  { word: "found(ing|ers?|ed|s)|beginnings", say: "bootstrap, initial member" },
  { word: "(sub)?folders?", say: "directory", except: /console|cli\/usage-command|test\/chart\/cases/ },
  { word: "ledgers?", say: "memory accounting", except: /bank|test\/replica\/tutorial/ },
  { word: "(?<!third[ -])part(y|ies)", say: "principal, flow" },
  { word: "strangers?", say: "unauthenticated client" },
  { word: "usurpers?", say: "cluster id mismatch" },
  { word: "disputed|doubted|dissenters?", say: "forked log, diverged state" },
  { word: "(un)?damaged", say: "corrupt" },
  { word: "rights", say: "permissions" },
  { word: "rosters?", say: "member attributes" },
  { word: "mend(s|ed|ing)?", say: "fix, repair" },
  { word: "climates?", say: "latency profile" },
  { word: "keepers?|gatherer|holdings|probation|doomed|introductions", say: "a name that says what the thing does" },
];

/** Splits identifiers, so that `keyFolder` and `KEY_FOLDER` contain the word too. */
const inWords = (text: string): string => text.replaceAll(/(?<=[a-z])(?<!Zoo)(?=[A-Z])|_/g, " ");

const FILES = REPOSITORY_FILES.filter(({ path }) => !/LICENSE|lock\.json$|go\.sum$|retired-words/.test(path)).map(
  ({ path, text }) => ({ path, words: inWords(`${path}\n${text}`) }),
);

it.each(RETIRED)("no file or file name says $word instead of $say", ({ word, except }) => {
  const pattern = new RegExp(`\\b(${word})\\b`, "i");
  const offenders = FILES.filter(({ path, words }) => !except?.test(path) && pattern.test(words));
  expect(offenders.map(({ path }) => path)).toEqual([]);
});

it("no file cites a case or an issue by its number, which a reader cannot look up", () => {
  expect(grep(/(?<=^|[\s("])(F\d{2,3}|[Ii]ssues? #?\d+)\b/gm)).toEqual([]);
});
