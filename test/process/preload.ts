import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

/** Whether the functions of this file work here. */
export const canPreload = process.platform === "linux" && hasCompiler();

function hasCompiler(): boolean {
  try {
    execFileSync("cc", ["--version"], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}

/** A function of the C library that fails, as on a machine that lacks something. */
export interface FailingCall {
  readonly names: readonly string[];
  /** In C: whether the call fails. `a` and `b` are its first two arguments. */
  readonly when: string;
  readonly errno: string;
}

/** Returns the environment variables for a process in which `call` fails. Uses files in `directory`. */
export function failingCall(directory: string, { names, when, errno }: FailingCall): Readonly<Record<string, string>> {
  const functions = names.map(
    (name) => `
long ${name}(long a, long b, long c) {
  static long (*real)(long, long, long);
  if (${when}) { errno = ${errno}; return -1; }
  if (!real) real = dlsym(RTLD_NEXT, "${name}");
  return real(a, b, c);
}`,
  );
  return preload(directory, `#include <errno.h>\n${functions.join("\n")}\n`);
}

/** Returns the environment variables for a process whose clock is ahead by this many seconds. */
export function shiftedClock(directory: string, seconds: number): Readonly<Record<string, string>> {
  return preload(
    directory,
    `
#include <sys/time.h>
#include <time.h>
int clock_gettime(clockid_t clock, struct timespec *now) {
  static int (*real)(clockid_t, struct timespec *);
  if (!real) real = dlsym(RTLD_NEXT, "clock_gettime");
  int result = real(clock, now);
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) now->tv_sec += ${seconds};
  return result;
}
int gettimeofday(struct timeval *restrict now, void *restrict zone) {
  struct timespec precise;
  clock_gettime(CLOCK_REALTIME, &precise);
  now->tv_sec = precise.tv_sec;
  now->tv_usec = precise.tv_nsec / 1000;
  return 0;
}
time_t time(time_t *now) {
  struct timespec precise;
  clock_gettime(CLOCK_REALTIME, &precise);
  if (now) *now = precise.tv_sec;
  return precise.tv_sec;
}
`,
  );
}

/**
 * Returns the environment variables for a process that lacks `space`, `syncs` or `names` while `directory` has that
 * file.
 */
export function missingResources(directory: string): Readonly<Record<string, string>> {
  const fails = (name: string, resource: string, failure: string, when = "1"): string => `
long own_${name}(long, long, long, long) __asm__("${name}");
long own_${name}(long a, long b, long c, long d) {
  static long (*real)(long, long, long, long);
  if (access("${join(directory, resource)}", F_OK) == 0 && ${when}) return ${failure};
  if (!real) real = dlsym(RTLD_NEXT, "${name}");
  return real(a, b, c, d);
}`;
  const parts = [
    ...["errno", "netdb", "sys/stat", "unistd"].map((header) => `#include <${header}.h>`),
    "static int is_file(int fd) { struct stat found; return fstat(fd, &found) == 0 && S_ISREG(found.st_mode); }",
    ...["write", "pwrite", "pwrite64"].map((name) => fails(name, "space", "errno = ENOSPC, -1", "is_file(a)")),
    ...["fsync", "fdatasync"].map((name) => fails(name, "syncs", "errno = EIO, -1")),
    fails("getaddrinfo", "names", "EAI_AGAIN"),
  ];
  return preload(directory, parts.join("\n"));
}

/** Compiles functions that replace those of the C library in a process with the returned environment variables. */
function preload(directory: string, code: string): Readonly<Record<string, string>> {
  const source = join(directory, "preload.c");
  const library = join(directory, "preload.so");
  writeFileSync(source, `#define _GNU_SOURCE\n#include <dlfcn.h>\n${code}`);
  execFileSync("cc", ["-shared", "-fPIC", "-o", library, source]);
  return { LD_PRELOAD: library };
}
