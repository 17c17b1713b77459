namespace Store.Protocol;

/// <summary>
/// Why a member exited. Supervisors such as the operator act on these numbers, so they never change; messages may.
/// Only <see cref="DataMissing"/> and <see cref="DataCorrupt"/> justify replacing a member.
/// </summary>
public enum ExitCode
{
    /// <summary>The member was stopped by a signal, or was removed from its cluster.</summary>
    Success = 0,

    /// <summary>A failure that has no code of its own.</summary>
    Failure = 1,

    /// <summary>A flag is invalid, or names a file or an address that cannot be used.</summary>
    InvalidConfiguration = 2,

    /// <summary>The member has run before, but its data directory is empty.</summary>
    DataMissing = 10,

    /// <summary>A checksum does not match, or some of the member's files are lost.</summary>
    DataCorrupt = 11,

    /// <summary>The data belongs to etcd, to another member or to a newer version.</summary>
    DataIncompatible = 12,

    /// <summary>Another process uses the data directory.</summary>
    DataLocked = 13,

    /// <summary>The disk is full, or a disk quota is exceeded.</summary>
    DiskFull = 14,

    /// <summary>The operating system denies access to a file or a directory.</summary>
    PermissionDenied = 15,

    /// <summary>Any other failed read or write, including a read-only file system.</summary>
    IOError = 16,

    /// <summary>An unexpected exception, which is a bug (EX_SOFTWARE of sysexits.h).</summary>
    InternalError = 70,
}
