namespace Store.Protocol;

/// <summary>
/// The exit codes of a member process. Supervisors such as the operator act on these values, so they must remain stable
/// even when error messages change. Only <see cref="DataMissing"/> and <see cref="DataCorrupt"/> justify replacing a
/// member.
/// </summary>
public enum ExitCode
{
    /// <summary>The member was stopped by a signal, or was removed from its cluster.</summary>
    Success = 0,

    /// <summary>The member failed for a reason that has no specific exit code.</summary>
    Failure = 1,

    /// <summary>A flag is invalid or refers to a file or address that cannot be used.</summary>
    InvalidConfiguration = 2,

    /// <summary>The member has run before, but its data directory is empty.</summary>
    DataMissing = 10,

    /// <summary>A checksum does not match, or some of the member's files are missing.</summary>
    DataCorrupt = 11,

    /// <summary>The data belongs to etcd, to another member or to a newer version.</summary>
    DataIncompatible = 12,

    /// <summary>The data directory is locked by another process.</summary>
    DataLocked = 13,

    /// <summary>The disk is full, or a disk quota is exceeded.</summary>
    DiskFull = 14,

    /// <summary>The operating system denied access to a file or directory.</summary>
    PermissionDenied = 15,

    /// <summary>A read or write failed for another reason, such as a read-only file system.</summary>
    IOError = 16,

    /// <summary>The memory budget is too small for the data. The data is intact.</summary>
    InsufficientMemory = 17,

    /// <summary>An unexpected exception occurred, which indicates a bug (EX_SOFTWARE in sysexits.h).</summary>
    InternalError = 70,
}
