import { type ArchiveReport, encodePage, MAX_ARCHIVE_NAME_CHARS, MAX_REPORTED_CHARS } from "../../api/archiving.ts";
import { about, badRequest, boolean, integer, object, textLike, shape } from "../../base/input/checks.ts";
import { decimal } from "./parameters.ts";
import { type Route, route, RAW_BYTES } from "./routes.ts";

const AFTER = {
  slot: about("The last slot that the archiver has.", decimal()),
  revision: about("The revision after that slot.", decimal()),
  checksum: about("The state's checksum after that slot.", decimal()),
};

const printable = (least: number, most: number) =>
  textLike(new RegExp(`^[ -~]{${least},${most}}$`), `${least} to ${most} printable ASCII characters`);
const END = { timelineNumber: integer, slot: integer, revision: integer, sinceMs: integer };

const reportBody = object<ArchiveReport>(
  {
    name: printable(1, MAX_ARCHIVE_NAME_CHARS),
    neededAbove: integer,
    archived: object(END, ["timelineNumber", "slot", "revision", "sinceMs"]),
    error: printable(0, MAX_REPORTED_CHARS),
    choose: printable(0, MAX_REPORTED_CHARS),
    warning: printable(0, MAX_REPORTED_CHARS),
    askTime: boolean,
  },
  ["name"],
);

/** The routes that `synod backup run` calls. */
export function archiveRoutes(): readonly Route[] {
  return [
    route({
      id: "readLog",
      summary: "Read the chosen entries after a position, for an archiver",
      method: "GET",
      path: "/v1/log",
      internal: true,
      access: "archiver",
      query: AFTER,
      responds: { 200: { description: "A few MiB of the log at most.", content: RAW_BYTES } },
      handler: async ({ slot, revision, checksum }, { client }, reply) => {
        const isGiven = slot !== undefined && revision !== undefined && checksum !== undefined;
        if (!isGiven && (slot ?? revision ?? checksum) !== undefined)
          throw badRequest("Give either all of slot, revision and checksum, or none.");
        const page = await client.service.archiving().readLog(isGiven ? { slot, revision, checksum } : null);
        void reply.type("application/octet-stream");
        return encodePage(page);
      },
    }),
    route({
      id: "reportArchive",
      summary: "Report an archiver's progress and its last error",
      method: "POST",
      path: "/v1/archive",
      internal: true,
      access: "archiver",
      bodyLimit: 8 * MAX_REPORTED_CHARS,
      body: reportBody,
      responds: shape({ leaderMs: integer }),
      handler: ({ body }, { client }) => client.service.archiving().report(body),
    }),
    route({
      id: "forgetArchive",
      summary: "Stop expecting any archiver",
      method: "DELETE",
      path: "/v1/archive",
      internal: true,
      access: "backup",
      responds: shape({ leaderMs: integer }),
      handler: (_input, { client }) => client.service.archiving().report(null),
    }),
  ];
}
