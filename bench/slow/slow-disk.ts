/**
 * The start of a command line that delays every sync of the program that follows. It needs `strace`, because etcd makes
 * its system calls without the C library. The program stays the direct child (`-D`), so signals reach it. The kernel
 * stops it for syncs only (`--seccomp-bpf`).
 */
export function withSlowSyncs(syncMs: number): string[] {
  if (syncMs === 0) return [];
  const delay = ["-e", "trace=fsync,fdatasync", "-e", `inject=fsync,fdatasync:delay_enter=${syncMs}ms`];
  return ["strace", "-D", "-f", "--seccomp-bpf", "-o", "/dev/null", ...delay, "--"];
}
