using System.Runtime.InteropServices;
using Store.Protocol;
using Store.State;

namespace Store.Storage;

/// <summary>Maps failures of the operating system and of RocksDB to exit codes. An unrecognized failure is never
/// corruption, because the operator replaces a corrupt member.</summary>
public static class StorageFaults
{
    static readonly (int Errno, ExitCode Code)[] SystemErrors =
    [
        (1, ExitCode.PermissionDenied), // EPERM
        (13, ExitCode.PermissionDenied), // EACCES
        (28, ExitCode.DiskFull), // ENOSPC
        (122, ExitCode.DiskFull), // EDQUOT
    ];

    public static ExitCode Classify(Exception exception) =>
        exception switch
        {
            StorageException storage => storage.ExitCode,
            StateFormatException => ExitCode.DataIncompatible,
            RocksException rocks => IsUnreadable(rocks.Message) ? ExitCode.DataCorrupt : OfRocksStatus(rocks.Message),
            UnauthorizedAccessException => ExitCode.PermissionDenied,
            // On Linux, HResult is the errno.
            IOException => OfErrno(exception.HResult),
            _ => ExitCode.Failure,
        };

    /// <summary>Whether the disk fails to return stored data. This includes a read that ends with EIO: a bad
    /// sector is repaired by the same rebuild as a flipped bit.</summary>
    internal static bool IsUnreadable(Exception exception) =>
        exception switch
        {
            RocksException rocks => IsUnreadable(rocks.Message),
            FileNotFoundException or DirectoryNotFoundException or EndOfStreamException or InvalidDataException => true,
            IOException => exception.HResult is LibC.NoSuchFile or LibC.InputOutputError,
            _ => false,
        };

    internal static bool IsUnreadable(string rocksStatus) =>
        OfRocksStatus(rocksStatus) == ExitCode.DataCorrupt
        || (
            rocksStatus.Contains(Marshal.GetPInvokeErrorMessage(LibC.InputOutputError), StringComparison.Ordinal)
            && ReadOperations.Any(operation => rocksStatus.Contains(operation, StringComparison.Ordinal))
        );

    static readonly string[] ReadOperations = ["While pread", "While reading", "for random read"];

    internal static ExitCode OfErrno(int errno) =>
        SystemErrors.Where(error => error.Errno == errno).Select(error => error.Code).FirstOrDefault(ExitCode.IOError);

    /// <summary>
    /// RocksDB's C interface returns a status only in its serialized form, "CODE: context: strerror". It also reports
    /// some failed reads as "Corruption: ... IO error: ...", so the system error takes precedence over the code.
    /// </summary>
    internal static ExitCode OfRocksStatus(string status)
    {
        bool Has(string part) => status.Contains(part, StringComparison.Ordinal);
        foreach (var (errno, code) in SystemErrors)
            if (Has(Marshal.GetPInvokeErrorMessage(errno)))
                return code;
        if (Has("lock hold") || Has("While lock file"))
            return ExitCode.DataLocked;
        // The subcode PathNotFound: the database refers to a file that is gone.
        if (Has("IO error: No such file or directory"))
            return ExitCode.DataCorrupt;
        if (Has("IO error: "))
            return ExitCode.IOError;
        if (Has("Column families not opened"))
            return ExitCode.DataIncompatible;
        return status.StartsWith("Corruption: ", StringComparison.Ordinal) ? ExitCode.DataCorrupt : ExitCode.Failure;
    }
}
