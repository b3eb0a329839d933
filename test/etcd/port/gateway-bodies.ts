/** A request to the JSON gateway. The body has one character for each byte, so it can be invalid UTF-8. */
export interface GatewayBody {
  readonly path: string;
  readonly body: string;
}

const put = (value: string): GatewayBody => ({ path: "kv/put", body: JSON.stringify({ key: "YQ==", value }) });
const range = (fields: string): GatewayBody => ({ path: "kv/range", body: `{"key":"YQ==",${fields}}` });
const step = (fields: string): GatewayBody => ({ path: "kv/txn", body: `{"success":[{${fields}}]}` });
const compare = (fields: string): GatewayBody => ({ path: "kv/txn", body: `{"compare":[{"key":"YQ==",${fields}}]}` });

/** Requests that etcd refuses as malformed. */
export const MALFORMED: readonly GatewayBody[] = [
  ...["smFsy", "a", "=", "YQ=", "YQ===", "YWI==", "-_+/", "Y Q==", "YQ==YQ==", "YQ==\n", "YQ\n\n"].map(put),
  { path: "kv/deleterange", body: '{"key":"AA==","range_end":"AAAAA"}' },
  ...['"01"', '"+1"', '""', "1.5", "1.0000000000000000001", "9223372036854775808"].map((n) => range(`"limit":${n}`)),
  ...["1e-400", "1e19", '"35e-1"', "1.0000000000000000001e1", '"3e"', '" 3"', "true"].map((n) => range(`"limit":${n}`)),
  ...[
    '"range_end":1e18',
    '"range_end":9223372036854775808',
    '"sort_order":1e-400',
    '"count_only":1',
    '"count_only":"true"',
  ].map(range),
  { path: "auth/role/add", body: '{"name":3.5}' },
  range('"sort_order":4294967298'),
  range('"key":"Yg=="'),
  range('"range_end":"Yg==","rangeEnd":"Yw=="'),
  range('"range_end":null,"rangeEnd":"Yw=="'),
  step('"request_put":{"key":"YQ==","key":"Yg=="}'),
  step('"request_put":{"key":"YQ=="},"request_delete_range":{"key":"YQ=="}'),
  compare('"version":1,"mod_revision":1'),
  compare('"version":0,"value":""'),
  { path: "kv/range", body: '\xef\xbb\xbf{"key":"YQ=="}' },
  { path: "auth/role/add", body: '{"name":"a\\ud800"}' },
  { path: "auth/role/add", body: '{"name":"caf\xe9"}' },
];

/** Requests that look odd, but that etcd executes. */
export const WELL_FORMED: readonly GatewayBody[] = [
  ...["", "YQ", "YR==", "YWI", "-_-_", "-_8=", "YWJj\r\n", "YQ==\n\n\n\n"].map(put),
  ...["1e1", "1.0", '"-0"', "null", "9223372036854775807"].map((n) => range(`"limit":${n}`)),
  ...["3e1", "3E+1", "30.0", "300e-1", "0.3e2", "-0.0", "0e99999", "1e18"]
    .flatMap((n) => [n, `"${n}"`])
    .map((n) => range(`"limit":${n}`)),
  range('"sort_order":10e-1'),
  range('"unheardOf":{"a":[1]}'),
  step('"request_put":{"key":"YQ=="},"request_delete_range":null'),
  compare('"version":0,"value":null'),
  { path: "auth/role/add", body: '{"name":"caf\xc3\xa9"}' },
];
