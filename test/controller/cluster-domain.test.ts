import { describe, expect, it } from "vitest";
import { clusterDomainIn, searchDomainsIn } from "../../src/net/resolver-files.ts";
import { withClusterDomain } from "../../src/controller/resource/names.ts";
import { resource } from "./plan/resource.ts";

describe("the DNS domain of the Kubernetes cluster", () => {
  it.each([
    ["in a pod", "search prod.svc.corp.test svc.corp.test corp.test example.com", "corp.test"],
    ["in a namespace with a confusing name", "search svc.svc.corp.test svc.corp.test corp.test", "corp.test"],
    ["on a machine outside of Kubernetes", "search example.com", null],
    ["on a machine without search domains", "nameserver 10.0.0.10", null],
  ])("is found in /etc/resolv.conf %s", (_where, text, domain) => {
    expect(clusterDomainIn(searchDomainsIn(`nameserver 10.0.0.10\n${text}\noptions ndots:5\n`))).toBe(domain);
  });
});

describe("the DNS domain in members' addresses", () => {
  it.each([
    [undefined, "corp.test", "corp.test"],
    ["cluster.local", "corp.test", "cluster.local"],
    ["given.test", "corp.test", "given.test"],
    ["cluster.local", null, "cluster.local"],
  ])("with %s in the spec and %s in the controller's pod is %s", (given, found, domain) => {
    const cluster = resource(given === undefined ? {} : { clusterDomain: given });
    expect(withClusterDomain(cluster, found).spec.clusterDomain).toBe(domain);
  });
});
