import type { KubernetesObject } from "@kubernetes/client-node";

/** A Secret or a ConfigMap. */
export interface FileObject extends KubernetesObject {
  readonly type?: string;
  readonly data?: Readonly<Record<string, string>>;
}

/** The entries of a Secret or a ConfigMap, as text. */
export type Files = Readonly<Record<string, string>>;

export function filesOf(object: FileObject | null): Files {
  const data = object?.data ?? {};
  return object?.kind === "Secret" ? recode(data, "base64", "utf8") : data;
}

/** The `data` of a Secret with these files. */
export function secretDataOf(files: Files): Files {
  return recode(files, "utf8", "base64");
}

function recode(files: Files, from: BufferEncoding, to: BufferEncoding): Files {
  return Object.fromEntries(Object.entries(files).map(([name, text]) => [name, Buffer.from(text, from).toString(to)]));
}
