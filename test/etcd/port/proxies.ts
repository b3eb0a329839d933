import { joinPem } from "../../../src/security/certificates/pem.ts";
import { root, server } from "../../support/chain.ts";
import type { PortMember } from "./port-member.ts";

/** Writes the files of a proxy that listens on `front` and calls `back`, both with TLS. Returns its arguments. */
type Proxy = (member: PortMember, front: string, back: string) => string[];

function filesOf(member: PortMember): { pem: string; ca: string } {
  return { pem: member.file("proxy.pem", joinPem(server)), ca: member.file("proxy-ca.crt", root.cert) };
}

const haproxy: Proxy = (member, front, back) => {
  const { pem, ca } = filesOf(member);
  const config = `
global
  maxconn 100
listen etcd
  mode http
  timeout connect 30s
  timeout client 1h
  timeout server 1h
  bind ${front} ssl crt ${pem} alpn h2,http/1.1
  option httpchk GET /readyz
  http-check send hdr host localhost
  server a ${back} ssl ca-file ${ca} crt ${pem} alpn h2,http/1.1 check check-alpn h2 inter 30s
`;
  return ["-db", "-f", member.file("haproxy.cfg", config)];
};

const traefik: Proxy = (member, front, back) => {
  const { pem, ca } = filesOf(member);
  const pair = { certFile: pem, keyFile: pem };
  const healthCheck = { path: "/readyz", timeout: "20s" };
  const http = {
    routers: { etcd: { rule: "PathPrefix(`/`)", service: "etcd", tls: {} } },
    services: {
      etcd: { loadBalancer: { servers: [{ url: `https://${back}` }], serversTransport: "tls", healthCheck } },
    },
    serversTransports: { tls: { rootCAs: [ca], certificates: [pair] } },
  };
  const config = JSON.stringify({ http, tls: { stores: { default: { defaultCertificate: pair } } } }, null, 1);
  return [
    "--global.checkNewVersion=false",
    `--entryPoints.etcd.address=${front}`,
    "--entryPoints.etcd.transport.respondingTimeouts.readTimeout=0",
    `--providers.file.filename=${member.file("routes.yaml", config)}`,
  ];
};

const nginx: Proxy = (member, front, back) => {
  const { pem, ca } = filesOf(member);
  const temporary = ["client_body", "proxy", "fastcgi", "scgi", "uwsgi"];
  const upstream = (module: string): string => `
      ${module}_ssl_certificate ${pem};
      ${module}_ssl_certificate_key ${pem};
      ${module}_ssl_trusted_certificate ${ca};
      ${module}_ssl_verify on;
      ${module}_ssl_name localhost;
      ${module}_read_timeout 1h;`;
  const config = `
daemon off;
master_process off;
# Only root reads this. The default group of some builds does not exist on Debian.
user root;
pid ${member.directory}/nginx.pid;
events {}
http {
  access_log off;
  ${temporary.map((name) => `${name}_temp_path ${member.directory}/${name};`).join(" ")}
  server {
    listen ${front} ssl http2;
    ssl_certificate ${pem};
    ssl_certificate_key ${pem};
    client_max_body_size 0;
    location ~ ^/(etcdserverpb|v3lockpb|v3electionpb|grpc)\\. {
      grpc_pass grpcs://${back}; ${upstream("grpc")}
    }
    location / {
      proxy_http_version 1.1;
      proxy_pass https://${back}; ${upstream("proxy")}
    }
  }
}`;
  return ["-e", "stderr", "-c", member.file("nginx.conf", config)];
};

export const PROXIES = { haproxy, traefik, nginx };
