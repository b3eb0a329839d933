// Readers paste single blocks, and a shell goes on after a line that fails. So each block must be safe by itself.
import { expect, it } from "vitest";
import { BLOCKS } from "./snippets/blocks.ts";

/** Each shell command of the guides. Lines that `&&` or a backslash joins count as one. */
const COMMANDS = BLOCKS.filter(({ language }) => language === "sh").flatMap(({ page, code }) =>
  code.split(/(?<!&&|\\)\n/).map((command) => `${page}: ${command.replaceAll("\n", " ")}`),
);

it.each([
  [
    "one member's data",
    /delete pvc data-|rm -rf \/var\/lib\/synod\/data/,
    /: kubectl wait --for=condition=Ready pod.*&&/,
  ],
  ["the leader's pod", /delete pod -l synod.dev\/role/, /app.kubernetes.io\/instance=/],
  // With the name of a service, Compose 2.26 still deletes every volume that is not in use.
  ["the volumes of Compose", /compose.* (--volumes|-v)\b/, /--project-name synod down --volumes$/],
])("a command that deletes %s cannot delete more", (_, deletes, guard) => {
  const found = COMMANDS.filter((command) => deletes.test(command));
  expect(found).not.toEqual([]);
  expect(found.filter((command) => !guard.test(command))).toEqual([]);
});
