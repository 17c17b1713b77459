using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace EndToEnd.Tests;

/// <summary>
/// Creates an empty file and holds a file lease on it (see "Leases" in fcntl(2)). Another process that opens the file
/// for writing blocks until this object is disposed, or for at most 45 seconds.
/// </summary>
sealed partial class LeasedFile : IDisposable
{
    const int SetSignal = 10;
    const int SetLease = 1024;
    const int GetLease = 1025;
    const int ReadLease = 0;
    const int SigUrg = 23;

    readonly SafeFileHandle file;

    public LeasedFile(string path)
    {
        // Create the file without opening it. A lease cannot be acquired while any write handle is open, including a
        // handle that a new child process has inherited.
        Require(mknod(path, mode: (uint)(UnixFileMode.UserRead | UnixFileMode.UserWrite), device: 0));
        file = File.OpenHandle(path);
        // The lease holder receives a signal when another process blocks on the file. The default signal, SIGIO, would
        // terminate this process.
        Require(fcntl(Descriptor, SetSignal, SigUrg));
        Require(fcntl(Descriptor, SetLease, ReadLease));
    }

    public bool HasWaiter => Require(fcntl(Descriptor, GetLease, 0)) != ReadLease;

    int Descriptor => (int)file.DangerousGetHandle();

    public void Dispose() => file.Dispose();

    static int Require(int result) =>
        result >= 0 ? result : throw new IOException(Marshal.GetLastPInvokeErrorMessage());

    [LibraryImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int fcntl(int descriptor, int command, int argument);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int mknod(string path, uint mode, ulong device);
}
