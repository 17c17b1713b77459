using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace EndToEnd.Tests;

/// <summary>
/// An empty file with a lease on it (fcntl(2), "Leases"). Another process that opens it for writing waits until this is
/// disposed of, or for 45 s.
/// </summary>
sealed partial class HeldFile : IDisposable
{
    const int SetSignal = 10;
    const int SetLease = 1024;
    const int GetLease = 1025;
    const int ReadLease = 0;
    const int SigUrg = 23;

    readonly SafeFileHandle file;

    public HeldFile(string path)
    {
        // Made by name alone: a handle for writing, even in a child that is just starting, would forbid the lease.
        Require(mknod(path, mode: (uint)(UnixFileMode.UserRead | UnixFileMode.UserWrite), device: 0));
        file = File.OpenHandle(path);
        // The holder gets a signal when somebody waits. The usual one, SIGIO, would end this process.
        Require(fcntl(Descriptor, SetSignal, SigUrg));
        Require(fcntl(Descriptor, SetLease, ReadLease));
    }

    public bool IsAwaited => Require(fcntl(Descriptor, GetLease, 0)) != ReadLease;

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
