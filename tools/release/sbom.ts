import { run } from "../programs.ts";

/** Writes the list of the software in `source`, in the SPDX format. */
export async function writeSbom(source: string, name: string, version: string, file: string): Promise<void> {
  const subject = [`--source-name=${name}`, `--source-version=${version}`];
  await run("syft", ["scan", source, ...subject, `--output=spdx-json=${file}.spdx.json`], {
    // The list names packages. A checksum for each of their files would make it many times larger.
    env: { ...process.env, SYFT_CHECK_FOR_APP_UPDATE: "false", SYFT_FILE_METADATA_SELECTION: "none" },
  });
}
