import { generateKeyPairSync } from "node:crypto";
import { type JWTPayload, SignJWT } from "jose";

export const AUDIENCE = "synod.dev/shop/demo";
export const ISSUER = "https://kubernetes.default.svc";

export const nowS = (): number => Math.floor(Date.now() / 1000);

/** Signs ServiceAccount tokens in the form that the Kubernetes API server uses. */
export class Issuer {
  readonly keys = generateKeyPairSync("ec", { namedCurve: "P-256" });
  readonly kid: string;

  constructor(kid: string) {
    this.kid = kid;
  }

  get jwk(): object {
    return { ...this.keys.publicKey.export({ format: "jwk" }), kid: this.kid, alg: "ES256", use: "sig" };
  }

  /** `account` is `NAMESPACE:NAME`. */
  token(account: string, claims: JWTPayload = {}): Promise<string> {
    const times = { iat: nowS(), nbf: nowS(), exp: nowS() + 3600 };
    return new SignJWT({ aud: [AUDIENCE], iss: ISSUER, sub: `system:serviceaccount:${account}`, ...times, ...claims })
      .setProtectedHeader({ alg: "ES256", kid: this.kid })
      .sign(this.keys.privateKey);
  }
}
