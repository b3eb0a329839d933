import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { kubectl } from "../chart/kubectl.ts";

/** An API server in a container, as with kind, needs another IP address of this machine. */
const HOST = process.env["SYNOD_WEBHOOK_HOST"] ?? "127.0.0.1";

/** An operation of a JSON patch. */
interface Change {
  readonly op: "add" | "replace" | "remove";
  readonly path: string;
  readonly value?: unknown;
}

interface Review {
  readonly request: { readonly uid: string; readonly kind: { readonly kind: string } };
}

/** The kinds of objects that the controller writes for a cluster. */
const RULE = {
  apiGroups: ["", "apps", "policy", "networking.k8s.io"],
  apiVersions: ["v1"],
  resources: [
    ...["services", "serviceaccounts", "configmaps", "statefulsets", "poddisruptionbudgets", "networkpolicies"],
    "persistentvolumeclaims",
  ],
  operations: ["CREATE", "UPDATE"],
};

/**
 * An admission webhook that makes the same changes to every object of a kind that is written in one namespace. The API
 * server must run on this machine.
 */
export class MutatingWebhook {
  readonly #name: string;
  readonly #server: Server;

  private constructor(name: string, server: Server) {
    this.#name = name;
    this.#server = server;
  }

  static async start(
    namespace: string,
    changes: Readonly<Record<string, readonly Change[]>>,
  ): Promise<MutatingWebhook> {
    const { key, cert } = makeCertificate();
    const server = createServer({ key, cert }, (request, response) => {
      void text(request).then((body) => {
        const { request: asked } = JSON.parse(body) as Review;
        const patch = Buffer.from(JSON.stringify(changes[asked.kind.kind] ?? [])).toString("base64");
        const answer = { uid: asked.uid, allowed: true, patchType: "JSONPatch", patch };
        response.setHeader("content-type", "application/json");
        response.end(JSON.stringify({ apiVersion: "admission.k8s.io/v1", kind: "AdmissionReview", response: answer }));
      });
    });
    await new Promise<void>((resolve) => server.listen(0, HOST, resolve));
    const webhook = new MutatingWebhook(`${namespace}.synod.test`, server);
    webhook.#register(namespace, cert);
    return webhook;
  }

  async stop(): Promise<void> {
    kubectl(["delete", "mutatingwebhookconfiguration", this.#name]);
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #register(namespace: string, cert: Buffer): void {
    const url = `https://${HOST}:${(this.#server.address() as AddressInfo).port}/`;
    const { ok, errors } = kubectl(["create", "-f", "-"], {
      apiVersion: "admissionregistration.k8s.io/v1",
      kind: "MutatingWebhookConfiguration",
      metadata: { name: this.#name },
      webhooks: [
        {
          name: this.#name,
          clientConfig: { url, caBundle: cert.toString("base64") },
          rules: [RULE],
          namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": namespace } },
          sideEffects: "None",
          admissionReviewVersions: ["v1"],
        },
      ],
    });
    if (!ok) throw new Error(errors);
  }
}

function makeCertificate(): { readonly key: Buffer; readonly cert: Buffer } {
  const directory = mkdtempSync(join(tmpdir(), "synod-webhook-"));
  const [key, cert] = [join(directory, "key.pem"), join(directory, "cert.pem")];
  try {
    const subject = ["-subj", "/CN=webhook", "-addext", `subjectAltName=IP:${HOST}`];
    const files = ["-keyout", key, "-out", cert];
    execFileSync("openssl", ["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "1", ...subject, ...files], {
      stdio: "pipe",
    });
    return { key: readFileSync(key), cert: readFileSync(cert) };
  } finally {
    rmSync(directory, { recursive: true });
  }
}
