using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Store.Storage.Engine;

/// <summary>
/// Loads the RocksDB library that a published executable embeds, so that the executable works when it is copied alone.
/// Other builds embed nothing, and the runtime finds the library among their dependencies.
/// </summary>
static unsafe partial class RocksLibrary
{
    const string FileName = "librocksdb.so";

    /// <summary>The first page of an ELF file contains its build ID.</summary>
    const int HeaderBytes = 4096;

    static readonly Lazy<nint> Handle = new(Load);

    /// <summary>Loads the library on the first call into RocksDB, which throws if the loading fails.</summary>
    [ModuleInitializer]
    [SuppressMessage("Usage", "CA2255", Justification = "The resolver must be set before any import is called.")]
    internal static void Register() =>
        NativeLibrary.SetDllImportResolver(typeof(RocksLibrary).Assembly, (name, _, _) =>
            name == RocksApi.Library ? Handle.Value : 0
        );

    static nint Load()
    {
        var copy = Path.Combine(AppContext.BaseDirectory, FileName);
        try
        {
            using var embedded = Assembly.GetEntryAssembly()?.GetManifestResourceStream(FileName);
            if (embedded is not UnmanagedMemoryStream stream)
                return NativeLibrary.Load(RocksApi.Library, typeof(RocksLibrary).Assembly, searchPath: null);
            var image = new ReadOnlySpan<byte>(stream.PositionPointer, (int)stream.Length);
            // Prefer a copy on disk, as the container images have, because its pages are shared and can be evicted.
            return IsSameBuild(copy, image) && IsProtected(copy) ? NativeLibrary.Load(copy) : LoadFromMemory(image);
        }
        catch (Exception e)
            when (e is IOException or UnauthorizedAccessException or DllNotFoundException or BadImageFormatException)
        {
            // The loader's own message is on the last line. The cause is not attached, because its errno would be
            // classified as a fault of the data directory.
            throw new StorageException(
                $"cannot load RocksDB: {e.Message.Trim().Split('\n')[^1]}; install libgcc_s, and either mount /proc and"
                    + $" allow memfd_create, or copy the library of this release to {copy}"
            );
        }
    }

    /// <summary>Returns false if another user could have planted the file, as in /tmp.</summary>
    static bool IsProtected(string path) =>
        (
            (File.GetUnixFileMode(path) | File.GetUnixFileMode(AppContext.BaseDirectory))
            & (UnixFileMode.GroupWrite | UnixFileMode.OtherWrite)
        ) == UnixFileMode.None;

    /// <summary>Returns false for a library that an earlier version or an interrupted copy left behind.</summary>
    static bool IsSameBuild(string path, ReadOnlySpan<byte> image)
    {
        try
        {
            using var file = File.OpenHandle(path);
            Span<byte> header = stackalloc byte[HeaderBytes];
            return RandomAccess.GetLength(file) == image.Length
                && RandomAccess.Read(file, header, 0) == HeaderBytes
                && image.StartsWith(header);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>
    /// Loads the library from an anonymous file, which needs no writable or executable mount. The vm.memfd_noexec
    /// setting does not apply, because it restricts only execve.
    /// </summary>
    static nint LoadFromMemory(ReadOnlySpan<byte> image)
    {
        const uint closeOnExec = 1;
        var descriptor = memfd_create(FileName, closeOnExec);
        if (descriptor < 0)
            throw new IOException($"memfd_create: {Marshal.GetLastPInvokeErrorMessage()}");
        using var file = new SafeFileHandle(descriptor, ownsHandle: true);
        RandomAccess.Write(file, image, 0);
        Evict(image);
        return NativeLibrary.Load(string.Create(CultureInfo.InvariantCulture, $"/proc/self/fd/{descriptor}"));
    }

    /// <summary>Removes the embedded copy, a read-only mapping of the executable, from the resident set.</summary>
    static void Evict(ReadOnlySpan<byte> image)
    {
        const int dontNeed = 4;
        var page = Environment.SystemPageSize;
        fixed (byte* start = image)
        {
            var skipped = (int)(-(nint)start & (page - 1));
            _ = madvise(start + skipped, (nuint)((image.Length - skipped) / page * page), dontNeed);
        }
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int memfd_create(string name, uint flags);

    [LibraryImport("libc")]
    private static partial int madvise(byte* address, nuint length, int advice);
}
