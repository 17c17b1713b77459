using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Store.Storage.Engine;

/// <summary>
/// Loads the RocksDB library that is installed with the executable, by its absolute path. The loader's search path is
/// never used, because it could supply another version, or a file that another user controls.
/// </summary>
static class RocksLibrary
{
    const string FileName = "librocksdb.so";

    static readonly Lazy<nint> Handle = new(() => Load(AppContext.BaseDirectory));

    /// <summary>Loads the library on the first call into RocksDB, which throws if the loading fails.</summary>
    [ModuleInitializer]
    [SuppressMessage("Usage", "CA2255", Justification = "The resolver must be set before any import is called.")]
    internal static void Register() =>
        NativeLibrary.SetDllImportResolver(typeof(RocksLibrary).Assembly, (name, _, _) =>
            name == RocksApi.Library ? Handle.Value : 0
        );

    /// <param name="directory">The directory of the executable, with symbolic links resolved.</param>
    /// <exception cref="StorageException">The library is missing, untrusted or cannot be loaded.</exception>
    internal static nint Load(string directory)
    {
        if (!Path.IsPathRooted(directory))
            throw Failure("the directory of the executable is unknown; mount /proc");
        if (IsShared(directory))
            throw Failure(
                $"other users can create files in {directory}; move the executable and {FileName} to a directory of"
                    + " their own"
            );
        var path = PathIn(directory);
        if (!File.Exists(path))
            throw Failure($"{path} is missing; install the {FileName} of this release next to the executable");
        try
        {
            return NativeLibrary.Load(path);
        }
        catch (Exception e) when (e is DllNotFoundException or BadImageFormatException)
        {
            // The loader's own message is on the last line.
            throw Failure($"{e.Message.Trim().Split('\n')[^1]}; install libgcc_s and the {FileName} of this release");
        }
    }

    /// <summary>A build that is not published for one platform has a subdirectory for each platform.</summary>
    static string PathIn(string directory)
    {
        var platform = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? "linux-arm64" : "linux-x64";
        var portable = Path.Combine(directory, "runtimes", platform, "native", FileName);
        return File.Exists(portable) ? portable : Path.Combine(directory, FileName);
    }

    /// <summary>
    /// Returns whether other users can plant a library although they cannot replace the executable, as in /tmp.
    /// </summary>
    static bool IsShared(string directory)
    {
        var mode = File.GetUnixFileMode(directory);
        return mode.HasFlag(UnixFileMode.StickyBit)
            && (mode.HasFlag(UnixFileMode.GroupWrite) || mode.HasFlag(UnixFileMode.OtherWrite));
    }

    static StorageException Failure(string problem) => new($"cannot load RocksDB: {problem}");
}
