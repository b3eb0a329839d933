import { plantBug } from "../../../../tools/plants/loader.ts";
import type { Patch } from "../../../../tools/plants/plant.ts";

// Imported before the simulator starts, and by each of its threads: applies the patches in SYNOD_PLANTED to every
// module loaded after it.
plantBug({
  name: "planted",
  rule: "",
  mistake: "",
  patches: JSON.parse(process.env["SYNOD_PLANTED"] ?? "[]") as Patch[],
});
