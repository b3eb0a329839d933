/**
 * The options with which `node:tls` trusts every certificate in `ca`, as programs in Go do. OpenSSL by itself follows
 * each chain up to a self-signed root, so it cannot trust only an intermediate CA. Without `ca`, Node's CAs apply.
 */
export function trusting<Ca>(ca: Ca): { readonly ca: Ca; readonly allowPartialTrustChain: true } {
  return { ca, allowPartialTrustChain: true };
}
