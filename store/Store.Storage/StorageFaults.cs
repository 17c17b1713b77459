using System.Runtime.InteropServices;
using Store.Protocol;
using Store.State.Engine;

namespace Store.Storage;

/// <summary>
/// Maps operating system and RocksDB errors to exit codes. An unrecognized error is never classified as corruption,
/// because the operator replaces corrupt members.
/// </summary>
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
            RocksException rocks => IsUnreadable(rocks.Message) ? ExitCode.DataCorrupt : FromRocksStatus(rocks.Message),
            UnauthorizedAccessException => ExitCode.PermissionDenied,
            // On Linux, HResult is the errno.
            IOException => FromErrno(exception.HResult),
            _ => ExitCode.Failure,
        };

    /// <summary>
    /// Returns whether an exception means that the disk cannot return stored data. This includes reads that fail with
    /// EIO, because a bad sector requires the same rebuild as any other corruption.
    /// </summary>
    internal static bool IsUnreadable(Exception exception) =>
        exception switch
        {
            RocksException rocks => IsUnreadable(rocks.Message),
            FileNotFoundException or DirectoryNotFoundException or EndOfStreamException or InvalidDataException => true,
            IOException => exception.HResult is LibC.NoSuchFile or LibC.InputOutputError,
            _ => false,
        };

    internal static bool IsUnreadable(string rocksStatus) =>
        FromRocksStatus(rocksStatus) == ExitCode.DataCorrupt
        || (
            rocksStatus.Contains(Marshal.GetPInvokeErrorMessage(LibC.InputOutputError), StringComparison.Ordinal)
            && ReadOperations.Any(operation => rocksStatus.Contains(operation, StringComparison.Ordinal))
        );

    static readonly string[] ReadOperations = ["While pread", "While reading", "for random read"];

    internal static ExitCode FromErrno(int errno) =>
        SystemErrors.Where(error => error.Errno == errno).Select(error => error.Code).FirstOrDefault(ExitCode.IOError);

    /// <summary>
    /// Classifies a RocksDB status, which the C API provides only as a string of the form "CODE: context: strerror".
    /// RocksDB reports some failed reads as "Corruption: ... IO error: ...", so the system error takes precedence over
    /// the code.
    /// </summary>
    internal static ExitCode FromRocksStatus(string status)
    {
        bool Has(string part) => status.Contains(part, StringComparison.Ordinal);
        foreach (var (errno, code) in SystemErrors)
            if (Has(Marshal.GetPInvokeErrorMessage(errno)))
                return code;
        if (Has("lock hold") || Has("While lock file"))
            return ExitCode.DataLocked;
        // This is the PathNotFound subcode, which means that the database references a missing file.
        if (Has("IO error: No such file or directory"))
            return ExitCode.DataCorrupt;
        if (Has("IO error: "))
            return ExitCode.IOError;
        if (Has("Column families not opened"))
            return ExitCode.DataIncompatible;
        return status.StartsWith("Corruption: ", StringComparison.Ordinal) ? ExitCode.DataCorrupt : ExitCode.Failure;
    }
}
