import { expect, it } from "vitest";
import { formatTable } from "../../src/cli/table.ts";

it("escapes keys that would control the terminal or break the table", () => {
  const rows = [
    ["a\nb", "1"],
    ["\u001b[2J", "2"],
    ["\u202etxt", "3"],
  ];
  expect(formatTable(["KEY", "N"], rows)).toBe("KEY        N\na\\nb       1\n\\x1b[2J    2\n\\u202etxt  3\n");
});

it("aligns columns whatever the script", () => {
  expect(
    formatTable(
      ["KEY", "N"],
      [
        ["鍵", "1"],
        ["cle\u0301", "2"],
        ["👍", "3"],
      ],
    ),
  ).toBe("KEY  N\n鍵   1\ncle\u0301  2\n👍   3\n");
});

it("gives a flag or an emoji with a skin tone two columns, although each has two code points", () => {
  expect(
    formatTable(
      ["🇩🇪", "N"],
      [
        ["👍🏽", "1"],
        ["ab", "2"],
      ],
    ),
  ).toBe("🇩🇪  N\n👍🏽  1\nab  2\n");
});
