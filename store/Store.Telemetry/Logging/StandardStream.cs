using System.Runtime.InteropServices;

namespace Store.Telemetry.Logging;

/// <summary>
/// Writes to standard output or standard error with write(2). The <see cref="Console"/> streams share one lock, so a
/// full pipe on one of them would also block the other.
/// </summary>
public sealed partial class StandardStream(int descriptor) : LogOutput
{
    const int Interrupted = 4;
    const int WouldBlock = 11;

    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(10);

    public static StandardStream Output { get; } = new(1);

    public static StandardStream Error { get; } = new(2);

    public override void Write(ReadOnlySpan<byte> line)
    {
        while (!line.IsEmpty)
        {
            var written = (int)Write(descriptor, line, line.Length);
            var error = Marshal.GetLastPInvokeError();
            if (written >= 0)
                line = line[written..];
            else if (error == WouldBlock)
                Thread.Sleep(RetryDelay);
            else if (error != Interrupted)
                throw new IOException(Marshal.GetPInvokeErrorMessage(error));
        }
    }

    public override void Dispose() { }

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Write(int descriptor, ReadOnlySpan<byte> bytes, nint count);
}
