import { expect, it } from "vitest";
import { files } from "../../tools/suites/table.ts";

it("refuses a pattern with one choice that matches no file", () => {
  expect(files("{LICENSE,bin/{etcd,synod}.*}")).toEqual(["LICENSE", "bin/etcd.mjs", "bin/synod.mjs"]);
  expect(() => files("{LICENSE,bin/{etcd,moved}.*}")).toThrow("No file matches bin/moved.*");
});
