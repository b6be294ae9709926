import Glibc

/// Irrevocable restrictions for a worker process.
enum Confinement {
  /// Limits memory, and forbids new files, sockets, writes to files and core dumps. Where the
  /// kernel supports seccomp, only system calls needed for computing are allowed.
  static func apply(addressBytes: UInt) {
    limit(Int32(RLIMIT_AS.rawValue), addressBytes)
    limit(Int32(RLIMIT_FSIZE.rawValue), 0)
    limit(Int32(RLIMIT_CORE.rawValue), 0)
    // Open files stay open.
    limit(Int32(RLIMIT_NOFILE.rawValue), 0)
    filterSystemCalls()
  }

  /// Limits processor time from now on. The process then gets SIGXCPU.
  static func limitProcessor(seconds: UInt) {
    var usage = rusage()
    getrusage(RUSAGE_SELF.rawValue, &usage)
    // Rounded up, since the limit counts whole seconds.
    let carry = (usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1_000_000
    let used = UInt(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec + carry) + 1
    var bound = rlimit()
    getrlimit(__rlimit_resource_t(RLIMIT_CPU.rawValue), &bound)
    bound.rlim_cur = min(used + seconds, bound.rlim_max)
    setrlimit(__rlimit_resource_t(RLIMIT_CPU.rawValue), &bound)
  }

  private static func limit(_ resource: Int32, _ value: UInt) {
    var bound = rlimit(rlim_cur: value, rlim_max: value)
    setrlimit(__rlimit_resource_t(UInt32(resource)), &bound)
  }

  // MARK: System calls

  #if arch(x86_64)
    private static let architecture: UInt32 = 0xC000_003E
    /// read, write, close, fstat, mmap, mprotect, munmap, brk, rt_sigaction, rt_sigprocmask,
    /// rt_sigreturn, sched_yield, mremap, madvise, getpid, sendto, recvfrom, exit, getrusage,
    /// sysinfo, gettid, futex, clock_gettime, exit_group, tgkill, prlimit64, getrandom.
    private static let admitted: [UInt32] = [
      0, 1, 3, 5, 9, 10, 11, 12, 13, 14, 15, 24, 25, 28, 39, 44, 45, 60, 98, 99, 186, 202, 228, 231,
      234, 302, 318,
    ]
  #elseif arch(arm64)
    private static let architecture: UInt32 = 0xC000_00B7
    /// The same calls by their numbers on arm64.
    private static let admitted: [UInt32] = [
      57, 63, 64, 80, 93, 94, 98, 113, 124, 131, 134, 135, 139, 165, 172, 178, 179, 206, 207, 214,
      215, 216, 222, 226, 233, 261, 278,
    ]
  #endif

  /// All other calls fail with EPERM. Without kernel support only the limits above apply.
  private static func filterSystemCalls() {
    #if arch(x86_64) || arch(arm64)
      guard let symbol = dlsym(nil, "prctl") else { return }
      typealias Control = @convention(c) (Int32, UInt, UInt, UInt, UInt) -> Int32
      let control = unsafeBitCast(symbol, to: Control.self)
      // PR_SET_NO_NEW_PRIVS, without which only root may install a filter.
      guard control(38, 1, 0, 0, 0) == 0 else { return }
      var program = self.program
      program.withUnsafeMutableBytes { program in
        var header: (length: UInt16, padding: UInt16, more: UInt32, filter: UInt) = (
          UInt16(program.count / 8), 0, 0, UInt(bitPattern: program.baseAddress)
        )
        // PR_SET_SECCOMP with SECCOMP_MODE_FILTER.
        withUnsafeMutablePointer(to: &header) {
          _ = control(22, 2, UInt(bitPattern: $0), 0, 0)
        }
      }
    #endif
  }

  #if arch(x86_64) || arch(arm64)
    /// The BPF program: checks the architecture, and then the number of the call.
    private static var program: [UInt64] {
      let (load, jumpIfEqual, answer): (UInt64, UInt64, UInt64) = (0x20, 0x15, 0x06)
      let (allow, deny): (UInt64, UInt64) = (0x7FFF_0000, 0x0005_0001)
      func step(_ code: UInt64, _ value: UInt64, yes: UInt64 = 0, no: UInt64 = 0) -> UInt64 {
        code | yes << 16 | no << 24 | value << 32
      }
      let count = UInt64(admitted.count)
      var program = [
        step(load, 4), step(jumpIfEqual, UInt64(architecture), no: count + 1), step(load, 0),
      ]
      for (index, number) in admitted.enumerated() {
        program.append(step(jumpIfEqual, UInt64(number), yes: count - UInt64(index)))
      }
      return program + [step(answer, deny), step(answer, allow)]
    }
  #endif
}
